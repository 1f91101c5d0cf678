import {RETRY_JOIN_BLOCKS} from './config-keys.js'

/** A flag of `quorate agent`, with the name that `consul agent` uses. */
export interface AgentFlag {
  readonly name: string
  /** A `switch` takes a value only after `=`. A `pair` is `key:value`. `none` is accepted without an effect. */
  readonly kind:
    'text' | 'number' | 'switch' | 'duration' | 'texts' | 'pair' | 'source' | 'none' | 'none-switch'
  /** The setting that the flag sets. */
  readonly path: string
  readonly group: 'AGENT' | 'ADDRESSES' | 'JOINING' | 'FILES' | 'LOG' | 'UNUSED'
  readonly value?: string
  readonly summary: string
}

const flag = (
  group: AgentFlag['group'],
  kind: AgentFlag['kind'],
  name: string,
  path: string,
  summary: string,
  value?: string,
): AgentFlag => ({name, kind, path, group, summary, ...(value === undefined ? {} : {value})})

/** All flags, with one dash or two (consul agent/config/flags.go; before 1.0 command/agent/command.go). */
export const AGENT_FLAGS: readonly AgentFlag[] = [
  flag('FILES', 'source', 'config-file', '', 'Config file in JSON or HCL.', 'FILE'),
  flag('FILES', 'source', 'config-dir', '', 'Directory with .json and .hcl config files.', 'DIR'),
  flag('FILES', 'source', 'hcl', '', 'Settings in HCL, like the text of a config file.', 'TEXT'),
  flag('FILES', 'text', 'config-format', '', 'Format of all config files: json or hcl.', 'FORMAT'),
  flag('FILES', 'text', 'data-dir', 'data_dir', 'Directory for the data of the agent.', 'DIR'),
  flag('FILES', 'text', 'pid-file', 'pid_file', 'File for the process ID.', 'FILE'),
  flag('AGENT', 'switch', 'server', 'server', 'Run as a server.'),
  flag('AGENT', 'switch', 'dev', '', 'Development mode: a single server without stored data.'),
  flag('AGENT', 'text', 'node', 'node_name', 'Name of this node. Default: the host name.', 'NAME'),
  flag('AGENT', 'text', 'node-id', 'node_id', 'ID of this node, a UUID.', 'UUID'),
  flag('AGENT', 'pair', 'node-meta', 'node_meta', 'Metadata of this node.', 'KEY:VALUE'),
  flag('AGENT', 'text', 'datacenter', 'datacenter', 'Datacenter. Default: dc1.', 'NAME'),
  flag('AGENT', 'text', 'dc', 'datacenter', 'Old name of -datacenter.', 'NAME'),
  flag('AGENT', 'switch', 'read-replica', 'read_replica', 'Run as a nonvoting server.'),
  flag('AGENT', 'switch', 'non-voting-server', 'non_voting_server', 'Old name of -read-replica.'),
  flag(
    'AGENT',
    'switch',
    'disable-host-node-id',
    'disable_host_node_id',
    'No effect: node IDs are always random.',
  ),
  flag(
    'AGENT',
    'switch',
    'enable-script-checks',
    'enable_script_checks',
    'Allow checks that run scripts, also from clients.',
  ),
  flag(
    'AGENT',
    'switch',
    'enable-local-script-checks',
    'enable_local_script_checks',
    'Allow checks that run scripts in config files.',
  ),
  flag(
    'AGENT',
    'text',
    'write-unit',
    '',
    'Print a unit that starts this agent at boot, and exit: systemd, runit, supervisor, upstart or sysv.',
    'MANAGER',
  ),
  flag('JOINING', 'switch', 'bootstrap', 'bootstrap', 'Bootstrap a cluster with this server alone.'),
  flag(
    'JOINING',
    'number',
    'bootstrap-expect',
    'bootstrap_expect',
    'Bootstrap when this many servers have joined.',
  ),
  flag(
    'JOINING',
    'texts',
    'join',
    'start_join',
    'Agent to join at the start. Exit if none answers.',
    'ADDRESS',
  ),
  flag(
    'JOINING',
    'texts',
    'join-wan',
    'start_join_wan',
    'Like the flag without -wan, for the WAN pool.',
    'ADDRESS',
  ),
  flag('JOINING', 'texts', 'retry-join', 'retry_join', 'Agent to join. Retry until one answers.', 'ADDRESS'),
  ...Object.entries(RETRY_JOIN_BLOCKS).flatMap(([cloud, names]) =>
    names
      // Every user of the host can read flags
      .filter(name => !name.includes('access_key'))
      .map(name => {
        const path = `retry_join_${cloud}.${name}`
        return flag('JOINING', 'text', path.replace(/[_.]/g, '-'), path, `Sets ${path}.`, 'TEXT')
      }),
  ),
  flag(
    'JOINING',
    'texts',
    'retry-join-wan',
    'retry_join_wan',
    'Like the flag without -wan, for the WAN pool.',
    'ADDRESS',
  ),
  flag(
    'JOINING',
    'duration',
    'retry-interval',
    'retry_interval',
    'Time between attempts to join. Default: 30s.',
    'TIME',
  ),
  flag(
    'JOINING',
    'duration',
    'retry-interval-wan',
    'retry_interval_wan',
    'Like the flag without -wan, for the WAN pool.',
    'TIME',
  ),
  flag(
    'JOINING',
    'number',
    'retry-max',
    'retry_max',
    'Attempts to join before the agent exits. Default: 0, no limit.',
  ),
  flag(
    'JOINING',
    'number',
    'retry-max-wan',
    'retry_max_wan',
    'Like the flag without -wan, for the WAN pool.',
  ),
  flag('JOINING', 'switch', 'rejoin', 'rejoin_after_leave', 'Rejoin the cluster after a leave.'),
  flag(
    'JOINING',
    'text',
    'encrypt',
    'encrypt',
    'Gossip encryption key from keygen. Safer in a config file.',
    'KEY',
  ),
  flag(
    'JOINING',
    'switch',
    'disable-keyring-file',
    'disable_keyring_file',
    'Keep gossip keys only in memory.',
  ),
  flag('JOINING', 'number', 'raft-protocol', 'raft_protocol', 'Raft protocol version, 0 to 3. Default: 3.'),
  flag('JOINING', 'number', 'protocol', 'protocol', 'Consul protocol version. No effect.'),
  flag(
    'ADDRESSES',
    'text',
    'bind',
    'bind_addr',
    'Address for traffic between agents. Default: 127.0.0.1, or all with -advertise.',
    'ADDRESS',
  ),
  flag(
    'ADDRESSES',
    'text',
    'client',
    'client_addr',
    'Address of the HTTP API and of DNS. Default: 127.0.0.1.',
    'ADDRESS',
  ),
  flag(
    'ADDRESSES',
    'text',
    'advertise',
    'advertise_addr',
    'Address to advertise. Default: the bind address.',
    'ADDRESS',
  ),
  flag(
    'ADDRESSES',
    'text',
    'advertise-wan',
    'advertise_addr_wan',
    'Like the flag without -wan, for the WAN pool.',
    'ADDRESS',
  ),
  flag(
    'ADDRESSES',
    'text',
    'serf-lan-bind',
    'serf_lan_bind',
    'Address for LAN gossip. Default: the bind address.',
    'ADDRESS',
  ),
  flag(
    'ADDRESSES',
    'text',
    'serf-wan-bind',
    'serf_wan_bind',
    'Address for WAN gossip. Default: the bind address.',
    'ADDRESS',
  ),
  flag('ADDRESSES', 'number', 'server-port', 'ports.server', 'Port for Raft and RPC. Default: 8300.'),
  flag('ADDRESSES', 'number', 'serf-lan-port', 'ports.serf_lan', 'Port for LAN gossip. Default: 8301.'),
  flag(
    'ADDRESSES',
    'number',
    'serf-wan-port',
    'ports.serf_wan',
    'Port for WAN gossip. Default: 8302. -1: off.',
  ),
  flag('ADDRESSES', 'number', 'http-port', 'ports.http', 'Port of the HTTP API. Default: 8500. -1: off.'),
  flag(
    'ADDRESSES',
    'number',
    'https-port',
    'ports.https',
    'Only -1, because this agent does not support TLS.',
  ),
  flag('ADDRESSES', 'number', 'dns-port', 'ports.dns', 'Port for DNS. Default: 8600. -1: off.'),
  flag('ADDRESSES', 'text', 'domain', 'domain', 'Domain of the DNS names. Default: consul.', 'NAME'),
  flag('ADDRESSES', 'texts', 'recursor', 'recursors', 'DNS server for other domains.', 'ADDRESS'),
  flag('ADDRESSES', 'number', 'grpc-port', 'ports.grpc', 'No effect: this agent does not serve gRPC.'),
  flag(
    'ADDRESSES',
    'number',
    'grpc-tls-port',
    'ports.grpc_tls',
    'No effect: this agent does not serve gRPC.',
  ),
  flag(
    'ADDRESSES',
    'text',
    'peer-filter',
    '',
    'File with blocked addresses, to practice partitions.',
    'FILE',
  ),
  flag(
    'ADDRESSES',
    'duration',
    'default-query-time',
    'default_query_time',
    'Wait of a blocking query that names none. Default: 300s.',
    'TIME',
  ),
  flag(
    'ADDRESSES',
    'duration',
    'max-query-time',
    'max_query_time',
    'Longest wait of a blocking query. Default: 600s.',
    'TIME',
  ),
  flag('LOG', 'text', 'log-level', 'log_level', 'trace, debug, info, warn or error. Default: info.', 'LEVEL'),
  flag('LOG', 'switch', 'log-json', 'log_json', 'Write the log as JSON.'),
  flag('LOG', 'text', 'log-file', 'log_file', 'File for a copy of the log.', 'FILE'),
  flag(
    'LOG',
    'switch',
    'syslog',
    'enable_syslog',
    'Send a copy of the log to syslog, as the program consul.',
  ),
  ...['ui', 'atlas-join', 'auto-reload-config'].map(name =>
    flag('UNUSED', 'none-switch', name, '', 'Accepted without effect.'),
  ),
  ...[
    ...['ui-dir', 'ui-content-path', 'alt-domain', 'segment', 'primary-gateway'],
    'check_output_max_size',
    ...[
      'log-rotate-bytes',
      'log-rotate-duration',
      'log-rotate-max-files',
      'atlas',
      'atlas-token',
      'atlas-endpoint',
    ],
  ].map(name => flag('UNUSED', 'none', name, '', 'Accepted without effect.', 'TEXT')),
]

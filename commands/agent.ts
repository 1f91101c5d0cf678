import {Flags} from '@oclif/core'
import {BaseCommand} from '../src/cli/base-command.js'
import {parseAgentFlags} from '../src/agent/settings/command-line.js'
import type {AgentFlag} from '../src/agent/settings/flags.js'
import {AGENT_FLAGS} from '../src/agent/settings/flags.js'

/** What `agent --json` prints when the agent ends. */
interface AgentJson {
  readonly exitCode: number
  /** The unit that -write-unit makes. */
  readonly unit?: string
}

function oclifFlag(flag: AgentFlag): ReturnType<typeof Flags.boolean> | ReturnType<typeof Flags.string> {
  const {kind, summary, group, value} = flag
  const common = {summary, helpGroup: group, hidden: group === 'UNUSED'}
  if (kind === 'switch' || kind === 'none-switch') return Flags.boolean(common)
  const helpValue = value ?? (kind === 'duration' ? 'TIME' : 'N')
  const several = kind === 'texts' || kind === 'pair' || kind === 'source'
  return {...Flags.string({...common, helpValue}), ...(several ? {multiple: true} : {})} as ReturnType<
    typeof Flags.string
  >
}

export default class Agent extends BaseCommand<AgentJson> {
  static override summary = 'Run a server or client that is compatible with Consul.'
  static override description =
    'Accepts the flags of `consul agent`, with one dash or two, and its config files in JSON and HCL. An unknown ' +
    'setting is an error that names the file and line. Listens on loopback by default.\n\n' +
    'It registers services, runs their checks and answers DNS queries for names such as `web.service.consul` and ' +
    '`db1.node.consul`. It has no ACLs, TLS or Connect. man 7 quorate-compatibility lists all that it does and does not ' +
    'do, and how to run it in a container.\n\n' +
    'retry_join takes addresses, names with one or more addresses, and providers such as ' +
    '`provider=aws tag_key=consul tag_value=server`. See man 7 quorate-inventory.\n\n' +
    'SIGHUP reloads the config files and applies services, checks, dns_config, domain, recursors, log_level, node_meta, ' +
    'limits, raft_snapshot_threshold, raft_snapshot_interval and raft_trailing_logs. If a file is invalid, nothing changes.\n\n' +
    'SIGINT and SIGTERM stop the agent. The settings leave_on_terminate and skip_leave_on_interrupt decide whether it ' +
    'leaves the cluster first. By default, a client leaves and a server does not. With -raft-protocol 0, the agent ' +
    'leaves on SIGINT but not on SIGTERM. As in Consul, the exit status is 0 after a leave, otherwise 1.\n\n' +
    'In a systemd unit with Type=notify, the agent reports that it is ready when it has joined another agent or knows a ' +
    'leader. If it does not run as root, the unit also needs NotifyAccess=all.\n\n' +
    '-write-unit prints a unit that starts the agent at boot with the other flags, as the user who runs this command. It ' +
    'checks the flags and starts nothing.'
  static override examples = [
    '<%= config.bin %> <%= command.id %> -dev',
    '<%= config.bin %> <%= command.id %> -server -bootstrap-expect=3 -data-dir=/var/lib/quorate -retry-join=10.0.0.2',
    '<%= config.bin %> <%= command.id %> -config-dir=/etc/consul.d',
    '<%= config.bin %> <%= command.id %> -config-dir=/etc/consul.d -write-unit=systemd',
  ]
  static override flags = Object.fromEntries(AGENT_FLAGS.map(flag => [flag.name, oclifFlag(flag)]))

  async run(): Promise<AgentJson> {
    const flags = this.#agentFlags()
    // Go's `flag` package also accepts -help
    if (flags.some(flag => /^--?help$/.test(flag))) {
      const {loadHelpClass} = await import('@oclif/core')
      await new (await loadHelpClass(this.config))(this.config).showHelp(['agent'])
      return {exitCode: 0}
    }
    const {writeUnit} = parseAgentFlags(flags)
    if (writeUnit !== undefined) {
      const {agentUnit} = await import('../src/cli/agent-unit.js')
      const {file, hint} = agentUnit(writeUnit, flags, [process.execPath, process.argv[1] ?? ''])
      if (!this.jsonEnabled()) process.stdout.write(file.text)
      process.stderr.write(`${hint}\n`)
      return {exitCode: 0, unit: file.text}
    }
    const [{runAgent}, {startAgent}, {renderAgentStart}] = await Promise.all([
      import('../src/agent/run-agent.js'),
      import('../src/agent/agent.js'),
      import('../src/cli/views/agent-start.js'),
    ])
    // With --json, stdout gets only the JSON document at the end, so the log goes to stderr
    const stream = this.jsonEnabled() ? process.stderr : process.stdout
    // The agent keeps running if the reader of its log exits
    stream.on('error', () => undefined)
    const exitCode = await runAgent(flags, {
      start: startAgent,
      out: text => stream.write(text),
      banner: (options, nodeId) => renderAgentStart(options, nodeId, this.config.version),
      nowMs: () => Date.now(),
    })
    process.exitCode = exitCode
    return {exitCode}
  }

  /** All arguments except the flags of every quorate command. They follow the rules of Go's `flag` package, not oclif's. */
  #agentFlags(): readonly string[] {
    const common = /^--(json|(no-)?color|(no-)?input)$/
    return this.argv.filter(word => !common.test(word))
  }
}

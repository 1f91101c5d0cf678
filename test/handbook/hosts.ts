// Machines as the Consul DevOps handbook begins with them, but their `consul` is quorate.
import {execFileSync} from 'node:child_process'
import {copyFileSync, mkdirSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Test} from 'tap'
import {ROOT} from '../helpers/paths.js'
import {eventually, Lab} from '../lab/lab.js'

/** Hosts with systemd, on which a reader types commands. */
export interface Reader {
  readonly lab: Lab
  /** Writes the config file of a host. */
  configure(host: number, settings: object): Promise<unknown>
  /** Starts the agent as the user consul, as if in a terminal of its own. Its output is in /tmp/agent.log. */
  start(...hosts: readonly number[]): Promise<unknown>
  /** Sends the agent a signal and waits until it has ended. */
  signal(host: number, name: string): Promise<unknown>
  /** Repeats a command until its output matches. Fails with the last output. */
  sees(host: number, command: string, pattern: RegExp): Promise<void>
}

export const AGENT = 'consul agent -config-dir /etc/consul.d/server/'

export async function newHosts(t: Test, servers: number): Promise<Reader> {
  const path = join(t.testdir(), 'consul')
  writeFileSync(path, '#!/bin/sh\nexec node /opt/quorate/dist/src/main.js "$@"\n', {mode: 0o755})
  let installed = ''
  const install = (layer: string): void => {
    installed = layer
    copyFileSync(process.execPath, join(layer, 'usr/local/bin/node'))
    mkdirSync(join(layer, 'opt/quorate'), {recursive: true})
    execFileSync('sh', ['-c', 'src/agent/image/files.sh | tar -x -C "$0/opt/quorate"', layer], {cwd: ROOT})
  }
  const lab = await Lab.up({
    servers,
    manager: 'systemd',
    binary: {kind: 'consul', version: '1.16.0', path},
    bare: install,
  })
  t.teardown(async () => {
    await lab.down()
    rmSync(installed, {recursive: true})
  })
  const start = `setsid -f su consul -s /bin/sh -c 'exec ${AGENT}' >/tmp/agent.log 2>&1`
  return {
    lab,
    configure: (host, settings) =>
      lab.exec(
        host,
        'mkdir -p /etc/consul.d/server; echo "$1" >/etc/consul.d/server/config.json',
        JSON.stringify(settings),
      ),
    start: (...hosts) => Promise.all(hosts.map(host => lab.exec(host, start))),
    signal: (host, name) =>
      lab.exec(host, 'pkill -"$1" -u consul node; while pgrep -u consul node; do sleep 0.2; done', name),
    sees: async (host, command, pattern) => {
      let output = ''
      const matches = async () =>
        pattern.test((output = await lab.exec(host, `{ ${command}; } 2>&1 || sleep 1`))) || undefined
      await eventually(command, matches, 120_000).catch(async () => {
        const log = await lab.exec(host, 'tail -n 15 /tmp/agent.log; true')
        throw new Error(`${lab.name(host)}: ${command} does not match ${pattern}:\n${output}\n${log}`)
      })
      t.pass(`${lab.name(host)}: ${command}`)
    },
  }
}

/** The settings of a server in the handbook, without addresses. */
export const serverSettings = (host: number) => ({
  ...{datacenter: 'dc1', data_dir: '/var/consul', encrypt: 'EXz7LFN8hpQ4id8EDYiFoQ=='},
  ...{
    log_level: 'INFO',
    enable_syslog: true,
    enable_debug: true,
    node_name: `ConsulServer${host}`,
    server: true,
  },
  ...{leave_on_terminate: false, skip_leave_on_interrupt: true, rejoin_after_leave: true},
})

/** Matches a JSON list of exactly these servers, in any order. */
export const peerList = (...hosts: readonly number[]): RegExp =>
  new RegExp(`^\\[("192\\.168\\.1\\.1[${hosts.join('')}]:8300",?){${hosts.length}}\\]$`)

import {spawn} from 'node:child_process'
import {mkdirSync} from 'node:fs'
import {join} from 'node:path'
import {until} from './agents.js'
import type {ServerDirectory} from './server-directory.js'

/** Starts a real etcd on a loopback address. Returns its URL when it answers. */
export async function startEtcd({directory, atEnd}: ServerDirectory, ip: string): Promise<string> {
  const [client, peer] = [`http://${ip}:2379`, `http://${ip}:2380`]
  const flags = {
    ...{'data-dir': join(directory, 'etcd'), 'listen-client-urls': client, 'advertise-client-urls': client},
    ...{'listen-peer-urls': peer, 'initial-advertise-peer-urls': peer, 'initial-cluster': `default=${peer}`},
  }
  mkdirSync(flags['data-dir'], {mode: 0o700})
  const argv = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  const etcd = spawn('etcd', argv, {stdio: 'ignore'})
  atEnd(() => void etcd.kill('SIGKILL'))
  return until('etcd', async () =>
    (await fetch(`${client}/health`).catch(() => undefined))?.ok ? client : undefined,
  )
}

// The chapter "Consul with Containerized Microservices" of the Consul DevOps handbook, with the image of `npm run image`.
// The containers share the network of their host, so each gets a loopback address instead of a port mapping, and DNS needs
// -dns-port 53. Registrator is a recording of its requests.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {execa} from 'execa'
import {call} from '../helpers/agents.js'
import {startContainerHost} from '../helpers/container-host.js'
import {ROOT} from '../helpers/paths.js'
import {eventually, labScript, ROOT_FILES} from '../lab/lab.js'
import {labTest} from '../lab/permit.js'
import {replayRegistrator} from './registrator.js'

const ip = (node: number): string => `127.71.80.${node}`
const url = (node: number): string => `http://${ip(node)}:8500`
const NODES = [1, 2, 3]
const BASE =
  'tar -c -f "$0" -C "$1" . -C / --transform "s,^${2#/}$,usr/local/bin/node," "${2#/}" -C "$(dirname "$(command -v busybox)")" busybox'

labTest('the image runs servers and clients', async t => {
  const directory = t.testdir()
  await labScript('rootfs')
  await execa('sh', ['-c', BASE, join(directory, 'base.tar'), ROOT_FILES, process.execPath])
  const {run} = await startContainerHost(t, 'docker', directory)
  const docker = (words: string, ...more: readonly string[]) =>
    run('docker', ...words.split(' '), ...more).trim()
  docker('import', join(directory, 'base.tar'), 'base')
  run('npm', '--prefix', ROOT, 'run', 'image', '--', '--build-arg', 'BASE=base')
  const sees = async (what: string, look: () => string | Promise<string>, pattern: RegExp): Promise<void> => {
    await eventually(what, async () => pattern.test(await look()) || undefined, 120_000)
    t.pass(what)
  }
  const get = (node: number, path: string) => async () => (await call(url(node), `/v1/${path}`)).text
  const start = async (node: number, flags: string): Promise<void> => {
    const addresses = `-bind ${ip(node)} -client ${ip(node)} -advertise ${ip(node)} -dns-port 53`
    docker(`run -d --network host --name node${node} -h node${node} quorate ${addresses} ${flags}`)
    await sees(`node${node} answers`, get(node, 'agent/self'), /NodeName/)
  }

  t.comment('Deploying Consul in Docker Containers')
  await start(1, '-server -bootstrap-expect 3')
  for (const node of [2, 3]) await start(node, `-server -join ${ip(1)}`)
  await sees('there is a leader', get(3, 'status/leader'), /8300/)

  t.comment('Registrator Deployment, Deploying the Microservice in a Container')
  for (const node of NODES) await replayRegistrator(t, url(node), 'start', 'run')
  const instances = async () =>
    [...(await get(3, 'catalog/service/python-micro-service')()).matchAll(/"Node":"(\w+)"/g)]
      .map(([, node]) => node)
      .join()
  await sees('each node has the service, with the same ID', instances, /^node1,node2,node3$/)

  t.comment("Verifying the Microservice with Consul's DNS, Removing Services")
  const pinged = (): readonly string[] => {
    const pings = 'for i in $(seq 50); do /busybox ping -qc 1 python-micro-service; done'
    const output = docker(
      `run --rm --network host --dns ${ip(3)} --dns-search service.consul base sh -ec`,
      pings,
    )
    return [...new Set(output.match(/127\.[\d.]+/g))].sort()
  }
  t.same(pinged(), NODES.map(ip))
  await replayRegistrator(t, url(1), 'stop')
  await sees('two instances are left', instances, /^node2,node3$/)
  t.same(pinged(), [2, 3].map(ip))

  t.comment('The first process of a container collects processes and passes signals on')
  await start(4, `-join ${ip(1)} -enable-local-script-checks`)
  const check = {name: 'orphans', args: ['sh', '-c', 'sleep 0.1 & echo >>/tmp/runs'], interval: '100ms'}
  docker('exec node4 sh -c', 'echo "$0" >/config/check.json', JSON.stringify({check}))
  docker('kill -s HUP node4')
  await sees('after SIGHUP the check runs ten times', () => docker('exec node4 wc -l /tmp/runs'), /^\d\d/)
  await sees('no zombie stays', () => docker('exec node4 ps -e -o state='), /^[^Z]+$/)
  docker('stop -t 60 node4')
  t.equal(docker('wait node4'), '0', 'a client leaves on SIGTERM')
  docker('kill -s INT node3')
  t.equal(docker('wait node3'), '1', 'a server ends on SIGINT without leaving')
  t.match(docker(`run --rm --network host quorate members --http-addr ${ip(1)}:8500`), /node4 +\S+ +left/)
  docker('rm -f node1 node2')

  t.comment('The compose file')
  const services = NODES.map(node => {
    const file = join(directory, `server${node}.json`)
    writeFileSync(file, JSON.stringify({bind_addr: ip(node), client_addr: ip(node)}))
    const extra_hosts = NODES.map(other => `server${other}:${ip(other)}`)
    return [
      `server${node}`,
      {network_mode: 'host', extra_hosts, volumes: [`${file}:/config/host.json`]},
    ] as const
  })
  const override = join(directory, 'host-network.yaml')
  writeFileSync(override, JSON.stringify({services: Object.fromEntries(services)}))
  const compose = (...words: readonly string[]) =>
    run('docker-compose', '-f', join(ROOT, 'src/agent/image/compose.yaml'), '-f', override, ...words)
  compose('up', '-d')
  await sees(
    'the servers accept a write',
    async () => (await call(url(2), '/v1/kv/a', 'PUT', 'kept')).text,
    /^true/,
  )
  compose('down')
  compose('up', '-d')
  await sees('new containers have the data', get(3, 'kv/a?raw'), /^kept$/)
})

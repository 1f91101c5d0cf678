// The chapter "Outage Recovery" of the Consul DevOps handbook. It reads and edits peers.json as Consul 0.6.4 kept it. The
// agent does that with raft_protocol 0, the only setting that is added here. Flags of other commands than `agent` have two dashes.
import {labTest} from '../lab/permit.js'
import {newHosts, peerList, serverSettings} from './hosts.js'

const PEERS = 'cat /var/consul/raft/peers.json'

labTest(
  'servers leave or stay as their signal and settings say, and peers.json repairs an outage',
  async t => {
    const reader = await newHosts(t, 4)
    const {lab} = reader
    const all = [1, 2, 3]
    const configure = (host: number, leaves: boolean) =>
      reader.configure(host, {
        ...serverSettings(host),
        ...{advertise_addr: lab.address(host), bootstrap_expect: 3, raft_protocol: 0},
        ...{leave_on_terminate: leaves, skip_leave_on_interrupt: !leaves},
        retry_join: all.map(other => `${lab.address(other)}:8301`),
      })
    const areWhole = async (hosts: readonly number[]): Promise<number> => {
      for (const host of hosts) await reader.sees(host, PEERS, peerList(...hosts))
      return lab.leader(hosts)
    }
    for (const host of all) await configure(host, true)
    await reader.start(...all)
    await areWhole(all)
    await reader.sees(1, 'consul members --detailed', /(alive +.*build=0\.6\.4[^]*){3}/)
    await reader.sees(1, 'ls /var/consul/serf', /local\.snapshot[^]*remote\.snapshot/)
    await lab.exec(1, 'consul kv put before outage')

    for (const signal of ['INT', 'TERM']) {
      const leader = await areWhole(all)
      await reader.signal(leader, signal)
      await reader.sees(leader, PEERS, /^null$/)
      const next = await areWhole(all.filter(host => host !== leader))
      await reader.sees(next, 'consul members', new RegExp(`ConsulServer${leader} +\\S+ +left`))
      await reader.start(leader)
      await reader.sees(leader, `consul join ${lab.address(next)}`, /joined/i)
    }

    await configure(3, false)
    for (const signal of ['KILL', 'INT', 'TERM']) {
      await areWhole(all)
      await reader.signal(3, signal)
      for (const host of all)
        t.match(await lab.exec(host, PEERS), peerList(...all), `SIG${signal} changes no peer set`)
      await reader.start(3)
    }

    await areWhole(all)
    await lab.kill(3)
    for (const host of [1, 2]) await reader.signal(host, 'TERM')
    for (const host of [1, 2])
      await lab.exec(host, `echo '["192.168.1.11:8300","192.168.1.12:8300"]' >/var/consul/raft/peers.json`)
    await reader.start(1, 2)
    await areWhole([1, 2])
    await configure(4, true)
    await reader.start(4)
    await reader.sees(await areWhole([1, 2, 4]), 'consul info', /num_peers = 2[^]*state = Leader/)
    await reader.sees(4, 'consul kv get before', /^outage$/)
  },
)

// The chapter "Setting up a Simple Cluster" of the Consul DevOps handbook, which was written for Consul 0.6.4.
// As in newer versions of Consul:
// - Script checks need enable_local_script_checks.
// - The peer set is in the log, not in peers.json. outage.long.ts has the old behavior.
// - /v1/catalog/services lists names and tags. The handbook shows the answer of /v1/agent/services.
// Unlike Consul, the agent chooses among the addresses of its machine only with -bind 0.0.0.0.
// The boot-time service is a systemd unit, because Debian has no upstart.
import {labTest} from '../lab/permit.js'
import {AGENT, newHosts, peerList, serverSettings} from './hosts.js'

const API = 'curl -s http://127.0.0.1:8500/v1'
const CLIENT = 6

labTest('three servers and a client start by hand and at boot, and servers come and go', async t => {
  const reader = await newHosts(t, 6)
  const {lab} = reader
  const settings = (host: number, count: number) => ({
    ...serverSettings(host),
    bind_addr: lab.address(host),
    retry_join: lab.numbers.slice(0, count).map(other => `${lab.address(other)}:8301`),
  })

  t.comment('Installation, Bootstrapping, Server Configuration')
  await reader.sees(1, 'consul version', /^quorate\/\d/)
  await reader.sees(1, 'consul keygen', /^[\w+/]+=+$/)
  for (const host of [1, 2, 3]) {
    await reader.configure(host, {...settings(host, 3), bootstrap_expect: 3, retry_interval: '30s'})
    await reader.start(host)
    await reader.sees(host, 'cat /tmp/agent.log', new RegExp(`Node name: ConsulServer${host}`))
    if (host < 3) t.equal(await lab.leaderSeen(host), '', 'no leader before the third server')
  }
  await reader.sees(await lab.leader([1, 2, 3]), 'journalctl -t consul', /cluster leadership acquired/)
  await reader.sees(3, 'consul members', /(ConsulServer\d +192\.168\.1\.1\d:8301 +alive +server.*\s*){3}/)

  t.comment('Client Configuration')
  const check = {script: 'curl localhost >/dev/null 2>&1', interval: '10s'}
  await reader.configure(CLIENT, {
    ...settings(CLIENT, 3),
    ...{node_name: 'ConsulClient', server: false, enable_local_script_checks: true},
    service: {name: 'Apache', tags: ['HTTP'], port: 80, check},
  })
  await reader.start(CLIENT)
  await reader.sees(CLIENT, 'consul members', /ConsulClient +\S+ +alive +client/)
  await reader.sees(CLIENT, `${API}/catalog/services`, /"Apache":\["HTTP"\]/)
  await reader.sees(CLIENT, `${API}/agent/services`, /"Service":"Apache".*"Port":80/)
  await reader.sees(CLIENT, `${API}/agent/members`, /("expect":"3".*){3}/)
  await reader.sees(1, `${API}/health/checks/Apache`, /"Status":"critical"/)
  await lab.exec(CLIENT, 'setsid -f python3 -m http.server 80 >/dev/null 2>&1')
  await reader.sees(1, `${API}/health/checks/Apache`, /"Status":"passing"/)

  t.comment('Starting as a Boot-time Service')
  await reader.sees(1, `su consul -s /bin/sh -c '${AGENT} -write-unit=upstart'`, /respawn[^]*setuid consul/)
  const unit = `su consul -s /bin/sh -c '${AGENT} -write-unit=systemd' >/etc/systemd/system/consul.service`
  const first = [1, 2, 3, CLIENT]
  for (const host of first) await lab.exec(host, `${unit} && systemctl enable consul`)
  await lab.kill(...first)
  await Promise.all(first.map(host => lab.boot(host)))
  for (const host of first) await reader.sees(host, 'systemctl is-active consul', /^active$/)
  await reader.sees(CLIENT, 'consul members', /( alive [^]*){4}/)

  t.comment('Adding/Removing Servers, Verifying Newly Added Servers')
  for (const host of [4, 5]) {
    await reader.configure(host, settings(host, 5))
    await reader.start(host)
    await reader.sees(host, 'consul info', new RegExp(`num_peers = ${host - 1}[^]*state = Follower`))
  }
  await reader.sees(1, `${API}/status/peers`, peerList(1, 2, 3, 4, 5))
  const lastIndex = 'consul info | grep last_log_index'
  const onLeader = await lab.exec(await lab.leader([1, 2, 3, 4, 5]), lastIndex)
  await reader.sees(4, `${lastIndex} | awk '{print ($3 >= ${onLeader.split('=')[1]})}'`, /^1$/)
  await lab.exec(4, 'consul leave')
  await reader.sees(1, `${API}/status/peers`, peerList(1, 2, 3, 5))
  await lab.kill(5)
  await reader.sees(1, 'consul members', /ConsulServer5 +\S+ +(failed|left)/)
  await lab.exec(1, 'consul force-leave ConsulServer5')
  await reader.sees(1, `${API}/status/peers`, peerList(1, 2, 3))
})

labTest('Network Environments: the agent takes the only private address, and else asks for one', async t => {
  const reader = await newHosts(t, 1)
  const PUBLIC = ['203.0.113.11', '198.51.100.11']
  const cases = [
    [['192.168.1.11'], '0.0.0.0', /Cluster Addr: 192\.168\.1\.11/],
    [['203.0.113.11'], '0.0.0.0', /no private IPv4 address/],
    [['203.0.113.11'], '203.0.113.11', /Cluster Addr: 203\.0\.113\.11/],
    [PUBLIC, '0.0.0.0', /no private IPv4 address/],
    [PUBLIC, '198.51.100.11', /Cluster Addr: 198\.51\.100\.11/],
    [[...PUBLIC, '192.168.1.11'], '0.0.0.0', /Cluster Addr: 192\.168\.1\.11/],
    [[...PUBLIC, '192.168.1.11', '192.168.2.11'], '0.0.0.0', /several private IPv4 addresses/],
  ] as const
  for (const [addresses, bind_addr, outcome] of cases) {
    const change =
      'rm -rf /var/consul/*; ip addr flush dev eth0; for ip; do ip addr add "$ip/24" dev eth0; done'
    await reader.lab.exec(1, change, ...addresses)
    await reader.configure(1, {...serverSettings(1), bind_addr})
    await reader.start(1)
    await reader.sees(1, "tr -s '\\n ' ' ' </tmp/agent.log", outcome)
    await reader.signal(1, 'KILL')
  }
})

import t from 'tap'
import {readUpgrade} from '../../src/cli/read-upgrade.js'

t.test('a command with a secret is refused, and the error does not repeat it', async t => {
  for (const command of [
    'wget https://bob:hunter2@mirror/consul',
    'REPO_TOKEN="hunter2" install-consul',
    'wget --password hunter2 https://mirror/consul',
    'curl -fsu bob:hunter2 https://mirror/consul',
    'curl -H "Authorization: Bearer hunter2" https://mirror/consul',
  ])
    await t.rejects(
      readUpgrade({with: command}),
      {code: 'USAGE', message: /^(?!.*hunter2).*password/},
      command,
    )
})

t.test('a command can read its secret on the host', async t => {
  for (const command of [
    'apt-get install -y consul=1.16.4-1',
    'TOKEN=$(cat /root/token) install-consul',
    'wget "https://bob:${PASSWORD}@mirror/consul"',
    'curl -u "bob:$(cat /root/password)" -H "Authorization: Bearer $TOKEN" https://mirror/consul',
  ])
    t.same(await readUpgrade({with: command}), {kind: 'command', command})
})

t.test('an empty command is refused', async t => {
  await t.rejects(readUpgrade({with: ' '}), {code: 'USAGE'})
})

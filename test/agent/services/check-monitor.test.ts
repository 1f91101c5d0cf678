import t from 'tap'
import {readFields} from '../../../src/agent/http/body.js'
import {CheckMonitor} from '../../../src/agent/services/check-monitor.js'
import {readCheckDefinition} from '../../../src/agent/services/definitions.js'

t.test('the first result of a check does not wait for a threshold', async t => {
  const check = readCheckDefinition(readFields({name: 'c', alias_node: 'gone', failures_before_critical: 3}))
  let runs = 0
  const ask = async (target: string) => {
    if (target.includes('health')) runs++
    return null
  }
  await new Promise(report => {
    const monitor = new CheckMonitor({...check, intervalMs: 1}, report, ask)
    t.teardown(() => monitor.stop())
    monitor.start()
  })
  t.equal(runs, 1)
})

t.test('a check that keeps failing warns before it becomes critical', async t => {
  const check = readCheckDefinition(
    readFields({name: 'c', alias_node: 'n', failures_before_warning: 2, failures_before_critical: 3}),
  )
  let runs = 0
  const ask = async (target: string) =>
    target.includes('health') ? [] : ++runs === 1 ? {Services: {}} : null
  const seen: string[] = []
  await new Promise<void>(resolve => {
    const monitor = new CheckMonitor(
      {...check, intervalMs: 1},
      ({status}) => {
        seen.push(`run ${runs}: ${status}`)
        if (status === 'critical') resolve()
      },
      ask,
    )
    t.teardown(() => monitor.stop())
    monitor.start()
  })
  t.same(seen, ['run 1: passing', 'run 3: warning', 'run 4: critical'])
})

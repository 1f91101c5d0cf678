import t from 'tap'
import {makeReport} from '../../../src/rescue/report/report.js'
import {reportDocument} from '../../../src/cli/views/report.js'
import {renderReportHtml} from '../../../src/cli/views/report-html.js'
import {renderReportMarkdown} from '../../../src/cli/views/report-markdown.js'
import {commandTextOfProd} from '../../helpers/command-text.js'
import {matchesGolden} from '../../helpers/golden.js'
import {repair} from './repair.js'

const {plan, entries} = await repair()
const report = makeReport(plan, entries)
const document = reportDocument(report, commandTextOfProd)

t.test('the report tells the repair from the failure to what is left to do', async t => {
  matchesGolden(t, renderReportMarkdown(document), 'report/majority-lost.txt')
})

t.test('the page contains every text of the report, and nothing that a browser runs or loads', async t => {
  const html = renderReportHtml(document)
  t.match(html, '&#60;script&#62;alert(1)&#60;/script&#62;')
  t.notMatch(html, /<script|\bon\w+=|\bsrc=|\bhref=|url\(|@import/i)
  t.match(html, /<svg [^]*server1: 44[^]*server2: 44[^]*<\/svg>/)
  t.equal(html.split('<h2>').length - 1, document.sections.length)
  t.notMatch(renderReportMarkdown(document), /(?<!\\)<script/)
})

t.test('what the journal does not have is unknown or left out', async t => {
  const bare = makeReport(
    plan,
    entries.filter(({type}) => type !== 'observed'),
  )
  t.equal(bare.outage?.fromMs, undefined)
  const text = renderReportMarkdown(reportDocument(bare, commandTextOfProd))
  t.match(text, 'How the cluster was before the plan was not recorded.')
  t.match(text, 'There was no leader from an unknown time to')
  t.notMatch(text, 'The servers logged')
})

t.test('a plan that stopped is reported as unfinished, with the command that continues it', async t => {
  const half = entries.slice(0, 12)
  const text = renderReportMarkdown(reportDocument(makeReport(plan, half), commandTextOfProd))
  t.match(text, /\nPlan \w+: interrupted, \d+ of \d+ steps done\n/)
  t.match(text, `    quorate resume ${plan.id}\n`)
  t.match(text, 'This plan did not bring it back.')
  t.match(text, '| Server | Address | Before | Planned |')
})

t.test('a plan that was rolled back leaves no risks and nothing to finish', async t => {
  const last = {format: 1, plan: plan.id, seq: 99, atMs: plan.madeAtMs + 99_000} as const
  const undone = makeReport(plan, [...entries, {...last, type: 'finished', outcome: 'rolled-back'}])
  const text = renderReportMarkdown(reportDocument(undone, commandTextOfProd))
  t.notMatch(text, /## Open risks/)
  t.match(text, /## Open tasks\n\nCheck the cluster\.\n/)
})

// The report in a real browser. The test leaves its screenshots in test/.build/report.
import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {pathToFileURL} from 'node:url'
import t from 'tap'
import {reportDocument} from '../../../src/cli/views/report.js'
import {renderReportHtml} from '../../../src/cli/views/report-html.js'
import {makeReport} from '../../../src/rescue/report/report.js'
import {Chromium} from '../../helpers/chromium.js'
import {commandTextOfProd} from '../../helpers/command-text.js'
import {ROOT} from '../../helpers/paths.js'
import {repair} from './repair.js'

const DIRECTORY = join(ROOT, 'test/.build/report')
const WHITE = 'rgb(255, 255, 255)'
const LOOKS = [
  {name: 'light', width: 1100, media: 'screen', scheme: 'light', background: WHITE},
  {name: 'dark', width: 1100, media: 'screen', scheme: 'dark', background: 'rgb(13, 17, 23)'},
  {name: 'phone', width: 400, media: 'screen', scheme: 'light', background: WHITE},
  {name: 'print', width: 720, media: 'print', scheme: 'dark', background: WHITE},
]
const MEASURE = `({
  background: getComputedStyle(document.documentElement).backgroundColor,
  sections: [...document.querySelectorAll('h2')].filter(h2 => h2.nextElementSibling.clientHeight > 0).map(h2 => h2.innerText),
  lines: document.querySelectorAll('svg .line').length,
  isTooWide: document.documentElement.scrollWidth > innerWidth,
  cutLabels: [...document.querySelectorAll('svg text')].filter(text => {
    const [box, plot] = [text.getBBox(), text.ownerSVGElement.viewBox.baseVal]
    return box.x < 0 || box.x + box.width > plot.width || box.y + box.height > plot.height
  }).map(text => text.textContent),
})`

t.test('Chromium shows every section and label, without an error or a request', async t => {
  const {plan, entries} = await repair()
  const report = makeReport(plan, entries)
  const longNames = [1, 2, 3].flatMap(i =>
    report.logs.map(point => ({...point, host: `consul-${i}.eu-west-1.example.com`})),
  )
  const document = reportDocument({...report, logs: [...report.logs, ...longNames]}, commandTextOfProd)
  const url = pathToFileURL(join(DIRECTORY, 'report.html'))
  mkdirSync(DIRECTORY, {recursive: true})
  writeFileSync(url, renderReportHtml(document))
  const browser = new Chromium()
  t.teardown(async () => browser.close())
  await browser.open(url.href)

  const sections = document.sections.map(({title}) => title)
  t.equal(sections.length, 8)
  for (const {name, width, media, scheme, background} of LOOKS) {
    await browser.send('Emulation.setDeviceMetricsOverride', {
      width,
      height: 3000,
      deviceScaleFactor: 1,
      mobile: false,
    })
    await browser.send('Emulation.setEmulatedMedia', {
      media,
      features: [{name: 'prefers-color-scheme', value: scheme}],
    })
    const {data} = await browser.send<{data: string}>('Page.captureScreenshot')
    writeFileSync(join(DIRECTORY, `${name}.png`), data, 'base64')
    t.same(
      await browser.evaluate(MEASURE),
      {background, sections, lines: 5, isTooWide: false, cutLabels: []},
      name,
    )
  }
  const requests = browser.events<{request: {url: string}}>('Network.requestWillBeSent')
  t.same(
    requests.map(({request}) => request.url),
    [url.href],
  )
  for (const event of ['Runtime.exceptionThrown', 'Log.entryAdded', 'Page.javascriptDialogOpening'])
    t.same(browser.events(event), [], event)
})

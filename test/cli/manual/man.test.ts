import {execFileSync, spawnSync} from 'node:child_process'
import {readFileSync, readdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import t from 'tap'
import {parseInventory} from '../../../src/hosts/inventory/inventory-file.js'
import {renderManual} from '../../../src/cli/manual/render-manual.js'
import {declaredCommands} from '../../helpers/commands.js'
import {requireProgram} from '../../helpers/sshd.js'
import {ROOT} from '../../helpers/paths.js'

const manDir = join(ROOT, 'man')
const handwritten = [
  'quorate-compatibility.7',
  'quorate-glossary.7',
  'quorate-inventory.7',
  'quorate-recovery.7',
  'quorate-rollouts.7',
  'quorate-tour.7',
]
const present = readdirSync(manDir)

t.test('every generated page matches the commands and catalogs', async t => {
  const {version} = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {version: string}
  const declared = await declaredCommands()
  const pages = renderManual({
    version,
    commands: Object.fromEntries(declared.map(({id, manual}) => [id, manual])),
  })
  t.same(
    [...present].sort(),
    [...Object.keys(pages), ...handwritten].sort(),
    'no page is missing, and none is left over',
  )
  for (const [name, text] of Object.entries(pages)) {
    if (process.env['QUORATE_REWRITE'] === '1') writeFileSync(join(manDir, name), text)
    t.equal(
      readFileSync(join(manDir, name), 'utf8'),
      text,
      `${name} is up to date; npm run man writes it again`,
    )
  }
})

t.test('groff reads every page without a warning', async t => {
  const groff = requireProgram('/usr/bin/groff', 'groff')
  for (const name of present) {
    const {status, stdout, stderr} = spawnSync(groff, ['-man', '-ww', '-z', join(manDir, name)], {
      encoding: 'utf8',
    })
    t.same({status, stdout, stderr}, {status: 0, stdout: '', stderr: ''}, name)
  }
})

t.test('pages refer only to pages that exist', async t => {
  for (const name of present) {
    const text = readFileSync(join(manDir, name), 'utf8')
      .replaceAll('\\-', '-')
      .replaceAll(/\\f[BIR]/g, '')
    for (const [, page, section] of text.matchAll(/(quorate(?:-[a-z]+)*) ?\((\d)\)/g))
      t.ok(present.includes(`${page}.${section}`), `${name} refers to ${page}(${section})`)
  }
})

t.test('quorate reads both inventories that the manual shows', async t => {
  const page = readFileSync(join(manDir, 'quorate-inventory.7'), 'utf8')
  const examples = [...page.matchAll(/\n\.nf\n([\s\S]+?)\n\.fi\n/g)].map(([, text = '']) =>
    text.replaceAll('\\-', '-'),
  )
  const [short, complete] = await Promise.all(
    examples.map(async text => parseInventory(text, '/home/ops/quorate.yaml')),
  )
  t.match(short?.clusters, [{name: 'prod', hosts: [{name: 'server1'}, {name: 'server2'}, {name: 'server3'}]}])
  t.match(complete?.clusters, [{name: 'prod', hosts: [{name: 'server1'}, {settings: {port: 2222}}]}])
})

t.test('characters with a meaning in roff are printed as they are', async t => {
  const pages = renderManual({
    version: '1',
    commands: {
      odd: {
        id: 'odd',
        summary: ".starts with a dot, 'quotes' and a back\\slash.",
        description: '.TH is no command here. Type `odd -x`.\n\n\'single\' ~ ^ "double"',
        examples: ["<%= config.bin %> odd 'a b' ~/x\n.second line"],
        flags: {x: {name: 'x', char: 'x', type: 'option', summary: '.dot \\fB', default: 3, multiple: true}},
        args: {},
      },
    },
  })
  const shown = execFileSync(
    requireProgram('/usr/bin/groff', 'groff'),
    ['-man', '-Tutf8', '-P-cbou', '-ww'],
    {
      input: pages['quorate-odd.1'] ?? '',
      encoding: 'utf8',
    },
  )
  for (const expected of [
    "quorate-odd - .starts with a dot, 'quotes' and a back\\slash",
    '.TH is no command here. Type odd -x.',
    '\'single\' ~ ^ "double"',
    "quorate odd 'a b' ~/x",
    '.second line',
    '-x, --x N',
    '.dot \\fB May be repeated. Default 3.',
  ])
    t.ok(shown.includes(expected), expected)
})

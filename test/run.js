// Runs compiled test files, each as a plain process: tap's own runner costs a second of processor time for each file.
//   node test/run.js quick     what needs no real server, sweeps and fuzzing aside
//   node test/run.js all       what CI runs
//   node test/run.js FILE…     these files, one after the other
import {execFileSync, spawn} from 'node:child_process'
import {existsSync, readdirSync} from 'node:fs'

const TIMEOUT_MS = Number(process.env['QUORATE_TEST_MINUTES'] ?? 20) * 60_000
/** The part of a report that explains a failure. */
const FAILURE_LINES = 40

const all = () =>
  readdirSync('dist/test', {recursive: true})
    .filter(name => name.endsWith('.test.js'))
    .map(name => `dist/test/${name}`)
/** Where `test/setup.sh` installs a real Consul if it can. Then our agent is tested beside it. */
const CONSUL = 'test/.build/real'
const besideConsul = () =>
  existsSync(CONSUL)
    ? readdirSync('dist/test/agent/interop')
        // This one waits minutes for a snapshot.
        .filter(name => name.endsWith('.consul.js') && name !== 'handover.consul.js')
        .map(name => `dist/test/agent/interop/${name}`)
    : []
const needsServer = file => file.endsWith('.live.test.js')
const isQuick = file =>
  !needsServer(file) && !/\.(sweep\.test|long|bench)\.js$/.test(file) && !file.includes('/tidy/')

/** One process for the quick tests of a folder. Tests of commands change the environment, so each file gets its own. */
function batches(files) {
  const folders = new Map()
  for (const file of files) {
    const [, , ...place] = file.split('/')
    const depth = ['rescue', 'agent'].includes(place[0]) ? 2 : 1
    const folder =
      place[0] === 'commands' || !isQuick(file) ? file : place.slice(0, -1).slice(0, depth).join('/')
    folders.set(folder, [...(folders.get(folder) ?? []), file])
  }
  // The largest first, so that no long one is left at the end.
  return [...folders.values()].sort((a, b) => b.length - a.length)
}

/** As root, a test with real servers gets a loopback of its own, so that two of them never meet. */
function ownNetwork() {
  try {
    execFileSync('unshare', ['--net', 'ip', 'link', 'set', 'lo', 'up'], {stdio: 'ignore'})
    return ['unshare', '--net', 'sh', '-c', 'ip link set lo up; exec "$@"', 'sh']
  } catch {
    return []
  }
}

/** For a test that searches this machine for servers, and must not find those of other tests. */
const OWN_PROCESSES = [
  'unshare',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
  'sh',
  '-c',
  '"$@"; exit',
  'sh',
]

/** Runs files in one process. Returns its report, and whether the process ended well and in time. */
function run(files, prefix) {
  const script = files.length > 1 ? ['test/batch.js', ...files] : files
  const apart = files[0].includes('/observe/containers.') ? OWN_PROCESSES : []
  const [program, ...argv] = [...prefix, ...apart, process.execPath, '--enable-source-maps', ...script]
  const child = spawn(program, argv, {
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
    env: {
      ...process.env,
      TAP_TIMEOUT: String(TIMEOUT_MS / 1000),
      ...(files[0]?.endsWith('.consul.js')
        ? {QUORATE_CONSUL_BIN_DIR: process.env.QUORATE_CONSUL_BIN_DIR ?? CONSUL}
        : {}),
    },
  })
  const startedAtMs = Date.now()
  let report = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', text => (report += text))
  const timer = setTimeout(() => process.kill(-child.pid, 'SIGKILL'), TIMEOUT_MS)
  return new Promise(resolve => {
    child.on('close', code => {
      clearTimeout(timer)
      resolve({report, ended: code === 0, seconds: (Date.now() - startedAtMs) / 1000})
    })
  })
}

const total = {pass: 0, fail: 0, skip: 0, todo: 0}

function count(files, {report, ended, seconds}) {
  const summary = report.match(/^# \{ total: .*\}$/gm)?.at(-1) ?? ''
  const found = name => Number(new RegExp(`\\b${name}: (\\d+)`).exec(summary)?.[1] ?? 0)
  const counts = Object.fromEntries(Object.keys(total).map(name => [name, found(name)]))
  // A process that failed without a failed test was killed, crashed, or ran no test.
  if (counts.fail === 0 && (!ended || summary === '')) counts.fail = 1
  for (const name of Object.keys(total)) total[name] += counts[name]
  const isFailed = counts.fail + counts.skip + counts.todo > 0
  const names = files.length > 1 ? `${files[0]} and ${files.length - 1} more` : files[0]
  console.log(`${isFailed ? 'FAILED' : 'ok'} ${names} (${counts.pass} passed, ${seconds.toFixed(1)} s)`)
  const lines = report.split('\n')
  // The figures of a benchmark are its comments
  if (files[0].endsWith('.bench.js')) console.log(lines.filter(line => /^\s*# /.test(line)).join('\n'))
  if (!isFailed) return
  const shown = new Set(
    lines.flatMap((line, at) =>
      /^\s*not ok|# (SKIP|TODO)/.test(line) ? Array.from({length: FAILURE_LINES}, (_, i) => at + i) : [],
    ),
  )
  console.log(
    lines
      .filter((_, at) => shown.has(at) || (shown.size === 0 && at > lines.length - FAILURE_LINES))
      .join('\n'),
  )
}

async function runAll(files, width, prefix = []) {
  const left = batches(files)
  const worker = async () => {
    for (let some = left.shift(); some !== undefined; some = left.shift())
      count(some, await run(some, prefix))
  }
  await Promise.all(Array.from({length: width}, worker))
}

const [what, ...more] = process.argv.slice(2)
if (what === 'quick') await runAll(all().filter(isQuick), 4)
else if (what === 'all') {
  await runAll(
    all().filter(file => !needsServer(file)),
    4,
  )
  // The end-to-end tests take longest, so they begin. Two at a time: their servers mostly wait for elections.
  // The installation needs the package registry, so it stays in the network of the machine.
  const needsRegistry = file => file.includes('/package/')
  const live = all().filter(file => needsServer(file) && !needsRegistry(file))
  const isLong = file => file.includes('/e2e/')
  await Promise.all([
    runAll(
      [...live.filter(isLong), ...live.filter(file => !isLong(file)), ...besideConsul()],
      2,
      ownNetwork(),
    ),
    runAll(all().filter(needsRegistry), 1),
  ])
} else
  await runAll(
    [what, ...more].filter(file => file !== undefined),
    1,
  )

const notRun = total.skip + total.todo
if (notRun > 0) console.log(`${notRun} tests were skipped, which counts as failed.`)
console.log(`${total.pass} passed, ${total.fail + notRun} failed`)
process.exitCode = total.fail + notRun === 0 && total.pass > 0 ? 0 : 1

// Runs several compiled test files in one process: node test/batch.js FILE…
// Starting Node and loading tap costs more than most of these files.
import {resolve} from 'node:path'
import {pathToFileURL} from 'node:url'

const files = process.argv.slice(2)
// tap names the directories of its tests after the main script, so that two processes never share one.
process.argv.splice(1, Infinity, resolve(files[0] ?? ''))
const {default: t} = await import('tap')
// While this test is open, tap does not end between two files.
t.test('the files load', async () => {
  for (const file of files) await import(pathToFileURL(resolve(file)).href)
})

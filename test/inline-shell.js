// Writes each shell script of src as a module beside it (stop.sh as stop.sh.ts), so that the program holds its text and
// reads no files when it starts. A line `. ./other.sh` becomes that script's text. Comment lines stay behind: scripts
// travel to hosts. With --watch it goes on after every change.
import {existsSync, readFileSync, readdirSync, rmSync, watch, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'

const source = new URL('../src', import.meta.url).pathname

const textOf = path =>
  readFileSync(path, 'utf8')
    .split('\n')
    .filter(line => !/^\s*(#|$)/.test(line))
    .map(line => {
      const other = /^\. (\.\S+\.sh)$/.exec(line)?.[1]
      return other === undefined ? `${line}\n` : textOf(join(dirname(path), other))
    })
    .join('')

const writeModules = () => {
  for (const name of readdirSync(source, {recursive: true})) {
    const path = join(source, name)
    if (name.endsWith('.sh.ts') && !existsSync(path.slice(0, -'.ts'.length))) rmSync(path)
    // A script that begins with #! is a program of its own
    if (!name.endsWith('.sh') || readFileSync(path, 'utf8').startsWith('#!')) continue
    const module = `const script: string = ${JSON.stringify(textOf(path))}\nexport default script\n`
    const isWritten = existsSync(`${path}.ts`) && readFileSync(`${path}.ts`, 'utf8') === module
    if (!isWritten) writeFileSync(`${path}.ts`, module)
  }
}

writeModules()
if (process.argv.includes('--watch'))
  watch(source, {recursive: true}, (_event, name) => {
    if (name?.endsWith('.sh')) writeModules()
  })

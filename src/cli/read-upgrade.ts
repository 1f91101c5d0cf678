import {createHash} from 'node:crypto'
import {createReadStream} from 'node:fs'
import {resolve} from 'node:path'
import {pipeline} from 'node:stream/promises'
import {QuorateError} from '../common/errors.js'
import {hideSecrets} from '../common/hide-secrets.js'
import {reasonText} from '../common/system-error.js'
import type {Upgrade} from '../rescue/plan/restart.js'

/** A variable or the output of a command. Only the host knows its value. */
const EXPANSION = /\$(?:\([^)]*\)|\{[^}]*\}|\w+)/g
/** Logins as curl takes them: `-u USER:PASSWORD`, or a header. */
const LOGIN = /\bcurl\b[^;&|]*\s(?:-[a-z]*u\s*|--user[ =])[^\s:]+:(?!0\b)\S|authorization:\s*\w+ (?!0\b)\S/i

function hasSecret(command: string): boolean {
  // A short number is no secret, so it stands for each expansion.
  const literal = command.replaceAll(EXPANSION, '0').replaceAll(/["']/g, '').replaceAll(':0@', '@')
  return hideSecrets(literal) !== literal || LOGIN.test(literal)
}

/** `resume` needs the whole command, so the plan cannot hide a part of it. Throws USAGE. */
function checkCommand(command: string): string {
  if (command.trim() === '') throw new QuorateError('USAGE', 'The command of --with is empty.')
  if (!hasSecret(command)) return command
  throw new QuorateError(
    'USAGE',
    'The command of --with seems to contain a password or token. quorate would show it and save it in the plan.',
    {
      hints: [
        {
          why: 'Read the secret on the host, such as TOKEN=$(cat /root/token) in single quotes, or run a script there',
        },
      ],
    },
  )
}

/** What the flags of `upgrade` ask for. Throws FILE_UNUSABLE if the new program cannot be read. */
export async function readUpgrade(flags: {
  readonly to?: string | undefined
  readonly with?: string | undefined
}): Promise<Upgrade> {
  if (flags.to === undefined) return {kind: 'command', command: checkCommand(flags.with ?? '')}
  const file = resolve(flags.to)
  const hash = createHash('sha256')
  try {
    await pipeline(createReadStream(file), hash)
  } catch (error) {
    throw new QuorateError('FILE_UNUSABLE', `Cannot read ${file}: ${reasonText(error)}.`, {cause: error})
  }
  return {kind: 'program', file, sha256: hash.digest('hex')}
}

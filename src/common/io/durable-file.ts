import {randomBytes} from 'node:crypto'
import {existsSync} from 'node:fs'
import {mkdir, open, rename, rm} from 'node:fs/promises'
import {dirname} from 'node:path'

/** Syncs a directory. Until then a crash can lose a new file name even if the content is on disk. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

/**
 * Creates a directory that only its owner can enter, with its parents. Does not use the recursive mkdir of Node, which
 * never returns if a file system answers ENOENT, as /proc does.
 */
export async function makePrivateDirectory(directory: string): Promise<void> {
  if (existsSync(directory)) return
  await makePrivateDirectory(dirname(directory))
  try {
    await mkdir(directory, {mode: 0o700})
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return // another process was faster
    throw error
  }
  await syncDirectory(dirname(directory))
}

/** Writes a file completely or not at all: temporary file, fsync, rename, fsync of the directory. */
export async function writeDurably(path: string, text: string | Uint8Array): Promise<void> {
  await replaceFile(path, text)
  await syncDirectory(dirname(path))
}

/** Like `writeDurably`, for a caller that writes several files and then syncs their directory once. */
export async function replaceFile(path: string, text: string | Uint8Array): Promise<void> {
  const temporary = `${path}.${randomBytes(6).toString('hex')}.tmp`
  try {
    const handle = await open(temporary, 'wx', 0o600)
    try {
      await handle.writeFile(text)
      await handle.sync()
    } finally {
      await handle.close()
    }
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, {force: true})
    throw error
  }
}

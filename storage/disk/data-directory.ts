/** Checks a data directory, and maintains the file that keeps earlier releases from opening a newer format. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { renamePath, syncDirectory } from '../../lib/platform/files.ts'
import { storageError } from '../leveldb/database.ts'
import { StorageError, type StoreFormat } from '../types.ts'
import { DiskFolder } from './disk-folder.ts'

export const formatFile = 'samsa-format'
/** The newest disk format. Format 2 is converted at startup, and format 3 when the upgrade is finalized. */
const formatVersion = 4
const readableVersions: readonly string[] = ['2', '3', String(formatVersion)]

/** Checks the directory before LevelDB writes to it. Returns true if it has no store yet. */
export async function prepareDirectory(directory: string): Promise<boolean> {
  try {
    await mkdir(directory, { recursive: true })
    const entries = await readdir(directory, { withFileTypes: true })
    if (entries.some((entry) => entry.name === formatFile)) {
      const text = (await readFile(join(directory, formatFile), 'utf8')).trim()
      // Earlier versions could leave this file empty after a power loss. The format is then detected from the index.
      if (text !== '' && !readableVersions.includes(text)) {
        const problem = `${directory} has store format ${JSON.stringify(text.slice(0, 40))}; this version reads formats up to ${formatVersion}`
        throw new StorageError(
          'format',
          `${problem}. Start the version of Samsa that wrote it, or choose another data directory for this node.`,
        )
      }
      return false
    }
    const expectedFolders = ['journal', 'segments', 'index', 'lost+found']
    const foreign = entries.find((entry) => {
      const folder = entry.isDirectory() && !expectedFolders.includes(entry.name) && !entry.name.startsWith('.')
      return folder || entry.name === 'meta.properties'
    })
    if (foreign !== undefined) {
      throw new StorageError(
        'format',
        `${directory} contains ${foreign.name}, which Samsa did not create. Choose an empty data directory for this node.`,
      )
    }
    return true
  } catch (error) {
    if (error instanceof StorageError) throw error
    const kind = (error as { code?: string }).code === 'ENOSPC' ? 'full' : 'io'
    throw new StorageError(kind, `cannot use data directory ${directory}: ${(error as Error).message}`, {
      cause: error,
    })
  }
}

/**
 * Updates the format file, because older versions cannot read what is written from now on. The caller must hold the
 * lock of the index database.
 */
export async function raiseFormat(directory: string, format: StoreFormat): Promise<void> {
  const folder = new DiskFolder(directory)
  try {
    const current = Number(await readFile(join(directory, formatFile), 'utf8'))
    if (current >= format) return
    if (current !== 3) return await writeFormat(directory, format)
    // Overwrite the digit in place, which needs no free space.
    const file = folder.open(formatFile)
    await file.write([Buffer.from(`${format}\n`)], 0, false)
    await file.sync()
  } catch (error) {
    throw storageError(error, `writing ${join(directory, formatFile)}`)
  } finally {
    folder.close()
  }
}

/**
 * Writes the format file atomically. It is flushed before it is renamed, because a later process could not tell that an
 * existing file was never synced.
 */
export async function writeFormat(directory: string, format: StoreFormat): Promise<void> {
  const path = join(directory, formatFile)
  await writeFile(`${path}.new`, `${format}\n`, { flush: true })
  await renamePath(`${path}.new`, path)
  await syncDirectory(directory)
}

/** Makes the directory entry of a new data directory durable. Any of its ancestors may be new as well. */
export async function syncAncestors(directory: string): Promise<void> {
  for (let path = resolve(directory); path !== dirname(path); path = dirname(path)) {
    // An ancestor may be unreadable, or on a read-only file system that rejects fsync. The node did not create such a
    // directory, so the error can be ignored.
    await syncDirectory(dirname(path)).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EIO') throw storageError(error, `syncing ${dirname(path)}`)
    })
  }
}

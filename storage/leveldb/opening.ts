/** Protects a database from two weaknesses in the way that LevelDB opens it. */
import { existsSync } from 'node:fs'
import { readdir, readFile, stat, unlink } from 'node:fs/promises'
import { join } from 'node:path'

/** The file that names the current manifest. Without it, LevelDB considers the database missing. */
const currentFile = (directory: string): string => join(directory, 'CURRENT')

/**
 * Reads the write-ahead logs, and throws if the disk cannot. LevelDB would skip the unreadable part and then delete the
 * log, and classic-level does not expose `paranoid_checks`. Afterwards, LevelDB finds the logs in the page cache.
 */
export async function requireReadableLogs(directory: string): Promise<void> {
  if (!existsSync(currentFile(directory))) return
  for (const name of await readdir(directory)) {
    if (!name.endsWith('.log')) continue
    await readFile(join(directory, name)).catch((error: NodeJS.ErrnoException) => {
      // Another process has the database open, which LevelDB reports.
      if (error.code !== 'ENOENT' && error.code !== 'EBUSY') throw error
    })
  }
}

/**
 * Discards a database that has never stored anything, and returns whether it did. LevelDB does not flush its first
 * manifest, so a power loss during the creation leaves a database that cannot be opened.
 */
export async function discardIfUnused(directory: string): Promise<boolean> {
  if (!existsSync(currentFile(directory))) return false
  for (const name of await readdir(directory))
    if (/\.(log|ldb|sst)$/.test(name) && (await stat(join(directory, name))).size > 0) return false
  await unlink(currentFile(directory))
  return true
}

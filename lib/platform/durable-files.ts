/**
 * Writes files so that they survive a power loss. Commands and tools use these functions before they report success,
 * which test/support/durability checks from their system calls.
 */
import { fsync } from 'node:fs'
import { mkdir, open, readdir, realpath, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join, resolve, sep } from 'node:path'
import { promisify } from 'node:util'
import { renamePath, restrictToOwner, retryWhileInUse, syncDirectory } from './files.ts'
import { isWindows } from './system.ts'

/** The errors of pipes, read-only mounts and unreadable directories, which cannot be flushed at all. */
const unsupportedCodes: readonly string[] = ['EINVAL', 'ENOTSUP', 'ENOSYS', 'EROFS', 'EACCES', 'EPERM']

function ignoreUnsupported(error: NodeJS.ErrnoException): void {
  if (!unsupportedCodes.includes(error.code ?? '')) throw error
}

let temporaryFolder: string | undefined

/** Stops flushing new files and names in a folder that nothing uses after a reboot. A process has one such folder. */
export function treatAsTemporary(folder: string): void {
  temporaryFolder = resolve(folder) + sep
}

function needsFlush(path: string): boolean {
  return temporaryFolder === undefined || !(resolve(path) + sep).startsWith(temporaryFolder)
}

/** Replaces a file atomically. Hard links to the old file, as in a backup, keep the old content. */
export async function writeDurably(path: string, content: string, mode = 0o666): Promise<void> {
  const temporary = `${path}.new`
  try {
    await writeFile(temporary, content, { mode, flush: needsFlush(path) })
    if ((mode & 0o077) === 0) await restrictToOwner(temporary)
    await renameDurably(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined)
    throw error
  }
}

/** Renames a file or directory whose contents are already flushed. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await renamePath(from, to)
  await flushName(to)
}

/** Creates a directory and its missing parents. Returns the first directory that it has created, if any. */
export async function createDirectory(path: string, mode = 0o777): Promise<string | undefined> {
  const first = await mkdir(resolve(path), { recursive: true, mode })
  if (first === undefined) return undefined
  for (let created = resolve(path); created.length >= first.length; created = dirname(created)) await flushName(created)
  return first
}

/** Flushes a file or a directory tree that was streamed, appended to or copied. Pipes and devices are skipped. */
export async function flushPath(path: string): Promise<void> {
  if (await flushContents(path)) await flushName(await realpath(path).catch(() => path))
}

/** Flushes an open file, including the writes of other processes. On Windows, a read-only descriptor has no effect. */
export function flushDescriptor(descriptor: number): Promise<void> {
  return promisify(fsync)(descriptor).catch(ignoreUnsupported)
}

/** Returns false if the path is neither a regular file nor a directory. */
async function flushContents(path: string): Promise<boolean> {
  const stats = await stat(path)
  if (stats.isDirectory()) {
    for (const name of await readdir(path)) await flushContents(join(path, name))
    await syncDirectory(path).catch(ignoreUnsupported)
  } else if (stats.isFile()) {
    const file = await retryWhileInUse(() => open(path, isWindows ? 'r+' : 'r'))
    await flushDescriptor(file.fd).finally(() => file.close())
  }
  return stats.isDirectory() || stats.isFile()
}

async function flushName(path: string): Promise<void> {
  if (needsFlush(path)) await syncDirectory(dirname(path)).catch(ignoreUnsupported)
}

/** File operations that behave differently on Windows, or on file systems with fewer features. */
import { execFile } from 'node:child_process'
import { type BigIntStats, fsync, ftruncate, type RmOptions, statSync } from 'node:fs'
import { open, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { isLinux, isWindows, windowsProgram } from './system.ts'

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? ''

/**
 * Calls fsync on a directory, so that created, renamed and deleted files survive a power loss. Windows rejects that
 * call. NTFS records these changes in its own log instead, which the next flush of a file forces to the disk.
 */
export async function syncDirectory(path: string): Promise<void> {
  if (isWindows) return
  const directory = await open(path, 'r')
  // The file handles of Yarn's Plug'n'Play have no sync() method, so call fsync on the descriptor.
  await promisify(fsync)(directory.fd).finally(() => directory.close())
}

/** The errors that Windows reports while a virus scanner, an indexer or another command has a file open. */
const inUseCodes: readonly string[] = ['EPERM', 'EACCES', 'EBUSY', 'ENOTEMPTY']

/** The backoffs between attempts, about ten seconds in total. */
const backoffsMs = [10, 20, 50, 100, 200, 400, ...Array.from({ length: 9 }, () => 1000)]

/** Runs a file operation. On Windows, it is retried while another process has the file open. */
export function retryWhileInUse<T>(operation: () => Promise<T>, attempt = 0): Promise<T> {
  if (!isWindows) return operation()
  return operation().catch(async (error: unknown) => {
    const backoffMs = backoffsMs[attempt]
    if (backoffMs === undefined || !inUseCodes.includes(codeOf(error))) throw error
    await delay(backoffMs)
    return retryWhileInUse(operation, attempt + 1)
  })
}

/** Renames a file or directory. A file that it replaces must not stay open, because Windows cannot replace it then. */
export function renamePath(from: string, to: string): Promise<void> {
  return retryWhileInUse(() => rename(from, to))
}

/** Deletes a file or directory, like `rm`. */
export function removePath(path: string, options: RmOptions = { recursive: true, force: true }): Promise<void> {
  return retryWhileInUse(() => rm(path, options))
}

/** Empties a file that is open for appending. On Windows, such a descriptor has no permission to truncate. */
export function emptyAppendedFile(descriptor: number, path: string): Promise<void> {
  return isWindows ? writeFile(path, '') : promisify(ftruncate)(descriptor, 0)
}

/**
 * Creates a lock that contains `owner`, or fails with EEXIST. Where possible, the lock is a dangling symbolic link,
 * which needs no data block and therefore works on a full disk. exFAT and most users of Windows cannot create links.
 */
export async function createLock(path: string, owner: string): Promise<void> {
  if (!isWindows) {
    try {
      return await symlink(owner, path)
    } catch (error) {
      if (!['EPERM', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP'].includes(codeOf(error))) throw error
    }
  }
  await retryWhileInUse(() => writeFile(path, owner, { flag: 'wx' }))
}

/** Returns the birth time of a file if it is needed to tell the file from an earlier one with the same inode number. */
export function birthTimeOf({ birthtimeNs }: BigIntStats): bigint | undefined {
  // NTFS does not reuse file ids.
  return isWindows || birthtimeNs <= 0n || (isLinux && lacksStatx()) ? undefined : birthtimeNs
}

/**
 * Whether the `statx` system call is missing, as in WSL 1 and some container runtimes. libuv then reports the time of
 * the last change as the birth time, even for /proc, which has no birth time.
 */
function lacksStatx(): boolean {
  const stats = statSync('/proc/self', { bigint: true, throwIfNoEntry: false })
  return stats !== undefined && stats.birthtimeNs > 0n && stats.birthtimeNs === stats.ctimeNs
}

/** Restricts a new file, or a new directory and its future contents, to this user. Windows ignores file modes. */
export async function restrictToOwner(path: string): Promise<void> {
  if (!isWindows) return
  const user = [process.env['USERDOMAIN'] ?? [], userInfo().username].flat().join('\\')
  const words = [path, '/inheritance:r', '/grant:r', `${user}:${statSync(path).isDirectory() ? '(OI)(CI)' : ''}F`]
  await promisify(execFile)(windowsProgram('icacls.exe'), words, { windowsHide: true })
}

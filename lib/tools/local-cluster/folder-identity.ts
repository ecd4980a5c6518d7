/** Distinguishes a cluster's original directory from a copy of it. */
import { realpath, stat } from 'node:fs/promises'

/** The identity of a directory, as stored in the cluster state. */
export interface FolderIdentity {
  /** Absolute path when the state was written. */
  readonly path: string
  /** An id that survives renaming or remounting the directory. Null in state files of earlier releases. */
  readonly id: string | null
}

/** The identity of the folder at an absolute path. */
export async function folderIdentity(path: string): Promise<FolderIdentity> {
  const { ino, birthtimeNs, dev } = await stat(path, { bigint: true })
  // The device number can change when the machine restarts, so it is only used where there is no birth time.
  return { path, id: birthtimeNs > 0n ? `${ino}:${birthtimeNs}` : `${ino}@${dev}` }
}

/** Whether the folder at `path` is the original, not a copy. */
export async function isOriginalFolder(original: FolderIdentity, path: string): Promise<boolean> {
  if (original.id === null) return isSameFolder(original.path, path)
  if (original.id !== (await folderIdentity(path)).id) return false
  // A file system snapshot preserves the inode and birth time, but has a different device number.
  const before = await stat(original.path, { bigint: true }).catch(() => undefined)
  const { ino, dev } = await stat(path, { bigint: true })
  return before === undefined || before.ino !== ino || before.dev === dev
}

/** Whether two paths lead to the same existing folder. */
export async function isSameFolder(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((path) => stat(path, { bigint: true }).catch(() => undefined)))
  return a !== undefined && a.ino === b?.ino && a.dev === b.dev
}

/** Whether `path` is inside `folder` after symbolic links are resolved. */
export async function isInside(folder: string, path: string): Promise<boolean> {
  const [outer, inner] = await Promise.all([realpath(folder), realpath(path)])
  return inner.startsWith(`${outer}/`)
}

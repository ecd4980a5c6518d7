/** Distinguishes a cluster's original directory from a copy of it. */
import type { BigIntStats } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { sep } from 'node:path'
import { birthTimeOf } from '../../platform/files.ts'

/** The identity of a directory, as stored in the cluster state. */
export interface FolderIdentity {
  /** Absolute path when the state was written. */
  readonly path: string
  /** An id that survives renaming or remounting the directory. Null in state files of earlier releases. */
  readonly id: string | null
}

/** The identity of the folder at an absolute path. */
export async function folderIdentity(path: string): Promise<FolderIdentity> {
  const stats = await stat(path, { bigint: true })
  const birthTime = birthTimeOf(stats)
  // The device number can change when the machine restarts, so it is only used where there is no birth time.
  return { path, id: birthTime === undefined ? `${stats.ino}@${stats.dev}` : `${stats.ino}:${birthTime}` }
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

/** Returns a short key that distinguishes a folder from all other folders that exist at the same time. */
export function folderKeyOf({ dev, ino }: BigIntStats): string {
  return [dev, ino].map((number) => BigInt.asUintN(64, number).toString(36)).join('_')
}

/** Returns the key of the folder at a path, or undefined if it cannot be accessed. */
export function folderKeyAt(path: string): Promise<string | undefined> {
  return stat(path, { bigint: true }).then(folderKeyOf, () => undefined)
}

/** Whether two paths lead to the same existing folder. */
export async function isSameFolder(one: string, other: string): Promise<boolean> {
  const [oneKey, otherKey] = await Promise.all([one, other].map(folderKeyAt))
  return oneKey !== undefined && oneKey === otherKey
}

/** Whether `path` is inside `folder` after symbolic links are resolved. */
export async function isInside(folder: string, path: string): Promise<boolean> {
  const [outer, inner] = await Promise.all([realpath(folder), realpath(path)])
  return inner.startsWith(`${outer}${sep}`)
}

/** Detects data directories that were copied while a node was running on them. */
import { stat } from 'node:fs/promises'
import type { IndexWriter } from './index-writer.ts'

/**
 * Returns an id that is independent of a file's path and contents, so a copy has a different id. Returns undefined if
 * the file cannot be accessed.
 */
export async function fileIdentity(path: string): Promise<string | undefined> {
  const stats = await stat(path).catch(() => undefined)
  // File systems reuse the inode numbers of deleted files, and some have no birth time, so neither is enough alone.
  return stats === undefined ? undefined : `${stats.ino}:${stats.birthtimeMs}`
}

/**
 * Detects a directory that was copied while its store was open, and records a data loss. Such a copy looks like the
 * directory of a killed process, but the original may have acknowledged more writes afterwards.
 */
export async function detectLiveCopy(
  writer: IndexWriter,
  fileId: string | undefined,
  closedCleanly: boolean,
): Promise<void> {
  const { fileId: previous } = writer.manifest
  if (fileId === undefined || fileId === previous) return
  const isLiveCopy = previous !== undefined && !closedCleanly
  await writer.commit([], (manifest) => {
    const { history } = manifest
    if (!isLiveCopy || history === undefined) return { ...manifest, fileId }
    return { ...manifest, fileId, untoldLoss: true, history: { ...history, suspicion: history.suspicion ?? 'copied' } }
  })
}

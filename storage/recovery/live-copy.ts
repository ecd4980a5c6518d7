/**
 * Detects data directories that were copied while a node was running on them. Epoch ids reveal such a copy only after
 * its vote has helped to elect a leader that lacks committed entries. This check prevents that loss.
 */
import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { IndexWriter } from '../leveldb/index-writer.ts'

/** The properties of a directory's files that a copy does not preserve. */
export interface DirectoryFiles {
  /** See `Manifest.fileId`. */
  readonly fileId: string
  readonly journalFolder: Pick<Stats, 'ino' | 'birthtimeMs' | 'ctimeMs'>
  /** Whether the newest journal file was created after its last modification, as `rsync -a` and `tar` leave it. */
  readonly isJournalRestored: boolean
}

/** The tolerance for file systems with coarse timestamps. */
const timestampSlackMs = 2000

/** Inspects the files of a directory. Returns undefined if they cannot be accessed. */
export async function inspectFiles(
  formatFile: string,
  journalFolder: string,
  newestJournal: string | undefined,
): Promise<DirectoryFiles | undefined> {
  const [format, folder, newest] = await Promise.all(
    [formatFile, journalFolder, join(journalFolder, newestJournal ?? '')].map((path) =>
      stat(path).catch(() => undefined),
    ),
  )
  if (format === undefined || folder === undefined || newest === undefined) return undefined
  // File systems reuse the inode numbers of deleted files, and some have no birth time, so neither is enough alone.
  const fileId = `${format.ino}:${format.birthtimeMs}`
  return {
    fileId,
    journalFolder: folder,
    isJournalRestored: newest.birthtimeMs > newest.mtimeMs + timestampSlackMs,
  }
}

/**
 * Detects a directory that was copied while its store was open, and records a data loss. Such a copy looks like the
 * directory of a killed process, but the original may have acknowledged more writes afterwards.
 */
export async function detectLiveCopy(
  writer: IndexWriter,
  files: DirectoryFiles | undefined,
  closedCleanly: boolean,
): Promise<void> {
  if (files === undefined) return
  const { fileId, journalFolder, isJournalRestored } = files
  const { ino, birthtimeMs, ctimeMs } = journalFolder
  const { fileId: previous, journalFolder: saved } = writer.manifest
  const isMoved = previous !== undefined && previous !== fileId
  // An earlier release updates only `fileId` when the directory is moved. Where Node.js cannot read birth times, it
  // reports the time of the last change instead.
  const isReplaced =
    saved?.fileId === fileId && (saved.ino !== ino || (saved.birthtimeMs !== birthtimeMs && birthtimeMs !== ctimeMs))
  const isLiveCopy = !closedCleanly && (isMoved || isReplaced || isJournalRestored)
  if (!isLiveCopy && !isReplaced && saved?.fileId === fileId && !isMoved) return
  await writer.commit([], (before) => {
    const manifest = { ...before, fileId, journalFolder: { fileId, ino, birthtimeMs } }
    const { history } = manifest
    if (!isLiveCopy || history === undefined) return manifest
    return { ...manifest, untoldLoss: true, history: { ...history, suspicion: history.suspicion ?? 'copied' } }
  })
}

/**
 * Runs `change`, which writes to the format file, and records the file's identity afterwards. Where Node.js cannot read
 * birth times, every write changes that identity, which would make the directory look copied after the next crash.
 */
export async function changeFormatFile(
  writer: IndexWriter,
  change: () => Promise<void>,
  inspect: () => Promise<DirectoryFiles | undefined>,
): Promise<void> {
  await writer.commit([], (manifest) => ({ ...manifest, fileId: undefined, journalFolder: undefined }))
  await change()
  await detectLiveCopy(writer, await inspect(), true)
}

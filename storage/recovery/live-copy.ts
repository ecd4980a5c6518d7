/**
 * Detects data directories that were copied while a node was running on them. Epoch ids reveal such a copy only after
 * its vote has helped to elect a leader that lacks committed entries. This check prevents that loss.
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock, Timer } from '../../lib/common/deps.ts'
import type { IndexWriter, Manifest } from '../index/index-writer.ts'
import { formatFile } from '../disk/data-directory.ts'
import type { Journal } from '../journal/journal.ts'
import { fileName } from '../journal/journal-file.ts'

/** The properties of a directory's files that a copy does not preserve. */
export interface DirectoryFiles {
  /** See `Manifest.fileId`. */
  readonly fileId: string
  /** Whether another file has taken the place of `Manifest.journalFile`, as after a restore with `rsync -a`. */
  readonly isReplaced: boolean
}

/** The delay before a new journal file is recorded, which limits the index writes of a busy store. */
const recordDelayMs = 1000

/** Inspects the files of a directory. Returns undefined if they cannot be accessed. */
export async function inspectFiles(
  directory: string,
  saved?: Manifest['journalFile'],
): Promise<DirectoryFiles | undefined> {
  const format = await stat(join(directory, formatFile)).catch(() => undefined)
  const found = saved && (await statJournalFile(directory, saved.name))
  // Where Node.js cannot read birth times, it reports the time of the last change instead.
  const hasOtherBirthtime = found?.birthtimeMs !== saved?.birthtimeMs && found?.birthtimeMs !== found?.ctimeMs
  const isReplaced = found !== undefined && (found.ino !== saved?.ino || hasOtherBirthtime)
  // File systems reuse the inode numbers of deleted files, and some have no birth time, so neither is enough alone.
  return format && { fileId: `${format.ino}:${format.birthtimeMs}`, isReplaced }
}

const statJournalFile = (directory: string, name: string) =>
  stat(join(directory, 'journal', name)).catch(() => undefined)

/**
 * Clears `Manifest.journalFile` if that file starts at or after the last checkpoint. Recovery replaces such files with
 * copies, so an interrupted recovery would otherwise look like a restore from a backup.
 */
export async function forgetUnsavedJournalFile(writer: IndexWriter): Promise<void> {
  const { journalFile, applied } = writer.manifest
  if (journalFile !== undefined && journalFile.name >= fileName(applied))
    await writer.commit([], (manifest) => ({ ...manifest, journalFile: undefined }))
}

/** Keeps `Manifest.journalFile` up to date. Returns a function that stops the updates. */
export async function recordJournalFiles(
  directory: string,
  journal: Journal,
  writer: IndexWriter,
  clock: Clock,
): Promise<() => void> {
  let timer: Timer | undefined
  let isStopped = false
  const record = async (): Promise<void> => {
    timer = undefined
    const name = journal.files.at(-1)?.name ?? ''
    const file = await statJournalFile(directory, name)
    const journalFile = file && { name, ino: file.ino, birthtimeMs: file.birthtimeMs }
    if (!isStopped) await writer.commit([], (manifest) => ({ ...manifest, journalFile }))
  }
  await record()
  // The error is ignored here, because the index writer reports failed commits.
  journal.onNewFile = () => (timer ??= clock.after(recordDelayMs, () => void record().catch(() => undefined)))
  return () => {
    isStopped = true
    journal.onNewFile = undefined
    timer?.cancel()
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
  const { fileId, isReplaced } = files
  const { fileId: previous } = writer.manifest
  const isMoved = previous !== undefined && previous !== fileId
  const isLiveCopy = !closedCleanly && (isMoved || isReplaced)
  if (!isLiveCopy && previous === fileId) return
  await writer.commit([], (before) => {
    const manifest = { ...before, fileId }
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
  directory: string,
): Promise<void> {
  await writer.commit([], (manifest) => ({ ...manifest, fileId: undefined }))
  await change()
  await detectLiveCopy(writer, await inspectFiles(directory), true)
}

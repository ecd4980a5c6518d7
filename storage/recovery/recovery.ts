/**
 * Recovers the logs at startup: loads the last checkpoint from the index, and then replays the journal. A log that has
 * lost stored batches is marked as damaged and rejects reads of them. It is never silently truncated.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { fileOffsetOf, type IndexPage } from '../index/index-page.ts'
import type { Summary } from '../index/summary.ts'
import type { Position, StoredEntry } from '../journal/entry.ts'
import type { Journal } from '../journal/journal.ts'
import { scan } from '../journal/scan.ts'
import { storageError } from '../leveldb/database.ts'
import { formatOf, type Manifest } from '../index/index-writer.ts'
import type { LogState } from '../log/log-state.ts'
import { LiveBytes } from '../old-formats/format-3/live-bytes.ts'
import type { SegmentFolder } from '../segment-files/segment-folder.ts'
import { ReferencedBatches } from './referenced-batches.ts'
import { type RecoveryResult, replay } from './replay.ts'
import { readSavedLogs, type SavedLogs, type SavedSource } from './saved-logs.ts'
import type { SegmentInventory } from './segment-inventory.ts'

/** The inputs of recovery. */
interface RecoverySource extends SavedSource {
  readonly journal: Journal
  readonly segments: SegmentFolder
  readonly inventory: SegmentInventory
  readonly manifest: Manifest
}

/**
 * Recovers all logs.
 * @throws {StorageError} corrupt, if the index cannot be trusted
 */
export async function recover(source: RecoverySource): Promise<RecoveryResult> {
  const { journal, segments, inventory, manifest, where } = source
  await journal.secure(manifest.applied)
  const references = new ReferencedBatches(journal, segments, inventory, 'copy')
  try {
    return await recoverLogs(source, references)
  } catch (error) {
    const failure = storageError(error, `recovering ${where}`)
    await references.removeCopies()
    // Without space for copies, an fsync of the original files is sufficient, provided that no write has failed.
    if (failure.kind !== 'full' || journal.failedWrites.journalEnd > 0) throw failure
    return recoverLogs(source, new ReferencedBatches(journal, segments, inventory, 'keep'))
  }
}

async function recoverLogs(source: RecoverySource, references: ReferencedBatches): Promise<RecoveryResult> {
  const { journal, manifest, inventory } = source
  const live = formatOf(manifest) === 3 ? new LiveBytes(journal) : undefined
  const findMissing = (state: LogState, page: IndexPage): void => findMissingBatches(source, state, page)
  const saved = await readSavedLogs(source, {
    onFile: (file) => void inventory.locate(file),
    onPage(state, page) {
      live?.addPage(state.number, page)
      findMissing(state, page)
    },
  })
  await checkFiles(source, saved)
  // An interrupted checkpoint may have saved some logs at a later position than the manifest records.
  let syncedTo = manifest.applied
  for (const { applied } of saved.logs.values()) syncedTo = Math.max(syncedTo, applied + 1)
  const hasFailedWrites = (): boolean => journal.failedWrites.journalEnd > 0
  const hasBatch = async (entry: StoredEntry): Promise<boolean> => {
    const state = saved.logs.get(entry.log)
    // Do not look for the batch if the replay will skip its entry, because the segment file may have been deleted.
    return state === undefined || state.dropped || entry.position <= state.applied || references.resolve(state, entry)
  }
  const entries = scan(journal.files, { from: manifest.applied, syncedTo, hasFailedWrites, hasBatch })
  const recovered = await replay({ ...source, live, findMissing, references }, saved, entries)
  await references.sync()
  inventory.locateFolders(recovered.logs)
  return recovered
}

/** Finds the batches of missing or truncated files. If all files are complete, no index page is read. */
async function checkFiles(source: RecoverySource, { logs, ungrouped }: SavedLogs): Promise<void> {
  const { journal, pages, inventory, segments, logger } = source
  const runs = completeRuns(journal)
  const mayHaveHole = ({ oldestPosition, newestPosition }: Summary): boolean =>
    oldestPosition !== Infinity &&
    // `newestPosition` is only the start of the newest batch. That batch is known to be complete only if the journal
    // files continue without a hole up to the checkpoint.
    !runs.some(({ first, end }) => first <= oldestPosition && end > newestPosition && end >= source.manifest.applied)
  for (const state of logs.values()) {
    if (state.dropped || ungrouped.has(state)) continue
    const checkUntil = (end: Offset) => (page: IndexPage) => {
      findMissingBatches(source, state, page)
      return page.endOffset < end
    }
    await pages.walk(state, state.startOffset, checkUntil(Infinity), mayHaveHole)
    for (const file of state.files.list) {
      const bytes = inventory.locate(file)
      if (bytes >= file.bytes) continue
      const fields = { ...state.topicPartition, file: segments.pathOf(file), bytes, expectedBytes: file.bytes }
      logger.error(fields, 'a segment file is missing or too short: put it back, and restart the node')
      await pages.walk(state, file.from, checkUntil(file.to))
    }
  }
}

/** Returns the ranges of positions that the journal's files cover without a hole, the newest first. */
function completeRuns({ files }: Journal): readonly { readonly first: Position; readonly end: Position }[] {
  const runs: { readonly first: Position; end: Position }[] = []
  for (const { first, end } of files) {
    const last = runs.at(-1)
    if (last?.end === first) last.end = end
    else runs.push({ first, end })
  }
  return runs.reverse()
}

/** Marks batches as unreadable if their file is missing or truncated. */
function findMissingBatches({ journal, inventory }: RecoverySource, state: LogState, page: IndexPage): void {
  for (let i = page.find(state.startOffset); i < page.count; i++) {
    const location = state.locationOf(page, i)
    const { file, position, size, base } = location
    const end = page.ends[i] as Offset
    if (file === undefined) {
      if (!journal.contains(location)) state.lose(base, end)
    } else if (inventory.locate(file) < fileOffsetOf(position) + size) {
      // The range includes the gap up to the next batch, so that it merges with that batch's range. It must not reach
      // the end of the file, because a compaction or a repair may have moved later batches to the journal.
      const next = Math.min(page.bases[i + 1] ?? page.endOffset, state.files.at(base)?.to ?? end)
      state.miss(base, Math.max(end, next))
    }
  }
}

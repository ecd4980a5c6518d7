/**
 * Recovers the logs at startup: loads the last checkpoint from the index, and then replays the journal. A log that has
 * lost stored batches is marked as damaged and rejects reads of them. It is never silently truncated.
 */
import type { Journal } from '../journal/journal.ts'
import { scan } from '../journal/scan.ts'
import type { Manifest } from '../leveldb/index-writer.ts'
import type { IndexPage } from '../index/index-page.ts'
import { LiveBytes } from '../old-formats/format-3/live-bytes.ts'
import { addLostRange, type LogState } from '../log/log-state.ts'
import { type RecoveryResult, replay } from './replay.ts'
import { readSavedLogs, type SavedSource } from './saved-logs.ts'

/** The inputs of recovery: the journal, the index and the manifest. */
interface RecoverySource extends SavedSource {
  readonly journal: Journal
  readonly manifest: Manifest
}

/** @throws {StorageError} corrupt, if the index cannot be trusted */
export async function recover(source: RecoverySource): Promise<RecoveryResult> {
  const { journal, manifest } = source
  await journal.secure(manifest.applied)
  const live = new LiveBytes(journal)
  const findMissing = (state: LogState, page: IndexPage): void => findMissingBatches(journal, state, page)
  const saved = await readSavedLogs(source, (state, page) => {
    live.addPage(state.number, page)
    findMissing(state, page)
  })
  // An interrupted checkpoint may have saved some logs at a later position than the manifest records.
  let syncedTo = manifest.applied
  for (const { applied } of saved.logs.values()) syncedTo = Math.max(syncedTo, applied + 1)
  const hasFailedWrites = journal.failedWrites.journalEnd > 0
  const entries = scan(journal.files, { from: manifest.applied, syncedTo: syncedTo, hasFailedWrites })
  return replay({ ...source, live, findMissing }, saved, entries)
}

/** Marks batches as lost if their journal file is missing or truncated. */
function findMissingBatches(journal: Journal, state: LogState, page: IndexPage): void {
  for (let i = 0; i < page.count; i++) {
    const [base, end] = [page.bases[i] as number, page.ends[i] as number]
    if (end > state.startOffset && !journal.contains(page.locationOf(state.number, i))) addLostRange(state, base, end)
  }
}

/** Detects at startup whether acknowledged writes were lost, and records the loss for later startups. */
import type { IndexWriter } from '../index/index-writer.ts'
import type { Journal } from '../journal/journal.ts'
import type { RecoveryResult } from './replay.ts'

/** The state of the store at startup. */
export interface StartupParts {
  readonly writer: IndexWriter
  readonly journal: Journal
  /** True if the store is new or was just converted, so no earlier writes can be missing. */
  readonly isComplete: boolean
  /** True if this process acknowledges writes only after they are flushed. */
  readonly flushesBeforeAck: boolean
}

/** Returns true if all acknowledged writes have survived (`Store.keptLogs`), and saves the result in the manifest. */
export async function detectDataLoss(
  { writer, journal, isComplete, flushesBeforeAck }: StartupParts,
  recovered: RecoveryResult,
): Promise<boolean> {
  const { manifest } = writer
  // If the journal is shorter than it was when a write failed, its last entries were lost from the page cache.
  const pageCacheSurvived =
    isComplete || recovered.closedCleanly || (journal.isOfThisBoot && recovered.end >= journal.failedWrites.journalEnd)
  // Losing data that was never flushed does not matter if the last process acknowledged only flushed writes.
  const acknowledgedSurvived = manifest.flushesBeforeAck === true || pageCacheSurvived
  const keptLogs = manifest.untoldLoss !== true && !recovered.hasLoss && acknowledgedSurvived
  const untoldLoss = !keptLogs
  if ((manifest.flushesBeforeAck ?? false) === flushesBeforeAck && (manifest.untoldLoss ?? false) === untoldLoss)
    return keptLogs
  await writer.commit([], (latest) => ({ ...latest, flushesBeforeAck, untoldLoss }))
  return keptLogs
}

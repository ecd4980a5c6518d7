/**
 * Decides whether another replica's version of a batch may replace a corrupt batch. Replicas compact independently, so
 * a copy may have more or fewer records than the corrupt batch had. Both differences are harmless as long as they
 * concern only records that a later record supersedes. The rules reject the cases in which one log has purged a
 * tombstone or a transaction marker that the other log still needs.
 */
import type { Offset } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import { markerBytes } from '../../lib/common/transaction-marker.ts'
import type { CompactionProgress, OffsetRange } from '../corruption.ts'

/** A corrupt batch, as the index describes it. */
export interface ListedBatch extends OffsetRange {
  readonly size: number
}

/** The offsets of one batch or one gap, with what the corrupt log and the source have there. */
export interface Comparison extends OffsetRange {
  /** The corrupt batch, or undefined if the index has lost these offsets. */
  readonly listed: ListedBatch | undefined
  /** The source's batch, or undefined if the source has a gap. */
  readonly copy: Buffer | undefined
  /** True if the log is known to have no open transaction before these offsets, so that it needs no marker there. */
  readonly needsNoMarker?: boolean
}

/**
 * Returns the progress that is valid for the corrupt log once it has the copy, or undefined if the copy is unsafe.
 * `source` is undefined if it is unknown how the source has compacted its log.
 */
export function progressWithCopy(
  comparison: Comparison,
  own: CompactionProgress & { readonly mayPurge: boolean },
  source: CompactionProgress | undefined,
): CompactionProgress | undefined {
  const { from, to, copy } = comparison
  let { cleanedTo, purgedTo } = own
  if (mayAddRecords(comparison)) {
    const sourceCleanedTo = source?.cleanedTo ?? 0
    if (own.purgedTo > from && !survivesOwnPurge(comparison, own.purgedTo, sourceCleanedTo)) return undefined
    // The cleaner must see the records that supersede the added ones again, before it purges a tombstone among them.
    cleanedTo = Math.min(cleanedTo, Math.max(from, sourceCleanedTo))
  }
  if (copy === undefined || !isComplete(copy)) {
    if (source === undefined) return undefined
    if (source.purgedTo > from && mayBePurged(copy)) {
      if (!own.mayPurge || !survivesSourcePurge(comparison, own.cleanedTo)) return undefined
      purgedTo = Math.max(purgedTo, to)
    }
  }
  return { cleanedTo, purgedTo }
}

function isComplete(batch: Buffer): boolean {
  return recordBatch.recordCount(batch) === recordBatch.nextOffset(batch) - recordBatch.baseOffset(batch)
}

/** A tombstone is purged only after its batch has got a delete horizon, which stays for as long as it has records. */
function mayBePurged(copy: Buffer | undefined): boolean {
  if (copy === undefined || recordBatch.recordCount(copy) === 0) return true
  return (recordBatch.attributes(copy) & recordBatch.batchFlags.deleteHorizon) !== 0
}

function hasOnlyOneRecord({ from, to, size }: ListedBatch): boolean {
  return to - from === 1 && size > recordBatch.batchHeaderBytes
}

/** Whether the copy may have something that this log has removed. An empty batch can still open a transaction. */
function mayAddRecords({ listed, copy }: Comparison): boolean {
  if (copy === undefined) return false
  return listed === undefined || (recordBatch.recordCount(copy) > 0 && !hasOnlyOneRecord(listed))
}

/** Whether the copy has no record whose tombstone or marker this log has purged. */
function survivesOwnPurge({ listed, copy }: Comparison, purgedTo: Offset, sourceCleanedTo: Offset): boolean {
  // A log keeps a marker for as long as it has a batch of the transaction, so only an unlisted batch can lack one.
  const mayLackMarker = listed === undefined && copy !== undefined && recordBatch.isTransactional(copy)
  return sourceCleanedTo >= purgedTo && !mayLackMarker
}

/** Whether this log can do without any tombstone or marker that the source has purged from the batch. */
function survivesSourcePurge(comparison: Comparison, cleanedTo: Offset): boolean {
  // Compaction has removed the records that a tombstone below `cleanedTo` deletes, and those that a marker aborts.
  return cleanedTo >= comparison.to && (comparison.needsNoMarker === true || !mayLoseMarker(comparison))
}

/** Whether the corrupt batch may be a marker whose transaction still has batches in the log. */
function mayLoseMarker({ listed, copy }: Comparison): boolean {
  // A marker grows when it gets its delete horizon, which happens once all batches of its transaction are gone.
  return listed === undefined ? copy === undefined || recordBatch.isControl(copy) : isLikeNewMarker(listed)
}

function isLikeNewMarker(listed: ListedBatch): boolean {
  return hasOnlyOneRecord(listed) && listed.size === markerBytes
}

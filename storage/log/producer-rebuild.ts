/**
 * Rebuilds the producer states of a log after a truncation, from the newest snapshot at or below the log end and the
 * batches after it. Snapshots below the log start are not used, because later batches may have been deleted. A producer
 * with an outdated sequence number would be rejected, whereas an unknown producer may continue.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { checkBatch } from './batch-check.ts'
import type { BatchReader } from '../journal/reading.ts'
import type { Database } from '../leveldb/database.ts'
import { isCorruption } from '../types.ts'
import type { LogState } from './log-state.ts'
import type { CachedTail } from './tail-cache.ts'

/** Brings the producer states back to the log end after a truncation. */
export function truncateProducers(state: LogState, index: Database, batches: BatchReader, tail: CachedTail): void {
  if (!state.undoProducers()) rebuildProducers(state, index, batches, tail)
}

/**
 * Rebuilds the producer states at the log end. This blocks the event loop, but a truncation needs it only if it removes
 * a producer's batch that is committed, or that a checkpoint saved before the last restart.
 */
export function rebuildProducers(state: LogState, index: Database, batches: BatchReader, tail: CachedTail): void {
  if (state.producers.size === 0 && (state.snapshots?.offsets.length ?? 0) === 0) return
  state.producers.clear()
  replay(state, restoreSaved(state, index) ?? state.startOffset, batches, tail)
  state.producersChanged = true
}

/** Restores the newest intact producer snapshot and returns its offset. */
function restoreSaved({ snapshots, startOffset, producers }: LogState, index: Database): Offset | undefined {
  return snapshots?.offsets.findLast((snapshotOffset) => {
    if (snapshotOffset < startOffset) return false
    try {
      snapshots.restore(index, snapshotOffset, producers)
      return true
    } catch (error) {
      if (isCorruption(error)) return false
      throw error
    }
  })
}

function replay(state: LogState, from: Offset, batches: BatchReader, tail: CachedTail): void {
  const cachedFrom = tail.firstOffset ?? Infinity
  for (let offset = from; offset < Math.min(cachedFrom, state.index.endOffset);) {
    const page = state.index.pageAt(offset, state.source)
    offset = page.endOffset
    for (let i = page.find(from); i < page.count && (page.bases[i] as Offset) < cachedFrom; i++) {
      const location = state.locationOf(page, i)
      const batch = batches.readSync(location)
      if (batch !== undefined && checkBatch(batch, location) === undefined) state.producers.update(batch)
      // Without this batch, sequences and open transactions are unknown, so the log must not accept appends.
      else state.lose(location.base, page.ends[i] as Offset)
    }
  }
  for (const cached of tail.from(Math.max(from, cachedFrom))) {
    if (cached.end <= state.endOffset) state.producers.update(cached.bytes)
  }
}

/**
 * Rebuilds the producer states of a log after a truncation, from the newest snapshot at or below the log end and the
 * batches after it. Snapshots below the log start are not used, because later batches may have been deleted. A producer
 * with an outdated sequence number would be rejected, whereas an unknown producer may continue.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { checkBatch } from './batch-check.ts'
import type { BatchReader } from '../journal/reading.ts'
import { StorageError } from '../types.ts'
import { addLostRange, type LogState } from './log-state.ts'
import type { PageStore } from '../index/page-store.ts'
import type { CachedTail } from './tail-cache.ts'

/**
 * Rebuilds the producer states at the log end. This blocks the event loop, but truncations are rare, and the snapshots
 * are spaced so that few batches are read after a small truncation.
 */
export function rebuildProducers(state: LogState, pages: PageStore, batches: BatchReader, tail: CachedTail): void {
  if (state.producers.size === 0 && state.producersAt.length === 0) return
  state.producers.clear()
  replay(state, restoreSaved(state, pages) ?? state.startOffset, pages, batches, tail)
  state.producersChanged = true
}

/** Restores the newest intact producer snapshot and returns its offset. */
function restoreSaved(state: LogState, pages: PageStore): Offset | undefined {
  return state.producersAt.findLast((snapshotOffset) => {
    if (snapshotOffset < state.startOffset) return false
    try {
      const saved = state.unsavedProducers?.get(snapshotOffset) ?? pages.readProducersSync(state.number, snapshotOffset)
      for (const producer of saved) state.producers.restore(producer.producerId, producer)
      return true
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'corrupt') return false
      throw error
    }
  })
}

function replay(state: LogState, from: Offset, pages: PageStore, batches: BatchReader, tail: CachedTail): void {
  const cachedFrom = tail.firstOffset ?? Infinity
  for (let number = state.index.pageOf(from); number < state.index.pageCount; number++) {
    const page =
      state.index.inMemory(number) ?? pages.readPageSync(state.number, state.index.summaryOf(number).firstOffset)
    for (let i = page.find(from); i < page.count && (page.bases[i] as Offset) < cachedFrom; i++) {
      const location = page.locationOf(state.number, i)
      const batch = batches.readSync(location)
      // Skip a missing batch, because recovery has already recorded it as lost.
      if (batch === undefined) continue
      if (checkBatch(batch, location) === undefined) state.producers.update(batch)
      // Without this batch, sequences and open transactions are unknown, so the log must not accept appends.
      else addLostRange(state, location.base, page.ends[i] as Offset)
    }
  }
  for (const cached of tail.from(Math.max(from, cachedFrom))) {
    if (cached.end <= state.endOffset) state.producers.update(cached.bytes)
  }
}

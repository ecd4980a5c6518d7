/**
 * Saves the state of logs to the index database, so that recovery replays only the journal entries after the last
 * checkpoint. Logs are saved in small groups, so that thousands of logs do not block the event loop.
 */
import type { Offset } from '../../lib/common/ids.ts'
import type { Operation } from '../leveldb/database.ts'
import { type LogNumber, table, tableKey } from '../leveldb/keys.ts'
import { encodeValue, encodeJson } from '../leveldb/value-codec.ts'
import { saveAborted } from './aborted-records.ts'
import { highWatermarkKey, putHighWatermark } from './high-watermarks.ts'
import type { LogState } from '../log/log-state.ts'
import { pageKey, producersKey } from './page-store.ts'
import type { ProducerState } from '../log/producer-states.ts'

/** The maximum number of logs that one write saves. */
export const logsPerWrite = 200
/**
 * The number of producer state snapshots that are kept per log. A truncation rebuilds the producer state from one of
 * them.
 */
const keptProducerStates = 10

/** Key of a log's record. */
export function logKey(log: LogNumber): Buffer {
  return tableKey(table.log, log)
}

/**
 * Returns the operation that replaces a deleted log's record with a tombstone. The tombstone lets recovery distinguish
 * a deleted log from a lost record.
 */
export function markGone(log: LogNumber): Operation {
  const key = logKey(log)
  return { type: 'put', key, value: encodeJson(key, { gone: true }) }
}

/** The writes that save a log. The caller must report whether they succeeded. */
export interface LogCheckpoint {
  readonly operations: readonly Operation[]
  readonly saved: () => void
  readonly failed: () => void
}

/** Prepares the writes that save the current state of a log. */
export function checkpointLog(state: LogState): LogCheckpoint {
  const operations: Operation[] = []
  const unsaved = state.index.unsaved()
  for (const offset of unsaved.obsolete) operations.push({ type: 'del', key: pageKey(state.number, offset) })
  for (const page of unsaved.pages) {
    const key = pageKey(state.number, page.firstOffset)
    operations.push({ type: 'put', key, value: encodeValue(key, page.packed) })
  }
  const producers = state.producersChanged ? saveProducers(state, operations) : undefined
  const { obsoleteProducers } = state
  if (obsoleteProducers.length > 0) state.obsoleteProducers = []
  for (const offset of obsoleteProducers) {
    if (!state.producersAt.includes(offset)) operations.push({ type: 'del', key: producersKey(state.number, offset) })
  }
  const transactions = state.transactions.takeUnsaved()
  operations.push(...saveAborted(state.number, transactions))
  if (state.dropped) operations.push({ type: 'del', key: highWatermarkKey(state.number) })
  else if (state.highWatermarkLowered) operations.push(putHighWatermark(state.number, state.savedHighWatermark ?? 0))
  const { highWatermarkLowered } = state
  state.highWatermarkLowered = false
  const key = logKey(state.number)
  operations.push({ type: 'put', key, value: encodeJson(key, state.record()) })
  const start = state.startOffset
  const saved = (): void => {
    unsaved.saved()
    producers?.saved()
    state.recordedStart = start
  }
  const failed = (): void => {
    producers?.failed()
    state.producersChanged = true
    state.transactions.saveAgain(transactions)
    state.highWatermarkLowered ||= highWatermarkLowered
    state.obsoleteProducers = [...state.obsoleteProducers, ...obsoleteProducers]
  }
  return { operations, saved, failed }
}

function saveProducers(state: LogState, operations: Operation[]): Pick<LogCheckpoint, 'saved' | 'failed'> | undefined {
  const { endOffset: snapshotOffset } = state
  const key = producersKey(state.number, snapshotOffset)
  // After a truncation, an earlier write for the same offset may still be in flight, so each write is tracked by
  // identity.
  const write = [...state.producers.all()]
  operations.push({ type: 'put', key, value: encodeJson(key, write) })
  const isNew = !state.producersAt.includes(snapshotOffset)
  const kept = [
    ...state.producersAt.filter((offset) => offset >= state.startOffset && offset !== snapshotOffset),
    snapshotOffset,
  ]
  if (kept.length > keptProducerStates) kept.splice(leastUseful(kept, state.startOffset), 1)
  const obsolete = state.producersAt.filter((offset) => !kept.includes(offset))
  state.obsoleteProducers = [...state.obsoleteProducers, ...obsolete]
  state.producersAt = kept
  state.producersChanged = false
  if (!isNew) return undefined
  const unsaved = (state.unsavedProducers ??= new Map<Offset, readonly ProducerState[]>())
  unsaved.set(snapshotOffset, write)
  const ended = (): boolean => unsaved.get(snapshotOffset) === write && unsaved.delete(snapshotOffset)
  const failed = (): void => {
    if (ended()) state.producersAt = state.producersAt.filter((offset) => offset !== snapshotOffset)
  }
  return { saved: ended, failed }
}

/**
 * Returns the index of the producer snapshot to drop. A truncation replays the batches after the nearest snapshot below
 * it. Truncating only a few batches should be cheap, so older snapshots are spaced further apart than recent ones.
 */
function leastUseful(offsets: readonly Offset[], startOffset: Offset): number {
  const end = offsets.at(-1) as Offset
  const costs = offsets.slice(1).map((next, i) => (next - (offsets[i - 1] ?? startOffset)) / (end - next + 1))
  return costs.indexOf(Math.min(...costs))
}

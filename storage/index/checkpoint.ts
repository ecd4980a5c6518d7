/** Builds the LevelDB writes that save the state of one log. They are applied atomically. */
import type { Operation } from '../leveldb/database.ts'
import { type LogNumber, table, tableKey } from '../leveldb/keys.ts'
import { encodeJson, encodeValue } from '../leveldb/value-codec.ts'
import { recordOf } from '../log/log-record.ts'
import type { LogState } from '../log/log-state.ts'
import { fileRecordOf, type SegmentFile } from '../segments/catalogue.ts'
import type { StoreFormat } from '../types.ts'
import { saveAborted } from './aborted-records.ts'
import { highWatermarkKey, putHighWatermark } from './high-watermarks.ts'
import { ProducerSnapshots } from './producer-snapshots.ts'
import { packSummaries, summarize } from './summary.ts'
import type { RecordChanges } from './unsaved-records.ts'

/** The maximum number of logs that one write saves. */
export const logsPerWrite = 200

/**
 * A log with producers gets a new snapshot after this many bytes even if no producer has changed, because a rebuild of
 * the producer states reads all batches after a snapshot.
 */
const snapshotBytes = 4 << 20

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
  /** The writes. Their content is fixed, but large records are encoded only during the iteration. */
  readonly operations: Iterable<Operation>
  /**
   * Copies of the segment files' changed catalogue entries. Once the writes succeed, each file may be truncated to the
   * length in its entry.
   */
  readonly files: readonly SegmentFile[]
  readonly saved: () => void
  readonly failed: () => void
}

/** Prepares the writes that save the current state of a log. `chunkProducers` is the size of a producer chunk. */
export function checkpointLog(state: LogState, format: StoreFormat, chunkProducers: number): LogCheckpoint {
  const { number, index, startOffset, highWatermarkLowered } = state
  const isSnapshotOld = state.bytesSinceSnapshot >= snapshotBytes && state.producers.size > 0
  if ((state.producersChanged || isSnapshotOld) && !state.dropped) {
    state.bytesSinceSnapshot = 0
    state.snapshots ??= new ProducerSnapshots(number)
    state.snapshots.take(state.producers, startOffset, state.endOffset, format === 3 ? Infinity : chunkProducers)
  }
  state.producersChanged = false
  state.highWatermarkLowered = false
  const [pages, directories] = [index.unsaved.list(), index.closed.unsaved.list()]
  const tail = index.tail.endOffset > index.tail.firstOffset ? [[index.tail.firstOffset, index.tail] as const] : []
  // Format 3 cannot store page groups, so their directories (the summaries of their pages) stay in memory.
  const groups = format === 3 ? [] : directories
  const snapshots = state.snapshots?.writes()
  const transactions = state.transactions.takeUnsaved()
  const files = state.files.takeUnsaved()
  const copies = files.map((file) => ({ ...file }))
  const fileChanges = copies.map((file) => [file.id, file.bytes === 0 ? undefined : file] as const)
  const key = logKey(number)
  const parts: Iterable<Operation>[] = [
    writesOf(table.page, number, pages, (page) => page.pack()),
    // The last page is encoded immediately, because appends change it.
    [...writesOf(table.page, number, tail, (page) => page.pack())],
    writesOf(table.directory, number, groups, packSummaries),
    writesOf(table.group, number, groups, (directory) => packSummaries([summarize(directory)])),
    writesOf(table.file, number, fileChanges, (file) => Buffer.from(JSON.stringify(fileRecordOf(file)))),
    snapshots?.operations ?? [],
    saveAborted(number, transactions),
    [{ type: 'put', key, value: encodeJson(key, recordOf(state, format)) }],
  ]
  if (state.dropped) parts.push([{ type: 'del', key: highWatermarkKey(number) }])
  else if (highWatermarkLowered) parts.push([putHighWatermark(number, state.savedHighWatermark ?? 0)])
  const saved = (): void => {
    index.unsaved.saved(pages)
    index.closed.unsaved.saved(directories.filter(([, directory]) => format === 4 || directory === undefined))
    snapshots?.saved()
    state.recordedStart = startOffset
  }
  const failed = (): void => {
    state.transactions.saveAgain(transactions)
    for (const file of files) state.files.changed(file)
    state.highWatermarkLowered ||= highWatermarkLowered
  }
  return { operations: concatenated(parts), files: copies, saved, failed }
}

function* concatenated(parts: readonly Iterable<Operation>[]): Generator<Operation> {
  for (const part of parts) yield* part
}

function* writesOf<T>(
  letter: string,
  log: LogNumber,
  changes: RecordChanges<T>,
  pack: (record: T) => Buffer,
): Generator<Operation> {
  for (const [part, record] of changes) {
    const key = tableKey(letter, log, part)
    yield record === undefined ? { type: 'del', key } : { type: 'put', key, value: encodeValue(key, pack(record)) }
  }
}

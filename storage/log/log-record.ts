/** The record in which a checkpoint saves the state of a log. */
import type { Offset } from '../../lib/common/ids.ts'
import type { PageStore } from '../index/page-store.ts'
import { ProducerSnapshots } from '../index/producer-snapshots.ts'
import type { Position } from '../journal/entry.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { OffsetRange } from '../corruption.ts'
import type { StoreFormat } from '../types.ts'
import { LeaderEpochs } from '../state/leader-epochs.ts'
import { LogState, type LostRange } from './log-state.ts'
import { type SegmentRecord, LogSegments } from './log-segments.ts'
import { type AbortedTransaction, TransactionIndex } from '../state/transaction-index.ts'

/**
 * The JSON record of a log in the index database. Its keys are part of the disk format and must not be renamed. Index
 * pages and producer states are stored in separate records.
 */
export interface LogRecord {
  readonly topicId: string
  readonly partition: number
  /** Log start offset. */
  readonly start: Offset
  /** The log end offset (exclusive), which is also the end of the last index page. */
  readonly end: Offset
  /** First offset of the first page. */
  readonly first: Offset
  /** Size of the batches between start and end. */
  readonly bytes: number
  /** Position of the last journal entry that this record includes. */
  readonly applied: Position
  /** Each leader epoch with its start offset and, after a gap, the end offset of the previous epoch. */
  readonly epochs: readonly (readonly [number, Offset, Offset?])[]
  /** See `LeaderEpochs.ids`. Earlier releases ignore this key, and drop it when they save the log. */
  readonly epochIds?: readonly (readonly [number, number])[]
  /** Offsets at which producer states were saved, ascending. */
  readonly producersAt: readonly Offset[]
  /** An offset above which no batch with a producer id ends. If it is absent, the last of `producersAt` is one. */
  readonly producersEnd?: Offset
  /** The permanently lost ranges. They are unrelated to the offset gaps that compaction leaves. */
  readonly holes: readonly LostRange[]
  /** See `LogState.findings`. Absent if there are none. Earlier releases ignore this key. */
  readonly findings?: readonly OffsetRange[]
  readonly segments: readonly SegmentRecord[]
  /** See `PartitionLog.cleanedTo`. Absent if it is the log start. */
  readonly cleaned?: Offset
  /** See `PartitionLog.purgedTo`. If it is absent, as in records of earlier versions, it equals `cleaned`. */
  readonly purged?: Offset
  /**
   * The first offset and marker offset of each transaction whose marker may not be replicated yet. Absent if there are
   * none.
   */
  readonly unreplicated?: readonly (readonly [Offset, Offset])[]
  /** The number of aborted transactions, which are stored in separate records. Absent if there are none. */
  readonly aborted?: number
  /** The number of producer chunks that were ever created. Absent if there were none. */
  readonly chunks?: number
  /** The bounds of the last index page. Absent in format 3, which has no page groups. */
  readonly tail?: readonly [Offset, Offset]
  /** The number of segment files, which are stored in separate records. Absent in format 3. */
  readonly files?: number
  readonly dropped: boolean
  /** True if this record is the tombstone of a deleted log, which shows that the log number was not lost. */
  readonly gone: boolean
}

/** Returns the stored form of a log. */
export function recordOf(state: LogState, format: StoreFormat): LogRecord {
  const { aborted, unreplicated } = state.transactions
  const { snapshots, index, files } = state
  const { producersEnd } = state.recent
  return {
    topicId: state.topicPartition.topicId,
    partition: state.topicPartition.partition,
    start: state.startOffset,
    end: state.endOffset,
    first: state.index.firstOffset,
    bytes: state.sizeBytes,
    applied: state.applied,
    epochs: state.epochs.entries.map(({ epoch, startOffset, after }) =>
      after === undefined ? [epoch, startOffset] : [epoch, startOffset, after],
    ),
    epochIds: state.epochs.ids.map(({ epoch, id }) => [epoch, id]),
    producersAt: snapshots?.offsets ?? [],
    ...(producersEnd < (snapshots?.offsets.at(-1) ?? 0) ? { producersEnd } : {}),
    holes: state.lostRanges.filter(({ isFileMissing }) => isFileMissing !== true),
    ...(state.findings.length > 0 ? { findings: state.findings } : {}),
    segments: state.segments.records(),
    ...(state.cleanedTo > state.startOffset ? { cleaned: state.cleanedTo } : {}),
    ...(Math.max(state.cleanedTo, state.purgedTo) > state.startOffset ? { purged: state.purgedTo } : {}),
    ...(unreplicated.length > 0
      ? { unreplicated: unreplicated.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset] as const) }
      : {}),
    ...(aborted.length > 0 ? { aborted: aborted.length } : {}),
    ...(snapshots !== undefined && snapshots.nextChunk > 0 ? { chunks: snapshots.nextChunk } : {}),
    ...(format === 4 ? { tail: [index.tail.firstOffset, index.endOffset], files: files.list.length } : {}),
    dropped: state.dropped,
    gone: false,
  }
}

/** Restores a log from its record and its aborted transactions; recovery adds the index pages. */
export function restoreLog(
  number: LogNumber,
  record: LogRecord,
  aborted: AbortedTransaction[],
  pages: PageStore,
): LogState {
  const starts = record.epochs.map(([epoch, startOffset, after]) =>
    after === undefined ? { epoch, startOffset } : { epoch, startOffset, after },
  )
  const epochs = starts.length === 0 ? undefined : new LeaderEpochs(starts)
  const state = new LogState(
    { topicId: record.topicId, partition: record.partition },
    number,
    record.first,
    pages,
    epochs,
  )
  if (record.epochIds !== undefined) state.epochs.ids = record.epochIds.map(([epoch, id]) => ({ epoch, id }))
  state.startOffset = record.start
  state.recordedStart = record.start
  state.sizeBytes = record.bytes
  state.applied = record.applied
  if (record.holes.length > 0)
    state.lostRanges = record.holes.map(({ from, to, isFilled }) => ({ from, to, ...(isFilled && { isFilled }) }))
  if (record.findings !== undefined) state.findings = record.findings
  state.segments = LogSegments.restore(record.segments)
  state.cleanedTo = record.cleaned ?? 0
  state.purgedTo = record.purged ?? state.cleanedTo
  state.dropped = record.dropped
  if (record.producersAt.length > 0 || record.chunks !== undefined)
    state.snapshots = new ProducerSnapshots(number, record.producersAt, record.chunks)
  state.recent.completeFrom = record.producersEnd ?? record.producersAt.at(-1) ?? 0
  const unreplicated = (record.unreplicated ?? []).map(([firstOffset, lastOffset]) => ({ firstOffset, lastOffset }))
  state.transactions = TransactionIndex.restore(aborted, unreplicated)
  return state
}

/**
 * The interfaces through which the rest of Samsa uses storage: partition logs, the metadata log and the identity of a
 * node. They hide the layout on disk.
 */
import type { IdentifiedEpoch } from '../lib/common/epoch-ids.ts'
import type {
  DirectoryId,
  Epoch,
  Millis,
  NodeId,
  Offset,
  Timestamp,
  TopicId,
  TopicPartition,
  Uuid,
} from '../lib/common/ids.ts'
import type { Later } from '../lib/io/later.ts'
import type { LogFault, LogRepair, OffsetRange, ScrubProgress, VerifiedRange } from './corruption.ts'
import type { DirectoryHistory } from './state/directory-history.ts'
import type { LeaderEpochs } from './state/leader-epochs.ts'
import type { ProducerStates } from './state/producer-states.ts'
import type { TransactionIndex } from './state/transaction-index.ts'
import type { TimeSpan } from '../lib/common/data-age.ts'

/** The limits for a read. */
export interface ReadLimits {
  /** The read returns as many whole batches as fit. */
  readonly maxBytes: number
  /** Only batches that end at or below this offset are returned: the high watermark, or the end of the log. */
  readonly endOffset: Offset
  /** Return the first batch even if it is larger than `maxBytes`, so that a reader always makes progress (KIP-74). */
  readonly atLeastOne: boolean
  /** The maximum number of batches that are read from disk. It must be positive. */
  readonly maxStoredBatches?: number
  /** Lets each buffer of the result hold several consecutive batches, which saves a heap object for each batch. */
  readonly asRanges?: boolean
  /** Lets ranges in the page cache stay unread and unverified (see `takeUnreadBuffer`). It requires `asRanges`. */
  readonly allowsUnread?: boolean
}

/**
 * Consecutive record batches as stored. The first may begin below the requested offset. The reader must `release` each
 * batch to the buffer pool (lib/common/buffer-pool.ts).
 */
export interface LogSlice {
  readonly batches: readonly Buffer[]
  readonly sizeBytes: number
  /** End of the last batch (exclusive), or the requested offset if there are no batches. */
  readonly nextOffset: Offset
}

/**
 * The unit of retention and compaction, as in Kafka. A large segment has several files, and small segments share one.
 * The last segment of a log is the active segment, which is never compacted and is deleted only after a new one has
 * been rolled.
 */
export interface LogSegment {
  readonly baseOffset: Offset
  /** Base offset of the next segment, or the log's end (exclusive). */
  readonly endOffset: Offset
  readonly sizeBytes: number
  /** The timestamp of the first batch that has one, or -1. `segment.ms` is measured from this time. */
  readonly firstTimestamp: Timestamp
  /** The largest timestamp, or -1 if the segment is empty or its batches have no timestamps. */
  readonly maxTimestamp: Timestamp
}

/**
 * The limits of a segment. A new segment is rolled before a batch that would exceed `segmentBytes`, or whose timestamp
 * is more than `segmentMs` after the first timestamp of the segment.
 */
export interface SegmentLimits {
  /** The topic's `segment.bytes`. */
  readonly segmentBytes: number
  /** The topic's `segment.ms`. */
  readonly segmentMs: Millis
  /** The periods that do not count towards `segmentMs`. */
  readonly savedPeriods?: readonly TimeSpan[]
}

/** Called when an append is stored, or with the error after which it was rolled back. It must not throw. */
export type WriteDone = (error: StorageError | undefined) => void

/**
 * The log of one partition replica. Operations take effect in the order of the calls. Methods that return no promise
 * never touch the disk.
 */
export interface PartitionLog {
  readonly topicPartition: TopicPartition
  /** First readable offset. */
  readonly logStartOffset: Offset
  /** End of the log (exclusive), including appends that are still being written. */
  readonly logEndOffset: Offset
  /**
   * End of the stored batches (exclusive). They survive a process crash, but not a power loss. Invariant:
   * logStartOffset ≤ storedEndOffset ≤ logEndOffset.
   */
  readonly storedEndOffset: Offset
  /**
   * End of the last batch (exclusive). It is below `logEndOffset` if the log ends in a gap, after a truncation inside a
   * gap. The value may then be too high, but never exceeds the end of the log.
   */
  readonly lastBatchEnd: Offset
  /** Size of the batches between log start and end. */
  readonly sizeBytes: number
  /**
   * Whether stored batches were lost, or were found corrupt while the log's state was derived from them. A damaged log
   * rejects appends until it is repaired, and its end offset does not imply that it has all earlier batches.
   */
  readonly isDamaged: boolean
  /** The known corrupt or lost ranges, by their start. They survive a restart, and end with a repair or a deletion. */
  readonly corruptRanges: readonly OffsetRange[]
  /**
   * The segments, oldest first. There is always at least one, and they cover the log from start to end without gaps.
   * Their sizes exclude batches that compaction has removed.
   */
  readonly segments: readonly LogSegment[]
  /** Start offset of every leader epoch in the log. */
  readonly epochs: LeaderEpochs
  /** Replaces `epochs.ids`. They are stored before any batch that is appended later. */
  setEpochIds(ids: readonly IdentifiedEpoch[]): void
  /** State of idempotent and transactional producers at the end of the log. */
  readonly producers: ProducerStates
  /** The aborted and not yet replicated transactions of the log. */
  readonly transactions: TransactionIndex
  /** Frees the state that the log keeps only for uncommitted batches. Call it when the high watermark changes. */
  replicated(highWatermark: Offset): void

  /**
   * Appends batches with base offsets and leader epochs already set. Each must begin at or above the end of the
   * previous one: compaction on the leader leaves gaps. Only the first batch of an empty log may begin below the log
   * end, if it contains that offset. Anything else throws an AssertionError.
   * Offsets, epochs and producers are updated immediately. The promise resolves when the batches are stored; appends to
   * all partitions are combined into one write. If the promise rejects with StorageError, the append has been rolled
   * back. The buffers must not change afterwards. The store retains pooled buffers for as long as it needs them.
   */
  append(batches: readonly Buffer[]): Promise<void>
  /**
   * Like `append`, but with a callback. `batches` must not be empty, and stay valid until `done` returns. `done` is
   * called in the same pass (lib/io/pass.ts) as the journal write, but never before this method has returned.
   */
  write(batches: readonly Buffer[], done: WriteDone): void

  /**
   * Reads from the tail cache; undefined if the batch at `from` is not cached. The caller checks that the offset is in
   * range.
   */
  readCached(from: Offset, limits: ReadLimits): LogSlice | undefined
  /** Returns an upper bound on the size of the batches that end above `offset`. It is exact for recent offsets. */
  maxBytesFrom(offset: Offset): number
  /**
   * Reads from the cache or the disk. Every batch from the disk is verified. A corrupt batch causes a StorageError
   * whose message includes the partition and the offsets.
   */
  read(from: Offset, limits: ReadLimits): Promise<LogSlice>
  /** Changes whenever batches are truncated, replaced or moved, which may outdate the result of an earlier read. */
  readonly revision: number

  /**
   * Removes all batches that end above `offset`, including the batch that contains it. If `offset` is in a gap, the log
   * ends at `offset`. Resolves when the truncation is durable.
   */
  truncateTo(offset: Offset): Promise<void>
  /**
   * Raises the log start offset. Batches below are deleted in the background. Resolves when the new start is stored.
   */
  deleteTo(offset: Offset): Promise<void>
  /** Drops all batches; the log is then empty and starts at `offset`. */
  resetTo(offset: Offset): Promise<void>
  /** Sets the limits at which new segments are rolled. */
  setSegmentLimits(limits: SegmentLimits): void
  /** Rolls a new segment, unless the active one is empty. */
  roll(): void
  /**
   * Replaces the stored batches in [from, to) after compaction. Both bounds must be batch boundaries, or the start or
   * end of the log, at or below `storedEndOffset`. The new batches are within the bounds in ascending order and may
   * leave gaps; only a batch that spans the log start may begin below `from`. Log end, epochs and producers do not
   * change. Resolves with true when the replacement survives a power loss: a crash leaves all old or all new batches.
   * Resolves with false, with nothing changed, if the range was truncated, deleted or reset in the meantime, or if a
   * bound is inside a batch. A log runs one replacement at a time, and each replacement should be only a few MB. The
   * buffers must stay valid until the promise settles.
   */
  replace(from: Offset, to: Offset, batches: readonly Buffer[]): Promise<boolean>
  /**
   * The first offset that compaction has not processed. A truncation, a repair or a crash may lower it, in which case
   * some compaction work is repeated.
   */
  readonly cleanedTo: Offset
  /** Incremented before a repair replaces batches, which invalidates what a running compaction has read. */
  readonly repairCount: number
  /** Records that compaction has processed everything below `offset`. It is saved with the next checkpoint. */
  setCleanedTo(offset: Offset): void
  /**
   * Compaction may have removed tombstones and transaction markers below this offset: in this log, or in the log from
   * which compacted batches were appended. A replica whose log ends below this offset cannot resume replication from
   * this log.
   */
  readonly purgedTo: Offset
  /**
   * Raises `purgedTo`. Call it before the `replace` that removes the records. That `replace` stores the value
   * atomically.
   */
  setPurgedTo(offset: Offset): void

  /** Returns the first non-empty batch below `endOffset` whose largest timestamp is at least `timestamp`. */
  batchForTimestamp(timestamp: Timestamp, endOffset: Offset): Promise<Buffer | undefined>
  /**
   * Returns the first batch that has the largest timestamp below `endOffset`. Batches without records are ignored,
   * although they keep their timestamp after compaction.
   */
  batchOfMaxTimestamp(endOffset: Offset): Promise<Buffer | undefined>
}

/** The effect of an injected fault on a write: let it pass, fail it as on a full disk, or delay it. */
export type DiskFault = 'pass' | 'full' | { readonly delayMs: Millis }

/** A source of injected disk faults for cluster tests. It is consulted before each write. */
export interface DiskFaults {
  write(): DiskFault
  /** Blocks the event loop, as a synchronous write to a slow disk does. Without it, such a write is only deferred. */
  readonly block?: ((delayMs: number) => void) | undefined
}

/**
 * The state of a store. It leaves `full` automatically once there is space, but `failed` lasts until the process exits.
 */
export type StoreState = 'open' | 'full' | 'failed'

/** The partition logs of one node. */
export interface LogStore {
  readonly state: StoreState
  /** Whether a read, a write, or a call of `flush` has been in progress for several seconds. */
  readonly isStalled: boolean
  /** Sets the listener for pending writes. It is called at least for each write that takes longer than 100 ms. */
  onPendingWrite(listener: (write: Promise<void>, ageMs: number) => void): void
  /** The size of the appends of all logs that are not stored yet. */
  readonly unstoredBytes: number
  /**
   * The topics whose producers must wait, because they cause more work than the drain can do. Each value resolves when
   * its topic may continue. The store still accepts their appends.
   */
  readonly throttledTopics: ReadonlyMap<TopicId, Later<void>>
  /** The number of logs that `partitions` lists. */
  readonly logCount: number
  /** Lists all logs of the node, whether or not they are open. */
  partitions(): readonly TopicPartition[]
  /** Opens a log, or creates an empty one at offset 0. The same partition always returns the same object. */
  open(topicPartition: TopicPartition): Promise<PartitionLog>
  /** Deletes a log; its space is reclaimed in the background. */
  delete(topicPartition: TopicPartition): Promise<void>
  /**
   * Flushes to disk: resolves when everything appended before the call survives a power loss. Concurrent calls share a
   * flush.
   */
  flush(): Promise<void>
  /** The listener is called with true when the disk is full, and with false when appends are accepted again. */
  onFull(listener: (full: boolean) => void): void
  /** Sets the listener for the corrupt ranges that a read, a verification or the drain finds. */
  onUnreadable(listener: (topicPartition: TopicPartition, error: StorageError) => void): void
  /** Saves high watermarks in one write. The write is not flushed, because an outdated high watermark is harmless. */
  saveHighWatermarks(
    marks: readonly { readonly topicPartition: TopicPartition; readonly highWatermark: Offset }[],
  ): Promise<void>
  /**
   * Verifies a log and its index against the disk, in bounded steps. It checks for bad checksums, missing batches and
   * wrong order. Calls `progress` with the number of bytes read so far. Resolves with all faults found.
   */
  verify(topicPartition: TopicPartition, progress: (bytes: number) => void): Promise<readonly LogFault[]>
  /** Like `verify`, for about a megabyte of batches. The end offset is Infinity if no batch is at or after `from`. */
  verifyFrom(topicPartition: TopicPartition, from: Offset): Promise<VerifiedRange>
  /** Returns the steps that repair one of this store's logs. */
  repairOf(log: PartitionLog): LogRepair
  /** Returns the scrubber's saved progress, unless it is missing or corrupt. */
  scrubProgress(): ScrubProgress | undefined
  /** Saves the progress without a flush, because losing it only repeats some work. */
  saveScrubProgress(progress: ScrubProgress): Promise<void>
  /** Returns the saved high watermark, or undefined if there is none. It is available once the log is open. */
  savedHighWatermark(topicPartition: TopicPartition): Offset | undefined
}

/** An entry of the metadata log. */
export interface MetadataEntry {
  readonly epoch: Epoch
  readonly bytes: Uint8Array
}

/** The durable state of a voter (Raft). */
export interface QuorumState {
  readonly epoch: Epoch
  readonly votedFor: NodeId | undefined
  readonly votedForDirectory: DirectoryId | undefined
  /**
   * True if durable log entries were lost and no leader has replaced them yet. The replica must not vote in this state.
   */
  readonly recovering: boolean
}

/** An epoch of the metadata log with its id. */
export interface LineageEpoch extends IdentifiedEpoch {
  readonly startOffset: Offset
}

/** The history that the metadata log belongs to. It is stored as JSON, so its keys are part of the disk format. */
export interface Lineage {
  /** The latest epochs, oldest first. They include epochs whose entries a snapshot has replaced. */
  readonly epochs: readonly LineageEpoch[]
  /** An offset below which all entries are committed. */
  readonly committedEnd: Offset
  /**
   * The log end offset when the lineage was saved. If the log now ends elsewhere, a release that does not maintain the
   * lineage has written to the log since.
   */
  readonly endOffset: Offset
}

/** One durable change of the metadata log. The fields are applied in declaration order, in one atomic write. */
export interface MetadataWrite {
  readonly quorumState: QuorumState | undefined
  /** Replaces the whole log with a snapshot; the log is then empty and begins at the end of the snapshot. */
  readonly install: MetadataSnapshot | undefined
  readonly truncateTo: Offset | undefined
  /** Appended after the changes above. */
  readonly append: readonly MetadataEntry[]
  /** The lineage of the changed log. If undefined, the stored lineage is kept. */
  readonly lineage?: Lineage | undefined
}

/** A snapshot of the metadata below `endOffset` (exclusive). */
export interface MetadataSnapshot {
  readonly endOffset: Offset
  readonly epoch: Epoch
  readonly bytes: Uint8Array
}

/**
 * The metadata log and the vote. Every write is flushed to disk before its promise resolves. On a full disk, a write
 * waits for space.
 */
export interface MetadataStore {
  /** True if durable entries were missing or corrupt at startup. The log then ends before the first such entry. */
  readonly lostEntries: boolean
  readonly startOffset: Offset
  readonly endOffset: Offset
  /** Applies a change atomically, even across a crash. Calls must not overlap. */
  write(write: MetadataWrite): Promise<void>
  /**
   * Reads at least one entry starting at `from`, and at most about `maxBytes`. Rejects with a StorageError if an entry
   * is corrupt.
   */
  read(from: Offset, maxBytes: number): Promise<readonly MetadataEntry[]>
  readonly quorumState: QuorumState | undefined
  /** The lineage of the last write that had one. Earlier releases keep it, but do not update it. */
  readonly lineage: Lineage | undefined
  /** The newest snapshot. */
  latestSnapshot(): Promise<MetadataSnapshot | undefined>
  /**
   * Saves a snapshot, and deletes older snapshots and the entries below `startOffset`. `startOffset` must not exceed
   * the end offset of the snapshot.
   */
  saveSnapshot(snapshot: MetadataSnapshot, startOffset: Offset): Promise<void>
  readonly events: EventPages
}

/** A page with the events of the metadata entries [from, to). `startsAt` is the time of the first entry, or -1. */
export interface EventPage {
  readonly from: Offset
  readonly to: Offset
  readonly startsAt: number
  readonly bytes: number
}

/** The stored events, which outlast their entries. */
export interface EventPages {
  /** Returns all pages in the order of their offsets. */
  list(): Promise<readonly EventPage[]>
  /** Returns undefined if the page is no longer stored. */
  read(page: EventPage): Promise<string | undefined>
  /** Applies the change atomically, and flushes it. */
  replace(removed: readonly EventPage[], added: readonly { page: EventPage; content: string }[]): Promise<void>
}

/** The identity of a data directory. */
export interface Identity {
  readonly clusterId: Uuid
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  /** Initial voters, if this directory was formatted with the cluster; empty for a node that joined later. */
  readonly initialVoters: readonly InitialVoter[]
}

/** An initial voter. `address` is host:port of its peer listener. */
export interface InitialVoter {
  readonly id: NodeId
  readonly directoryId: DirectoryId
  readonly address: string
}

/** The formats that a store writes. Format 3 keeps all batches in the journal, and format 4 adds segment files. */
export type StoreFormat = 3 | 4

/** The format of a store, and the state of its files. */
export interface StoreLayout {
  readonly format: StoreFormat
  readonly journalBytes: number
  readonly segmentBytes: number
  /** The size of the journal files from format 3 that are not drained yet. In format 3, it is `journalBytes`. */
  readonly unmigratedBytes: number
  /** The reason why the last drain has left records in the journal, if it has. */
  readonly drainProblem: string | undefined
  /** The segment files that are missing or too short, relative to the folder `segments`. */
  readonly missingFiles: readonly string[]
  /** The absolute path of the last file that the disk has failed to read since the store was opened. */
  readonly unreadableFile: string | undefined
  /** The number of producer states of all logs. */
  readonly producers: number
  /** Whether all writes use the thread pool, because the disk was slow recently. */
  readonly isDiskSlow: boolean
}

/** The storage of one node. */
export interface Store {
  /** The identity of the directory. It is undefined in a new directory until `saveIdentity` is called. */
  readonly identity: Identity | undefined
  saveIdentity(identity: Identity): Promise<void>
  /**
   * The run history of the directory. It is undefined until the first `saveHistory`, which earlier releases never
   * called.
   */
  readonly history: DirectoryHistory | undefined
  /** Resolves when the history is flushed. */
  saveHistory(history: DirectoryHistory): Promise<void>
  readonly logs: LogStore
  readonly metadata: MetadataStore
  /** Whether the last process closed the store; false after a kill or a crash. */
  readonly closedCleanly: boolean
  /**
   * Whether all writes that the last process acknowledged are still here. True after a clean shutdown, after a crash of
   * the process alone (the page cache survives until the machine restarts), and if only flushed writes were
   * acknowledged. False if lost data was detected now, or by an earlier startup that did not call `lossReported`.
   */
  readonly keptLogs: boolean
  /**
   * Yields all intact entries of the metadata log in order, for inspecting a corrupt directory. Unlike `metadata`, it
   * continues past corrupt entries. Throws a StorageError if a read fails.
   */
  salvagedMetadata(): AsyncIterable<MetadataEntry>
  /**
   * Call this once the controller knows about the data loss (`keptLogs` is false), so that the next startup does not
   * report it again.
   */
  lossReported(): Promise<void>
  /** The bytes of record batches that the store holds in memory. */
  readonly memoryUse: { readonly tailCache: number; readonly writeQueue: number; readonly drain: number }
  /** Describes the store. The cost is proportional to the number of logs and files. */
  layout(): StoreLayout
  /** Starts the drain of a store that was opened with `defersDrain`. `topicName` names the folders of new logs. */
  startDrain(topicName: (topicId: TopicId) => string | undefined): void
  /**
   * Switches to format 4, which earlier releases cannot open, unless the store already has it. The batches then move to
   * segment files in the background. After a rejection with a StorageError, the call may be retried.
   */
  upgradeFormat(): Promise<void>
  /** Waits for pending writes and closes the store. All later calls reject. */
  close(): Promise<void>
}

/** Kinds of storage errors. The message says what failed, where, and what to do. */
export type StorageErrorKind =
  | 'locked' // Another process is using the directory.
  | 'format' // The directory has an unknown format version, or was not written by Samsa.
  | 'corrupt' // A checksum does not match, or data is missing or unreadable.
  | 'full' // There is no space left on the device.
  | 'io' // A read or write failed for any other reason.
  | 'closed'

/** A failure of the store. */
export class StorageError extends Error {
  override readonly name = 'StorageError'
  readonly kind: StorageErrorKind

  constructor(kind: StorageErrorKind, message: string, options?: ErrorOptions) {
    super(message, options)
    this.kind = kind
  }
}

/** Whether an error indicates that stored data is corrupt or missing. */
export function isCorruption(error: unknown): error is StorageError {
  return error instanceof StorageError && error.kind === 'corrupt'
}

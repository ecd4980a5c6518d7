/** Partition logs that count offsets and discard batches, to measure the layers above the store. */
import type { TopicPartition } from '../../lib/common/ids.ts'
import { baseOffset, nextOffset, partitionLeaderEpoch } from '../../lib/common/record-batch.ts'
import { LeaderEpochs } from '../../storage/state/leader-epochs.ts'
import { ProducerStates } from '../../storage/state/producer-states.ts'
import { TransactionIndex } from '../../storage/state/transaction-index.ts'
import type { LogSegment, LogSlice, LogStore, PartitionLog, WriteDone } from '../../storage/types.ts'

/** A partition log that tracks offsets but stores no batches. */
class NullLog implements PartitionLog {
  readonly topicPartition: TopicPartition
  readonly epochs = new LeaderEpochs()
  readonly producers = new ProducerStates()
  readonly transactions = new TransactionIndex()
  logStartOffset = 0
  logEndOffset = 0
  storedEndOffset = 0
  sizeBytes = 0
  readonly isDamaged = false
  readonly corruptRanges = []
  readonly revision = 0
  readonly cleanedTo = 0
  readonly repairCount = 0
  readonly purgedTo = 0

  constructor(topicPartition: TopicPartition) {
    this.topicPartition = topicPartition
  }

  append(batches: readonly Buffer[]): Promise<void> {
    for (const batch of batches) {
      this.epochs.assign(partitionLeaderEpoch(batch), baseOffset(batch))
      this.producers.update(batch)
      this.logEndOffset = nextOffset(batch)
      this.sizeBytes += batch.length
    }
    this.storedEndOffset = this.logEndOffset
    return Promise.resolve()
  }

  write(batches: readonly Buffer[], done: WriteDone): void {
    void this.append(batches).then(() => done(undefined))
  }

  setEpochIds(ids: LeaderEpochs['ids']): void {
    this.epochs.ids = ids
  }

  readCached(from: number): LogSlice {
    return { batches: [], sizeBytes: 0, nextOffset: from }
  }

  read(from: number): Promise<LogSlice> {
    return Promise.resolve(this.readCached(from))
  }

  truncateTo(offset: number): Promise<void> {
    return this.resetTo(offset)
  }

  deleteTo(offset: number): Promise<void> {
    this.logStartOffset = offset
    return Promise.resolve()
  }

  resetTo(offset: number): Promise<void> {
    this.logStartOffset = this.logEndOffset = this.storedEndOffset = offset
    return Promise.resolve()
  }

  get lastBatchEnd(): number {
    return this.logEndOffset
  }

  get segments(): readonly LogSegment[] {
    return [
      {
        baseOffset: this.logStartOffset,
        endOffset: this.logEndOffset,
        sizeBytes: this.sizeBytes,
        firstTimestamp: -1,
        maxTimestamp: -1,
      },
    ]
  }

  setSegmentLimits(): void {
    // There is always one segment.
  }

  roll(): void {
    // There is always one segment.
  }

  replicated(highWatermark: number): void {
    this.transactions.replicated(highWatermark)
  }

  setPurgedTo(): void {
    return undefined
  }

  setCleanedTo(): void {
    // There is nothing to compact.
  }

  replace(): Promise<boolean> {
    return Promise.resolve(false)
  }

  batchForTimestamp(): Promise<undefined> {
    return Promise.resolve(undefined)
  }

  batchOfMaxTimestamp(): Promise<undefined> {
    return Promise.resolve(undefined)
  }
}

/** A log store that keeps nothing. */
export function nullLogs(): LogStore {
  const logs = new Map<string, NullLog>()
  const keyOf = ({ topicId, partition }: TopicPartition): string => `${topicId}/${partition}`
  return {
    state: 'open',
    isStalled: false,
    unstoredBytes: 0,
    throttledTopics: new Map(),
    get logCount() {
      return logs.size
    },
    partitions: () => [...logs.values()].map((log) => log.topicPartition),
    open: (topicPartition) => {
      let log = logs.get(keyOf(topicPartition))
      if (log === undefined) logs.set(keyOf(topicPartition), (log = new NullLog(topicPartition)))
      return Promise.resolve(log)
    },
    delete: (topicPartition) => {
      logs.delete(keyOf(topicPartition))
      return Promise.resolve()
    },
    flush: () => Promise.resolve(),
    onUnreadable: () => undefined,
    onFull: () => undefined,
    saveHighWatermarks: () => Promise.resolve(),
    verify: () => Promise.resolve([]),
    savedHighWatermark: () => undefined,
  }
}

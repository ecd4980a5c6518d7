/**
 * An in-memory log store with a disk that the test controls. The disk can hold back writes and flushes, fail, and fill
 * up.
 */
import type { Later } from '../../../lib/io/later.ts'
import { assert } from '../../../lib/common/assert.ts'
import type { Offset, TopicPartition } from '../../../lib/common/ids.ts'
import * as recordBatch from '../../../lib/common/record-batch.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { ProducerStates } from '../../../storage/state/producer-states.ts'
import { defaultSegmentLimits, LogSegments, type SizeChange } from '../../../storage/log/log-segments.ts'
import { TransactionIndex } from '../../../storage/state/transaction-index.ts'
import {
  type LogSegment,
  type LogSlice,
  type LogStore,
  type PartitionLog,
  type ReadLimits,
  type SegmentLimits,
  StorageError,
  type StoreState,
  type WriteDone,
} from '../../../storage/types.ts'

interface Write {
  readonly log: HeldLog
  readonly resolve: () => void
  readonly reject: (error: StorageError) => void
  readonly endOffset: Offset
}

/** The log store of one node. */
export class HeldLogs implements LogStore {
  state: StoreState = 'open'
  isStalled = false
  unstoredBytes = 0
  readonly throttledTopics = new Map<string, Later<void>>()
  /** While true, writes wait for `release`. */
  held = false
  /** Whether records are read from memory, or asynchronously as from disk. */
  cached = true
  /** Number of flushes. */
  flushes = 0
  readonly #logs = new Map<string, HeldLog>()
  readonly #opens: (() => void)[] = []
  /** While true, `open` waits for `releaseOpens`. */
  opensHeld = false
  /** The number of reads and appends so far, across all logs. */
  diskReads = 0
  writes: Write[] = []
  /** Saved high watermarks, by partition key. */
  readonly highWatermarks = new Map<string, Offset>()
  #onFull: ((full: boolean) => void)[] = []
  /** While true, flushes wait for `releaseFlushes`. */
  flushesHeld = false
  #flushing: (() => void)[] = []

  get logCount(): number {
    return this.#logs.size
  }

  partitions(): readonly TopicPartition[] {
    return [...this.#logs.values()].map((log) => log.topicPartition)
  }

  async open(topicPartition: TopicPartition): Promise<PartitionLog> {
    if (this.opensHeld) await new Promise<void>((resolve) => this.#opens.push(resolve))
    if (this.state === 'full') throw new StorageError('full', 'the disk is full')
    const key = `${topicPartition.topicId}/${topicPartition.partition}`
    const log = this.#logs.get(key) ?? new HeldLog(this, topicPartition)
    this.#logs.set(key, log)
    if (log.broken) throw new StorageError('corrupt', 'the log has a hole')
    return log
  }

  releaseOpens(): void {
    this.opensHeld = false
    for (const resolve of this.#opens.splice(0)) resolve()
  }

  /** The log, for a test to inspect or damage. */
  log(topicPartition: TopicPartition): HeldLog {
    const log = this.#logs.get(`${topicPartition.topicId}/${topicPartition.partition}`)
    assert(log !== undefined, 'no such log')
    return log
  }

  async delete(topicPartition: TopicPartition): Promise<void> {
    this.#logs.delete(`${topicPartition.topicId}/${topicPartition.partition}`)
    return Promise.resolve()
  }

  flush(): Promise<void> {
    this.flushes++
    if (this.state === 'full') return Promise.reject(new StorageError('full', 'the disk is full'))
    const images = [...this.#logs.values()].map((log) => ({ log, image: log.storedImage() }))
    return new Promise((resolve) => {
      this.#flushing.push(() => {
        for (const { log, image } of images) log.synced = image
        resolve()
      })
      if (!this.flushesHeld) this.releaseFlushes()
    })
  }

  /** Finishes all held flushes. */
  releaseFlushes(): void {
    for (const finish of this.#flushing.splice(0)) finish()
  }

  /** Returns the same disk for the next process. The previous process can no longer affect it. */
  successor(): HeldLogs {
    const next = new HeldLogs()
    for (const [key, highWatermark] of this.highWatermarks) next.highWatermarks.set(key, highWatermark)
    for (const [key, log] of this.#logs) {
      const copy = new HeldLog(next, log.topicPartition)
      copy.restore(log.storedImage())
      copy.synced = log.synced
      copy.purgedTo = Math.min(log.purgedTo, copy.logEndOffset)
      next.#logs.set(key, copy)
    }
    return next
  }

  /** Simulates the death of the process, which loses unwritten records. A power loss also loses unflushed records. */
  die(what: 'killed' | 'powerLost'): void {
    this.writes = []
    this.#flushing = []
    this.#onFull = []
    for (const log of this.#logs.values()) log.restore(what === 'killed' ? log.storedImage() : log.synced)
  }

  async saveHighWatermarks(
    marks: readonly { readonly topicPartition: TopicPartition; readonly highWatermark: Offset }[],
  ): Promise<void> {
    for (const {
      topicPartition: { topicId, partition },
      highWatermark,
    } of marks)
      this.highWatermarks.set(`${topicId}/${partition}`, highWatermark)
    return Promise.resolve()
  }

  /** No batch can be replaced in place, so a repair ends with a new copy of the log. */
  repairOf() {
    return { replaceBatches: async () => undefined, acceptEnd: () => undefined, restoreState: async () => undefined }
  }

  /** There is nothing to verify in memory. */
  verify() {
    return Promise.resolve([])
  }

  savedHighWatermark({ topicId, partition }: TopicPartition): Offset | undefined {
    return this.highWatermarks.get(`${topicId}/${partition}`)
  }

  /** Simulates a disk that has space again. */
  reopen(): void {
    this.state = 'open'
    for (const listener of this.#onFull) listener(false)
  }

  onUnreadable(): void {}

  onFull(listener: (full: boolean) => void): void {
    this.#onFull.push(listener)
  }

  /** Finishes all held writes, or the first `count`. */
  release(count = this.writes.length): void {
    for (const write of this.writes.splice(0, count)) {
      write.log.storedEndOffset = Math.max(write.log.storedEndOffset, Math.min(write.endOffset, write.log.logEndOffset))
      write.resolve()
    }
  }

  /** Fails all held writes, and truncates the logs to their stored end. */
  fail(kind: 'full' | 'io' | 'corrupt'): void {
    if (kind === 'full') this.state = 'full'
    for (const write of this.writes.splice(0)) {
      write.log.revert()
      write.reject(new StorageError(kind, `write failed: ${kind}`))
    }
  }
}

/** A log at one point in time. */
interface Image {
  readonly start: Offset
  readonly end: Offset
  readonly batches: readonly Buffer[]
}

/** One partition's log. */
export class HeldLog implements PartitionLog {
  readonly topicPartition: TopicPartition
  logStartOffset = 0
  logEndOffset = 0
  storedEndOffset = 0
  isDamaged = false
  corruptRanges = []
  /** Makes the next `open` and every read fail. */
  broken = false
  epochs = new LeaderEpochs()
  readonly producers = new ProducerStates()
  transactions = new TransactionIndex()
  batches: Buffer[] = []
  /** The state that survives a power loss. */
  synced: Image = { start: 0, end: 0, batches: [] }
  cleanedTo = 0
  repairCount = 0
  purgedTo = 0
  /** Number of replacements by compaction. */
  replacements = 0
  revision = 0
  #segments = new LogSegments(0)
  #limits: SegmentLimits = defaultSegmentLimits
  readonly #store: HeldLogs

  constructor(store: HeldLogs, topicPartition: TopicPartition) {
    this.#store = store
    this.topicPartition = topicPartition
  }

  get lastBatchEnd(): Offset {
    const last = this.batches.at(-1)
    return Math.max(this.logStartOffset, last === undefined ? 0 : recordBatch.nextOffset(last))
  }

  get sizeBytes(): number {
    return this.batches.reduce((sum, batch) => sum + batch.length, 0)
  }

  append(batches: readonly Buffer[]): Promise<void> {
    if (this.#store.state === 'full') return Promise.reject(new StorageError('full', 'the disk is full'))
    if (this.isDamaged) return Promise.reject(new StorageError('corrupt', 'offsets are damaged'))
    for (const batch of batches) {
      const [base, end] = [recordBatch.baseOffset(batch), recordBatch.nextOffset(batch)]
      const holdsStart = this.batches.length === 0 && base < this.logStartOffset && end > this.logStartOffset
      assert(base >= this.logEndOffset || holdsStart, 'appends ascend')
      assert(recordBatch.storedCrc(batch) === recordBatch.computedCrc(batch), 'a batch in the log has a good CRC')
      this.epochs.assign(
        recordBatch.partitionLeaderEpoch(batch),
        Math.max(base, this.logStartOffset),
        this.logEndOffset,
      )
      this.#updateProducers(batch)
      if (this.#segments.shouldRoll(end, batch.length, recordBatch.maxTimestamp(batch), this.#limits))
        this.#segments.roll(this.logEndOffset)
      this.#segments.add(batch.length, recordBatch.maxTimestamp(batch))
      this.batches.push(batch)
      this.logEndOffset = end
    }
    return new Promise((resolve, reject) => {
      this.#store.writes.push({ log: this, resolve, reject, endOffset: this.logEndOffset })
      if (!this.#store.held) setImmediate(() => this.#store.release())
    })
  }

  write(batches: readonly Buffer[], done: WriteDone): void {
    this.append(batches).then(() => done(undefined), done)
  }

  #updateProducers(batch: Buffer): void {
    const firstOffset = this.producers.update(batch)
    if (firstOffset !== undefined) this.transactions.add(batch, firstOffset, this.producers.firstOpenOffset)
  }

  #rebuildProducers(): void {
    this.producers.clear()
    this.transactions = new TransactionIndex()
    for (const batch of this.batches) this.#updateProducers(batch)
  }

  get segments(): readonly LogSegment[] {
    return this.#segments.list(this.logEndOffset)
  }

  setSegmentLimits(limits: SegmentLimits): void {
    this.#limits = limits
  }

  roll(): void {
    this.#segments.roll(this.logEndOffset)
  }

  setEpochIds(ids: LeaderEpochs['ids']): void {
    this.epochs.ids = ids
  }

  setCleanedTo(offset: Offset): void {
    this.cleanedTo = Math.max(this.cleanedTo, offset)
  }

  replicated(highWatermark: Offset): void {
    this.transactions.replicated(highWatermark)
  }

  setPurgedTo(offset: Offset): void {
    this.purgedTo = Math.max(this.purgedTo, offset)
  }

  replace(from: Offset, to: Offset, batches: readonly Buffer[]): Promise<boolean> {
    if (this.#store.state === 'full') return Promise.reject(new StorageError('full', 'the disk is full'))
    if (from < this.logStartOffset || to > this.storedEndOffset) return Promise.resolve(false)
    const isInside = (batch: Buffer): boolean =>
      recordBatch.nextOffset(batch) > from && recordBatch.baseOffset(batch) < to
    const removed = this.batches.filter(isInside)
    const [below, above] = [
      this.batches.filter((batch) => recordBatch.nextOffset(batch) <= from),
      this.batches.filter((batch) => recordBatch.baseOffset(batch) >= to),
    ]
    this.batches = [...below, ...batches, ...above]
    this.#segments.replace(from, to, this.logEndOffset, removed.map(sizeOf), batches.map(sizeOf), (low, high) =>
      this.#maxBetween(low, high),
    )
    this.replacements++
    this.revision++
    return Promise.resolve(true)
  }

  #maxBetween(from: Offset, to: Offset): number {
    const inside = this.batches.filter(
      (batch) => recordBatch.baseOffset(batch) >= from && recordBatch.baseOffset(batch) < to,
    )
    return Math.max(-1, ...inside.map((batch) => recordBatch.maxTimestamp(batch)))
  }

  /** Segment boundaries are not stored here. */
  #newSegments(): void {
    this.#segments = new LogSegments(this.logStartOffset)
    for (const batch of this.batches) this.#segments.add(batch.length, recordBatch.maxTimestamp(batch))
  }

  storedImage(): Image {
    return {
      start: this.logStartOffset,
      end: this.storedEndOffset,
      batches: this.batches.filter((batch) => recordBatch.nextOffset(batch) <= this.storedEndOffset),
    }
  }

  restore({ start, end, batches }: Image): void {
    this.epochs.truncateTo(0)
    this.#cutTo([...batches], end)
    let before = start
    for (const batch of batches) {
      this.epochs.assign(
        recordBatch.partitionLeaderEpoch(batch),
        Math.max(start, recordBatch.baseOffset(batch)),
        before,
      )
      before = recordBatch.nextOffset(batch)
    }
    this.logStartOffset = start
    this.storedEndOffset = end
    this.#newSegments()
  }

  revert(): void {
    this.revision++
    this.batches = this.batches.filter((batch) => recordBatch.nextOffset(batch) <= this.storedEndOffset)
    this.logEndOffset = this.storedEndOffset
    this.epochs.truncateTo(this.logEndOffset)
    this.#rebuildProducers()
    this.#newSegments()
  }

  maxBytesFrom(): number {
    return Infinity
  }

  readCached(from: Offset, limits: ReadLimits): LogSlice | undefined {
    return this.#store.cached && !this.broken ? this.#slice(from, limits) : undefined
  }

  async read(from: Offset, limits: ReadLimits): Promise<LogSlice> {
    this.#store.diskReads++
    await new Promise<void>((resolve) => setImmediate(resolve))
    if (this.broken) this.corruptRanges = [{ from, to: from + 1 }]
    if (this.broken) throw new StorageError('corrupt', `a checksum is wrong at offset ${from}`)
    return this.#slice(from, limits)
  }

  #slice(from: Offset, limits: ReadLimits): LogSlice {
    const batches: Buffer[] = []
    let sizeBytes = 0
    let nextOffset = from
    for (const batch of this.batches) {
      if (recordBatch.nextOffset(batch) <= from) continue
      if (recordBatch.nextOffset(batch) > limits.endOffset) break
      if (sizeBytes + batch.length > limits.maxBytes && !(limits.atLeastOne && batches.length === 0)) break
      batches.push(batch)
      sizeBytes += batch.length
      nextOffset = recordBatch.nextOffset(batch)
    }
    return { batches, sizeBytes, nextOffset }
  }

  truncateTo(offset: Offset): Promise<void> {
    if (this.#store.state === 'full') return Promise.reject(new StorageError('full', 'the disk is full'))
    const kept = this.batches.filter((batch) => recordBatch.nextOffset(batch) <= offset)
    const firstGone = this.batches[kept.length]
    // A batch that contains the offset is removed entirely. In a gap, the log ends exactly at the offset.
    const end = firstGone === undefined ? offset : Math.min(offset, recordBatch.baseOffset(firstGone))
    if (end < this.logEndOffset) this.#cutTo(kept, Math.max(this.logStartOffset, end))
    return this.#mark()
  }

  /** Queues the write that makes a truncation permanent. It can be held like any other write. */
  #mark(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#store.writes.push({ log: this, resolve, reject, endOffset: this.logEndOffset })
      if (!this.#store.held) setImmediate(() => this.#store.release())
    })
  }

  #cutTo(kept: Buffer[], endOffset: Offset): void {
    const before = this.batches
    this.batches = kept
    this.revision++
    this.logEndOffset = endOffset
    this.storedEndOffset = Math.min(this.storedEndOffset, endOffset)
    // Pending writes count only up to the truncation, regardless of what is appended afterwards.
    this.#store.writes = this.#store.writes.map((write) =>
      write.log === this ? { ...write, endOffset: Math.min(write.endOffset, endOffset) } : write,
    )
    this.epochs.truncateTo(endOffset)
    this.#rebuildProducers()
    const removed = before.slice(kept.length).map(sizeOf)
    this.#segments.truncateTo(endOffset, removed, (low, high) => this.#maxBetween(low, high))
    this.cleanedTo = Math.min(this.cleanedTo, endOffset)
    this.purgedTo = Math.min(this.purgedTo, endOffset)
  }

  async deleteTo(offset: Offset): Promise<void> {
    const size = this.sizeBytes
    this.logStartOffset = offset
    this.batches = this.batches.filter((batch) => recordBatch.nextOffset(batch) > offset)
    this.#segments.raiseStart(offset, size - this.sizeBytes)
    this.cleanedTo = Math.max(this.cleanedTo, offset)
    this.epochs.deleteTo(offset)
    return Promise.resolve()
  }

  resetTo(offset: Offset): Promise<void> {
    if (this.#store.state === 'full') return Promise.reject(new StorageError('full', 'the disk is full'))
    this.isDamaged = false
    this.corruptRanges = []
    this.epochs.truncateTo(0)
    this.#cutTo([], 0)
    this.logStartOffset = this.logEndOffset = this.storedEndOffset = this.cleanedTo = offset
    this.#newSegments()
    return this.#mark()
  }

  async batchForTimestamp(timestamp: number, endOffset: Offset): Promise<Buffer | undefined> {
    return Promise.resolve(
      this.batches.find(
        (batch) =>
          recordBatch.recordCount(batch) > 0 &&
          recordBatch.maxTimestamp(batch) >= timestamp &&
          recordBatch.nextOffset(batch) <= endOffset,
      ),
    )
  }

  async batchOfMaxTimestamp(endOffset: Offset): Promise<Buffer | undefined> {
    let best: Buffer | undefined
    for (const batch of this.batches) {
      if (recordBatch.nextOffset(batch) > endOffset) break
      if (recordBatch.recordCount(batch) === 0) continue
      if (best === undefined || recordBatch.maxTimestamp(batch) > recordBatch.maxTimestamp(best)) best = batch
    }
    return Promise.resolve(best)
  }
}

function sizeOf(batch: Buffer): SizeChange {
  return { offset: recordBatch.baseOffset(batch), bytes: batch.length }
}

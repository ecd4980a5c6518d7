/**
 * Copies one partition. Its source position is stored as a committed offset of the mirror's group in the target, with
 * the offset map as metadata. Each step commits records and the position together, while the next records are queued.
 */
import { type Offset, zeroUuid } from '../../common/ids.ts'
import { nextOffset, partitionLeaderEpoch, recordCount } from '../../common/record-batch.ts'
import { fetchOffsets } from '../../client/admin/group-offsets.ts'
import { latestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { FetchedBatch } from '../../client/consumer/fetched-batches.ts'
import { LeaderEpochs } from '../../client/consumer/leader-epochs.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { copyBatch, type CopiedRun, type RecordChange } from '../../client/producer/copy-records.ts'
import type { PositionWriter } from '../../client/producer/position-writer.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import { OffsetMap } from './offset-map.ts'

/** Settings and callbacks for mirroring one partition. */
export interface PartitionMirrorOptions {
  readonly target: Cluster
  /** The partition in the target cluster. */
  readonly to: NamedPartition
  readonly groupId: string
  readonly writer: PositionWriter
  readonly change: RecordChange | undefined
  /** Called at most once, when the copy fails. */
  readonly onFailure: (error: unknown) => void
  /** Called after each step, with the records and bytes that were read. */
  readonly onCopied: (records: number, bytes: number) => void
}

const timeoutMs = 30_000
/** How long a step waits for more records, unless `enoughBytes` are already queued. */
const lingerMs = 100
const enoughBytes = 1024 * 1024

/** Mirrors one partition. Call `start` before any other method. */
export class PartitionMirror {
  /** The source offset at which the next step starts. `epochs` holds the leader epochs of the preceding records. */
  position: Offset = -1
  epochs = new LeaderEpochs()
  /** The partition's end offset when its last batch was fetched. */
  highWatermark: Offset = -1
  readonly #options: PartitionMirrorOptions
  #offsets = OffsetMap.from(0, 0)
  #queue: FetchedBatch[] = []
  #queuedBytes = 0
  #isStopped = false
  #wake: (() => void) | undefined
  #done: Promise<void> | undefined

  constructor(options: PartitionMirrorOptions) {
    this.#options = options
  }

  /** Number of bytes waiting to be written. */
  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** Fences any earlier mirror of this partition and loads the stored position. A new copy starts at `first`. */
  async start(first: Offset): Promise<void> {
    const { writer, target, groupId, to } = this.#options
    await writer.begin()
    await writer.abort()
    const [stored] = await fetchOffsets(new GroupCoordinator(target, groupId), [to], timeoutMs)
    this.position = stored?.offset ?? first
    // Earlier releases did not store the topic id.
    const [offsets = '', topicId] = stored?.metadata.split('@') ?? []
    this.epochs = LeaderEpochs.committed(this.position, stored?.leaderEpoch ?? -1, topicId)
    const storedMap = OffsetMap.parse(offsets)
    if (storedMap !== undefined) this.#offsets = storedMap
    else {
      const [end] = await listOffsets(target, [{ ...to, timestamp: latestTimestamp }], timeoutMs)
      this.#offsets = OffsetMap.from(this.position, end?.offset ?? 0)
    }
    this.#done = this.#run()
  }

  /** Returns the target offset for a group that has consumed the source up to `offset`. */
  translate(offset: Offset): Offset {
    return this.#offsets.translate(offset)
  }

  add(batch: FetchedBatch): void {
    this.#queue.push(batch)
    this.#queuedBytes += batch.bytes.length
    this.#wake?.()
  }

  /** Finishes the current step and discards the queued batches. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#queue = []
    this.#queuedBytes = 0
    this.#wake?.()
    await this.#done
  }

  async #run(): Promise<void> {
    try {
      while (!this.#isStopped) {
        if (this.#queue.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve))
        else {
          if (this.#queuedBytes < enoughBytes) await this.#options.target.delay(lingerMs)
          await this.#step(this.#queue.splice(0))
        }
      }
    } catch (error) {
      await this.#options.writer.abort()
      if (!this.#isStopped) this.#options.onFailure(error)
    }
  }

  async #step(batches: readonly FetchedBatch[]): Promise<void> {
    const last = batches.at(-1)
    if (last === undefined) return
    const { writer, to, change, onCopied } = this.#options
    // Read the headers now, because copying modifies the batches in place.
    const position = nextOffset(last.bytes)
    const leaderEpoch = partitionLeaderEpoch(last.bytes)
    const records = batches.reduce((sum, { bytes, skipped }) => sum + (skipped ? 0 : recordCount(bytes)), 0)
    const bytes = batches.reduce((sum, batch) => sum + batch.bytes.length, 0)
    const copied: CopiedRun[] = []
    const producer = await writer.begin()
    for (const batch of batches) await copyBatch(producer, to, batch, change, (run) => copied.push(run))
    await producer.flush()
    const offsets = this.#offsets.with(copied)
    await writer.commit([{ ...to, offset: position, leaderEpoch, metadata: `${offsets}@${last.topicId ?? zeroUuid}` }])
    this.#offsets = offsets
    this.#queuedBytes = Math.max(0, this.#queuedBytes - bytes)
    this.position = position
    this.highWatermark = last.highWatermark
    onCopied(records, bytes)
  }
}

/**
 * Copies topics from one cluster to another until it is stopped. Mirrors with the same group id divide the partitions
 * among themselves by joining that group in the source cluster.
 */
import type { Offset } from '../../common/ids.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import { GroupConsumer } from '../../client/consumer/group-consumer.ts'
import { isTransient, KafkaError, TransactionError } from '../../client/errors.ts'
import type { RecordChange } from '../../client/producer/copy-records.ts'
import { PlainWriter, TransactionalWriter } from '../../client/producer/position-writer.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import { GroupTranslator } from './group-translator.ts'
import { PartitionMirror } from './partition-mirror.ts'

/** The source, target and settings of a mirror. */
export interface MirrorOptions {
  readonly source: Cluster
  readonly target: Cluster
  /** The mirror's group. It coordinates the processes in the source, and stores their progress in the target. */
  readonly groupId: string
  readonly topics: readonly string[]
  readonly rename: (topic: string) => string
  readonly change: RecordChange | undefined
  /** Whether the offsets of this group are translated. */
  readonly translates: (groupId: string) => boolean
  readonly isTransactional: boolean
  readonly onRetry: (error: Error) => void
}

/** The progress of a mirror. */
export interface MirrorStatus {
  readonly partitions: number
  readonly records: number
  readonly bytes: number
  /** Number of offsets that have not been copied yet. */
  readonly lag: number
  /** Whether all records that existed when the partitions were assigned have been copied. */
  readonly isCaughtUp: boolean
}

interface Task {
  readonly from: NamedPartition
  readonly mirror: PartitionMirror
  /** The partition's end offset when the copy began. */
  end: Offset
}

const timeoutMs = 30_000
/** Fetching pauses while this many bytes are waiting to be written. */
const maxQueuedBytes = 64 * 1024 * 1024
const retryMs = 1000
const translateMs = 1000
/** The mirror fails after this many consecutive failures of one partition. */
const maxFailures = 30

/** A mirror process. It joins its group on construction. */
export class Mirror {
  readonly #options: MirrorOptions
  readonly #consumer: Fetcher
  readonly #members: GroupConsumer
  readonly #translator: GroupTranslator
  readonly #tasks = new Map<string, Task>()
  /**
   * The latest mirror of each partition. An older mirror whose startup outlasted a rebalance must not copy anything.
   */
  readonly #newest = new Map<string, PartitionMirror>()
  readonly #failures = new Map<string, number>()
  #records = 0
  #bytes = 0
  #failure: Error | undefined
  #closing: Promise<void> | undefined

  constructor(options: MirrorOptions) {
    this.#options = options
    const { source, groupId, topics, onRetry } = options
    this.#translator = new GroupTranslator(options)
    this.#consumer = new Fetcher(source, {
      isolation: 'readCommitted',
      onRetry,
      onOutOfRange: (partition) => void this.#continueAtStart(partition),
    })
    // This consumer is used only for partition assignment, and never fetches.
    this.#members = new GroupConsumer(source, {
      groupId,
      topics,
      // Only the classic protocol lets the client set the session timeout, which determines the failover time.
      protocol: 'classic',
      sessionTimeoutMs: 10_000,
      offsetReset: 'earliest',
      commits: 'manual',
      autoCommitMs: undefined,
      onRetry,
      onAssigned: async (partitions) => {
        for (const partition of partitions) this.#members.pause(partition)
        await Promise.all(partitions.map((partition) => this.#start(partition)))
      },
      onRevoked: (partitions) => this.#stop(partitions),
      onLost: (partitions) => this.#stop(partitions),
    })
  }

  /** Status of the partitions that this process mirrors. */
  status(): MirrorStatus {
    const tasks = [...this.#tasks.values()]
    const lag = tasks.reduce(
      (sum, { mirror, end }) => sum + Math.max(0, Math.max(mirror.highWatermark, end) - mirror.position),
      0,
    )
    const isStarted = tasks.length > 0 && tasks.length === this.#members.assignment.length
    const isCaughtUp = isStarted && tasks.every(({ mirror, end }) => mirror.position >= end)
    return { partitions: tasks.length, records: this.#records, bytes: this.#bytes, lag, isCaughtUp }
  }

  /** Copies records until `close` is called. Throws KafkaError, and any error that `change` throws. */
  async run(): Promise<void> {
    const members = this.#members.next().then(() => undefined)
    try {
      await Promise.race([members, Promise.all([this.#copy(), this.#translate()])])
    } finally {
      await this.close()
      await members.catch(() => undefined)
    }
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Finishes the writes in progress, translates offsets one last time, and leaves the group. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  get #isClosed(): boolean {
    return this.#closing !== undefined
  }

  async #close(): Promise<void> {
    this.#consumer.close()
    const partitions = Array.from(this.#tasks.values(), ({ from }) => from)
    await Promise.all(Array.from(this.#tasks.values(), ({ mirror }) => mirror.stop()))
    if (this.#failure === undefined) await this.#translateOnce().catch(this.#options.onRetry)
    await this.#stop(partitions)
    await this.#members.close()
  }

  async #copy(): Promise<void> {
    for (;;) {
      const batch = await this.#consumer.nextBatch()
      if (batch === undefined) return
      this.#tasks.get(partitionKey(batch))?.mirror.add(batch)
      while (!this.#isClosed && this.#queuedBytes() > maxQueuedBytes) await this.#options.source.delay(10)
    }
  }

  #queuedBytes(): number {
    let sum = 0
    for (const { mirror } of this.#tasks.values()) sum += mirror.queuedBytes
    return sum
  }

  async #translate(): Promise<void> {
    while (!this.#isClosed) {
      await this.#options.source.delay(translateMs)
      if (!this.#isClosed) await this.#translateOnce().catch(this.#options.onRetry)
    }
  }

  #translateOnce(): Promise<void> {
    return this.#translator.translate((partition, offset) =>
      this.#tasks.get(partitionKey(partition))?.mirror.translate(offset),
    )
  }

  async #start(from: NamedPartition): Promise<void> {
    const { source, target, groupId, rename, change, isTransactional } = this.#options
    const key = partitionKey(from)
    const to = { topic: rename(from.topic), partition: from.partition }
    const writer = isTransactional
      ? new TransactionalWriter(target, groupId, `${groupId}-${partitionKey(to)}`)
      : new PlainWriter(target, groupId)
    const mirror = new PartitionMirror({
      target,
      to,
      groupId,
      writer,
      change,
      onFailure: (error) => void this.#retry(from, error),
      onCopied: (records, bytes) => {
        this.#failures.delete(key)
        this.#records += records
        this.#bytes += bytes
      },
    })
    this.#newest.set(key, mirror)
    try {
      const bound = async (timestamp: number): Promise<Offset> =>
        (await listOffsets(source, [{ ...from, timestamp }], timeoutMs, 'readCommitted'))[0]?.offset ?? 0
      const [start, end] = await Promise.all([bound(earliestTimestamp), bound(latestTimestamp)])
      await mirror.start(start)
      if (this.#isClosed || this.#newest.get(key) !== mirror) return
      this.#tasks.set(key, { from, mirror, end })
      this.#consumer.assign([{ ...from, offset: mirror.position, epochs: mirror.epochs }])
    } catch (error) {
      if (this.#newest.get(key) === mirror) void this.#retry(from, error)
    }
  }

  async #stop(partitions: readonly NamedPartition[]): Promise<void> {
    await Promise.all(
      partitions.map(async (partition) => {
        this.#newest.delete(partitionKey(partition))
        this.#consumer.unassign(partition.topic, partition.partition)
        await this.#tasks.get(partitionKey(partition))?.mirror.stop()
        this.#tasks.delete(partitionKey(partition))
      }),
    )
  }

  /** Restarts a partition from its stored position, unless it has been reassigned to another process. */
  async #retry(from: NamedPartition, error: unknown): Promise<void> {
    const key = partitionKey(from)
    const failures = (this.#failures.get(key) ?? 0) + 1
    this.#failures.set(key, failures)
    const isFenced = error instanceof KafkaError && ['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'].includes(error.code)
    const mayRetry = isFenced || isTransient(error) || error instanceof TransactionError
    if (!mayRetry || failures > maxFailures) return this.#fail(error)
    this.#options.onRetry(error as Error)
    await this.#stop([from])
    await this.#options.target.delay(retryMs)
    const isAssigned = this.#members.assignment.some((partition) => partitionKey(partition) === key)
    if (isAssigned && !this.#isClosed && !this.#newest.has(key)) await this.#start(from)
  }

  /** Continues at the log start after uncopied records were deleted or the topic was recreated. */
  async #continueAtStart(partition: NamedPartition): Promise<void> {
    try {
      const [start] = await listOffsets(
        this.#options.source,
        [{ ...partition, timestamp: earliestTimestamp }],
        timeoutMs,
      )
      if (this.#tasks.has(partitionKey(partition)))
        this.#consumer.assign([{ ...partition, offset: start?.offset ?? 0 }])
    } catch (error) {
      void this.#retry(partition, error)
    }
  }

  #fail(error: unknown): void {
    this.#failure ??= error instanceof Error ? error : new Error(String(error))
    this.#consumer.close()
    void this.close()
  }
}

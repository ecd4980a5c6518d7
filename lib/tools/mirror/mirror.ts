/**
 * Copies topics from one cluster to another until it is stopped. Mirrors with the same group id divide the partitions
 * among themselves by joining that group in the source cluster.
 */
import { earliestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { Truncation } from '../../client/api/records.ts'
import { truncationText } from '../../client/consumer/consumer-options.ts'
import { type FetchedBatch, UnreadableBatchError } from '../../client/consumer/fetched-batches.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import { GroupConsumer } from '../../client/consumer/group-consumer.ts'
import { LeaderEpochs } from '../../client/consumer/leader-epochs.ts'
import type { Assignment } from '../../client/consumer/position.ts'
import { isTransient, KafkaError, ResponseError, TransactionError } from '../../client/errors.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { baseOffset } from '../../common/record-batch.ts'
import { delay } from '../../io/delay.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { type Failure, failureOf } from '../common/failure.ts'
import type { SchemaTransfer } from '../common/schema-copies/schema-transfer.ts'
import { divergence, ExactCopy } from './exact-copy.ts'
import { GroupTranslator, type Translation } from './group-translator.ts'
import { clearInvalidTimestamps, firstInvalidTimestamp } from './invalid-timestamps.ts'
import { type InFlight, PartitionMirror } from './partition-mirror.ts'
import { lagOf, type PartitionProgress, readProgress } from './progress.ts'
import { RenumberedCopy, type RenumberingOptions } from './renumbered-copy.ts'
import { partitionName } from './route.ts'
import { affectsAllTopics, failureIn, TopicFailure } from './topic-failure.ts'

/** The source, target and settings of a mirror. */
export interface MirrorOptions extends RenumberingOptions {
  readonly topics: readonly string[]
  /** The reservation in the target of each source topic that keeps its offsets. */
  readonly reservations?: ReadonlyMap<string, string>
  /** Whether to copy all partitions without joining the group. Every topic must then keep its offsets. */
  readonly isAlone?: boolean
  /** The pause between two measurements of the lag. */
  readonly measureMs?: Millis
  /** If set, invalid timestamps are cleared, and this function reports the first one in each partition. */
  readonly onClearedTimestamp?: ((message: string) => void) | undefined
  readonly schemas?: SchemaTransfer | undefined
  readonly onRetry: (error: Error) => void
}

/** The progress of a mirror. Only the counts of partitions, records and bytes are limited to this process. */
export interface MirrorStatus {
  readonly partitions: number
  readonly records: number
  readonly bytes: number
  /** Number of source offsets that have not been copied yet, or null if it is unknown. */
  readonly lag: number | null
  /** Whether all records that existed when the mirror started have been copied. */
  readonly isCaughtUp: boolean
  /** The partitions in which the rest of those records is behind an open transaction, if nothing else remains. */
  readonly blocked: readonly NamedPartition[]
  /** The groups whose latest offsets could not be copied. */
  readonly groupFailures: readonly Failure[]
}

interface Task {
  readonly from: NamedPartition
  readonly mirror: PartitionMirror
  readonly epochs: LeaderEpochs
  hasClearedTimestamps?: true
}

const timeoutMs = 30_000
/** Fetching pauses while this many bytes are waiting to be written. */
const maxHeldBytes = 24 << 20
/** Fetched batches are objects until they are merged, so small batches take several times these sizes. */
const fetchLimits = { partitionMaxBytes: 2 << 20, maxBytes: 6 << 20, maxBufferedBytes: 6 << 20 }
const retryMs = 1000
const translateMs = 1000
/** The timeout of a measurement, and the age at which its result counts as unknown. */
const staleMs = 5000
const sessionTimeoutMs = 10_000
/** The mirror fails after this many consecutive failures of one partition. */
const maxFailures = 30
/** Failures that are further apart are not consecutive, even if the partition had nothing to copy in between. */
const failureGapMs = 300_000

/** A mirror process. It joins its group on construction. */
export class Mirror {
  /** The first failure of each topic. Any failure ends `run`, and a new mirror can continue with the other topics. */
  readonly failedTopics = new Map<string, TopicFailure>()
  readonly #options: MirrorOptions
  readonly #consumer: Fetcher
  readonly #members: GroupConsumer
  readonly #tasks = new Map<string, Task>()
  /**
   * The latest mirror of each partition. An older mirror whose startup outlasted a rebalance must not copy anything.
   */
  readonly #newest = new Map<string, PartitionMirror>()
  readonly #failures = new Map<string, { readonly count: number; readonly at: Millis }>()
  /** The first known end of each source partition. */
  readonly #goals = new Map<string, Offset>()
  readonly #ended = new AbortController()
  readonly #startedAt: Millis
  #measured: { readonly at: Millis; readonly partitions: readonly PartitionProgress[] } = {
    at: -Infinity,
    partitions: [],
  }
  /** Set while fetched batches wait for their schemas. A later change of position must not overtake them. */
  #heldMoves: (() => void)[] | undefined
  #translating: Promise<void> | undefined
  #groupFailures: readonly Failure[] = []
  #records = 0
  #bytes = 0
  #failure: Error | undefined
  #closing: Promise<void> | undefined

  constructor(options: MirrorOptions) {
    this.#options = options
    this.#startedAt = this.#now()
    const { source, groupId, topics, isAlone, onRetry } = options
    this.#consumer = new Fetcher(source, {
      ...fetchLimits,
      isolation: 'readCommitted',
      onRetry,
      onOutOfRange: (assignment) => void this.#continueAtStart(assignment),
      onTruncation: (truncation) => this.#truncated(truncation),
    })
    // This consumer is used only for partition assignment, and never fetches.
    this.#members = new GroupConsumer(source, {
      topics,
      // Only the classic protocol lets the client set the session timeout, which determines the failover time.
      ...(isAlone === true ? { groupId: '', protocol: 'manual' } : { groupId, protocol: 'classic' }),
      sessionTimeoutMs,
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

  status(): MirrorStatus {
    const { at, partitions } = this.#measured
    const lag = this.#now() - at > staleMs ? null : lagOf(partitions)
    const assigned = this.#members.assignment.length
    // A process that has no partitions after this time is a spare.
    const isStarted =
      assigned > 0 ? this.#tasks.size === assigned : this.#now() - this.#startedAt > 2 * sessionTimeoutMs
    const behind = partitions.filter(
      (entry) => (entry.position ?? -1) < Math.min(this.#goals.get(partitionKey(entry)) ?? 0, entry.source?.end ?? 0),
    )
    const isBlocked = lag !== null && behind.every(({ position, source }) => position === source?.stable)
    return {
      partitions: this.#tasks.size,
      records: this.#records,
      bytes: this.#bytes,
      lag,
      isCaughtUp: isStarted && lag !== null && behind.length === 0,
      blocked: isBlocked ? behind : [],
      groupFailures: this.#groupFailures,
    }
  }

  /** Copies records until `close` is called. Throws TopicFailure, Failure and KafkaError. */
  async run(): Promise<void> {
    const translator = new GroupTranslator(this.#options, this.#options.topics)
    this.#translating = this.#repeat(translateMs, async () => {
      this.#groupFailures = await translator.translate(this.#ownTranslation)
    })
    void this.#repeat(this.#options.measureMs ?? 1000, () => this.#measure())
    await Promise.race([this.#members.next(), this.#copy()]).catch((error: unknown) => this.#fail(error))
    await this.close()
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Finishes the writes in progress, translates offsets one last time, and leaves the group. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  get #isClosed(): boolean {
    return this.#ended.signal.aborted
  }

  async #close(): Promise<void> {
    this.#ended.abort()
    this.#consumer.close()
    const partitions = Array.from(this.#tasks.values(), ({ from }) => from)
    await Promise.all(Array.from(this.#tasks.values(), ({ mirror }) => mirror.stop()))
    await this.#translating
    if (this.#failure === undefined) this.#groupFailures = await this.#translateAll()
    await this.#stop(partitions)
    await this.#members.close()
  }

  async #copy(): Promise<void> {
    await loadCodecs()
    for (;;) {
      const batches = await this.#consumer.nextBatches()
      if (batches?.[0] === undefined) return
      const task = this.#tasks.get(partitionKey(batches[0]))
      const { topic } = batches[0]
      this.#heldMoves = []
      await this.#options.schemas?.examineBatches(batches).catch((error: unknown) => {
        throw failureIn(topic, error)
      })
      try {
        task?.mirror.add(this.#withValidTimestamps(task, batches))
      } catch (error) {
        const end = baseOffset((batches.at(-1) ?? batches[0]).bytes)
        throw new UnreadableBatchError(batches[0], end, `a batch that cannot be decoded (${String(error)})`)
      }
      for (const move of this.#heldMoves) move()
      this.#heldMoves = undefined
      while (!this.#isClosed && this.#heldBytes() > maxHeldBytes) await this.#options.source.delay(5)
    }
  }

  #withValidTimestamps(task: Task, batches: readonly FetchedBatch[]): readonly FetchedBatch[] {
    const { onClearedTimestamp } = this.#options
    if (onClearedTimestamp === undefined) return batches
    return batches.map((batch) => {
      const invalid = batch.skipped ? undefined : firstInvalidTimestamp(batch.bytes)
      if (invalid === undefined) return batch
      if (task.hasClearedTimestamps !== true)
        onClearedTimestamp(`Clearing invalid timestamps in ${partitionName(batch)}, from offset ${invalid.offset} on.`)
      task.hasClearedTimestamps = true
      return { ...batch, bytes: clearInvalidTimestamps(batch.bytes) }
    })
  }

  #heldBytes(): number {
    let sum = 0
    for (const { mirror } of this.#tasks.values()) sum += mirror.heldBytes
    return sum
  }

  async #repeat(pauseMs: Millis, work: () => Promise<void>): Promise<void> {
    while (!this.#isClosed) {
      await work().catch((error: unknown) => {
        if (this.#isClosed) return
        if (isTransient(error)) this.#options.onRetry(error as Error)
        else this.#fail(error)
      })
      await delay(this.#options.source.deps.clock, pauseMs, this.#ended.signal)
    }
  }

  async #measure(): Promise<void> {
    const partitions = await readProgress(this.#options, this.#options.topics, this.#keepsOffsets, staleMs)
    this.#measured = { at: this.#now(), partitions }
    for (const progress of partitions) {
      const key = partitionKey(progress)
      if (progress.source !== undefined && !this.#goals.has(key)) this.#goals.set(key, progress.source.end)
      this.#tasks.get(key)?.mirror.observe(progress)
    }
  }

  readonly #keepsOffsets = (topic: string): boolean => this.#options.reservations?.has(topic) === true

  readonly #ownTranslation: Translation = (partition, offset) =>
    this.#tasks.get(partitionKey(partition))?.mirror.copy.translate(offset)

  /** Includes the partitions of other processes, so that a successful exit means that every group was copied. */
  async #translateAll(): Promise<readonly Failure[]> {
    const measured = new Map(this.#measured.partitions.map((progress) => [partitionKey(progress), progress]))
    try {
      return await new GroupTranslator(this.#options, this.#options.topics).translate(
        (partition, offset) =>
          this.#ownTranslation(partition, offset) ?? measured.get(partitionKey(partition))?.translate(offset),
      )
    } catch (error) {
      const failure = failureOf(error)
      return [failure.with({ message: `the offsets of groups were not copied: ${failure.message}` })]
    }
  }

  async #start(from: NamedPartition): Promise<void> {
    const options = this.#options
    const key = partitionKey(from)
    const reservation = options.reservations?.get(from.topic)
    const copy =
      reservation === undefined ? new RenumberedCopy(options, from) : new ExactCopy(options, from, reservation)
    const mirror = new PartitionMirror(copy, {
      onFailure: (error, inFlight) => void this.#retry(from, error, inFlight),
      onCopied: (records, bytes) => {
        this.#failures.delete(key)
        this.#records += records
        this.#bytes += bytes
      },
    })
    this.#newest.set(key, mirror)
    try {
      const { offset, leaderEpoch, topicId } = await mirror.start(await this.#logStart(from))
      if (this.#isClosed || this.#newest.get(key) !== mirror) return
      const epochs = LeaderEpochs.committed(offset, leaderEpoch, topicId)
      this.#tasks.set(key, { from, mirror, epochs })
      this.#consumer.assign([{ ...from, offset, epochs }])
    } catch (error) {
      if (this.#newest.get(key) === mirror) void this.#retry(from, error)
    }
  }

  async #stop(partitions: readonly NamedPartition[]): Promise<void> {
    await Promise.all(
      partitions.map(async (partition) => {
        const key = partitionKey(partition)
        const task = this.#tasks.get(key)
        this.#newest.delete(key)
        this.#consumer.unassign(partition.topic, partition.partition)
        await task?.mirror.stop()
        if (this.#tasks.get(key) === task) this.#tasks.delete(key)
      }),
    )
  }

  /** Restarts a partition from its stored position, unless it has been reassigned to another process. */
  async #retry(from: NamedPartition, error: unknown, inFlight?: InFlight): Promise<void> {
    const key = partitionKey(from)
    const last = this.#failures.get(key)
    const count = last !== undefined && this.#now() - last.at < failureGapMs ? last.count + 1 : 1
    this.#failures.set(key, { count, at: this.#now() })
    if (!isRetriable(error) || count > maxFailures) return this.#fail(copyFailure(from, error, inFlight))
    this.#options.onRetry(error as Error)
    await this.#stop([from])
    await this.#options.target.delay(retryMs)
    const isAssigned = this.#members.assignment.some((partition) => partitionKey(partition) === key)
    if (isAssigned && !this.#isClosed && !this.#newest.has(key)) await this.#start(from)
  }

  /** Handles a source that has lost copied records. Only a renumbered copy can continue with their replacements. */
  #truncated(truncation: Truncation): void {
    if (this.#keepsOffsets(truncation.topic)) return this.#fail(divergence(truncation))
    this.#options.onProblem(`${truncationText(truncation)} The target keeps the records that the source has lost.`)
    this.#moveTo(truncation, truncation.to)
  }

  /** Continues at the log start after the position was found to be outside of the source's log. */
  async #continueAtStart({ topic, partition, offset }: Assignment): Promise<void> {
    const from = { topic, partition }
    const task = this.#tasks.get(partitionKey(from))
    try {
      const start = await this.#logStart(from)
      if (task === undefined || this.#newest.get(partitionKey(from)) !== task.mirror) return
      if (start < offset) this.#truncated({ ...from, from: offset, to: start, isNewTopic: false })
      else if (start > offset) {
        this.#options.onProblem(
          `offsets ${offset} to ${start - 1} of ${partitionName(from)} were deleted in the source before they were copied.`,
        )
        this.#moveTo(from, start)
      }
      task.epochs.cut(0)
      this.#consumer.assign([{ ...from, offset: start, epochs: task.epochs }])
    } catch (error) {
      void this.#retry(from, error)
    }
  }

  #moveTo(from: NamedPartition, offset: Offset): void {
    const task = this.#tasks.get(partitionKey(from))
    if (task === undefined) return
    const next = { offset, leaderEpoch: task.epochs.before(offset), topicId: task.epochs.topicId }
    if (this.#heldMoves === undefined) task.mirror.moveTo(next)
    else this.#heldMoves.push(() => task.mirror.moveTo(next))
  }

  async #logStart(from: NamedPartition): Promise<Offset> {
    const [start] = await listOffsets(this.#options.source, [{ ...from, timestamp: earliestTimestamp }], timeoutMs)
    return start?.offset ?? 0
  }

  #fail(cause: unknown): void {
    const error = withTopic(cause, this.#options.topics)
    if (error instanceof TopicFailure && !this.failedTopics.has(error.topic)) this.failedTopics.set(error.topic, error)
    this.#failure ??= error instanceof Error ? error : new Error(String(error))
    void this.close()
  }

  #now(): Millis {
    return this.#options.source.deps.clock.monotonic()
  }
}

function isRetriable(error: unknown): boolean {
  if (!(error instanceof KafkaError) || error.code.endsWith('AUTHORIZATION_FAILED')) return false
  return (
    error.retriable ||
    error instanceof TransactionError ||
    ['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'].includes(error.code)
  )
}

/** Attributes an error of a request for many topics to the topic that it names. */
function withTopic(error: unknown, topics: readonly string[]): unknown {
  if (error instanceof UnreadableBatchError) return new TopicFailure(error.topic, 'remove-batch', failureOf(error))
  const topic = error instanceof ResponseError ? error.about.topic : undefined
  return topic !== undefined && topics.includes(topic) && !affectsAllTopics(error) ? failureIn(topic, error) : error
}

/** Names the partition and the offset at which a copy has failed. */
function copyFailure(from: NamedPartition, error: unknown, inFlight: InFlight | undefined): unknown {
  if (error instanceof TopicFailure || affectsAllTopics(error)) return error
  const failure = failureOf(error)
  const isRejected =
    failure.cause instanceof KafkaError && ['INVALID_RECORD', 'INVALID_TIMESTAMP'].includes(failure.cause.code)
  const invalid = isRejected ? inFlight?.invalid : undefined
  if (invalid !== undefined) {
    const message = `the target rejects the timestamp ${invalid.timestamp} at offset ${invalid.offset} of ${partitionName(from)}.`
    return new TopicFailure(from.topic, 'clear-timestamps', failure.with({ message }))
  }
  const place = inFlight === undefined ? '' : ` from offset ${inFlight.offset} on`
  return failureIn(
    from.topic,
    failure.with({ message: `cannot copy ${partitionName(from)}${place}: ${failure.message}` }),
  )
}

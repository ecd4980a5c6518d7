/** A consumer instance of the REST Proxy API, which a client creates and then polls with successive requests. */
import { throwError } from '../../../client/admin/changes.ts'
import { commitOffsets, fetchOffsets } from '../../../client/admin/group-offsets.ts'
import type { AssignedPartition } from '../../../client/consumer/assigned-partitions.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { GroupConsumer } from '../../../client/consumer/group-consumer.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import type { MemoryAccount } from '../../../io/memory-pool.ts'
import { httpClientId, type Kafka, timeoutMs } from '../kafka.ts'
import { RestFailure } from './failure.ts'
import { type Format, recordText } from './formats.ts'
import { ReaderMemory } from '../records/reader-memory.ts'

/** The options that a consumer is created with. */
export interface RestConsumerOptions {
  readonly groupId: string
  readonly format: Format
  readonly offsetReset: 'earliest' | 'latest' | 'none'
  readonly autoCommit: boolean
  readonly maxWaitMs: Millis
  /** A poll waits for this many bytes of keys and values, but no longer than its timeout. */
  readonly minBytes: number
}

/** A request for records. */
export interface Poll {
  /** The limit for keys and values. A single larger record is delivered. */
  readonly maxBytes: number
  readonly waitMs: Millis
  /** Aborted soon after `isConnected` has become false. */
  readonly left: AbortSignal
  isConnected(): boolean
  /** The memory of the response. */
  readonly account: MemoryAccount
}

/** A record that a poll has collected but not delivered. Without `text`, the entry stands for transaction markers. */
interface Collected {
  readonly held: AssignedPartition
  readonly nextOffset: Offset
  readonly text: string | undefined
}

/** The limit for the text of a response. */
const maxResponseLength = 8 << 20
/** A poll that has enough records waits this long for each further batch, and at most `maxFillMs` for all of them. */
const lingerMs: Millis = 20
const maxFillMs: Millis = 500

const autoCommitMs: Millis = 5000
const assignmentCheckMs: Millis = 5

/** A consumer instance. The caller must close it. */
export class RestConsumer {
  readonly options: RestConsumerOptions
  readonly #kafka: Kafka
  #cluster: Cluster | undefined
  #memory: ReaderMemory | undefined
  #deliveredBytes = 0
  #consumer: GroupConsumer | undefined
  #topics: readonly string[] = []
  #isSubscribed = false
  #partitions: readonly NamedPartition[] | undefined
  #next: Promise<void> | undefined
  readonly #waiting = new Set<(hasArrived: boolean) => void>()
  /** The current chunk, of which `#taken` records have been collected. `#held` is its partition. */
  #chunk: RecordChunk | undefined
  #taken = 0
  #held: AssignedPartition | undefined
  /** These records count as processed only once a connected client gets them. */
  #collected: Collected[] = []
  #failure: Error | undefined
  /** Time of the last request. */
  usedAt: Millis

  constructor(kafka: Kafka, options: RestConsumerOptions) {
    this.#kafka = kafka
    this.options = options
    this.usedAt = kafka.deps.clock.monotonic()
  }

  get topics(): readonly string[] {
    return this.#topics
  }

  get assignment(): readonly NamedPartition[] {
    return this.#consumer?.assignment ?? []
  }

  /** Joins the group. `pattern` is a regular expression for topic names. Throws RestFailure. */
  async subscribe(topics: readonly string[], pattern: string | undefined): Promise<void> {
    if (this.#partitions !== undefined)
      throw new RestFailure(409, 40903, 'Illegal state: Subscription to topics and partitions are mutually exclusive')
    await this.unsubscribe()
    this.#topics = topics
    this.#isSubscribed = topics.length > 0 || pattern !== undefined
    this.#open('newest', topics, pattern)
  }

  async unsubscribe(): Promise<void> {
    const [consumer, cluster] = [this.#consumer, this.#cluster]
    this.#consumer = undefined
    this.#memory?.close()
    this.#topics = []
    this.#isSubscribed = false
    this.#partitions = undefined
    this.#chunk = undefined
    this.#collected = []
    this.#next = undefined
    this.#failure = undefined
    try {
      await consumer?.close()
    } finally {
      cluster?.close()
    }
  }

  /** Reads these partitions without joining the group. Throws RestFailure. */
  async assign(partitions: readonly NamedPartition[]): Promise<void> {
    if (this.#isSubscribed)
      throw new RestFailure(409, 40903, 'Illegal state: Subscription to topics and partitions are mutually exclusive')
    if (this.#partitions === undefined && this.#consumer !== undefined) await this.unsubscribe()
    if (this.#partitions === undefined) this.#open('manual', [], undefined)
    this.#partitions = partitions
    this.#consumer?.assign(partitions)
    // Wait for the assignment to take effect, because the client's next request may be a seek.
    const { clock } = this.#kafka.deps
    const deadline = clock.monotonic() + timeoutMs
    const wanted = new Set(partitions.map(partitionKey))
    const isInEffect = (current: readonly NamedPartition[]): boolean =>
      current.length === wanted.size && current.every((assigned) => wanted.has(partitionKey(assigned)))
    while (!isInEffect(this.assignment) && this.#partitions === partitions && clock.monotonic() < deadline)
      await delay(clock, assignmentCheckMs)
  }

  /** Moves the consumer to these offsets. Throws RestFailure. */
  seek(positions: readonly (NamedPartition & { readonly offset: Offset })[]): void {
    const assigned = new Set(this.assignment.map(partitionKey))
    for (const { topic, partition } of positions)
      if (!assigned.has(partitionKey({ topic, partition })))
        throw new RestFailure(409, 40903, `Illegal state: No current assignment for partition ${topic}-${partition}`)
    for (const position of positions) this.#moveTo(position, position.offset)
  }

  #moveTo({ topic, partition }: NamedPartition, offset: Offset): void {
    const isMoved = (other?: NamedPartition): boolean => other?.topic === topic && other.partition === partition
    if (isMoved(this.#chunk)) this.#chunk = undefined
    this.#collected = this.#collected.filter(({ held }) => !isMoved(held))
    this.#consumer?.seek({ topic, partition }, offset)
  }

  /** Returns the available records as JSON strings, or waits for the first ones. Throws RestFailure. */
  async records(poll: Poll): Promise<readonly string[]> {
    const consumer = this.#consumer
    if (consumer === undefined)
      throw new RestFailure(
        409,
        40903,
        'Illegal state: Consumer is not subscribed to any topics or assigned any partitions',
      )
    await this.#fill(consumer, poll)
    if (consumer !== this.#consumer) return []
    // Do not deliver records of a partition that was revoked, or records that were truncated from the log.
    const valid = this.#collected.splice(0).filter(({ held, nextOffset }) => !held.isRevoked && nextOffset <= held.end)
    if (!poll.isConnected()) {
      for (const held of new Set(valid.map((entry) => entry.held))) this.#moveTo(held, held.position)
      return []
    }
    if (valid.length === 0 && this.#failure !== undefined) throw this.#failure
    for (const { held, nextOffset } of valid) consumer.markProcessed(held.topic, held.partition, nextOffset)
    return valid.flatMap(({ text }) => text ?? [])
  }

  async #fill(consumer: GroupConsumer, poll: Poll): Promise<void> {
    const { memory, deps } = this.#kafka
    const { format, maxWaitMs, minBytes } = this.options
    let deadline = deps.clock.monotonic() + Math.min(poll.waitMs, maxWaitMs)
    let [bytes, length] = [0, 0]
    // Stop if another request has closed the consumer, which would otherwise make this a busy loop.
    while (consumer === this.#consumer && this.#failure === undefined && poll.isConnected()) {
      let record = this.#peek()
      for (; record !== undefined; record = this.#peek()) {
        bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
        if (length > 0 && (bytes > poll.maxBytes || length >= maxResponseLength)) break
        const text = recordText(this.#chunk?.topic ?? '', this.#chunk?.partition ?? 0, record, format)
        length += text.length
        this.#collect(record.offset, text)
      }
      memory.set(poll.account, 2 * length)
      if (record !== undefined || (length > 0 && !memory.hasRoom)) return
      const now = deps.clock.monotonic()
      const hasEnough = length > 0 && bytes >= minBytes
      if (hasEnough) deadline = Math.min(deadline, now + maxFillMs)
      const waitMs = Math.min(deadline - now, hasEnough ? lingerMs : Infinity)
      if (waitMs <= 0 || !(await this.#awaitChunk(consumer, waitMs, poll.left))) return
      if (deps.turns?.mayRun('REST Proxy polls') === false) await deps.turns.next('REST Proxy polls')
    }
  }

  /** Resolves with whether the next chunk has arrived in time. */
  #awaitChunk(consumer: GroupConsumer, waitMs: Millis, left: AbortSignal): Promise<boolean> {
    this.#next ??= this.#receive(consumer)
    return new Promise((resolve) => {
      const end = (hasArrived: boolean): void => {
        timer.cancel()
        left.removeEventListener('abort', giveUp)
        this.#waiting.delete(end)
        resolve(hasArrived)
      }
      const giveUp = (): void => end(false)
      const timer = this.#kafka.deps.clock.after(waitMs, giveUp)
      left.addEventListener('abort', giveUp)
      this.#waiting.add(end)
    })
  }

  /** Commits these offsets, or by default the offsets of all delivered records. */
  async commit(
    offsets: readonly (NamedPartition & { readonly offset: Offset; readonly metadata?: string })[] | undefined,
  ) {
    if (offsets === undefined) return this.#consumer?.commit()
    if (this.#consumer !== undefined && this.#partitions === undefined) return this.#consumer.commitOffsets(offsets)
    throwError(await commitOffsets(this.#coordinator(), offsets, timeoutMs))
  }

  committed(partitions: readonly NamedPartition[]) {
    return fetchOffsets(this.#coordinator(), partitions, timeoutMs)
  }

  close(): Promise<void> {
    return this.unsubscribe()
  }

  #coordinator(): GroupCoordinator {
    return new GroupCoordinator(this.#kafka.cluster, this.options.groupId)
  }

  #open(protocol: 'newest' | 'manual', topics: readonly string[], topicRegex: string | undefined): void {
    const { groupId, offsetReset, autoCommit } = this.options
    const client = { progress: () => this.#deliveredBytes, evict: () => this.#discardRecords() }
    this.#memory = new ReaderMemory(this.#kafka.memory, this.#kafka.deps.clock, client)
    this.#cluster = this.#kafka.connect(httpClientId, this.#memory)
    this.#consumer = new GroupConsumer(this.#cluster, {
      groupId,
      topics,
      protocol,
      offsetReset,
      commits: autoCommit ? 'automatic' : 'manual',
      autoCommitMs: autoCommit ? autoCommitMs : undefined,
      ...(topicRegex === undefined ? {} : { topicRegex }),
    })
  }

  /** Frees the memory of a client that is not polling. Its next request fetches the same records again. */
  #discardRecords(): void {
    if (this.#held !== undefined && this.#peek() !== undefined) this.#moveTo(this.#held, this.#held.position)
    this.#chunk = undefined
    this.#memory?.discard()
  }

  /** Fetches a chunk and releases it immediately, so that a client that never polls again cannot block a rebalance. */
  async #receive(consumer: GroupConsumer): Promise<void> {
    try {
      const chunk = await consumer.next()
      if (consumer !== this.#consumer) return
      this.#chunk = chunk
      this.#taken = 0
      this.#held = consumer.processing
      consumer.release()
      if (chunk?.records.length !== 0 || this.#held === undefined) return
      if (this.#collected.length === 0) consumer.markProcessed(chunk.topic, chunk.partition, chunk.nextOffset)
      else this.#collected.push({ held: this.#held, nextOffset: chunk.nextOffset, text: undefined })
    } catch (error) {
      if (consumer === this.#consumer) this.#failure = error instanceof Error ? error : new Error(String(error))
    } finally {
      if (consumer === this.#consumer) this.#next = undefined
      for (const end of [...this.#waiting]) end(true)
    }
  }

  #peek() {
    const next = this.#chunk?.records[this.#taken]
    return next !== undefined && this.#held?.isRevoked === false && next.offset < this.#held.end ? next : undefined
  }

  #collect(offset: Offset, text: string): void {
    if (this.#chunk === undefined || this.#held === undefined) return
    const nextOffset = ++this.#taken === this.#chunk.records.length ? this.#chunk.nextOffset : offset + 1
    this.#deliveredBytes += text.length
    this.#collected.push({ held: this.#held, nextOffset, text })
  }
}

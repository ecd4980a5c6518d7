/**
 * The common runtime of the group, transaction and share coordinators. It routes each request to the partition that
 * stores its key. It also manages what all partitions share: the timer, the appends at the end of an event loop turn,
 * and metadata changes.
 */
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { Millis, NodeId, TopicPartition } from '../../../common/ids.ts'
import { partitionOfKey } from '../../../common/partition-of-key.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import type { TransactionMarker } from '../../../common/transaction-marker.ts'
import type { ShardTypes } from '../../coordinator/shard.ts'
import type { MetadataDelta, MetadataImage } from '../../metadata/image.ts'
import { Debounced } from '../../../io/debounced.ts'
import type { Partition } from '../partition.ts'
import { CoordinatorPartition, type CoordinatorPartitionDeps } from './coordinator-partition.ts'

/** Options that are fixed at startup. */
export interface CoordinatorOptions {
  /** The topic that stores the shards. */
  readonly topic: string
  /**
   * How long records are collected before they are appended. 0 appends at the end of the event loop turn. -1 does the
   * same, but waits briefly while the previous batch is still being replicated.
   */
  readonly appendLingerMs: Millis
}

/** Returns the local replica of a partition, if there is one. */
export type FindPartition = (topicPartition: TopicPartition) => Partition | undefined

/** Dependencies of the service. */
export interface CoordinatorDeps<T extends ShardTypes> extends Omit<
  CoordinatorPartitionDeps<T>,
  'nextToken' | 'scheduleFlush' | 'scheduleLeadershipCheck'
> {
  /** The running clock, so that no session expires because this process was suspended. */
  readonly clock: Clock
  readonly find: FindPartition
}

/** The maximum wait for the previous batch to be replicated. */
const maxLingerMs: Millis = 10

/** A coordinator, which lives from the start of the broker until `close`. */
export class CoordinatorService<T extends ShardTypes> {
  readonly #options: CoordinatorOptions
  readonly #deps: CoordinatorDeps<T>
  readonly #shared: CoordinatorPartitionDeps<T>
  #image: MetadataImage
  /** The local partitions, indexed by partition number. */
  #partitions: (CoordinatorPartition<T> | undefined)[] = []
  #lastToken = 0
  #closed = false
  readonly #toCheck = new Set<CoordinatorPartition<T>>()
  readonly #toFlush = new Set<CoordinatorPartition<T>>()
  readonly #endOfTurn = new Debounced(() => this.#endTurn())
  #lingering: Timer | undefined
  #timer: { readonly at: Millis; readonly timer: Timer } | undefined
  /** True while the shards run their timers, which may take several turns of the event loop. */
  #isTicking = false
  #metadataChanged = false
  #deletedTopics: string[] = []

  constructor(options: CoordinatorOptions, deps: CoordinatorDeps<T>, image: MetadataImage) {
    this.#options = options
    this.#deps = deps
    this.#image = image
    this.#shared = {
      ...deps,
      nextToken: () => ++this.#lastToken,
      scheduleFlush: (partition) => this.#scheduleFlush(partition),
      scheduleLeadershipCheck: (partition) => {
        this.#toCheck.add(partition)
        this.#endOfTurn.schedule()
      },
    }
  }

  /** Starts coordinating. The local replicas for the current metadata must already exist. */
  start(): void {
    this.#findPartitions()
  }

  /** Rejects all pending requests with NOT_COORDINATOR. */
  close(): void {
    this.#closed = true
    for (const partition of this.#partitions) partition?.close()
    this.#partitions = []
    this.#toCheck.clear()
    this.#toFlush.clear()
    this.#timer?.timer.cancel()
    this.#lingering?.cancel()
  }

  /** Applies a metadata change. Call this after the local replicas have applied it. */
  apply(delta: MetadataDelta, image: MetadataImage): void {
    if (this.#closed) return
    this.#image = image
    const topic = image.topicsByName.get(this.#options.topic)
    const isChanged = topic !== undefined && delta.topics.has(topic.topicId)
    if (isChanged || delta.deletedTopics.some(({ name }) => name === this.#options.topic)) this.#findPartitions()
  }

  /** Notifies all shards at the end of the event loop turn that topics or configs have changed. */
  metadataChanged(deletedTopics: readonly string[]): void {
    this.#metadataChanged = true
    this.#deletedTopics.push(...deletedTopics)
    this.#endOfTurn.schedule()
  }

  /** Rechecks leadership after a change in controller connectivity or free disk space. */
  leadershipMayHaveChanged(): void {
    for (const partition of this.#partitions) if (partition !== undefined) this.#toCheck.add(partition)
    this.#endOfTurn.schedule()
  }

  #findPartitions(): void {
    const topic = this.#image.topicsByName.get(this.#options.topic)
    const partitions = (topic?.partitions ?? []).map(({ partition }, index) => {
      const local = topic === undefined ? undefined : this.#deps.find({ topicId: topic.topicId, partition })
      const existing = this.#partitions[index]
      if (local === existing?.partition) return existing
      existing?.close()
      return local === undefined ? undefined : new CoordinatorPartition<T>(local, this.#shared)
    })
    for (const partition of this.#partitions.slice(partitions.length)) partition?.close()
    this.#partitions = partitions
    this.leadershipMayHaveChanged()
  }

  /**
   * Sends a request to the shard that stores `key`. Rejects with ApiError NOT_COORDINATOR,
   * COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE (no leader, too few in-sync replicas, or a full disk), or
   * UNKNOWN_SERVER_ERROR if the request is too large to store.
   */
  async handle(key: string, request: T['request'], caller: T['caller'], signal?: AbortSignal): Promise<T['answer']> {
    if (this.#closed) throw new ApiError('NOT_COORDINATOR')
    const index = this.partitionOf(key)
    if (index === undefined) throw new ApiError('COORDINATOR_NOT_AVAILABLE')
    const partition = this.#partitions[index]
    if (partition === undefined) throw new ApiError('NOT_COORDINATOR')
    const response = partition.handle(request, caller, signal)
    this.#schedule(partition)
    return await response
  }

  /** Writes a transaction marker to a partition of the topic. Returns NONE once it is replicated. */
  endTransaction(index: number, marker: TransactionMarker, transactionVersion: number): Promise<ErrorName> {
    return (
      this.#partitions[index]?.endTransaction(marker, transactionVersion) ?? Promise.resolve('NOT_LEADER_OR_FOLLOWER')
    )
  }

  /** Lists the contents of all local shards. The error is COORDINATOR_LOAD_IN_PROGRESS while any shard is loading. */
  list(): { readonly error: ErrorName; readonly listed: readonly T['listed'][] } {
    const listed: T['listed'][] = []
    let error: ErrorName = 'NONE'
    for (const partition of this.#partitions) {
      if (partition === undefined) continue
      partition.checkLeadership()
      if (partition.isLoading) error = 'COORDINATOR_LOAD_IN_PROGRESS'
      for (const item of partition.list() ?? []) listed.push(item)
    }
    return { error, listed }
  }

  /** Whether the shard of a partition is loaded, so that `list` includes its contents. */
  serves(index: number): boolean {
    this.#partitions[index]?.checkLeadership()
    return this.#partitions[index]?.isServing === true
  }

  /** Lists the contents of one shard, or returns undefined unless it is loaded here. */
  listShard(index: number): readonly T['listed'][] | undefined {
    this.#partitions[index]?.checkLeadership()
    return this.#partitions[index]?.list()
  }

  /** Returns the partition that stores `key`, or undefined if the topic does not exist yet. */
  partitionOf(key: string): number | undefined {
    const count = this.#image.topicsByName.get(this.#options.topic)?.partitions.length
    return count === undefined ? undefined : partitionOfKey(key, count)
  }

  /** Returns the broker that coordinates `key`, or COORDINATOR_NOT_AVAILABLE if the topic or the leader is missing. */
  coordinatorOf(key: string): { readonly error: ErrorName; readonly nodeId: NodeId } {
    const index = this.partitionOf(key)
    const leader =
      index === undefined ? -1 : (this.#image.topicsByName.get(this.#options.topic)?.partitions[index]?.leader ?? -1)
    return leader < 0 ? { error: 'COORDINATOR_NOT_AVAILABLE', nodeId: -1 } : { error: 'NONE', nodeId: leader }
  }

  // Appends and timers

  #scheduleFlush(partition: CoordinatorPartition<T>): void {
    this.#toFlush.add(partition)
    const { appendLingerMs } = this.#options
    if (appendLingerMs > 0) this.#linger(appendLingerMs)
    else this.#endOfTurn.schedule()
  }

  #linger(ms: Millis): void {
    this.#lingering ??= this.#deps.clock.after(ms, () => {
      this.#lingering = undefined
      this.#flush(() => true)
    })
  }

  #flush(isDue: (partition: CoordinatorPartition<T>) => boolean): void {
    for (const partition of [...this.#toFlush]) {
      if (!isDue(partition)) continue
      this.#toFlush.delete(partition)
      partition.flush()
    }
  }

  /**
   * Flushes the partitions that have no batch being replicated. The others keep collecting records for a short time.
   */
  #flushByLoad(): void {
    this.#flush((partition) => !partition.hasUncommitted)
    if (this.#toFlush.size > 0) this.#linger(maxLingerMs)
  }

  #endTurn(): void {
    if (this.#closed) return
    const changed = [...this.#toCheck]
    this.#toCheck.clear()
    for (const partition of changed) partition.checkLeadership()
    const affected = this.#metadataChanged ? this.#partitions : changed
    if (this.#metadataChanged) {
      const deleted = this.#deletedTopics
      this.#metadataChanged = false
      this.#deletedTopics = []
      for (const partition of this.#partitions) partition?.metadataChanged(deleted)
    }
    if (this.#options.appendLingerMs === 0) this.#flush(() => true)
    else if (this.#options.appendLingerMs < 0) this.#flushByLoad()
    for (const partition of affected) if (partition !== undefined) this.#schedule(partition)
  }

  /** Reschedules the timer for the partition's next deadline if that is earlier. A tick does that when it ends. */
  #schedule(partition: CoordinatorPartition<T>): void {
    const deadline = this.#isTicking ? undefined : partition.nextDeadlineMs
    if (deadline === undefined || deadline >= (this.#timer?.at ?? Infinity)) return
    const { clock } = this.#deps
    this.#timer?.timer.cancel()
    this.#timer = { at: deadline, timer: clock.after(Math.max(0, deadline - clock.monotonic()), () => this.#tick(0)) }
  }

  /** Runs the timers of the shards from index `first` on, in slices, because many sessions may expire together. */
  #tick(first: number, now = this.#deps.clock.monotonic()): void {
    const { turns } = this.#deps
    const kind = `timers of ${this.#options.topic}`
    this.#timer = undefined
    this.#isTicking = true
    for (let index = first; index < this.#partitions.length; index++) {
      if (!turns.mayRun(kind) && index > first) return turns.defer(kind, () => this.#tick(index, now))
      this.#partitions[index]?.tick(now)
    }
    this.#isTicking = false
    for (const partition of this.#partitions) if (partition !== undefined) this.#schedule(partition)
  }
}

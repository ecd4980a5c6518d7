/**
 * Fetch sessions (KIP-227): after a full request, clients send only changes to their partitions, and responses omit
 * partitions without changes. Partitions that returned records move to the end of the session, so that a byte limit
 * does not starve the others.
 */
import type { ErrorName } from '../../../../common/errors.ts'
import { type LeaderEpoch, type Millis, type Offset, type TopicId, zeroUuid } from '../../../../common/ids.ts'
import type { Random } from '../../../../common/deps.ts'
import { maxTopicNameLength } from '../../../../common/topic-names.ts'

/** The epoch of a full request that creates no session. */
const finalEpoch = -1
/** The epoch of a full request that creates a session. */
const initialEpoch = 0
const maxEpoch = 0x7fffffff
/** The limit on the total number of partitions across all sessions. Each partition takes about 250 bytes. */
const defaultMaxPartitions = 500_000

/** A partition in a fetch request. Version 13 replaced `topic` by `topicId`. */
export interface RequestedPartition {
  readonly topic: string
  readonly topicId: TopicId
  readonly partition: number
  readonly currentLeaderEpoch: LeaderEpoch
  readonly fetchOffset: Offset
  readonly lastFetchedEpoch: LeaderEpoch
  readonly maxBytes: number
}

/** A partition that the client removes from its session. */
export type ForgottenPartition = Pick<RequestedPartition, 'topic' | 'topicId' | 'partition'>

/** The parts of a partition's response that decide whether it must be sent. */
export interface PartitionUpdate {
  readonly failed: boolean
  readonly hasRecords: boolean
  readonly diverges: boolean
  readonly preferredReadReplica: number
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
}

/** The session state that determines the response to a request. */
export type FetchContext =
  | { readonly kind: 'error'; readonly error: ErrorName }
  /** The response includes every partition. `session` is the newly created session, if any. */
  | {
      readonly kind: 'full'
      readonly partitions: readonly RequestedPartition[]
      readonly session: FetchSession | undefined
    }
  /** The response includes only changed partitions. */
  | { readonly kind: 'incremental'; readonly partitions: readonly RequestedPartition[]; readonly session: FetchSession }

/** The session fields of a request. */
export interface SessionRequest {
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly usesTopicIds: boolean
  readonly partitions: readonly RequestedPartition[]
  readonly forgotten: readonly ForgottenPartition[]
}

interface SessionPartition {
  requested: RequestedPartition
  highWatermark: Offset
  logStartOffset: Offset
}

/** The partitions of one consumer, and the offsets that were last sent to it. */
export class FetchSession {
  readonly id: number
  readonly usesTopicIds: boolean
  readonly createdAt: Millis
  usedAt: Millis
  /** The epoch of the next request. */
  nextEpoch = 1
  readonly #tracked = new Map<string, SessionPartition>()
  #list: readonly RequestedPartition[] | undefined

  constructor(id: number, usesTopicIds: boolean, now: Millis) {
    this.id = id
    this.usesTopicIds = usesTopicIds
    this.createdAt = now
    this.usedAt = now
  }

  /** The number of partitions. */
  get size(): number {
    return this.#tracked.size
  }

  /** The partitions in session order. The same array is returned until the session changes. */
  get partitions(): readonly RequestedPartition[] {
    if (this.#list !== undefined) return this.#list
    const list: RequestedPartition[] = []
    for (const { requested } of this.#tracked.values()) list.push(requested)
    return (this.#list = list)
  }

  /** Adds partitions, or updates their fetch parameters. */
  add(partitions: readonly RequestedPartition[]): void {
    for (const requested of partitions) {
      const key = keyOf(requested)
      const tracked = this.#tracked.get(key)
      if (tracked === undefined) this.#tracked.set(key, { requested, highWatermark: -1, logStartOffset: -1 })
      else tracked.requested = requested
    }
    if (partitions.length > 0) this.#list = undefined
  }

  remove(partitions: readonly ForgottenPartition[]): void {
    for (const forgotten of partitions) {
      if (this.#tracked.delete(keyOf(forgotten))) this.#list = undefined
    }
  }

  /**
   * Records the state that the client will see, and returns whether an incremental response must include the partition.
   */
  update(partition: RequestedPartition, update: PartitionUpdate): boolean {
    const key = keyOf(partition)
    const tracked = this.#tracked.get(key)
    if (tracked === undefined) return true
    const changed = tracked.highWatermark !== update.highWatermark || tracked.logStartOffset !== update.logStartOffset
    // Forces the next response after an error to include the partition.
    tracked.highWatermark = update.failed ? -1 : update.highWatermark
    tracked.logStartOffset = update.logStartOffset
    if (update.hasRecords) {
      this.#tracked.delete(key)
      this.#tracked.set(key, tracked)
      this.#list = undefined
    }
    return changed || update.failed || update.hasRecords || update.diverges || update.preferredReadReplica !== -1
  }
}

/**
 * A node's fetch session cache, which holds at most `slots` sessions. A client whose partitions do not fit fetches
 * without a session.
 */
export class FetchSessions {
  readonly #slots: number
  readonly #evictAfterMs: Millis
  readonly #random: Random
  readonly #maxPartitions: number
  readonly #sessions = new Map<number, FetchSession>()
  #partitionCount = 0

  /**
   * When the cache is full, a new session evicts either a session that has been idle for `evictAfterMs`, or a smaller
   * session that is older than `evictAfterMs`.
   */
  constructor(slots: number, evictAfterMs: Millis, random: Random, maxPartitions = defaultMaxPartitions) {
    this.#maxPartitions = maxPartitions
    this.#slots = slots
    this.#evictAfterMs = evictAfterMs
    this.#random = random
  }

  /** The number of sessions. */
  get size(): number {
    return this.#sessions.size
  }

  /** Returns the partitions of a session, which its incremental requests omit. */
  partitionsOf(sessionId: number): readonly RequestedPartition[] {
    return this.#sessions.get(sessionId)?.partitions ?? []
  }

  /** Finds or creates the session of a request. `now` is monotonic. */
  begin(request: SessionRequest, now: Millis): FetchContext {
    const { sessionId, sessionEpoch, partitions } = request
    if (sessionEpoch === finalEpoch || sessionEpoch === initialEpoch) {
      this.#delete(sessionId)
      const unique = withoutDuplicates(partitions)
      const session = sessionEpoch === initialEpoch ? this.#create(unique, request.usesTopicIds, now) : undefined
      return { kind: 'full', partitions: unique, session }
    }
    const session = this.#sessions.get(sessionId)
    if (session === undefined) return { kind: 'error', error: 'FETCH_SESSION_ID_NOT_FOUND' }
    if (session.nextEpoch !== sessionEpoch) return { kind: 'error', error: 'INVALID_FETCH_SESSION_EPOCH' }
    if (session.usesTopicIds !== request.usesTopicIds) return { kind: 'error', error: 'FETCH_SESSION_TOPIC_ID_ERROR' }
    const sizeBefore = session.size
    session.add(partitions)
    session.remove(request.forgotten)
    this.#partitionCount += session.size - sizeBefore
    if (this.#partitionCount > this.#maxPartitions || partitions.some(hasOversizedName)) {
      this.#delete(sessionId)
      return { kind: 'error', error: 'FETCH_SESSION_ID_NOT_FOUND' }
    }
    if (session.size === 0) {
      this.#delete(sessionId)
      return { kind: 'full', partitions: [], session: undefined }
    }
    session.nextEpoch = sessionEpoch === maxEpoch ? 1 : sessionEpoch + 1
    session.usedAt = now
    return { kind: 'incremental', partitions: session.partitions, session }
  }

  #create(partitions: readonly RequestedPartition[], usesTopicIds: boolean, now: Millis): FetchSession | undefined {
    const size = partitions.length
    if (size > this.#maxPartitions || partitions.some(hasOversizedName)) return undefined
    while (this.#sessions.size >= this.#slots || this.#partitionCount + size > this.#maxPartitions)
      if (!this.#evict(size, now)) return undefined
    let id = 0
    while (id === 0 || this.#sessions.has(id)) id = this.#random.below(maxEpoch)
    const session = new FetchSession(id, usesTopicIds, now)
    session.add(partitions)
    this.#sessions.set(id, session)
    this.#partitionCount += size
    return session
  }

  #delete(id: number): boolean {
    this.#partitionCount -= this.#sessions.get(id)?.size ?? 0
    return this.#sessions.delete(id)
  }

  #evict(size: number, now: Millis): boolean {
    let stale: FetchSession | undefined
    let smaller: FetchSession | undefined
    for (const session of this.#sessions.values()) {
      if (now - session.usedAt > this.#evictAfterMs && (stale === undefined || session.usedAt < stale.usedAt))
        stale = session
      if (
        now - session.createdAt > this.#evictAfterMs &&
        session.size < size &&
        (smaller === undefined || session.size < smaller.size)
      )
        smaller = session
    }
    const victim = stale ?? smaller
    return victim !== undefined && this.#delete(victim.id)
  }
}

function hasOversizedName({ topic }: RequestedPartition): boolean {
  return topic.length > maxTopicNameLength
}

function keyOf({ topic, topicId, partition }: ForgottenPartition): string {
  return topicId === zeroUuid ? `${partition}/${topic}` : `${partition}:${topicId}`
}

/** Removes duplicates, keeping the last entry for each partition. */
function withoutDuplicates(partitions: readonly RequestedPartition[]): readonly RequestedPartition[] {
  if (partitions.length < 2) return partitions
  const byKey = new Map<string, RequestedPartition>()
  for (const partition of partitions) byKey.set(keyOf(partition), partition)
  return byKey.size === partitions.length ? partitions : [...byKey.values()]
}

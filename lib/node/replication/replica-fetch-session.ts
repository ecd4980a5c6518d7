/**
 * The leader's side of a fetch session: the partitions that one follower node fetches, its pending request, and the
 * partitions that may have something new for it. Only the latter are examined, so the cost of a response depends on
 * what has changed and not on the number of partitions.
 */
import type { BrokerEpoch } from '../../common/ids.ts'
import {
  sameLogEnd,
  type FetchResponse,
  type FetchPosition,
  type FetchResult,
  type SessionResponse,
  type SessionRequest,
} from './fetch-messages.ts'

interface SessionPartition {
  position: FetchPosition
  /** The sequence number of the sent response that makes `position` outdated, or undefined while it is current. */
  sentIn: number | undefined
}

/** The result of receiving a request. */
export interface Receipt<Key> {
  /** A response to send immediately, either to a superseded request or to demand a new session. */
  readonly response: SessionResponse<Key> | undefined
  /** Whether the request belongs to the session. */
  readonly accepted: boolean
  /**
   * The follower's current position in each partition that the request lists, or whose new log start it has adopted.
   */
  readonly positions: readonly { readonly key: Key; readonly position: FetchPosition }[]
}

/** The fetch session of one follower node. */
export class ReplicaFetchSession<Key> {
  #brokerEpoch: BrokerEpoch = -1
  #sessionId = -1
  #nextSequence = -1
  /** The sequence number of the pending request. */
  #pending: number | undefined
  readonly #partitions = new Map<Key, SessionPartition>()
  /** The partitions that may have something new to send, starting with the one that has waited longest. */
  #ready = new Set<Key>()
  /**
   * The sequence number of the response that raised each partition's log start. It is kept until a request confirms
   * that the response has arrived.
   */
  readonly #raisedStarts = new Map<Key, number>()

  /** The follower's broker epoch. */
  get brokerEpoch(): BrokerEpoch {
    return this.#brokerEpoch
  }

  get hasPendingRequest(): boolean {
    return this.#pending !== undefined
  }

  /** Accepts a request. The caller passes the returned positions to the replicas, and then calls `nextResponse`. */
  receive(request: SessionRequest<Key>): Receipt<Key> {
    const { brokerEpoch, sessionId, sequence, seen, changed, forgotten } = request
    if (sequence === 0) this.#restart(brokerEpoch, sessionId)
    if (brokerEpoch !== this.#brokerEpoch || sessionId !== this.#sessionId || sequence !== this.#nextSequence) {
      return {
        response: { brokerEpoch, sessionId, sequence, unknown: true, partitions: [] },
        accepted: false,
        positions: [],
      }
    }
    const superseded = this.#pending
    this.#nextSequence = sequence + 1
    this.#pending = sequence
    for (const key of forgotten) {
      this.#partitions.delete(key)
      this.#ready.delete(key)
    }
    for (const { key, position } of changed) this.#setPosition(key, position, seen)
    return {
      response: superseded === undefined ? undefined : this.#complete(superseded, []),
      accepted: true,
      positions: [...changed, ...this.#adoptedStarts(seen)],
    }
  }

  /**
   * Returns the positions whose new log start the follower has received. Followers that run earlier versions do not
   * report `heldStartOffset`, so receiving the log start is taken as their acknowledgement.
   */
  #adoptedStarts(seen: number): Receipt<Key>['positions'] {
    const adopted: { key: Key; position: FetchPosition }[] = []
    for (const [key, sentIn] of this.#raisedStarts) {
      if (sentIn > seen) continue
      this.#raisedStarts.delete(key)
      const partition = this.#partitions.get(key)
      if (partition !== undefined) adopted.push({ key, position: partition.position })
    }
    return adopted
  }

  #restart(brokerEpoch: BrokerEpoch, sessionId: number): void {
    this.#brokerEpoch = brokerEpoch
    this.#sessionId = sessionId
    this.#nextSequence = 0
    this.#pending = undefined
    this.#partitions.clear()
    this.#ready.clear()
    this.#raisedStarts.clear()
  }

  #setPosition(key: Key, position: FetchPosition, seen: number): void {
    const tracked = this.#partitions.get(key)
    // The follower may have sent this request before it received the last response, which changes its position. Do not
    // send the same records twice.
    const sentIn =
      tracked?.sentIn !== undefined && seen < tracked.sentIn && sameLogEnd(tracked.position, position)
        ? tracked.sentIn
        : undefined
    this.#partitions.set(key, { position, sentIn })
    if (sentIn === undefined) this.#ready.add(key)
  }

  /** Marks a partition as changed: it has more records, a higher high watermark or log start, or a new role. */
  wake(key: Key): void {
    const partition = this.#partitions.get(key)
    if (partition !== undefined && partition.sentIn === undefined) this.#ready.add(key)
  }

  /**
   * Returns the response to the pending request, with up to `maxPartitions` partitions for which `resultFor` has a
   * result. Returns undefined while there are none.
   */
  nextResponse(
    resultFor: (key: Key, position: FetchPosition) => FetchResult | undefined,
    maxPartitions: number,
  ): SessionResponse<Key> | undefined {
    if (this.#pending === undefined) return undefined
    const partitions: { key: Key; response: FetchResponse }[] = []
    for (const key of this.#ready) {
      if (partitions.length >= maxPartitions) break
      this.#ready.delete(key)
      const partition = this.#partitions.get(key)
      const result = partition === undefined ? undefined : resultFor(key, partition.position)
      if (partition === undefined || result === undefined) continue
      const { leaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset } = partition.position
      partitions.push({ key, response: { leaderEpoch, fetchOffset, lastFetchedEpoch, result } })
      recordResponse(partition, result, this.#pending)
      if (partition.position.logStartOffset > logStartOffset) this.#raisedStarts.set(key, this.#pending)
    }
    return partitions.length === 0 ? undefined : this.#complete(this.#pending, partitions)
  }

  /**
   * Returns an empty response for a pending request that has timed out, which shows the follower that this node is
   * alive.
   */
  expire(): SessionResponse<Key> | undefined {
    return this.#pending === undefined ? undefined : this.#complete(this.#pending, [])
  }

  #complete(sequence: number, partitions: SessionResponse<Key>['partitions']): SessionResponse<Key> {
    if (this.#pending === sequence) this.#pending = undefined
    return { brokerEpoch: this.#brokerEpoch, sessionId: this.#sessionId, sequence, unknown: false, partitions }
  }
}

function recordResponse(partition: SessionPartition, result: FetchResult, sequence: number): void {
  const { position } = partition
  if (result.kind !== 'records' || result.endOffset > position.fetchOffset) partition.sentIn = sequence
  else {
    const { highWatermark, logStartOffset } = result
    partition.position = { ...position, highWatermark, logStartOffset }
  }
}

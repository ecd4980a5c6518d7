/**
 * The leader's side of a fetch session: the partitions that one follower node fetches, its pending request, and the
 * partitions that may have something new for it. Only the latter are examined, so the cost of a response depends on
 * what has changed and not on the number of partitions.
 */
import { assert } from '../../common/assert.ts'
import type { BrokerEpoch } from '../../common/ids.ts'
import type { FetchResponse, FetchPosition, FetchResult, SessionResponse, SessionRequest } from './fetch-messages.ts'
import { type SessionPartition, SessionPartitions, type StateEffects } from './session-partitions.ts'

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
export class ReplicaFetchSession<Key, Records, Stream> {
  readonly partitions: SessionPartitions<Key, Records, Stream>
  #brokerEpoch: BrokerEpoch = -1
  #sessionId = -1
  #nextSequence = -1
  /** The sequence number of the pending request. */
  #pending: number | undefined
  /** The results for the response to the pending request. */
  #results: { readonly key: Key; readonly response: FetchResponse }[] = []
  /**
   * The sequence number of the response that raised each partition's log start. It is kept until a request confirms
   * that the response has arrived.
   */
  readonly #raisedStarts = new Map<Key, number>()

  constructor(effects: StateEffects<Records, Stream>) {
    this.partitions = new SessionPartitions(effects)
  }

  /** The follower's broker epoch. */
  get brokerEpoch(): BrokerEpoch {
    return this.#brokerEpoch
  }

  get hasPendingRequest(): boolean {
    return this.#pending !== undefined
  }

  get hasResults(): boolean {
    return this.#results.length > 0
  }

  /** Accepts a request. The caller passes the returned positions to the replicas. */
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
    const superseded = this.hasPendingRequest ? this.respond() : undefined
    this.#nextSequence = sequence + 1
    this.#pending = sequence
    for (const key of forgotten) this.partitions.remove(key)
    for (const { key, position } of changed) this.partitions.list(key, position, seen)
    return { response: superseded, accepted: true, positions: [...changed, ...this.#adoptedStarts(seen)] }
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
      const partition = this.partitions.get(key)
      if (partition !== undefined) adopted.push({ key, position: partition.position })
    }
    return adopted
  }

  #restart(brokerEpoch: BrokerEpoch, sessionId: number): void {
    this.close()
    this.#brokerEpoch = brokerEpoch
    this.#sessionId = sessionId
    this.#nextSequence = 0
  }

  /** Drops the pending request, and removes all partitions. The follower has to open a new session. */
  close(): void {
    this.#nextSequence = -1
    this.#pending = undefined
    this.partitions.clear()
    this.#raisedStarts.clear()
  }

  /**
   * Yields the ready partitions until the pending request has `maxResults` results. It also yields partitions that
   * become ready meanwhile. A partition keeps its place in the queue unless the caller changes its state.
   */
  *readyPartitions(maxResults: number): Generator<SessionPartition<Key, Records, Stream>> {
    for (const partition of this.partitions.ready) {
      if (this.#pending === undefined || this.#results.length >= maxResults) return
      yield partition
    }
  }

  /** Adds a result to the response. The partition enters the state `sent`, unless the result only updates offsets. */
  addResult(partition: SessionPartition<Key, Records, Stream>, result: FetchResult): void {
    const sequence = this.#pending
    assert(sequence !== undefined, 'a result needs a pending request')
    const { key, position } = partition
    const { leaderEpoch, fetchOffset, lastFetchedEpoch } = position
    this.#results.push({ key, response: { leaderEpoch, fetchOffset, lastFetchedEpoch, result } })
    if (result.kind !== 'records' || result.endOffset > fetchOffset)
      return this.partitions.enter(partition, { kind: 'sent', sequence })
    const { highWatermark, logStartOffset } = result
    partition.position = { ...position, highWatermark, logStartOffset }
    if (logStartOffset > position.logStartOffset) this.#raisedStarts.set(key, sequence)
  }

  /** Completes the pending request with the results that were added, if any. */
  respond(): SessionResponse<Key> {
    const [sequence, partitions] = [this.#pending, this.#results]
    assert(sequence !== undefined, 'a response needs a pending request')
    this.#pending = undefined
    this.#results = []
    return { brokerEpoch: this.#brokerEpoch, sessionId: this.#sessionId, sequence, unknown: false, partitions }
  }
}

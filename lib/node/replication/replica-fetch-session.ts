/**
 * The leader's side of a fetch session: the partitions that one follower node fetches, its pending request, and the
 * partitions that may have something new for it. Only those are looked at, so a response costs what has changed,
 * however many partitions there are.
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
  /** Sequence of the response that changes the follower's position; undefined while `position` is current. */
  sentIn: number | undefined
}

/** How a request was received. */
export interface Receipt<Key> {
  /** To be sent at once: the response to a superseded request, or the demand for a new session. */
  readonly response: SessionResponse<Key> | undefined
  /** Whether the request belongs to the session. */
  readonly accepted: boolean
  /** Where the follower is now, for partitions that the request names or whose new log start it has adopted. */
  readonly positions: readonly { readonly key: Key; readonly position: FetchPosition }[]
}

/** One for each follower node. */
export class ReplicaFetchSession<Key> {
  #brokerEpoch: BrokerEpoch = -1
  #sessionId = -1
  #nextSequence = -1
  /** Sequence of the pending request. */
  #pending: number | undefined
  readonly #partitions = new Map<Key, SessionPartition>()
  /** Partitions that may have something new, the longest waiting first. */
  #ready = new Set<Key>()
  /** Sequence of the response that raised a partition's log start, until a request shows that it has arrived. */
  readonly #raisedStarts = new Map<Key, number>()

  /** The follower's broker epoch. */
  get brokerEpoch(): BrokerEpoch {
    return this.#brokerEpoch
  }

  get hasPendingRequest(): boolean {
    return this.#pending !== undefined
  }

  /** Takes a request. The caller passes the positions to the replicas, then calls `nextResponse`. */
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

  /** Followers of earlier versions report no `heldStartOffset`: their log start counts once they have seen it. */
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
    const known = this.#partitions.get(key)
    // Sent before the follower had the last response, which changes its position: the same records must not go twice.
    const sentIn =
      known?.sentIn !== undefined && seen < known.sentIn && sameLogEnd(known.position, position)
        ? known.sentIn
        : undefined
    this.#partitions.set(key, { position, sentIn })
    if (sentIn === undefined) this.#ready.add(key)
  }

  /** The partition changed: more records, a higher high watermark or log start, or another role. */
  wake(key: Key): void {
    const partition = this.#partitions.get(key)
    if (partition !== undefined && partition.sentIn === undefined) this.#ready.add(key)
  }

  /**
   * The response to the pending request, with up to `maxPartitions` for which `resultFor` returns something; undefined
   * while there are none.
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

  /** The pending request timed out: an empty response shows the follower that this node is alive. */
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

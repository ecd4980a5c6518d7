/**
 * The follower's side of a fetch session, modeled on KIP-227. One session per leader node carries all partitions that
 * are fetched from it. A request lists only the partitions whose position has changed, so idle partitions cost nothing.
 * Two requests may be in flight: while one waits at the leader for records, the other can report progress.
 */
import type { BrokerEpoch } from '../../common/ids.ts'
import { samePosition, type FetchPosition, type SessionResponse, type SessionRequest } from './fetch-messages.ts'
import { takeFirst } from '../../common/lists.ts'

const maxInFlight = 2

/** A fetch session with one leader. Partition keys are compared by identity, as in a Map. */
export class FetchSessionHandler<Key> {
  readonly #brokerEpoch: BrokerEpoch
  readonly #maxPartitions: number
  #sessionId = 0
  #sequence = 0
  /** The sequence number of the newest request that has received a response. */
  #seen = -1
  readonly #positions = new Map<Key, FetchPosition>()
  /** The positions that the leader knows. */
  readonly #reported = new Map<Key, FetchPosition>()
  readonly #changed = new Set<Key>()
  /** The changed partitions that have just received records, for which producers are probably waiting. */
  readonly #busy = new Set<Key>()
  readonly #inFlight = new Set<number>()

  /** A request lists at most `maxPartitions` partitions. Further changes wait for the next requests. */
  constructor(brokerEpoch: BrokerEpoch, maxPartitions = Infinity) {
    this.#maxPartitions = maxPartitions
    this.#brokerEpoch = brokerEpoch
  }

  /** Sets the fetch position of the partition. Undefined stops fetching the partition. */
  setPosition(key: Key, position: FetchPosition | undefined): void {
    const reported = this.#reported.get(key)
    if (position === undefined) this.#positions.delete(key)
    else this.#positions.set(key, position)
    const isKnown =
      position === undefined ? reported === undefined : reported !== undefined && samePosition(reported, position)
    if (isKnown) this.#changed.delete(key)
    else this.#changed.add(key)
  }

  /** Lists the partition in the next request, because the leader may have an outdated position for it. */
  relist(key: Key): void {
    const reported = this.#reported.get(key)
    if (reported === undefined) return
    // The entry stays, so that the leader is notified if the partition leaves the session.
    this.#reported.set(key, { ...reported, fetchOffset: -1 })
    this.#changed.add(key)
    this.#busy.add(key)
  }

  /** Returns the next request, or undefined if there is nothing to send now. */
  nextRequest(): SessionRequest<Key> | undefined {
    const inFlight = this.#inFlight.size
    if (inFlight >= maxInFlight) return undefined
    if (this.#changed.size === 0 && (inFlight > 0 || this.#positions.size === 0)) return undefined
    const changed: { key: Key; position: FetchPosition }[] = []
    const forgotten: Key[] = []
    for (const key of this.#takeChanged()) {
      const position = this.#positions.get(key)
      if (position === undefined) {
        this.#reported.delete(key)
        forgotten.push(key)
      } else {
        this.#reported.set(key, position)
        changed.push({ key, position })
      }
    }
    const sequence = this.#sequence++
    this.#inFlight.add(sequence)
    return {
      brokerEpoch: this.#brokerEpoch,
      sessionId: this.#sessionId,
      sequence,
      seen: this.#seen,
      changed,
      forgotten: sequence === 0 ? [] : forgotten,
    }
  }

  /**
   * Takes the partitions for one request. A failover changes thousands of idle partitions, so up to half of the request
   * goes to busy ones first.
   */
  #takeChanged(): readonly Key[] {
    if (this.#changed.size <= this.#maxPartitions) this.#busy.clear()
    if (this.#busy.size === 0) return takeFirst(this.#changed, this.#maxPartitions)
    const busy = takeFirst(this.#busy, this.#maxPartitions >> 1).filter((key) => this.#changed.delete(key))
    const others = takeFirst(this.#changed, this.#maxPartitions - busy.length)
    for (const key of others) this.#busy.delete(key)
    return [...busy, ...others]
  }

  /**
   * Accepts a response and returns its partitions, which the caller passes to the replicas. The next request lists each
   * partition whose position this response may change, with its latest position.
   */
  receive(response: SessionResponse<Key>): SessionResponse<Key>['partitions'] {
    if (
      response.brokerEpoch !== this.#brokerEpoch ||
      response.sessionId !== this.#sessionId ||
      !this.#inFlight.delete(response.sequence)
    )
      return []
    if (response.unknown) {
      this.#restart()
      return []
    }
    this.#seen = Math.max(this.#seen, response.sequence)
    for (const {
      key,
      response: { result, fetchOffset },
    } of response.partitions) {
      const reported = this.#reported.get(key)
      if (reported === undefined) continue
      if (result.kind === 'records' && result.endOffset === fetchOffset) {
        const { highWatermark, logStartOffset } = result
        this.#reported.set(key, { ...reported, highWatermark, logStartOffset })
        continue
      }
      // The leader sends nothing more for this partition until a request lists it, even if the replica ignores the
      // result.
      this.#reported.delete(key)
      if (!this.#positions.has(key)) continue
      this.#changed.add(key)
      if (result.kind === 'records') this.#busy.add(key)
    }
    return response.partitions
  }

  /** Handles a request that got no response. The leader's session state is then uncertain, so a new session starts. */
  failed(request: { readonly sessionId: number; readonly sequence: number }): void {
    if (request.sessionId === this.#sessionId && this.#inFlight.has(request.sequence)) this.#restart()
  }

  #restart(): void {
    this.#sessionId++
    this.#sequence = 0
    this.#seen = -1
    this.#inFlight.clear()
    this.#reported.clear()
    this.#changed.clear()
    for (const key of this.#positions.keys()) this.#changed.add(key)
  }
}

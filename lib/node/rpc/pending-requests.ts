/** The requests of one connection that wait for their responses. */
import type { Millis } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import type { Payload, PeerError } from './types.ts'

/** A request that waits for its response. */
export interface PendingRequest {
  /** Whether the caller releases the frame of the response, through its header. */
  readonly releasesResponse: boolean
  resolve(response: Payload): void
  reject(error: PeerError): void
  /** Called whenever the timeout has passed. Returns the error, or undefined to wait for another timeout. */
  timedOut(): PeerError | undefined
}

/** The pending requests by correlation id. */
export class PendingRequests {
  readonly #clock: Clock
  readonly #requests = new Map<number, { readonly request: PendingRequest; readonly timer: Timer }>()
  #lastId = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#requests.size
  }

  /** Adds a request, and returns its correlation id. */
  add(request: PendingRequest, timeoutMs: Millis): number {
    do this.#lastId = (this.#lastId + 1) >>> 0
    while (this.#requests.has(this.#lastId))
    this.#wait(this.#lastId, request, timeoutMs)
    return this.#lastId
  }

  /** Removes and returns a request. Returns undefined if the request has already timed out. */
  take(id: number): PendingRequest | undefined {
    const pending = this.#requests.get(id)
    pending?.timer.cancel()
    this.#requests.delete(id)
    return pending?.request
  }

  /** Removes and returns all requests. */
  takeAll(): PendingRequest[] {
    return [...this.#requests.keys()].flatMap((id) => this.take(id) ?? [])
  }

  #wait(id: number, request: PendingRequest, timeoutMs: Millis): void {
    const timer = this.#clock.after(timeoutMs, () => {
      const error = request.timedOut()
      if (error === undefined) return this.#wait(id, request, Math.max(1, timeoutMs))
      this.#requests.delete(id)
      request.reject(error)
    })
    this.#requests.set(id, { request, timer })
  }
}

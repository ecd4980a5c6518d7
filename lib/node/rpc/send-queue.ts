/** The messages and requests that wait for a connection. */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { PeerLimits } from './deps.ts'
import type { PeerConnection } from './peer-connection.ts'
import { frameSize } from './peer-frames.ts'
import { PeerError, type Payload, type PeerService } from './types.ts'

interface QueuedMessage {
  readonly service: PeerService
  readonly payload: Payload
  readonly bytes: number
}

interface QueuedRequest {
  ready(connection: PeerConnection): void
  failed(error: PeerError): void
}

/** A bounded queue for one channel to one node. */
export class SendQueue {
  readonly #limits: PeerLimits
  readonly #clock: Clock
  readonly #messages: QueuedMessage[] = []
  #messageBytes = 0
  readonly #requests = new Set<QueuedRequest>()

  constructor(limits: PeerLimits, clock: Clock) {
    this.#limits = limits
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0 && this.#requests.size === 0
  }

  /** Queues a message. The oldest messages are dropped to make room. */
  addMessage(service: PeerService, payload: Payload): void {
    const bytes = frameSize(payload)
    const { maxQueuedMessages, maxQueuedBytes } = this.#limits
    if (bytes > maxQueuedBytes) return
    this.#messages.push({ service, payload, bytes })
    this.#messageBytes += bytes
    while (this.#messages.length > maxQueuedMessages || this.#messageBytes > maxQueuedBytes)
      this.#messageBytes -= this.#messages.shift()?.bytes ?? 0
  }

  /** Resolves with the connection for a request to `recipient`, a name for error messages. Rejects with a PeerError. */
  awaitConnection(recipient: string, timeoutMs: Millis): Promise<PeerConnection> {
    if (this.#requests.size >= this.#limits.maxQueuedRequests)
      return Promise.reject(new PeerError('busy', `too many requests are queued for ${recipient}`))
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(timeoutMs, () => {
        this.#requests.delete(request)
        reject(new PeerError('unreachable', `no connection with ${recipient} within ${Math.round(timeoutMs)} ms`))
      })
      const request: QueuedRequest = {
        ready: (connection) => {
          timer.cancel()
          resolve(connection)
        },
        failed: (error) => {
          timer.cancel()
          reject(error)
        },
      }
      this.#requests.add(request)
    })
  }

  /** Sends everything over `connection`. */
  flush(connection: PeerConnection): void {
    for (const { service, payload } of this.#takeMessages()) connection.send(service, payload)
    for (const request of this.#takeRequests()) request.ready(connection)
  }

  /** Drops the messages, and rejects the requests. */
  fail(kind: PeerError['kind'], reason: string): void {
    this.#takeMessages()
    for (const request of this.#takeRequests()) request.failed(new PeerError(kind, reason))
  }

  #takeMessages(): QueuedMessage[] {
    this.#messageBytes = 0
    return this.#messages.splice(0)
  }

  #takeRequests(): QueuedRequest[] {
    const all = [...this.#requests]
    this.#requests.clear()
    return all
  }
}

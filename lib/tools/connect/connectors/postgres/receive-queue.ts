/** A bounded queue of received messages. When it is full, the socket is paused to apply backpressure. */
import type { PgClient } from '../pg.ts'

/**
 * The queue length at which the socket is paused. The reader processes all queued messages without yielding, and this
 * many take a few milliseconds.
 */
const maxMessages = 1000
const maxBytes = 4 * 1024 * 1024

/** A first-in, first-out queue with a single reader. */
export class ReceiveQueue<T> {
  readonly #socket: PgClient['connection']['stream']
  #messages: T[] = []
  #bytes = 0
  #wake: (() => void) | undefined
  #failure: Error | undefined
  #hasEnded = false

  constructor({ connection }: PgClient) {
    this.#socket = connection.stream
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0 && !this.#hasEnded
  }

  add(message: T, bytes: number): void {
    this.#messages.push(message)
    this.#bytes += bytes
    if (this.#messages.length >= maxMessages || this.#bytes >= maxBytes) this.#socket.pause()
    this.#wake?.()
  }

  /** Marks the end of the messages, optionally with an error. */
  end(failure?: Error): void {
    this.#failure ??= failure
    this.#hasEnded = true
    this.#wake?.()
  }

  /**
   * Returns all queued messages, or an empty array at the end. Once the queue is drained, throws the error passed to
   * `end`.
   */
  async next(): Promise<readonly T[]> {
    while (this.#messages.length === 0 && !this.#hasEnded) await new Promise<void>((resolve) => (this.#wake = resolve))
    const messages = this.#messages
    if (messages.length === 0 && this.#failure !== undefined) throw this.#failure
    this.#messages = []
    this.#bytes = 0
    this.#socket.resume()
    return messages
  }
}

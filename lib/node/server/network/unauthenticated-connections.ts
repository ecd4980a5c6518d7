/**
 * Tracks connections that have not completed their TLS handshake or SASL authentication, and closes them after a
 * timeout. Above the limit, the address with the most such connections loses its oldest one, so that a flood from one
 * address does not lock out other clients.
 */
import type { Socket } from 'node:net'
import type { Millis } from '../../../common/ids.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { SocketsByAddress } from '../../tls/sockets-by-address.ts'

/** The unauthenticated connections across all of a node's listeners. */
export class UnauthenticatedConnections {
  readonly #timeoutMs: Millis
  readonly #clock: Clock
  readonly #logger: Logger
  /** The sockets and their arrival times, in order of arrival. */
  readonly #pending = new Map<Socket, Millis>()
  readonly #byAddress = new SocketsByAddress()
  #sweep: Timer | undefined
  #maxPending: number
  readonly #logLimit = new LogLimit(10)

  constructor(limit: number, timeoutMs: Millis, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#maxPending = limit
    this.#timeoutMs = timeoutMs
    this.#clock = clock
    this.#logger = logger
  }

  /** The number of unauthenticated connections. */
  get count(): number {
    return this.#pending.size
  }

  /** Sets the maximum number of unauthenticated connections. */
  set limit(limit: number) {
    this.#maxPending = limit
  }

  /** Starts tracking a new connection, and evicts another one if the limit is reached. */
  add(socket: Socket): void {
    const oldest = this.#pending.size >= this.#maxPending ? this.#byAddress.oldestOfBusiestAddress() : undefined
    if (oldest !== undefined) this.#close(oldest, 'too many unauthenticated connections: closing the oldest')
    this.#pending.set(socket, this.#clock.monotonic())
    this.#byAddress.add(socket)
    socket.once('close', () => this.#pending.delete(socket))
    this.#schedule()
  }

  /** Stops tracking a connection, for example because it has authenticated. */
  done(socket: Socket): void {
    this.#pending.delete(socket)
    this.#byAddress.delete(socket)
  }

  #schedule(): void {
    const [first] = this.#pending.values()
    if (this.#sweep !== undefined || first === undefined) return
    this.#sweep = this.#clock.after(Math.max(first + this.#timeoutMs - this.#clock.monotonic(), 0), () => {
      this.#sweep = undefined
      const latest = this.#clock.monotonic() - this.#timeoutMs
      for (const [socket, since] of this.#pending) {
        if (since > latest) break
        this.#close(socket, 'closing connections: authentication timed out')
      }
      this.#schedule()
    })
  }

  #close(socket: Socket, message: string): void {
    this.done(socket)
    const fields = this.#logLimit.admit({ remote: socket.remoteAddress }, message, this.#clock.monotonic())
    if (fields !== undefined) this.#logger.warn(fields, message)
    socket.destroy()
  }
}

/**
 * Schedules TLS handshakes. Each handshake blocks the thread that serves all clients for milliseconds, so they start
 * one at a time, and each is charged the estimated CPU time of a full authentication as a deposit. The deposit is
 * refunded when the client authenticates, so legitimate clients connect at full speed, while floods of connections that
 * never authenticate get only a small share of the node's time.
 */
import type { Socket } from 'node:net'
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import { SocketsByAddress } from './sockets-by-address.ts'

/** The share of CPU time that unauthenticated connections may use. */
const share = 0.2
/** Burst size of the CPU budget for unauthenticated handshakes. */
const maxCreditMs: Millis = 100
/** A full authentication, including the password check, takes about twice as long as the start of the handshake. */
const authenticationFactor = 2

/** The connections whose handshake has not started yet. */
export class HandshakeQueue {
  readonly #clock: Clock
  readonly #begin: (socket: Socket) => void
  /**
   * Addresses are served in round-robin order. The newest connection of each address goes first, because under overload
   * the clients of older connections have already given up.
   */
  readonly #waiting = new SocketsByAddress()
  #creditMs: Millis = maxCreditMs
  #creditAt: Millis
  readonly #deposits = new WeakMap<Socket, Millis>()
  #isScheduled = false

  /** `begin` starts the handshake on a socket that has received the client's first message. */
  constructor(clock: Clock, begin: (socket: Socket) => void) {
    this.#clock = clock
    this.#begin = begin
    this.#creditAt = clock.monotonic()
  }

  /** Queues the handshake of a connection. */
  add(socket: Socket): void {
    this.#waiting.add(socket)
    this.#schedule()
  }

  /** Refunds the deposit of a connection whose client has authenticated. */
  refund(socket: Socket): void {
    this.#creditMs += this.#deposits.get(socket) ?? 0
    this.#deposits.delete(socket)
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    const now = this.#clock.monotonic()
    this.#creditMs = Math.min(maxCreditMs, this.#creditMs + share * (now - this.#creditAt))
    this.#creditAt = now
    if (this.#creditMs > 0) setImmediate(() => this.#beginNext())
    else this.#clock.after(-this.#creditMs / share, () => this.#beginNext())
  }

  #beginNext(): void {
    this.#isScheduled = false
    const socket = this.#waiting.takeNewest()
    if (socket === undefined) return
    const begunAt = this.#clock.monotonic()
    if (!socket.destroyed) this.#begin(socket)
    // Node.js reads the client's first message in the next tick, which runs before this microtask.
    queueMicrotask(() => {
      const deposit = authenticationFactor * (this.#clock.monotonic() - begunAt)
      this.#deposits.set(socket, deposit)
      this.#creditMs -= deposit
      this.#schedule()
    })
  }
}

/**
 * Limits a broker's client connections across all listeners. As in Kafka, connections above `max.connections` or
 * `max.connection.creation.rate` wait for a slot, and connections above `max.connections.per.ip` are closed.
 * Connections that exceed the per-IP quota are closed after the throttle time (KIP-612).
 */
import { canonicalHost } from '../../authorizer/host.ts'
import type { ClientTable } from '../monitoring/client-table.ts'
import type { Socket } from 'node:net'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import type { SocketBudget } from '../../../io/socket-budget.ts'

/** The configured limits. */
export interface QuotaLimits {
  readonly maxConnections: number
  readonly maxPerIp: number
  /** Overrides of `maxPerIp`, keyed by address in the format of `plainAddress`. */
  readonly maxPerIpOverrides: ReadonlyMap<string, number>
  /** New connections per second. */
  readonly maxCreationRate: number
}

/** A connection, or a TLS handshake, that occupies a slot. */
export interface AdmittedConnection {
  readonly remoteAddress: string
  /** The time of the last activity, or undefined while a request is in flight. */
  readonly idleSince: Millis | undefined
  abortWaits(): void
  end(): void
  destroy(): void
}

/** An idle connection is closed for a new one only after this time, so that busy clients do not evict each other. */
const minIdleMs: Millis = 5000
/** Maximum bytes buffered for a waiting connection. Such a client sends little more than its first request. */
const maxWaitingBytes = 16 * 1024

/** Admits connections while slots are free. No connection is admitted before the first call to `apply`. */
export class ConnectionQuotas {
  readonly #sockets: SocketBudget
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #clients: ClientTable | undefined
  #limits: QuotaLimits | undefined
  /** Waiting sockets in order of arrival, each with the function that serves it. */
  readonly #waiting = new Map<Socket, () => void>()
  /** Admitted connections and their IP addresses. */
  readonly #served = new Map<AdmittedConnection, string>()
  readonly #perIp = new Map<string, number>()
  #second = { startedAt: -Infinity, connections: 0 }
  #nextSecond: unknown
  #pauseMsOf = (_ip: string): Millis => 0
  /** The number of throttled connections that are waiting to be closed. */
  #paused = 0

  constructor(
    sockets: SocketBudget,
    { clock, logger, clients }: { readonly clock: Clock; readonly logger: Logger; readonly clients?: ClientTable },
  ) {
    this.#clients = clients
    this.#sockets = sockets
    sockets.kafka = () => this.#paused + this.#waiting.size + this.#served.size
    this.#clock = clock
    this.#logger = logger
  }

  /** The number of connections that are waiting for a slot. */
  get waitingCount(): number {
    return this.#waiting.size
  }

  /**
   * Sets the per-IP quota. `pauseMsOf` records a new connection; if it returns a throttle time, the connection is
   * closed after that time.
   */
  throttleBy(pauseMsOf: (ip: string) => Millis): void {
    this.#pauseMsOf = pauseMsOf
  }

  /** Sets the limits. Closes connections above `maxConnections`, the longest idle ones first. */
  apply(limits: QuotaLimits): void {
    this.#limits = limits
    const excess = this.#served.size - limits.maxConnections
    if (excess > 0) {
      for (const connection of this.#longestIdleFirst().slice(0, excess)) {
        this.closed(connection)
        connection.abortWaits()
        connection.end()
      }
    }
    this.#serveWaiting()
  }

  /** Calls `serve` once a slot is free, or closes the connection. */
  admit(socket: Socket, serve: () => AdmittedConnection): void {
    const pauseMs = this.#pauseMsOf(plainAddress(socket.remoteAddress ?? '?'))
    if (this.#sockets.isFull && !this.#closeLongestIdle()) {
      this.#reject(socket, 'too few file descriptors')
    } else if (pauseMs > 0) {
      this.#closeAfter(socket, pauseMs)
    } else if (this.#waiting.size === 0 && this.#hasFreeSlot()) {
      this.#serve(socket, serve)
    } else {
      if (this.#waiting.size === 0 && this.#limits !== undefined)
        this.#logger.warn(
          { connections: this.#served.size },
          'new connections are waiting: max.connections or max.connection.creation.rate reached',
        )
      this.#wait(socket, serve)
    }
  }

  /** Releases the slot of a closed connection. */
  closed(connection: AdmittedConnection): void {
    const ip = this.#served.get(connection)
    if (ip === undefined) return
    this.#served.delete(connection)
    const left = (this.#perIp.get(ip) ?? 1) - 1
    if (left === 0) this.#perIp.delete(ip)
    else this.#perIp.set(ip, left)
    this.#serveWaiting()
  }

  #serve(socket: Socket, serve: () => AdmittedConnection): void {
    const ip = plainAddress(socket.remoteAddress ?? '?')
    const sameIp = this.#perIp.get(ip) ?? 0
    if (sameIp >= (this.#limits?.maxPerIpOverrides.get(ip) ?? this.#limits?.maxPerIp ?? 0)) {
      this.#reject(socket, 'max.connections.per.ip reached')
      return
    }
    this.#second.connections++
    this.#perIp.set(ip, sameIp + 1)
    this.#served.set(serve(), ip)
  }

  /** Queues a socket. The socket is read while it waits, because a disconnect would otherwise go unnoticed. */
  #wait(socket: Socket, serve: () => AdmittedConnection): void {
    const chunks: Buffer[] = []
    const receive = (chunk: Buffer): void => {
      chunks.push(chunk)
      if (chunks.reduce((sum, { length }) => sum + length, 0) >= maxWaitingBytes) socket.pause()
    }
    const leave = (): void => {
      if (this.#waiting.delete(socket)) socket.destroy()
    }
    socket.on('data', receive).on('end', leave).on('close', leave).on('error', leave)
    this.#waiting.set(socket, () => {
      socket.off('data', receive).pause()
      if (chunks.length > 0) socket.unshift(Buffer.concat(chunks))
      this.#serve(socket, serve)
      socket.resume()
    })
  }

  #serveWaiting(): void {
    for (const [socket, serve] of this.#waiting) {
      if (!this.#hasFreeSlot()) return
      this.#waiting.delete(socket)
      if (!socket.destroyed) serve()
    }
  }

  #hasFreeSlot(): boolean {
    if (this.#limits === undefined || this.#served.size >= this.#limits.maxConnections) return false
    const now = this.#clock.monotonic()
    if (now - this.#second.startedAt >= 1000) this.#second = { startedAt: now, connections: 0 }
    if (this.#second.connections < this.#limits.maxCreationRate) return true
    this.#nextSecond ??= this.#clock.after(this.#second.startedAt + 1000 - now, () => {
      this.#nextSecond = undefined
      this.#serveWaiting()
    })
    return false
  }

  /** Closes the longest-idle connection. Returns false if none is idle, or if other connections are already waiting. */
  #closeLongestIdle(): boolean {
    const [longest] = this.#waiting.size > 0 ? [] : this.#longestIdleFirst()
    if (longest?.idleSince === undefined || this.#clock.monotonic() - longest.idleSince < minIdleMs) return false
    this.#logger.warn({ remote: longest.remoteAddress }, 'closing an idle connection: too few file descriptors')
    this.closed(longest)
    longest.destroy()
    return true
  }

  #longestIdleFirst(): AdmittedConnection[] {
    return [...this.#served.keys()].sort((a, b) => (a.idleSince ?? Infinity) - (b.idleSince ?? Infinity))
  }

  #closeAfter(socket: Socket, pauseMs: Millis): void {
    this.#paused++
    const timer = this.#clock.after(pauseMs, () => socket.destroy())
    socket
      .on('error', () => undefined)
      .once('close', () => {
        timer.cancel()
        this.#paused--
      })
  }

  #reject(socket: Socket, detail: string): void {
    this.#clients?.rejectConnection(
      { host: canonicalHost(socket.remoteAddress ?? '') },
      { reason: 'connectionLimit', detail },
    )
    this.#logger.warn(
      { remote: socket.remoteAddress, connections: this.#served.size },
      `rejecting connections: ${detail}`,
    )
    socket.on('error', () => undefined)
    socket.destroy()
  }
}

/** Strips the IPv4-mapped prefix: a listener on all addresses sees IPv4 clients as ::ffff:127.0.0.1. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '')
}

/** A listener for clients. Closes connections that are idle for `connections.max.idle.ms`. */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { assert } from '../../common/assert.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../common/ports.ts'
import { TlsAcceptor, type TlsOptions } from '../tls/acceptor.ts'
import { BadFrames } from './bad-frames.ts'
import { Connection, type ConnectionLimits, type ConnectionPorts } from './connection.ts'
import type { ConnectionQuotas, Served } from './connection-quotas.ts'
import type { Dispatcher } from './dispatch.ts'
import { Login, type LoginOptions } from './login/login.ts'
import type { PendingLogins } from './pending-logins.ts'
import type { RequestMemory } from './request-memory.ts'
import { SecuredPlace } from './secured-place.ts'

const anonymous = 'User:ANONYMOUS'

/** The address and limits of a listener. */
export interface ListenerOptions {
  /** Name, as in `listeners`. */
  readonly name: string
  /** Address to bind; empty for all. */
  readonly host: string
  /** 0 for any free port. */
  readonly port: number
  readonly limits: ConnectionLimits
  /** The idle timeout; a negative value disables it. */
  readonly maxIdleMs: Millis
  readonly backlog: number
  /** Undefined if the listener does not use TLS. */
  readonly tls?: TlsOptions | undefined
  /** Whether clients must authenticate with SASL. */
  readonly hasLogin?: boolean
}

/** Dependencies of a listener. */
export interface ListenerPorts {
  /** Shared by all listeners of a node, as is `quotas`. */
  readonly memory: RequestMemory
  readonly quotas: ConnectionQuotas
  readonly pendingLogins: PendingLogins
  readonly clock: Clock
  readonly logger: Logger
}

/** A listening socket and its connections. */
export class Listener {
  readonly #options: ListenerOptions
  readonly #ports: ListenerPorts
  #connectionPorts: ConnectionPorts | undefined
  readonly #server: Server
  readonly #tls: TlsAcceptor | undefined
  #sasl: LoginOptions | undefined
  /** Sockets that are waiting for `serve` or for a connection slot. */
  readonly #waiting = new Set<Socket>()
  readonly #connections = new Set<Connection>()
  #sweep: Timer | undefined
  #onEmpty: (() => void) | undefined

  constructor(options: ListenerOptions, ports: ListenerPorts) {
    this.#options = options
    this.#ports = ports
    // Clients that close their sending side still get their responses.
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
      this.#runGuarded(socket, () => this.#accept(socket)),
    )
    this.#tls = options.tls && new TlsAcceptor({ ...options.tls, hasLogin: options.hasLogin === true }, ports)
  }

  /** The number of open connections. */
  get connectionCount(): number {
    return this.#connections.size
  }

  /**
   * Binds the port and resolves with it. Rejects with errors such as EADDRINUSE.
   */
  bind(): Promise<number> {
    const { host, port, backlog } = this.#options
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen({ ...(host === '' ? {} : { host }), port, backlog }, () => {
        this.#server.removeListener('error', reject)
        this.#server.on('error', (error) => this.#ports.logger.error({ err: error }, 'listener failed'))
        resolve((this.#server.address() as AddressInfo).port)
      })
    })
  }

  /** Must be called before the quotas admit connections. `sasl` is required if clients must authenticate. */
  serve(dispatcher: Dispatcher, sasl?: LoginOptions): void {
    assert(
      this.#options.hasLogin !== true || sasl !== undefined,
      'a SASL listener needs SASL options, or it would admit every client',
    )
    this.#sasl = sasl
    this.#connectionPorts = {
      ...this.#ports,
      dispatcher,
      badFrames: new BadFrames(this.#ports),
      limits: this.#options.limits,
      closed: (connection) => this.#closed(connection),
    }
    if (this.#options.maxIdleMs >= 0) this.#scheduleSweep()
  }

  /** Closes all connections immediately; no more responses are sent. */
  cut(): void {
    this.#sweep?.cancel()
    this.#server.close()
    for (const socket of this.#waiting) socket.destroy()
    for (const connection of [...this.#connections]) connection.destroy()
  }

  /**
   * Stops accepting requests, and closes each connection once its responses are sent, or after `graceMs` at the latest.
   */
  async stop(graceMs: Millis): Promise<void> {
    this.#sweep?.cancel()
    this.#server.close()
    for (const socket of this.#waiting) socket.destroy()
    for (const connection of [...this.#connections]) {
      connection.abortWaits()
      connection.end()
    }
    if (this.#connections.size === 0) return
    await new Promise<void>((resolve) => {
      const timer = this.#ports.clock.after(graceMs, () => {
        for (const connection of [...this.#connections]) connection.destroy()
      })
      this.#onEmpty = () => {
        timer.cancel()
        resolve()
      }
    })
  }

  /** Runs a step of the connection setup. If it throws, only that connection is closed. */
  #runGuarded(socket: Socket, call: () => void): void {
    try {
      call()
    } catch (error) {
      this.#ports.logger.error({ remote: socket.remoteAddress, err: error }, 'cannot serve a connection')
      socket.destroy()
    }
  }

  #accept(socket: Socket): void {
    this.#waiting.add(socket)
    socket.once('close', () => this.#waiting.delete(socket))
    if (this.#tls !== undefined || this.#options.hasLogin === true) this.#ports.pendingLogins.add(socket)
    this.#ports.quotas.admit(socket, () =>
      this.#tls === undefined ? this.#connect(socket, socket, anonymous) : this.#secure(socket, this.#tls),
    )
  }

  #secure(socket: Socket, tls: TlsAcceptor): Served {
    const slot = new SecuredPlace(socket, this.#ports.clock.monotonic())
    socket.once('close', () => this.#ports.quotas.closed(slot))
    tls.accept(socket, (secured, principal) =>
      this.#runGuarded(socket, () => {
        if (this.#options.hasLogin !== true) this.#ports.pendingLogins.done(socket)
        slot.connection = this.#connect(secured, socket, principal)
      }),
    )
    return slot
  }

  /** Creates the connection. `accepted` is the TCP socket underneath TLS, or `socket` itself without TLS. */
  #connect(socket: Socket, accepted: Socket, principal: string): Connection {
    const ports = this.#connectionPorts
    assert(ports !== undefined, 'connections are admitted after serve()')
    this.#waiting.delete(accepted)
    const origin = { listener: this.#options.name, principal }
    const connection =
      this.#sasl === undefined
        ? new Connection(socket, origin, ports)
        : this.#connectWithSasl(socket, accepted, this.#sasl, ports)
    this.#connections.add(connection)
    return connection
  }

  #connectWithSasl(socket: Socket, accepted: Socket, options: LoginOptions, ports: ConnectionPorts): Connection {
    const { limits } = ports
    const dispatcher = new Login(options, ports.dispatcher, {
      succeeded: () => {
        this.#ports.pendingLogins.done(accepted)
        this.#tls?.loggedIn(accepted)
        connection.limitFrames(limits.maxFrameBytes)
      },
      failed: () => connection.end(),
    })
    const connection = new Connection(
      socket,
      { listener: this.#options.name, principal: anonymous },
      { ...ports, dispatcher, limits: { ...limits, maxFrameBytes: options.maxFrameBytes } },
    )
    return connection
  }

  #closed(connection: Connection): void {
    this.#connections.delete(connection)
    this.#ports.quotas.closed(connection)
    if (this.#connections.size === 0) this.#onEmpty?.()
  }

  /** Schedules the idle check. One timer serves all connections, and fires a few times per idle timeout. */
  #scheduleSweep(): void {
    const { maxIdleMs } = this.#options
    this.#sweep = this.#ports.clock.after(Math.min(Math.max(maxIdleMs / 4, 10), 10_000), () => {
      const since = this.#ports.clock.monotonic() - maxIdleMs
      for (const connection of [...this.#connections]) {
        if ((connection.idleSince ?? Infinity) <= since) connection.destroy()
      }
      this.#scheduleSweep()
    })
  }
}

/** A listener for clients. Closes connections that are idle for `connections.max.idle.ms`. */
import { canonicalHost } from '../../authorizer/host.ts'
import { wrongPassword } from '../security/sasl/scram.ts'
import type { ClientTable } from '../monitoring/client-table.ts'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { assert } from '../../../common/assert.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import type { MemoryPool } from '../../../io/memory-pool.ts'
import type { Turns } from '../../../io/turns.ts'
import { TlsAcceptor, type TlsOptions } from '../../tls/acceptor.ts'
import { type Delegation, delegationAccepted } from '../../../common/delegation.ts'
import { BadFrames } from './bad-frames.ts'
import { Connection, type ConnectionLimits, type ConnectionDeps } from './connection.ts'
import type { ConnectionQuotas, AdmittedConnection } from './connection-quotas.ts'
import type { Dispatcher } from './dispatch.ts'
import { SaslAuthenticator, type SaslOptions } from '../security/sasl/authenticator.ts'
import type { UnauthenticatedConnections } from './unauthenticated-connections.ts'
import type { RequestMemory } from './request-memory.ts'
import { isApiWithin, type Scope } from './request-scope.ts'
import { TlsConnectionSlot } from './tls-connection-slot.ts'

const anonymous = 'User:ANONYMOUS'
/** The idle time after which TCP keepalive probes detect a client whose machine has disappeared. */
const keepAliveMs: Millis = 60_000

/** The address and limits of a listener. */
export interface ListenerOptions {
  /** Name, as in `listeners`. */
  readonly name: string
  /** Address to bind; empty for all. */
  readonly host: string
  /** The port to bind, or 0 for any free port. */
  readonly port: number
  readonly limits: ConnectionLimits
  /** The idle timeout; a negative value disables it. */
  readonly maxIdleMs: Millis
  readonly backlog: number
  /** Undefined if the listener does not use TLS. */
  readonly tls?: TlsOptions | undefined
  /** Whether clients must authenticate with SASL. */
  readonly requiresSasl?: boolean
}

/** Dependencies of a listener. */
export interface ListenerDeps {
  /** Shared by all listeners of a node, as are `responseMemory` and `quotas`. */
  readonly memory: RequestMemory
  readonly responseMemory: MemoryPool
  readonly quotas: ConnectionQuotas
  readonly unauthenticated: UnauthenticatedConnections
  readonly clients?: ClientTable | undefined
  readonly turns: Turns
  readonly clock: Clock
  readonly logger: Logger
}

/** A listening socket and its connections. */
export class Listener {
  readonly #options: ListenerOptions
  readonly #deps: ListenerDeps
  #connectionDeps: ConnectionDeps | undefined
  readonly #server: Server
  readonly #tls: TlsAcceptor | undefined
  #sasl: SaslOptions | undefined
  /** Sockets that are waiting for `serve` or for a connection slot. */
  readonly #waiting = new Set<Socket>()
  readonly #connections = new Set<Connection>()
  /** The principal of each connection that has authenticated with a password that the cluster stores. */
  readonly #storedUsers = new Map<Connection, string>()
  #sweep: Timer | undefined
  #onEmpty: (() => void) | undefined

  constructor(options: ListenerOptions, deps: ListenerDeps) {
    this.#options = options
    this.#deps = deps
    // Clients that close their sending side still get their responses.
    const tcp = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs }
    this.#server = createServer(tcp, (socket) => this.#runGuarded(socket, () => this.#accept(socket)))
    const onRejected = (address: string, detail: string): void =>
      deps.clients?.rejectConnection({ host: canonicalHost(address) }, { reason: 'tlsHandshake', detail })
    const tls = options.tls && { ...options.tls, requiresSasl: options.requiresSasl === true }
    this.#tls = tls && new TlsAcceptor(tls, { ...deps, onRejected })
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
        this.#server.on('error', (error) => this.#deps.logger.error({ err: error }, 'listener failed'))
        resolve((this.#server.address() as AddressInfo).port)
      })
    })
  }

  /** Must be called before the quotas admit connections. `sasl` is required if clients must authenticate. */
  serve(dispatcher: Dispatcher, sasl?: SaslOptions): void {
    assert(
      this.#options.requiresSasl !== true || sasl !== undefined,
      'a SASL listener needs SASL options, or it would admit every client',
    )
    this.#sasl = sasl && {
      ...sasl,
      refused: (connection, mechanism, user, why) => {
        // A name that is not known to exist may be a password in the wrong field.
        const isKnown = user !== undefined && why === wrongPassword
        const detail = [isKnown ? `user "${user.slice(0, 100)}"` : [], mechanism.slice(0, 20) || [], why]
          .flat()
          .join(', ')
        this.#deps.clients?.rejectConnection(connection, { reason: 'failedAuthentication', detail })
        sasl.refused(connection, mechanism, user, why)
      },
    }
    this.#connectionDeps = {
      ...this.#deps,
      dispatcher,
      gate: dispatcher.gate,
      badFrames: new BadFrames(this.#deps),
      limits: this.#options.limits,
      closed: (connection) => this.#closed(connection),
    }
    if (this.#options.maxIdleMs >= 0) this.#scheduleSweep()
  }

  /**
   * Closes the connections that wait for a request outside a scope. It also closes the idle connections whose latest
   * request relied on the cluster's metadata, so that admin clients move before they need this broker again. `changes`
   * specifies whether requests about the cluster's metadata can still get their responses, and therefore finish first.
   */
  disconnectOutside(scope: Scope, changes: 'finish' | 'abandon'): void {
    for (const connection of this.#connections) {
      const { latestApi, idleSince } = connection
      if (latestApi === undefined || isApiWithin(idleSince === undefined ? scope : 'partitions', latestApi)) continue
      if (changes === 'finish' && !isApiWithin('partitions', latestApi)) connection.end()
      else connection.destroy()
    }
  }

  /** Serves a client that a node has authenticated, if its credentials would also satisfy this listener. */
  serveDelegated(socket: Socket, client: Delegation, isCurrent: () => boolean): void {
    const deps = this.#connectionDeps
    if (deps === undefined || !this.#server.listening || socket.destroyed || !this.#admits(client))
      return void socket.destroy()
    const { principal, host, listener } = client
    const isStored = client.credentialVersion !== undefined
    const tcpSocket = { resetAndDestroy: () => socket.destroy() }
    this.#waiting.add(socket)
    socket.once('close', () => this.#waiting.delete(socket)).setKeepAlive(true, keepAliveMs)
    this.#runGuarded(socket, () =>
      this.#deps.quotas.admit(socket, () => {
        this.#waiting.delete(socket)
        const provisional = isStored ? deps.dispatcher.staleRequests?.authenticated(principal) : undefined
        const connection = new Connection(
          socket,
          { listener, principal, host, provisional, isStoredUser: isStored, tcpSocket },
          deps,
        )
        this.#connections.add(connection)
        if (isStored) this.#storedUsers.set(connection, principal)
        if (isCurrent()) socket.write(delegationAccepted)
        else connection.destroy()
        return connection
      }),
    )
  }

  #admits({ hasOwnRules, mechanism = '', hasCertificate }: Delegation): boolean {
    const needsCertificate = this.#options.tls?.clientCertificate === 'required'
    return hasOwnRules || (this.#sasl?.mechanisms.has(mechanism) !== false && (hasCertificate || !needsCertificate))
  }

  /** Closes the connections of deleted users. Requests in flight still get their responses, but stop waiting. */
  disconnectDeleted(exists: (principal: string) => boolean): void {
    for (const [connection, principal] of this.#storedUsers) {
      if (exists(principal)) continue
      this.#storedUsers.delete(connection)
      this.#deps.logger.info(
        { principal, remote: connection.remoteAddress },
        'closing connection: its user was deleted',
      )
      connection.end()
      connection.abortWaits()
    }
  }

  /** Closes the port and all connections immediately. */
  cut(): void {
    this.#sweep?.cancel()
    this.#server.close()
    this.disconnectAll()
  }

  /** Closes all connections immediately; no more responses are sent. */
  disconnectAll(): void {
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
      const timer = this.#deps.clock.after(graceMs, () => {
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
      this.#deps.logger.error({ remote: socket.remoteAddress, err: error }, 'cannot serve a connection')
      socket.destroy()
    }
  }

  #accept(socket: Socket): void {
    this.#deps.turns.acceptedConnection()
    this.#waiting.add(socket)
    socket.once('close', () => this.#waiting.delete(socket))
    if (this.#tls !== undefined || this.#options.requiresSasl === true) this.#deps.unauthenticated.add(socket)
    this.#deps.quotas.admit(socket, () =>
      this.#tls === undefined ? this.#connect(socket, socket, anonymous) : this.#secure(socket, this.#tls),
    )
  }

  #secure(socket: Socket, tls: TlsAcceptor): AdmittedConnection {
    const slot = new TlsConnectionSlot(socket, this.#deps.clock.monotonic())
    socket.once('close', () => this.#deps.quotas.closed(slot))
    tls.accept(socket, (secured, principal) =>
      this.#runGuarded(socket, () => {
        if (this.#options.requiresSasl !== true) this.#deps.unauthenticated.done(socket)
        slot.connection = this.#connect(secured, socket, principal)
      }),
    )
    return slot
  }

  /** Creates the connection. `accepted` is the TCP socket underneath TLS, or `socket` itself without TLS. */
  #connect(socket: Socket, accepted: Socket, principal: string): Connection {
    const deps = this.#connectionDeps
    assert(deps !== undefined, 'a listener must not admit connections before serve() is called')
    this.#waiting.delete(accepted)
    const origin = { listener: this.#options.name, principal, tcpSocket: accepted }
    const connection =
      this.#sasl === undefined
        ? new Connection(socket, origin, deps)
        : this.#connectWithSasl(socket, accepted, this.#sasl, deps)
    this.#connections.add(connection)
    return connection
  }

  #connectWithSasl(socket: Socket, accepted: Socket, options: SaslOptions, deps: ConnectionDeps): Connection {
    const { limits } = deps
    const dispatcher = new SaslAuthenticator(options, deps.dispatcher, {
      succeeded: (principal, mechanism) => {
        if (options.storedMechanisms.includes(mechanism) && this.#connections.has(connection))
          this.#storedUsers.set(connection, principal)
        this.#deps.unauthenticated.done(accepted)
        this.#tls?.authenticated(accepted)
        connection.limitFrames(limits.maxFrameBytes)
      },
      failed: () => connection.end(),
    })
    const connection = new Connection(
      socket,
      { listener: this.#options.name, principal: anonymous, tcpSocket: accepted },
      { ...deps, dispatcher, limits: { ...limits, maxFrameBytes: options.maxFrameBytes } },
    )
    return connection
  }

  #closed(connection: Connection): void {
    this.#connections.delete(connection)
    this.#storedUsers.delete(connection)
    this.#deps.quotas.closed(connection)
    if (this.#connections.size === 0) this.#onEmpty?.()
  }

  /** Schedules the idle check. One timer serves all connections, and fires a few times per idle timeout. */
  #scheduleSweep(): void {
    const { maxIdleMs } = this.#options
    this.#sweep = this.#deps.clock.after(Math.min(Math.max(maxIdleMs / 4, 10), 10_000), () => {
      const since = this.#deps.clock.monotonic() - maxIdleMs
      for (const connection of [...this.#connections]) {
        if ((connection.idleSince ?? Infinity) <= since) connection.destroy()
      }
      this.#scheduleSweep()
    })
  }
}

/**
 * The HTTP server's listening socket. The server and its Kafka client are loaded on the first connection, so a node
 * that receives no HTTP requests has no HTTP overhead.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import type { Address } from '../../common/address.ts'
import type { Millis } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import type { SocketBudget } from '../../io/socket-budget.ts'
import type { Turns } from '../../io/turns.ts'

const keepAliveMs: Millis = 60_000
/** Connections beyond this limit are closed. */
const maxConnections = 1000
/**
 * The maximum number of connections that have not yet sent a request, or an authenticated one if authentication is
 * enabled. Above the limit, the oldest one is closed, so that such connections cannot lock users out.
 */
const maxUnadmitted = 200

/** Performs the TLS handshake on a socket. It calls `ready` on success and closes the socket on failure. */
export type Secure = (socket: Socket, ready: (secured: Socket) => void) => void

/** Serves connections, and calls `admitted` for each connection that must not be evicted. */
export interface ConnectionServer {
  accept(socket: Socket, admitted: () => void): void
  close(): void
}

/** A listening socket and its connections. */
export class HttpListener {
  readonly #load: () => Promise<ConnectionServer>
  readonly #logger: Logger
  readonly #secure: Secure
  readonly #budget: SocketBudget | undefined
  readonly #sockets = new Set<Socket>()
  readonly #unadmitted = new Set<Socket>()
  readonly #port: Server
  #server: Promise<ConnectionServer> | undefined
  #isStopped = false

  constructor(
    load: () => Promise<ConnectionServer>,
    logger: Logger,
    secure: Secure = (socket, ready) => ready(socket),
    node?: { readonly sockets: SocketBudget; readonly turns: Turns },
  ) {
    this.#load = load
    this.#logger = logger
    this.#secure = secure
    this.#budget = node?.sockets
    this.#port = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => void this.#accept(socket))
    this.#port.on('connection', () => node?.turns.acceptedConnection())
    this.#port.maxConnections = maxConnections
  }

  /**
   * Listens, and resolves with the port. Rejects with errors such as EADDRINUSE. An empty host means all interfaces.
   */
  async bind({ host, port }: Address): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#port.once('error', reject)
      this.#port.listen({ ...(host === '' ? {} : { host }), port }, resolve)
    })
    this.#port.on('error', (error) => this.#logger.error({ err: error }, 'HTTP listener failed'))
    return (this.#port.address() as AddressInfo).port
  }

  /** Closes the listening socket and all connections. */
  stop(): void {
    this.#isStopped = true
    this.#port.close()
    for (const socket of this.#sockets) socket.destroy()
    void this.#server?.then(
      (server) => server.close(),
      () => undefined,
    )
  }

  async #accept(socket: Socket): Promise<void> {
    if (this.#unadmitted.size >= maxUnadmitted) this.#closeOldestUnadmitted()
    while (this.#budget?.take('http_incoming') === false) {
      if (this.#closeOldestUnadmitted()) continue
      this.#logger.warn({ remote: socket.remoteAddress }, 'rejecting HTTP connections: too few file descriptors')
      return void socket.destroy()
    }
    this.#sockets.add(socket)
    this.#unadmitted.add(socket)
    socket.once('close', () => this.#forget(socket))
    // A stream may be idle for a long time, so use TCP keepalive to detect dead clients.
    socket.setKeepAlive(true, keepAliveMs)
    // Ignore errors from clients that disconnect early.
    socket.on('error', () => undefined)
    try {
      const server = await (this.#server ??= this.#loadServer())
      if (this.#isStopped || socket.destroyed) return
      this.#secure(socket, (secured) => {
        server.accept(secured, () => this.#unadmitted.delete(socket))
        secured.resume()
      })
    } catch (error) {
      this.#logger.error({ err: error }, 'HTTP server could not start')
      socket.destroy()
    }
  }

  #closeOldestUnadmitted(): boolean {
    const [oldest] = this.#unadmitted
    if (oldest !== undefined) this.#forget(oldest.destroy())
    return oldest !== undefined
  }

  #forget(socket: Socket): void {
    if (this.#sockets.delete(socket)) this.#budget?.release('http_incoming')
    this.#unadmitted.delete(socket)
  }

  /** Loads the server. After a failure, such as too many open files, the next connection retries. */
  async #loadServer(): Promise<ConnectionServer> {
    try {
      return await this.#load()
    } catch (error) {
      this.#server = undefined
      throw error
    }
  }
}

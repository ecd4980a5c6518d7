/** The server side of TLS handshakes, for sockets that a listener has already accepted. */
import type { Socket } from 'node:net'
import { createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls'
import { LogLimit } from '../../common/log-limit.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { writeInSteps } from './write-in-steps.ts'
import { HandshakeQueue } from './handshake-queue.ts'

/** The TLS settings of a listener. */
export interface TlsOptions {
  /** Returns the current keys and certificates. It must return a new object after they change. */
  readonly keys: () => SecureContextOptions
  readonly clientCertificate: 'required' | 'requested' | 'none'
  /** Maps a certificate's subject to a principal. If it returns undefined, the connection is closed. */
  readonly principalOf: (subject: string) => string | undefined
  /**
   * Whether SASL authentication follows the handshake. If so, the caller must call `authenticated` when it succeeds.
   */
  readonly requiresSasl?: boolean
}

/** Receives a connection and its principal after the handshake. */
type Secured = (socket: TLSSocket, principal: string) => void

/** Maximum number of log lines per minute for each reason. */
const logLinesPerMinute = 10

interface AcceptorDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Receives the address of each client whose handshake or certificate is rejected, and the reason. */
  readonly onRejected?: (address: string, reason: string) => void
}

/** Accepts TLS connections. */
export class TlsAcceptor {
  readonly #options: TlsOptions
  readonly #server: Server
  #keys: SecureContextOptions
  /** The callbacks of pending handshakes, keyed by the connection's addresses. */
  readonly #handshakes = new Map<string, Secured>()
  readonly #queue: HandshakeQueue

  constructor(options: TlsOptions, { clock, logger, onRejected }: AcceptorDeps) {
    this.#options = options
    this.#keys = options.keys()
    this.#server = createServer({
      ...this.#keys,
      requestCert: options.clientCertificate !== 'none',
      rejectUnauthorized: options.clientCertificate === 'required',
    })
    this.#queue = new HandshakeQueue(clock, (socket) => this.#server.emit('connection', socket))
    const limit = new LogLimit(logLinesPerMinute)
    const logRejected = ({ authorizationError }: TLSSocket, remote: string | undefined): void => {
      const reason = String(authorizationError)
      onRejected?.(remote ?? '', reason)
      const fields = limit.admit({ remote, reason }, reason, clock.monotonic())
      if (fields !== undefined) logger.warn(fields, 'closing connection: its certificate was rejected')
    }
    this.#server.on('secureConnection', (socket) => {
      const secured = this.#handshakes.get(addressOf(socket))
      let principal: string | undefined
      try {
        principal = this.#principalOf(socket)
      } catch (error) {
        logger.error({ remote: socket.remoteAddress, err: error }, 'cannot read the certificate of a client')
      }
      if (secured !== undefined && principal !== undefined) return secured(socket, principal)
      const remote = socket.remoteAddress
      socket.on('error', () => undefined).destroy()
      if (isRejected(socket)) return logRejected(socket, remote)
      onRejected?.(remote ?? '', 'the certificate does not map to a user')
      const fields = limit.admit({ remote }, 'certificate', clock.monotonic())
      if (fields !== undefined) logger.warn(fields, 'closing connection: its certificate does not map to a user')
    })
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // A closed TLS socket has forgotten its address, but the accepted socket beneath it has not.
      const remote = socket.remoteAddress ?? (socket as { readonly _parent?: Socket })._parent?.remoteAddress
      if (isRejected(socket)) return logRejected(socket, remote)
      // This is how health checks and port scans disconnect, so it is not worth a warning.
      if (error.code === 'ECONNRESET') return logger.debug({ remote }, 'connection closed before its TLS handshake')
      const reason = error.message
      onRejected?.(remote ?? '', error.code ?? reason)
      const fields = limit.admit({ remote, reason }, error.code ?? reason, clock.monotonic())
      if (fields !== undefined) logger.warn(fields, 'TLS handshake failed')
    })
  }

  /** Calls `secured` after the handshake. If it fails, the connection is closed. */
  accept(socket: Socket, secured: Secured): void {
    const keys = this.#options.keys()
    if (keys !== this.#keys) this.#server.setSecureContext(keys)
    this.#keys = keys
    const address = addressOf(socket)
    socket.once('close', () => this.#handshakes.delete(address))
    // A half-close during the handshake ends the connection. After the handshake, such a client still gets its
    // responses.
    const { allowHalfOpen } = socket
    socket.allowHalfOpen = false
    this.#handshakes.set(address, (tlsSocket, principal) => {
      tlsSocket.allowHalfOpen = allowHalfOpen
      if (this.#options.requiresSasl !== true) this.authenticated(socket)
      writeInSteps(tlsSocket)
      // Node.js leaves a TLS socket open after it has received a corrupt record.
      tlsSocket.on('error', () => tlsSocket.destroy())
      secured(tlsSocket, principal)
    })
    // Until the handshake starts, the socket has no other error listener, so an error would crash the process.
    socket.on('error', () => undefined)
    // TLS state is allocated only once the client has sent data.
    socket.once('readable', () => {
      if (socket.readableLength > 0) this.#queue.add(socket)
      else socket.destroy()
    })
  }

  /** Reports that the client of an accepted connection has authenticated. */
  authenticated(socket: Socket): void {
    this.#queue.refund(socket)
  }

  /** Returns the client's principal. If certificates are optional, a client may send none, but not an untrusted one. */
  #principalOf(socket: TLSSocket): string | undefined {
    const subject = socket.getPeerX509Certificate()?.subject
    if (subject === undefined) return 'User:ANONYMOUS'
    return socket.authorized ? this.#options.principalOf(subject) : undefined
  }
}

const isRejected = (socket: TLSSocket): boolean => Boolean(socket.authorizationError)

/**
 * Identifies a connection. It includes the local address, because a client can use one port for two local addresses.
 */
const addressOf = ({ remoteAddress, remotePort, localAddress }: Socket): string =>
  `${remoteAddress ?? '?'} ${remotePort ?? 0} ${localAddress ?? '?'}`

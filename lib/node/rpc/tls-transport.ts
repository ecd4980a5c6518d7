/**
 * Mutual TLS between nodes. Each side must present a certificate that is signed by the trusted CA and that identifies a
 * node. The signature alone is not enough, because clients may have certificates from the same CA.
 */
import type { X509Certificate } from 'node:crypto'
import { connect as connectPlain, isIP, type Socket, type TcpNetConnectOpts } from 'node:net'
import { connect, type TLSSocket } from 'node:tls'
import { serverNameOptions } from '../../common/address.ts'
import type { Millis } from '../../common/ids.ts'
import { LogLimit } from '../../common/log-limit.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { subjectOf } from '../../common/pem.ts'
import { writeInSteps } from '../tls/write-in-steps.ts'
import { TlsAcceptor, type TlsOptions } from '../tls/acceptor.ts'
import type { PeerTransport } from './transport.ts'

/** Options for TLS between nodes. */
export interface PeerTlsOptions extends TlsOptions {
  /** The principals of nodes whose certificate subject differs from this node's subject. */
  readonly nodes: readonly string[]
  /** The hosts of the configured controllers, which identify a node whose certificate has no subject. */
  readonly controllerHosts?: readonly string[]
  /** Whether to verify that a peer's certificate matches the host name that this node connects to. */
  readonly checksHost: boolean
  /**
   * Whether plaintext connections are accepted, and used as a fallback if TLS fails. This allows a rolling migration to
   * TLS.
   */
  readonly allowsPlaintext: boolean
}

interface TransportDeps {
  readonly clock: Clock
  readonly logger: Logger
}

/** The timeout for the TLS handshake of an accepted connection. */
const handshakeMs: Millis = 5000
/** The maximum number of concurrent handshakes. Beyond it, the oldest handshake is aborted. */
const maxHandshakes = 64
/** The OID of the serverAuth extended key usage (RFC 5280). Client certificates often have only clientAuth. */
const forServers = '1.3.6.1.5.5.7.3.1'
/** The first byte of a TLS connection. The length prefix of a plaintext frame always starts with a lower byte. */
const tlsHandshakeRecord = 22

/** The TLS transport of one peer listener. */
export class TlsTransport implements PeerTransport {
  readonly #options: PeerTlsOptions
  readonly #deps: TransportDeps
  readonly #acceptor: TlsAcceptor
  readonly #handshakes = new Set<Socket>()
  /** Addresses to try without TLS next time. */
  readonly #plain = new Set<string>()
  readonly #limit = new LogLimit(10)

  constructor(options: PeerTlsOptions, deps: TransportDeps) {
    this.#options = options
    this.#deps = deps
    this.#acceptor = new TlsAcceptor(
      { ...options, clientCertificate: 'required', principalOf: (subject) => subject },
      deps,
    )
  }

  connect(options: TcpNetConnectOpts): Socket {
    if (this.#plain.has(keyOf(options))) return connectPlain(options)
    const socket = connect({
      ...options,
      ...serverNameOptions(options.host ?? ''),
      ...this.#options.keys(),
      ...(this.#options.checksHost ? {} : { checkServerIdentity: () => undefined }),
    })
    writeInSteps(socket)
    socket.once('secureConnect', () => this.#closeUnlessNode(socket))
    socket.once('error', (error: NodeJS.ErrnoException) => {
      if (error.syscall === undefined && error.code !== 'ECONNRESET') this.#refuse(options.host ?? '', error.message)
    })
    return socket
  }

  accept(socket: Socket, ready: (socket: Socket) => void): void {
    const [oldest] = this.#handshakes.size >= maxHandshakes ? this.#handshakes : []
    oldest?.destroy()
    this.#handshakes.add(socket)
    const timer = this.#deps.clock.after(handshakeMs, () => socket.destroy())
    const done = (): void => {
      timer.cancel()
      this.#handshakes.delete(socket)
    }
    socket.once('close', done)
    socket.on('error', () => undefined)
    const secure = (): void =>
      this.#acceptor.accept(socket, (secured) => {
        done()
        if (this.#closeUnlessNode(secured)) ready(secured)
      })
    if (!this.#options.allowsPlaintext) return secure()
    socket.once('readable', () => {
      const chunk = socket.read() as Buffer | null
      if (chunk === null) return
      socket.unshift(chunk)
      if (chunk[0] === tlsHandshakeRecord) return secure()
      done()
      ready(socket)
    })
  }

  failed(address: Pick<TcpNetConnectOpts, 'host' | 'port'>): void {
    if (this.#options.allowsPlaintext && !this.#plain.delete(keyOf(address))) this.#plain.add(keyOf(address))
  }

  stop(): void {
    for (const socket of this.#handshakes) socket.destroy()
  }

  /** Closes the socket unless its certificate identifies a node of this cluster. Returns true if it does. */
  #closeUnlessNode(socket: TLSSocket): boolean {
    const own = socket.getX509Certificate()
    const other = socket.getPeerX509Certificate()
    if (own !== undefined && other !== undefined && socket.authorized && this.#isNode(other, own)) return true
    const name = other === undefined ? 'none' : subjectOf(other) || `no subject, ${other.subjectAltName ?? ''}`
    this.#refuse(socket.remoteAddress ?? '?', `the certificate (${name}) does not belong to a node`)
    socket.destroy()
    return false
  }

  /** Whether a certificate has the identity of this node or of a listed node. An empty subject is no identity. */
  #isNode(other: X509Certificate, own: X509Certificate): boolean {
    const { nodes, principalOf, controllerHosts = [] } = this.#options
    const subject = subjectOf(other)
    if (subject === subjectOf(own) && (subject !== '' || other.subjectAltName === own.subjectAltName)) return true
    // Nodes also accept connections, so the certificate must allow server authentication, which it does implicitly if
    // it has no extended key usage.
    if ((other.keyUsage as readonly string[] | undefined)?.includes(forServers) === false) return false
    if (nodes.includes(principalOf(subject) ?? '')) return true
    const covers = (host: string): boolean =>
      (isIP(host) === 0 ? other.checkHost(host) : other.checkIP(host)) !== undefined
    return subject === '' && subjectOf(own) === '' && controllerHosts.some(covers)
  }

  #refuse(remote: string, reason: string): void {
    const fields = this.#limit.admit({ remote, reason }, reason, this.#deps.clock.monotonic())
    if (fields !== undefined) this.#deps.logger.warn(fields, 'no TLS connection with a node')
  }
}

const keyOf = ({ host, port }: Pick<TcpNetConnectOpts, 'host' | 'port'>): string => `${host ?? ''} ${port}`

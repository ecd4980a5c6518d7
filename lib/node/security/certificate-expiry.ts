/**
 * Reports when the certificates of a node expire. Open connections keep working after a certificate has expired.
 * Without a warning, the problem would therefore appear only at the next restart, and on all nodes at once.
 */
import { X509Certificate } from 'node:crypto'
import { Socket } from 'node:net'
import { createSecureContext, type SecureContextOptions, TLSSocket } from 'node:tls'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import type { Millis, Timestamp } from '../../common/ids.ts'
import { certificatesIn } from '../../common/pem.ts'
import { listenerConfig } from '../../config/listener-configs.ts'
import { type BrokerConfig, explicit } from '../../config/resolve.ts'
import type { MetricFamily } from '../../common/metric-families.ts'
import { KeyFiles } from './key-files.ts'

const dayMs: Millis = 24 * 60 * 60 * 1000
const warningDays = 30

/** The certificate of a listener's chain that expires first. */
interface Expiry {
  readonly listener: string
  readonly subject: string
  readonly expiresAt: Timestamp
}

/** Checks the certificates of TLS listeners at startup and once a day, and provides their expiry times as a metric. */
export class CertificateExpiry {
  readonly #files: ReadonlyMap<string, KeyFiles>
  readonly #clock: Clock
  readonly #logger: Logger
  #timer: Timer | undefined

  /** Throws StartError if the keys of a listener cannot be used. */
  constructor(config: BrokerConfig, listeners: readonly string[], clock: Clock, logger: Logger) {
    // Pass no logger, because the listeners already log when their files are reloaded.
    const filesOf = (name: string): KeyFiles => new KeyFiles(listenerConfig(config, config[explicit], name), clock)
    this.#files = new Map(listeners.map((name) => [name, filesOf(name)]))
    this.#clock = clock
    this.#logger = logger
    this.#check()
  }

  metric(): MetricFamily {
    return {
      name: 'samsa_certificate_expiry_timestamp_seconds',
      type: 'gauge',
      help: 'Time at which the certificate of a listener expires, or one of its issuer certificates if that is earlier.',
      samples: this.#expiries().map(({ listener, expiresAt }) => ({ labels: { listener }, value: expiresAt / 1000 })),
    }
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #check(): void {
    this.#timer = this.#clock.after(dayMs, () => this.#check())
    for (const { listener, subject, expiresAt } of this.#expiries()) {
      const leftMs = expiresAt - this.#clock.now()
      const fields = { listener, subject, expiresAt: new Date(expiresAt).toISOString() }
      const advice = 'replace the file; the node loads it without a restart'
      if (leftMs <= 0) this.#logger.error(fields, `a certificate has expired: ${advice}`)
      else if (leftMs < warningDays * dayMs)
        this.#logger.warn(fields, `a certificate expires in less than ${warningDays} days: ${advice}`)
    }
  }

  #expiries(): readonly Expiry[] {
    return [...this.#files].flatMap(([listener, files]) => {
      const [first] = chainOf(files.current).sort((a, b) => expiryOf(a) - expiryOf(b))
      return first === undefined ? [] : [{ listener, subject: first.subject, expiresAt: expiryOf(first) }]
    })
  }
}

function expiryOf({ validTo }: X509Certificate): Timestamp {
  return Date.parse(validTo)
}

/**
 * Returns the listener's certificate and the issuer certificates that the keystore or truststore contains. Other
 * certificates in these files do not matter, and a renewed issuer replaces its predecessor.
 */
function chainOf(keys: SecureContextOptions): X509Certificate[] {
  const issuers = new Set([keys.cert, keys.ca].flatMap((pem) => readableCertificates(String(pem ?? ''))))
  const chain: X509Certificate[] = []
  for (let next = ownCertificate(keys); next !== undefined;) {
    const current: X509Certificate = next
    chain.push(current)
    if (current.checkIssued(current)) break
    next = [...issuers].filter((issuer) => current.checkIssued(issuer)).sort((a, b) => expiryOf(b) - expiryOf(a))[0]
    if (next !== undefined) issuers.delete(next)
  }
  return chain
}

/** OpenSSL accepts a truststore with a malformed certificate, so such a file must not stop the node. */
function readableCertificates(pem: string): readonly X509Certificate[] {
  try {
    return certificatesIn(pem)
  } catch {
    return []
  }
}

/** Reads the certificate through an unconnected socket, because Node.js has no other way to open a PKCS#12 file. */
function ownCertificate(keys: SecureContextOptions): X509Certificate | undefined {
  const socket = new TLSSocket(new Socket(), { secureContext: createSecureContext(keys) })
  const raw = socket.getX509Certificate()?.raw
  socket.destroy()
  return raw && new X509Certificate(raw)
}

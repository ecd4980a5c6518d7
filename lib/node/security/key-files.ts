/** Reads the keys and certificates of `ssl.keystore` and `ssl.truststore`, and reloads them when the files change. */
import { messageOf } from '../../common/errors.ts'
import { readFileSync, statSync } from 'node:fs'
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { normalizePem, orderChain } from '../../common/pem.ts'
import type { ListenerConfig } from '../../config/listener-configs.ts'
import { StartError } from '../../common/start-error.ts'
import { opensslCipherName } from './cipher-names.ts'

/** The minimum interval between two checks of the files. They are checked only when connections arrive. */
const checkMs: Millis = 1000

/** The keys of a listener. */
export class KeyFiles {
  readonly #config: ListenerConfig
  readonly #clock: Clock
  readonly #logger: Logger | undefined
  #options: SecureContextOptions
  #stamp: string
  #checkedAt: Millis

  /** Loads the keys. Throws StartError if they cannot be used. */
  constructor(config: ListenerConfig, clock: Clock, logger?: Logger) {
    this.#config = config
    this.#clock = clock
    this.#logger = logger
    this.#stamp = stampOf(config)
    this.#options = readKeys(config)
    this.#checkedAt = clock.monotonic()
  }

  /** The current keys. If reloading fails, the previous keys stay in use. */
  get current(): SecureContextOptions {
    const now = this.#clock.monotonic()
    if (now - this.#checkedAt < checkMs) return this.#options
    this.#checkedAt = now
    try {
      const stamp = stampOf(this.#config)
      if (stamp === this.#stamp) return this.#options
      this.#stamp = stamp
      this.#options = readKeys(this.#config)
      this.#logger?.info({ keystore: this.#config['ssl.keystore.location'] }, 'new certificates are in use')
    } catch (error) {
      this.#logger?.error({ reason: error instanceof Error ? error.message : '' }, 'cannot use the new certificates')
    }
    return this.#options
  }
}

function stampOf(config: ListenerConfig): string {
  const files = [config['ssl.keystore.location'], config['ssl.truststore.location']]
  return files
    .map((file) => {
      const stat = file === null ? undefined : statSync(file, { throwIfNoEntry: false })
      return stat === undefined ? '' : `${stat.ino} ${stat.size} ${stat.mtimeMs}`
    })
    .join()
}

function readKeys(config: ListenerConfig): SecureContextOptions {
  const own = ownKeys(config)
  const options: SecureContextOptions = {
    ...own,
    ...trusted(config),
    // As in Java, every certificate of a truststore is a trust anchor, whether or not it is a root. However, Node.js
    // adds the chain of a PKCS#12 keystore to the truststore, and the node's issuing CA must not become an anchor.
    allowPartialTrustChain: own.pfx === undefined,
    ...protocolOptions(config),
  }
  try {
    createSecureContext(options)
  } catch (error) {
    const reason = messageOf(error)
    throw new StartError(`the keys and certificates in ssl.keystore and ssl.truststore cannot be used: ${reason}.`, {
      cause: error,
    })
  }
  return options
}

function ownKeys(config: ListenerConfig): SecureContextOptions {
  const passphrase = config['ssl.key.password'] ?? config['ssl.keystore.password'] ?? undefined
  const [key, chain] = [config['ssl.keystore.key'], config['ssl.keystore.certificate.chain']]
  if (key !== null && chain !== null)
    return pemKeys('ssl.keystore.key and ssl.keystore.certificate.chain', key, chain, passphrase)
  const location = config['ssl.keystore.location']
  if (location === null)
    throw new StartError(
      'a listener with SSL needs a key and a certificate.\n  Set ssl.keystore.location to a PEM or PKCS#12 file.',
    )
  const content = readStore('ssl.keystore.location', location)
  if (isPem(content)) return pemKeys(location, content.toString(), content.toString(), passphrase)
  return { pfx: content, passphrase: config['ssl.keystore.password'] ?? '' }
}

function pemKeys(source: string, keyText: string, chain: string, passphrase: string | undefined): SecureContextOptions {
  const key = normalizePem(keyText)
  try {
    return { key, cert: orderChain(normalizePem(chain), key, passphrase), ...(passphrase && { passphrase }) }
  } catch (error) {
    throw new StartError(`the key and certificates in ${source} cannot be used: ${messageOf(error)}.`, { cause: error })
  }
}

function trusted(config: ListenerConfig): SecureContextOptions {
  const certificates = config['ssl.truststore.certificates']
  if (certificates !== null) return { ca: normalizePem(certificates) }
  const location = config['ssl.truststore.location']
  if (location === null) return {}
  const content = readStore('ssl.truststore.location', location)
  if (isPem(content)) return { ca: content }
  throw new StartError(
    `ssl.truststore.location: ${location} is a PKCS#12 file, which cannot be read without a key.\n  Convert it: openssl pkcs12 -in ${location} -nokeys -out ${location}.pem`,
  )
}

function protocolOptions(config: ListenerConfig): SecureContextOptions {
  const versions = config['ssl.enabled.protocols']
  const ciphers = config['ssl.cipher.suites'].map(opensslCipherName).join(':')
  return {
    minVersion: versions.includes('TLSv1.2') ? 'TLSv1.2' : 'TLSv1.3',
    maxVersion: versions.includes('TLSv1.3') ? 'TLSv1.3' : 'TLSv1.2',
    ...(ciphers === '' ? {} : { ciphers }),
  }
}

function readStore(key: string, location: string): Buffer {
  let content: Buffer
  try {
    content = readFileSync(location)
  } catch (error) {
    throw new StartError(`${key}: cannot read ${location}.`, { cause: error })
  }
  // The first bytes of Java's own formats, JKS and JCEKS.
  if (['feedfeed', 'cececece'].includes(content.toString('hex', 0, 4)))
    throw new StartError(
      `${key}: ${location} is a Java keystore in JKS format, which is not supported.\n  Convert it: keytool -importkeystore -srckeystore ${location} -destkeystore ${location}.p12 -deststoretype PKCS12`,
    )
  return content
}

const isPem = (content: Buffer): boolean => content.includes('-----BEGIN ')

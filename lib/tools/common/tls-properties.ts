/** Converts the `ssl.*` keys of client properties to TLS settings. Java's keys take precedence over librdkafka's. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import type { TlsOptions } from '../../client/api/client-options.ts'
import { normalizePem, orderChain } from '../../common/pem.ts'
import { type ClientProperties, readClientFile, type Values } from './client-properties.ts'
import { usageFailure } from './failure.ts'

const isPem = (bytes: Buffer): boolean => bytes.includes('-----BEGIN ')

/** Adds the contents of the stores that Node.js cannot read as inline PEM. Throws Failure. */
export async function withPemStores(properties: ClientProperties): Promise<ClientProperties> {
  const result = { ...properties }
  for (const [store, inline] of [
    ['truststore', 'certificates'],
    ['keystore', 'key'],
  ]) {
    const path = properties[`ssl.${store}.location`]
    if (!path || properties[`ssl.${store}.${inline}`] !== undefined) continue
    const [password, keyPassword] = [properties[`ssl.${store}.password`], properties['ssl.key.password']]
    const bytes = readClientFile(path)
    if (isPem(bytes) || (store === 'keystore' && isReadableByNode(bytes, keyPassword ?? password))) continue
    // The libraries are large, so they are loaded only for such a store.
    const { keystoreProperties, truststoreProperties } = await import('./java-stores.ts')
    const read = store === 'keystore' ? keystoreProperties : truststoreProperties
    Object.assign(result, read({ path, bytes, password: password ?? '', keyPassword }))
  }
  return result
}

function isReadableByNode(pfx: Buffer, passphrase: string | undefined): boolean {
  try {
    createSecureContext({ pfx, passphrase })
    return true
  } catch {
    return false
  }
}

/** Puts the certificate of the key first. Throws a Node.js error if the key or a certificate is invalid. */
export function withOrderedChain(ssl: TlsOptions): TlsOptions {
  const { key, cert, passphrase } = ssl
  return typeof key === 'string' && typeof cert === 'string' ? { ...ssl, cert: orderChain(cert, key, passphrase) } : ssl
}

/** Returns the TLS settings. Throws Failure. */
export function tlsOptions(value: Values): TlsOptions {
  const trusted = value('ssl.truststore.location')
  const ca =
    value('ssl.truststore.certificates') ?? (trusted === undefined ? librdkafkaAuthorities(value) : pem(trusted))
  const passphrase = value('ssl.key.password') ?? value('ssl.keystore.password')
  return {
    ...(ca === undefined ? {} : { ca: normalizePem(ca) }),
    ...keyOptions(value),
    ...(passphrase === undefined ? {} : { passphrase }),
    // Host name verification is disabled by an empty value in Java, and by "none" in librdkafka.
    ...(/^(none)?$/i.test(value('ssl.endpoint.identification.algorithm') ?? 'https')
      ? { checkServerIdentity: () => undefined }
      : {}),
    ...(value('enable.ssl.certificate.verification')?.toLowerCase() === 'false' ? { rejectUnauthorized: false } : {}),
  }
}

/** Returns librdkafka's CA certificates. Their location is a file, a directory, or "probe" for the default CAs. */
function librdkafkaAuthorities(value: Values): string | undefined {
  const path = value('ssl.ca.location')
  if (!path || path === 'probe') return value('ssl.ca.pem')
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return pem(path)
  return readdirSync(path)
    .map((name) => join(path, name))
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true)
    .map((file) => readClientFile(file).toString('latin1'))
    .filter((text) => text.includes('-----BEGIN CERTIFICATE'))
    .join('\n')
}

function librdkafkaKeyOptions(value: Values): TlsOptions {
  const [key, cert] = ['key', 'certificate'].map((part) => {
    const path = value(`ssl.${part}.location`)
    return path ? pem(path) : value(`ssl.${part}.pem`)
  })
  if (key === undefined && cert === undefined) return {}
  if (key === undefined || cert === undefined)
    throw usageFailure('a client certificate needs both ssl.certificate.location and ssl.key.location.')
  return { key: normalizePem(key), cert: normalizePem(cert) }
}

function keyOptions(value: Values): TlsOptions {
  const [key, cert] = [value('ssl.keystore.key'), value('ssl.keystore.certificate.chain')]
  if (key !== undefined && cert !== undefined) return { key: normalizePem(key), cert: normalizePem(cert) }
  const path = value('ssl.keystore.location')
  if (path === undefined) return librdkafkaKeyOptions(value)
  // The name does not indicate the format, because keytool also writes PKCS#12 to files that end in ".jks".
  const bytes = readClientFile(path)
  return isPem(bytes) ? { key: bytes.toString('latin1'), cert: bytes.toString('latin1') } : { pfx: bytes }
}

function pem(path: string): string {
  const bytes = readClientFile(path)
  if (isPem(bytes)) return bytes.toString('latin1')
  throw usageFailure(
    `${path} is not in PEM format.`,
    'Name a PKCS#12 or JKS file in ssl.truststore.location or ssl.keystore.location.',
  )
}

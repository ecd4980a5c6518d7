/** Converts Kafka client properties to TLS and SASL settings. Java's keys take precedence over librdkafka's. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { SaslOptions, TlsOptions } from '../../client/api/client-options.ts'
import { clientDeps, type SecurityOptions } from '../../client/api/open-cluster.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { messageOf } from '../../common/errors.ts'
import { normalizePem, orderChain } from '../../common/pem.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { securityProtocols } from '../../config/listener-configs.ts'
import { type ClientProperties, readClientFile, readClientProperties } from './client-properties.ts'
import { usageFailure } from './failure.ts'

/** Looks up the value of a property. */
type Values = (key: string) => string | undefined

/**
 * Reads a client config. Throws Failure if the file cannot be read or uses a feature that this client does not support.
 */
export function readClientConfig(path: string): ClientDeps {
  return parseClientConfig(path, readClientFile(path))
}

/** Parses a client config. `path` is used in error messages. Throws Failure. */
export function parseClientConfig(path: string, bytes: Buffer): ClientDeps {
  return clientDepsOf(readClientProperties(path, bytes), path)
}

/** Converts client properties. `place` names their file or profile in error messages. Throws Failure. */
export function clientDepsOf(properties: ClientProperties, place: string): ClientDeps {
  const options = securityOptions((key) => properties[key])
  try {
    return clientDeps(typeof options.ssl === 'object' ? { ...options, ssl: withOrderedChain(options.ssl) } : options)
  } catch (error) {
    throw usageFailure(`${place} has a certificate or key that cannot be used: ${messageOf(error)}`)
  }
}

function withOrderedChain(ssl: TlsOptions): TlsOptions {
  const { key, cert, passphrase } = ssl
  return typeof key === 'string' && typeof cert === 'string' ? { ...ssl, cert: orderChain(cert, key, passphrase) } : ssl
}

function securityOptions(value: Values): SecurityOptions {
  const name = value('security.protocol') ?? 'PLAINTEXT'
  const protocol = securityProtocols[name.toUpperCase()]
  if (protocol === undefined)
    throw usageFailure(
      `"${name}" is not a valid security.protocol.`,
      `Use ${Object.keys(securityProtocols).join(', ')}.`,
    )
  return { ssl: protocol.tls ? tlsOptions(value) : false, ...(protocol.sasl ? { sasl: saslOptions(value) } : {}) }
}

function tlsOptions(value: Values): TlsOptions {
  const trusted = value('ssl.truststore.location')
  const ca =
    value('ssl.truststore.certificates') ??
    (trusted === undefined ? librdkafkaAuthorities(value) : pem(value, 'truststore', trusted))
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
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return pem(value, 'truststore', path)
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
    return path ? pem(value, 'keystore', path) : value(`ssl.${part}.pem`)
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
  if (value('ssl.keystore.type')?.toUpperCase() === 'PKCS12' || /\.(p12|pfx)$/i.test(path))
    return { pfx: readClientFile(path) }
  const text = pem(value, 'keystore', path)
  return { key: text, cert: text }
}

/** Reads a PEM file. For any other format, throws a Failure that shows the command to convert it. */
function pem(value: Values, store: 'truststore' | 'keystore', path: string): string {
  const text = readClientFile(path).toString('latin1')
  if (text.includes('-----BEGIN ')) return text
  const password = value(`ssl.${store}.password`) === undefined ? '' : ' -storepass PASSWORD'
  throw usageFailure(
    `${path} is not in PEM format.`,
    store === 'truststore'
      ? `Convert it with "keytool -exportcert -rfc -keystore ${path}${password} -alias NAME > ca.pem".`
      : `Convert it with "keytool -importkeystore -srckeystore ${path} -destkeystore client.p12 -deststoretype PKCS12".`,
  )
}

function saslOptions(value: Values): SaslOptions {
  const mechanism = value('sasl.mechanism') ?? value('sasl.mechanisms') ?? 'GSSAPI'
  if (mechanism !== 'PLAIN' && mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512')
    throw usageFailure(`sasl.mechanism=${mechanism} is not supported.`, 'Use SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN.')
  const options = jaasOptions(value('sasl.jaas.config') ?? '')
  const [username, password] = ['username', 'password'].map((key) => options.get(key) ?? value(`sasl.${key}`))
  if (username === undefined || password === undefined)
    throw usageFailure(
      `sasl.jaas.config has no ${username === undefined ? 'username' : 'password'}.`,
      'Use Kafka\'s format: org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="…";\nOr set librdkafka\'s sasl.username and sasl.password.',
    )
  return { mechanism, username, password }
}

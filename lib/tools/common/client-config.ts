/** Reads the Kafka client properties file given with `--command-config`, which holds TLS and SASL settings. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import type { SaslOptions, TlsOptions } from '../../client/api/client-options.ts'
import { clientDeps, type SecurityOptions } from '../../client/api/open-cluster.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { messageOf } from '../../common/errors.ts'
import { normalizePem, orderChain } from '../../common/pem.ts'
import { decodeTextFile } from '../../common/text-file.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { securityProtocols } from '../../config/listener-configs.ts'
import { parseProperties } from '../../config/parse.ts'
import { readFailure, usageFailure } from './failure.ts'

/** Looks up the value of a property. */
type Values = (key: string) => string | undefined

/**
 * Reads a client config. Throws Failure if the file cannot be read or uses a feature that this client does not support.
 */
export function readClientConfig(path: string): ClientDeps {
  return parseClientConfig(path, read(path))
}

function read(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch (error) {
    throw readFailure(path, error)
  }
}

/** Parses a client config. `path` is used in error messages. Throws Failure. */
export function parseClientConfig(path: string, bytes: Buffer): ClientDeps {
  const { entries, problems } = parseProperties(basename(path), decodeTextFile(bytes).text)
  if (problems.length > 0) throw usageFailure(`invalid client config ${path}:`, problems.join('\n'))
  const options = securityOptions((key) => entries.get(key)?.value)
  try {
    return clientDeps(typeof options.ssl === 'object' ? { ...options, ssl: withOrderedChain(options.ssl) } : options)
  } catch (error) {
    throw usageFailure(`${path} has a certificate or key that cannot be used: ${messageOf(error)}`)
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
    value('ssl.truststore.certificates') ?? (trusted === undefined ? undefined : pem(value, 'truststore', trusted))
  const passphrase = value('ssl.key.password') ?? value('ssl.keystore.password')
  return {
    ...(ca === undefined ? {} : { ca: normalizePem(ca) }),
    ...keyOptions(value),
    ...(passphrase === undefined ? {} : { passphrase }),
    // In Kafka, an empty value disables host name verification.
    ...(value('ssl.endpoint.identification.algorithm') === '' ? { checkServerIdentity: () => undefined } : {}),
  }
}

function keyOptions(value: Values): TlsOptions {
  const [key, cert] = [value('ssl.keystore.key'), value('ssl.keystore.certificate.chain')]
  if (key !== undefined && cert !== undefined) return { key: normalizePem(key), cert: normalizePem(cert) }
  const path = value('ssl.keystore.location')
  if (path === undefined) return {}
  if (value('ssl.keystore.type')?.toUpperCase() === 'PKCS12' || /\.(p12|pfx)$/i.test(path)) return { pfx: read(path) }
  const text = pem(value, 'keystore', path)
  return { key: text, cert: text }
}

/** Reads a PEM file. For any other format, throws a Failure that shows the command to convert it. */
function pem(value: Values, store: 'truststore' | 'keystore', path: string): string {
  const text = read(path).toString('latin1')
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
  const mechanism = value('sasl.mechanism') ?? 'GSSAPI'
  if (mechanism !== 'PLAIN' && mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512')
    throw usageFailure(`sasl.mechanism=${mechanism} is not supported.`, 'Use SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN.')
  const options = jaasOptions(value('sasl.jaas.config') ?? '')
  const [username, password] = [options.get('username'), options.get('password')]
  if (username === undefined || password === undefined)
    throw usageFailure(
      `sasl.jaas.config has no ${username === undefined ? 'username' : 'password'}.`,
      'Use Kafka\'s format: org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="…";',
    )
  return { mechanism, username, password }
}

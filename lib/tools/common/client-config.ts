/** Converts Kafka client properties to TLS and SASL settings. Java's keys take precedence over librdkafka's. */
import type { SaslOptions } from '../../client/api/client-options.ts'
import { clientDeps, type SecurityOptions } from '../../client/api/open-cluster.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { messageOf } from '../../common/errors.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { securityProtocols } from '../../config/listener-configs.ts'
import { type ClientProperties, readClientProperties, type Values } from './client-properties.ts'
import { usageFailure } from './failure.ts'
import { oauthOptions } from './oauth-properties.ts'
import { tlsOptions, withOrderedChain } from './tls-properties.ts'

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

function saslOptions(value: Values): SaslOptions {
  const mechanism = value('sasl.mechanism') ?? value('sasl.mechanisms') ?? 'GSSAPI'
  if (mechanism === 'OAUTHBEARER') return oauthOptions(value)
  if (mechanism !== 'PLAIN' && mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512')
    throw usageFailure(
      `sasl.mechanism=${mechanism} is not supported.`,
      'Use SCRAM-SHA-512, SCRAM-SHA-256, PLAIN or OAUTHBEARER.',
    )
  const options = jaasOptions(value('sasl.jaas.config') ?? '')
  const [username, password] = ['username', 'password'].map((key) => options.get(key) ?? value(`sasl.${key}`))
  if (username === undefined || password === undefined)
    throw usageFailure(
      `sasl.jaas.config has no ${username === undefined ? 'username' : 'password'}.`,
      'Use Kafka\'s format: org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="…";\nOr set librdkafka\'s sasl.username and sasl.password.',
    )
  return { mechanism, username, password }
}

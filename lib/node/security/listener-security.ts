/** Builds the TLS and SASL settings of a listener from its configs. */
import { parseAddress } from '../../common/address.ts'
import type { Clock, Logger, Random } from '../../common/deps.ts'
import { LogLimit } from '../../common/log-limit.ts'
import { type ListenerConfig, listenerConfig, plainUsers, protocolOf } from '../../config/listener-configs.ts'
import { type BrokerConfig, explicit, httpListener, listenersOf } from '../../config/resolve.ts'
import type { SaslMechanism } from '../../config/sasl-configs.ts'
import { parseSuperUsers } from '../../config/security-configs.ts'
import { spellingsOf } from '../authorizer/principal-spellings.ts'
import { TlsTransport } from '../rpc/tls-transport.ts'
import type { PeerTransport } from '../rpc/transport.ts'
import type { FindCredential } from '../server/security/sasl/credentials.ts'
import type { SaslExchange } from '../server/security/sasl/exchange.ts'
import type { SaslOptions } from '../server/security/sasl/authenticator.ts'
import { oauthExchange } from '../server/security/sasl/oauth.ts'
import { clusterPasswords, listedPasswords, plainExchange } from '../server/security/sasl/plain.ts'
import { distinguishedName, principalMapping } from '../../config/principal-mapping.ts'
import { scramExchange } from '../server/security/sasl/scram.ts'
import type { TlsOptions } from '../tls/acceptor.ts'
import { KeyFiles } from './key-files.ts'
import { listenerTokenKeys } from './token-keys.ts'
import { reportTokenRules, tokenRules } from './token-rules.ts'
import { StartError } from '../../common/start-error.ts'

/** Dependencies of listener security. */
export interface ListenerSecurityDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** The maximum number of failed authentications that are logged per reason and minute. */
const refusalsPerMinute = 10

/** Returns the names of the node's listeners that use TLS. */
export function tlsListeners(config: BrokerConfig): readonly string[] {
  const { client, peer } = listenersOf(config)
  const http = httpListener(config)
  const bound = [...(config['process.roles'].includes('broker') ? client : []), ...peer.slice(0, 1)]
  const names = bound.flatMap(({ name }) => (protocolOf(config, name).tls ? name : []))
  return typeof http === 'object' && http.name === 'HTTPS' ? [...names, http.name] : names
}

/** Returns the TLS options of a listener, or undefined if it does not use TLS. Throws StartError for unusable keys. */
export function tlsOptions(
  config: BrokerConfig,
  listener: string,
  clock: Clock,
  logger: Logger,
  wantedCertificate?: TlsOptions['clientCertificate'],
): TlsOptions | undefined {
  return protocolOf(config, listener).tls ? serverTls(config, listener, clock, logger, wantedCertificate) : undefined
}

/** Returns the TLS options with the keys of a listener. Throws StartError for unusable keys. */
export function serverTls(
  config: BrokerConfig,
  listener: string,
  clock: Clock,
  logger: Logger,
  wantedCertificate?: TlsOptions['clientCertificate'],
): TlsOptions {
  const own = listenerConfig(config, config[explicit], listener)
  const certificate = wantedCertificate ?? clientCertificate(own)
  if (certificate !== 'none' && own['ssl.truststore.location'] === null && own['ssl.truststore.certificates'] === null)
    throw new StartError(
      `listener ${listener} requests client certificates, but trusts no CA.\n  Set ssl.truststore.location to the certificate of the CA that signs them.`,
    )
  const files = new KeyFiles(own, clock, logger)
  const rules = own['ssl.principal.mapping.rules']
  const nameOf = mappingOf(rules)
  return {
    keys: () => files.current,
    clientCertificate: certificate,
    principalOf: (subject) => {
      const name = nameOf(distinguishedName(subject))
      // Only a rule that spells out this name makes a client anonymous. The subject of its certificate must not.
      const isAnonymous = name === 'ANONYMOUS' && !rules.includes('/ANONYMOUS/')
      return name === undefined || isAnonymous ? undefined : `User:${name}`
    },
  }
}

function mappingOf(rules: string): ReturnType<typeof principalMapping> {
  try {
    return principalMapping(rules)
  } catch (error) {
    throw new StartError(error instanceof Error ? `${error.message}.` : '', { cause: error })
  }
}

/**
 * Returns the TLS transport of the peer listener, or undefined if it does not use TLS. Throws StartError for unusable
 * keys.
 */
export function peerTransport(
  config: BrokerConfig,
  listener: string,
  clock: Clock,
  logger: Logger,
): PeerTransport | undefined {
  const options = tlsOptions(config, listener, clock, logger, 'required')
  if (options === undefined) return undefined
  const nodes = parseSuperUsers(config['samsa.peer.principals'] ?? config['super.users']).flatMap(spellingsOf)
  const checksHost = listenerConfig(config, config[explicit], listener)['ssl.endpoint.identification.algorithm'] !== ''
  const allowsPlaintext = config['samsa.peer.plaintext'] === 'allowed'
  const addresses = [...config['controller.quorum.voters'], ...config['controller.quorum.bootstrap.servers']]
  const controllerHosts = addresses.flatMap((text) => parseAddress(text.replace(/^.*@/, ''))?.host ?? [])
  return new TlsTransport({ ...options, nodes, controllerHosts, checksHost, allowsPlaintext }, { clock, logger })
}

/** Truncates a string for the log, because unauthenticated clients can send arbitrarily long strings. */
const short = (text: string): string => text.slice(0, 200)

function clientCertificate(config: ListenerConfig): TlsOptions['clientCertificate'] {
  const clientAuth = config['ssl.client.auth']
  return clientAuth === 'required' || clientAuth === 'requested' ? clientAuth : 'none'
}

/** Returns the SASL options of a listener, or undefined if it does not use SASL. */
export function loginOptions(
  config: BrokerConfig,
  listener: string,
  findCredential: FindCredential,
  { clock, random, logger }: ListenerSecurityDeps,
): SaslOptions | undefined {
  if (!protocolOf(config, listener).sasl) return undefined
  const own = listenerConfig(config, config[explicit], listener)
  if (own['sasl.enabled.mechanisms'].includes('OAUTHBEARER') && own['sasl.oauthbearer.jwks.endpoint.url'] === null)
    throw new StartError('OAUTHBEARER needs the keys that sign tokens.\n  Set sasl.oauthbearer.jwks.endpoint.url.')
  reportTokenRules(own, listener, logger)
  const users = plainUsers(config[explicit], listener)
  const checkPassword = users === undefined ? clusterPasswords(findCredential) : listedPasswords(users)
  const start: Readonly<Record<SaslMechanism, () => SaslExchange>> = {
    'SCRAM-SHA-256': () => scramExchange('SCRAM-SHA-256', findCredential, nonce()),
    'SCRAM-SHA-512': () => scramExchange('SCRAM-SHA-512', findCredential, nonce()),
    PLAIN: () => plainExchange(checkPassword),
    OAUTHBEARER: () => oauthExchange(findKey, tokenRules(own), () => clock.now()),
  }
  const findKey = listenerTokenKeys(config, listener, { clock, logger })
  const nonce = (): string => random.uuid() + random.uuid()
  const logRefusal = refusalLog(listener, clock, logger)
  return {
    mechanisms: new Map(
      Object.entries(start).filter(([mechanism]) => own['sasl.enabled.mechanisms'].includes(mechanism)),
    ),
    storedMechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512', ...(users === undefined ? ['PLAIN'] : [])],
    maxSessionMs: own['connections.max.reauth.ms'],
    failureDelayMs: config['connection.failed.authentication.delay.ms'],
    maxFrameBytes: own['sasl.server.max.receive.size'],
    clock,
    refused: ({ remote }, mechanism, user, reason) => logRefusal(remote, mechanism, user, reason),
  }
}

/** Returns a rate-limited logger for failed authentications. */
export function refusalLog(
  listener: string,
  clock: Clock,
  logger: Logger,
): (remote: string, mechanism: string, user: string | undefined, reason: string) => void {
  const limit = new LogLimit(refusalsPerMinute)
  return (remote, mechanism, user, reason) => {
    const who = { remote, listener, mechanism: short(mechanism), user: short(user ?? '') || undefined }
    const fields = limit.admit({ ...who, reason }, reason, clock.monotonic())
    if (fields !== undefined) logger.warn(fields, 'login refused')
  }
}

/** The HTTP authentication policy of a node. Unless the node has settings for HTTP, it follows a client listener. */
import { listenerConfig, protocolOf } from './listener-configs.ts'
import {
  authenticationListener,
  type BrokerConfig,
  explicit,
  httpListener,
  type HttpListenerSetting,
  httpListenerSettings,
} from './resolve.ts'

/** The credentials that HTTP clients need. */
export interface HttpSecurity {
  /** The listener whose SASL settings apply, or undefined if clients need neither a password nor a token. */
  readonly saslOf: string | undefined
  /** The listener whose truststore and mapping rules apply, or undefined if clients need no certificate. */
  readonly certificatesOf: string | undefined
  readonly hasOwnRules: boolean
  /** Whether a client without credentials is the user ANONYMOUS. */
  readonly allowsAnonymous: boolean
}

/** The credentials that settings require, and the key that requires them if it is a key for HTTP. */
interface Requirements extends Pick<HttpSecurity, 'saslOf' | 'certificatesOf'> {
  readonly hasOwnSasl: boolean
  readonly ownKey: string | undefined
}

const schemes = ['HTTPS', 'HTTP']
const mechanismsKey = (scheme: string): string => `listener.name.${scheme.toLowerCase()}.sasl.enabled.mechanisms`
const certificatesKey = 'listener.name.https.ssl.client.auth'

/** Returns the rules of an HTTP port. A dedicated controller passes its brokers' listener. */
export function httpSecurity(config: BrokerConfig, setting: HttpListenerSetting, ofBrokers = ''): HttpSecurity {
  const anonymous = anonymousChoice(config, setting)
  const ofScheme = requirements(config, [schemeOf(config, setting)], ofBrokers)
  // Release 0.8.0 read only the keys of a port's own scheme. A port that this left open may have clients without
  // credentials, so the node's policy closes it only once the operator has said so.
  const { saslOf, certificatesOf, hasOwnSasl } =
    isOpen(ofScheme) && anonymous === 'never' ? requirements(config, schemes, ofBrokers) : ofScheme
  return {
    saslOf,
    certificatesOf,
    hasOwnRules: hasOwnSasl || anonymous === 'allowed',
    allowsAnonymous: anonymous === 'allowed' || isOpen({ saslOf, certificatesOf }),
  }
}

/** Returns a sentence for each port that serves anyone, although the node has a key that requires authentication. */
export function openHttpPorts(config: BrokerConfig): readonly string[] {
  return httpPorts(config).flatMap((setting) => {
    const { ownKey } = requirements(config, schemes, '')
    const choice = anonymousChoice(config, setting)
    if (choice === 'allowed' || !httpSecurity(config, setting).allowsAnonymous) return []
    const key = setting === 'samsa.http.listener' ? 'samsa.http.anonymous' : 'samsa.schema.registry.anonymous'
    const problem = `${setting} serves clients without credentials, because`
    if (ownKey !== undefined)
      return `${problem} "${ownKey}" names another scheme: set ${key} to never, or to allowed if that is intended`
    const asksForCertificates = schemeOf(config, setting) === 'HTTPS' && config['ssl.client.auth'] === 'required'
    if (!asksForCertificates && choice !== 'never') return []
    const remedy = asksForCertificates ? `${certificatesKey}=required` : mechanismsKey(schemeOf(config, setting))
    return `${problem} the client listener needs none: set ${remedy}, or set ${key} to allowed if that is intended`
  })
}

/** Returns the settings of the HTTP ports that the node has. */
export function httpPorts(config: BrokerConfig): readonly HttpListenerSetting[] {
  return httpListenerSettings.filter((setting) => schemeOf(config, setting) !== '')
}

/** Returns HTTP or HTTPS, or the empty string if the node does not have that port. */
export function schemeOf(config: BrokerConfig, setting: HttpListenerSetting): string {
  const address = httpListener(config, setting)
  return typeof address === 'object' ? address.name : ''
}

/** Returns the setting for a port's clients without credentials. */
function anonymousChoice(config: BrokerConfig, setting: HttpListenerSetting): string {
  const own = setting === 'samsa.schema.registry.listener' ? config['samsa.schema.registry.anonymous'] : null
  return own ?? config['samsa.http.anonymous']
}

function isOpen({ saslOf, certificatesOf }: Pick<HttpSecurity, 'saslOf' | 'certificatesOf'>): boolean {
  return saslOf === undefined && certificatesOf === undefined
}

/** Returns the requirements that follow from the client listener, and from the keys of the given schemes. */
function requirements(config: BrokerConfig, from: readonly string[], ofBrokers: string): Requirements {
  const explicitValues = config[explicit]
  const requiresCertificate = (listener: string): boolean =>
    listenerConfig(config, explicitValues, listener)['ssl.client.auth'] === 'required'
  const ownSasl = from.find((scheme) => explicitValues.has(mechanismsKey(scheme)))
  const hasOwnCertificates =
    from.includes('HTTPS') && explicitValues.has(certificatesKey) && requiresCertificate('HTTPS')
  const client = authenticationListener(config)?.name
  const followsSasl =
    client === undefined ? (config['authorizer.class.name'] ?? '') !== '' : protocolOf(config, client).sasl
  const followsCertificates = client !== undefined && protocolOf(config, client).tls && requiresCertificate(client)
  return {
    saslOf: ownSasl ?? (followsSasl ? (client ?? ofBrokers) : undefined),
    // A certificate that the HTTPS keys require never replaces the password that a client listener requires.
    certificatesOf: hasOwnCertificates ? 'HTTPS' : followsCertificates && ownSasl === undefined ? client : undefined,
    hasOwnSasl: ownSasl !== undefined,
    ownKey: ownSasl === undefined ? (hasOwnCertificates ? certificatesKey : undefined) : mechanismsKey(ownSasl),
  }
}

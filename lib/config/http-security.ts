/** The authentication rules of an HTTP listener. Unless it has its own, it follows a client listener. */
import { listenerConfig, protocolOf } from './listener-configs.ts'
import { authenticationListener, type BrokerConfig, explicit } from './resolve.ts'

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

/** Returns the rules for the listener HTTP or HTTPS. A dedicated controller passes its brokers' listener. */
export function httpSecurity(config: BrokerConfig, name: string, ofBrokers = ''): HttpSecurity {
  const requiresCertificate = (listener: string): boolean =>
    listenerConfig(config, config[explicit], listener)['ssl.client.auth'] === 'required'
  const isSet = (key: string): boolean => config[explicit].has(`listener.name.${name.toLowerCase()}.${key}`)
  const hasOwnSasl = isSet('sasl.enabled.mechanisms')
  const hasOwnCertificates = name === 'HTTPS' && isSet('ssl.client.auth') && requiresCertificate(name)
  const client = authenticationListener(config)?.name
  const followed = client ?? ofBrokers
  const followsSasl =
    client === undefined ? (config['authorizer.class.name'] ?? '') !== '' : protocolOf(config, client).sasl
  const followsCertificates = client !== undefined && protocolOf(config, client).tls && requiresCertificate(client)
  // An own certificate requirement adds to the password that a client listener requires, and never replaces it.
  const saslOf = hasOwnSasl ? name : followsSasl ? followed : undefined
  const certificatesOf = hasOwnCertificates ? name : followsCertificates && !hasOwnSasl ? client : undefined
  const isOpened = config['samsa.http.anonymous'] === 'allowed'
  return {
    saslOf,
    certificatesOf,
    hasOwnRules: hasOwnSasl || isOpened,
    allowsAnonymous: isOpened || (saslOf ?? certificatesOf) === undefined,
  }
}

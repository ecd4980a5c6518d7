/** Finds the security keys that no listener of a node reads, because their author probably relies on them. */
import { brokerConfigs, isBrokerConfig } from '../../config/broker-configs.ts'
import { isDefault } from '../../config/define.ts'
import { httpPorts, httpSecurity, schemeOf } from '../../config/http-security.ts'
import { listenerConfig, protocolOf } from '../../config/listener-configs.ts'
import { isHttpListener } from '../../config/listeners.ts'
import { type BrokerConfig, explicit, listenersOf } from '../../config/resolve.ts'

/** A listener, and the groups of keys that it reads. */
interface Reader {
  readonly name: string
  readonly tls: boolean
  readonly certificates: boolean
  /** The enabled SASL mechanisms, or undefined without SASL. */
  readonly mechanisms: readonly string[] | undefined
}

const securityKey =
  /^(?:listener\.name\.([^.]+)\.(?:([\w-]+)\.(?=sasl\.jaas))?)?((?:ssl|sasl|connections\.max\.reauth)\..+)$/

/** Returns one sentence for each such key. */
export function unreadKeys(config: BrokerConfig): readonly string[] {
  const readers = readersOf(config)
  return [...config[explicit]].flatMap(([key, text]) => {
    const reason = whyUnread(config, readers, key, text)
    return reason === undefined ? [] : `"${key}" has no effect, because ${reason}`
  })
}

function readersOf(config: BrokerConfig): readonly Reader[] {
  const { client, peer } = listenersOf(config)
  const own = (name: string) => listenerConfig(config, config[explicit], name)
  const ports = httpPorts(config).map((setting) => ({
    scheme: schemeOf(config, setting),
    ...httpSecurity(config, setting),
  }))
  const ofHttp = ['HTTP', 'HTTPS']
    .filter((name) =>
      ports.some(({ scheme, saslOf, certificatesOf }) => [scheme, saslOf, certificatesOf].includes(name)),
    )
    .map((name) => ({
      name,
      tls: name === 'HTTPS',
      certificates: ports.some(({ certificatesOf }) => certificatesOf === name),
      mechanisms: ports.some(({ saslOf }) => saslOf === name) ? own(name)['sasl.enabled.mechanisms'] : undefined,
    }))
  const ofClients = client.map(({ name }) => {
    const { tls, sasl } = protocolOf(config, name)
    const certificates = tls && own(name)['ssl.client.auth'] !== 'none'
    return { name, tls, certificates, mechanisms: sasl ? own(name)['sasl.enabled.mechanisms'] : undefined }
  })
  const ofPeers = peer.map(({ name }) => {
    const { tls } = protocolOf(config, name)
    return { name, tls, certificates: tls, mechanisms: undefined }
  })
  return [...ofHttp, ...ofClients, ...ofPeers]
}

function whyUnread(config: BrokerConfig, readers: readonly Reader[], key: string, text: string): string | undefined {
  const [, prefix, mechanism, base = ''] = securityKey.exec(key) ?? []
  const listener = prefix?.toUpperCase()
  const { client, peer } = listenersOf(config)
  // A dedicated controller often shares the file of its brokers, and uses their listener's settings for HTTP clients.
  if (client.length === 0 && !isHttpListener(listener ?? '')) return undefined
  if (isBrokerConfig(key) && isDefault(brokerConfigs[key], text)) return undefined
  const hasPeerTls = peer.some(({ name }) => protocolOf(config, name).tls)
  const isForAuthorizer = key === 'allow.everyone.if.no.acl.found' || (key === 'super.users' && !hasPeerTls)
  if (isForAuthorizer && (config['authorizer.class.name'] ?? '') === '') return 'authorizer.class.name is not set'
  if (/^samsa\.peer\.(principals|plaintext)$/.test(key) && !hasPeerTls) return 'the peer listener does not use TLS'
  // The audit of the config reports the keys that Samsa never reads.
  if (!isBrokerConfig(base) || brokerConfigs[base].effect !== 'full') return undefined
  const candidates = readers.filter(({ name }) => name === (listener ?? name))
  if (listener !== undefined && candidates.length === 0) return `this node has no listener ${listener}`
  const [feature, reads] = featureOf(base, mechanism?.toUpperCase(), listener === 'HTTPS' && text !== 'none')
  if (candidates.some(reads)) return undefined
  return listener === undefined ? `no listener uses ${feature}` : `the listener ${listener} does not use ${feature}`
}

/** Returns the feature to which a key belongs, and whether a listener has that feature. */
function featureOf(
  key: string,
  jaasMechanism: string | undefined,
  isSetForHttps: boolean,
): readonly [string, (reader: Reader) => boolean] {
  const mechanism = key.startsWith('sasl.oauthbearer.') ? 'OAUTHBEARER' : jaasMechanism
  if (mechanism !== undefined)
    return [`SASL with ${mechanism}`, ({ mechanisms }) => mechanisms?.includes(mechanism) === true]
  if (!key.startsWith('ssl.')) return ['SASL', ({ mechanisms }) => mechanisms !== undefined]
  if (isSetForHttps && /^ssl\.(truststore|client\.auth|principal)/.test(key))
    return ['its own client certificates, which need ssl.client.auth=required', ({ certificates }) => certificates]
  if (key === 'ssl.principal.mapping.rules') return ['client certificates', ({ certificates }) => certificates]
  return ['TLS', ({ tls }) => tls]
}

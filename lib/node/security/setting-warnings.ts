/** Finds security settings that do not mean what they mean in Kafka, or that can never apply. */
import { listenerConfig, plainUsers, protocolOf } from '../../config/listener-configs.ts'
import { type BrokerConfig, explicit, listenersOf } from '../../config/resolve.ts'
import { parseSuperUsers } from '../../config/security-configs.ts'

/** Returns one sentence for each such setting. */
export function securityWarnings(config: BrokerConfig): readonly string[] {
  const { client, peer } = listenersOf(config)
  const known = ['HTTP', 'HTTPS', ...[...client, ...peer].map(({ name }) => name)]
  const ofKeys = [...config[explicit]].flatMap(([key, text]) => {
    const [, listener] = /^listener\.name\.([^.]+)\.(?:ssl|sasl|[\w-]+\.sasl)\./.exec(key) ?? []
    // A dedicated controller uses the settings of its brokers' listener for HTTP clients.
    if (listener !== undefined && client.length > 0 && !known.includes(listener.toUpperCase()))
      return `"${key}" has no effect, because this node has no listener ${listener.toUpperCase()}`
    if (key.endsWith('ssl.principal.mapping.rules') && /=\(?#|STREET=|\d\\?\.\d+=|\\\+[A-Z]+=/.test(text))
      return `"${key}" uses Kafka's spelling of a subject, which never matches: write subjects as in "emailAddress=ann@example.org,street=Main,CN=ann + OU=sales"`
    return []
  })
  const ofSuperUsers = parseSuperUsers(config['super.users'])
    .filter((principal) => !principal.startsWith('User:') || principal.includes(',User:'))
    .map((principal) => `"${principal}" in "super.users" can never match: write "User:NAME;User:NAME"`)
  return [...ofKeys, ...ofSuperUsers, ...client.flatMap(({ name }) => listenerWarnings(config, name))]
}

function listenerWarnings(config: BrokerConfig, listener: string): readonly string[] {
  const texts = config[explicit]
  const prefix = `listener.name.${listener.toLowerCase()}`
  const { tls, sasl } = protocolOf(config, listener)
  const warnings: string[] = []
  const clientAuth = listenerConfig(config, texts, listener)['ssl.client.auth']
  if (tls && sasl && clientAuth !== 'none' && !texts.has(`${prefix}.ssl.client.auth`))
    warnings.push(
      `unlike in Kafka, "ssl.client.auth=${clientAuth}" also applies to the SASL listener ${listener}: set "${prefix}.ssl.client.auth" to none or ${clientAuth}`,
    )
  for (const [user, passwords] of plainUsers(texts, listener) ?? [])
    if (passwords.length > 1)
      warnings.push(
        `the password of "${user}" in "${prefix}.plain.sasl.jaas.config" is also accepted with its single quotes or comment: put the password in double quotes`,
      )
  return warnings
}

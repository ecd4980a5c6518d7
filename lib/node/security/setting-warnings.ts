/** Finds security settings that do not mean what they mean in Kafka, or that can never apply. */
import { misspelledSubject } from '../../common/acls.ts'
import { httpPorts, httpSecurity, openHttpPorts } from '../../config/http-security.ts'
import { listenerConfig, plainUsers, protocolOf } from '../../config/listener-configs.ts'
import { type BrokerConfig, explicit, listenersOf } from '../../config/resolve.ts'
import { parseSuperUsers } from '../../config/security-configs.ts'
import { unreadKeys } from './unread-keys.ts'

/** Returns one sentence for each such setting. */
export function securityWarnings(config: BrokerConfig): readonly string[] {
  const { client } = listenersOf(config)
  const ofKeys = [...config[explicit]].flatMap(([key, text]) => {
    if (key.endsWith('ssl.principal.mapping.rules') && /=\(?#|STREET=|\d\\?\.\d+=|\\\+[A-Z]+=/.test(text))
      return `"${key}" uses Kafka's spelling of a subject, which never matches: write subjects as in "emailAddress=ann@example.org,street=Main,CN=ann + OU=sales"`
    return []
  })
  const ofPrincipals = (['super.users', 'samsa.peer.principals'] as const).flatMap((key) =>
    parseSuperUsers(config[key] ?? '').flatMap((principal) => {
      const isList = !principal.startsWith('User:') || principal.includes(',User:')
      const advice = isList ? 'write "User:NAME;User:NAME"' : misspelledSubject(principal)
      return advice === undefined ? [] : `"${principal}" in "${key}" can never match: ${advice}`
    }),
  )
  return [
    ...openHttpPorts(config),
    ...schemeWarnings(config),
    ...unreadKeys(config),
    ...ofKeys,
    ...ofPrincipals,
    ...client.flatMap(({ name }) => listenerWarnings(config, name)),
  ]
}

/** Finds two HTTP ports that both authenticate, but differently. Clients may rely on either, so neither changes. */
function schemeWarnings(config: BrokerConfig): readonly string[] {
  const policies = httpPorts(config).flatMap((setting) => {
    const { saslOf, certificatesOf, allowsAnonymous } = httpSecurity(config, setting)
    const own = saslOf === undefined ? undefined : listenerConfig(config, config[explicit], saslOf)
    return allowsAnonymous ? [] : JSON.stringify([own?.['sasl.enabled.mechanisms'].toSorted(), certificatesOf])
  })
  return new Set(policies).size > 1
    ? [
        '"samsa.http.listener" and "samsa.schema.registry.listener" require different credentials: give both the same scheme',
      ]
    : []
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

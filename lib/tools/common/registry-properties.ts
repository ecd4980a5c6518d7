/** Converts the client properties of Confluent's serializers to a connection to a separate schema registry. */
import { type HttpSend, urlTransport } from '../../client/schemas/transport.ts'
import type { Millis } from '../../common/ids.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { type ClientProperties, underPrefix } from './client-properties.ts'
import { usageFailure } from './failure.ts'
import { senderWith } from './https-sender.ts'
import { oauthOptions } from './oauth-properties.ts'
import { tokenProvider } from './oauth-token.ts'
import type { RegistryTransport } from '../../client/schemas/requests.ts'

/** Returns a transport that tries the comma-separated URLs in turn. Throws Failure. */
export function registryTransportOf(list: string, properties: ClientProperties, timeoutMs: Millis): RegistryTransport {
  const urls = registryUrls(list)
  if (!urls.every((url) => /^https?:/i.test(url) && URL.canParse(url)))
    throw usageFailure('schema.registry.url is not valid.', 'Use URLs such as https://registry:8081.')
  const own = underPrefix(properties, 'schema.registry.')
  const send = senderWith(own)
  const headersOf = authentication({ ...properties, ...own }, send)
  const authenticated: HttpSend = async (url, request) =>
    send(url, { ...request, headers: { ...(await headersOf()), ...request.headers } })
  return urls
    .map((url) => urlTransport(url, timeoutMs, authenticated))
    .reduce((first, next) => (request) => first(request).catch(() => next(request)))
}

/** Splits a list of URLs, whose passwords may contain commas. */
export function registryUrls(list: string): readonly string[] {
  return list.trim().split(/\s*,\s*(?=https?:\/\/)/i)
}

function authentication(all: ClientProperties, send: HttpSend): () => Promise<Readonly<Record<string, string>>> {
  const token = bearerToken(all, send)
  if (token === undefined) {
    const user = userInfo(all)
    return async () => ({ ...(user && { Authorization: `Basic ${Buffer.from(user).toString('base64')}` }) })
  }
  const [cluster, pool] = [all['bearer.auth.logical.cluster'], all['bearer.auth.identity.pool.id']]
  return async () => ({
    Authorization: `Bearer ${await token()}`,
    ...(cluster && { 'target-sr-cluster': cluster }),
    ...(pool && { 'Confluent-Identity-Pool-Id': pool }),
  })
}

function userInfo(all: ClientProperties): string | undefined {
  if (all['basic.auth.credentials.source']?.toUpperCase() !== 'SASL_INHERIT') return all['basic.auth.user.info']
  const jaas = jaasOptions(all['sasl.jaas.config'] ?? '')
  return ['username', 'password'].map((key) => jaas.get(key) ?? all[`sasl.${key}`]).join(':')
}

function bearerToken(all: ClientProperties, send: HttpSend): (() => string | Promise<string>) | undefined {
  const bearer = underPrefix(all, 'bearer.auth.')
  const { token, scope, 'issuer.endpoint.url': url, 'client.id': id, 'client.secret': secret } = bearer
  const source = bearer['credentials.source']?.toUpperCase()
  if (source === 'SASL_OAUTHBEARER_INHERIT') return oauthOptions((key) => all[key]).token
  if (source === 'OAUTHBEARER' && url && id && secret) return tokenProvider({ url, id, secret, scope }, send)
  if (token) return () => token
  if (!source) return undefined
  throw usageFailure(
    `bearer.auth.credentials.source=${source} is not supported, or lacks a setting.`,
    'Use STATIC_TOKEN with bearer.auth.token, SASL_OAUTHBEARER_INHERIT, or OAUTHBEARER with an endpoint, a client id and a secret.',
  )
}

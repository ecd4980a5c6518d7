/** Converts the client properties of Confluent's serializers to a connection to a separate schema registry. */
import { basicAuthorization, withoutCredentials } from '../../client/http/send.ts'
import type { HttpSend } from '../../client/http/types.ts'
import { type RegistryTransport, registryUrls } from '../../client/schemas/requests.ts'
import { urlTransport } from '../../client/schemas/transport.ts'
import type { Millis } from '../../common/ids.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { type ClientProperties, underPrefix } from './client-properties.ts'
import { usageFailure } from './failure.ts'
import { senderWith } from './https-sender.ts'
import { oauthOptions } from './oauth-properties.ts'
import { tokenProvider } from '../../client/http/oauth-token.ts'

/** Returns a transport that tries the comma-separated URLs in turn. Throws Failure. */
export function registryTransportOf(list: string, properties: ClientProperties, timeoutMs: Millis): RegistryTransport {
  const urls = registryUrls(list)
  if (!urls.every((url) => /^https?:/i.test(url) && URL.canParse(url)))
    throw usageFailure('schema.registry.url is not valid.', 'Use URLs such as https://registry:8081.')
  const own = underPrefix(properties, 'schema.registry.')
  const send = senderWith(own)
  const headersOf = authentication({ ...properties, ...own }, send)
  const authenticated: HttpSend = async (url, request) => {
    const headers = { ...(await headersOf()), ...request.headers }
    // The credentials in a URL take precedence.
    if (withoutCredentials(url) !== url) delete headers['Authorization']
    return send(url, { ...request, headers })
  }
  return urlTransport(list, timeoutMs, authenticated)
}

function authentication(all: ClientProperties, send: HttpSend): () => Promise<Readonly<Record<string, string>>> {
  const token = bearerToken(all, send)
  if (token === undefined) {
    const user = userInfo(all)
    return async () => ({ ...(user && { Authorization: basicAuthorization(user) }) })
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

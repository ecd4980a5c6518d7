/** Converts the OAUTHBEARER settings of Java's client, librdkafka and Strimzi. */
import { fileURLToPath } from 'node:url'
import type { SaslOptions } from '../../client/api/client-options.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { type ClientProperties, readClientFile, underPrefix, type Values } from './client-properties.ts'
import { usageFailure } from './failure.ts'
import { senderWith } from './https-sender.ts'
import { tokenProvider } from '../../client/http/oauth-token.ts'

type OauthOptions = Extract<SaslOptions, { mechanism: 'OAUTHBEARER' }>

/** Returns the SASL settings, without requesting a token. Throws Failure. */
export function oauthOptions(value: Values): OauthOptions {
  const jaas = Object.fromEntries(jaasOptions(value('sasl.jaas.config') ?? ''))
  const own: Values = (key) => value(`sasl.oauthbearer.${key}`)
  const listed = Array.from(
    (own('extensions') ?? '').matchAll(/(\w+)=([^,]*)/g),
    ([, key = '', text = '']) => [key, text] as const,
  )
  const extensions = { ...Object.fromEntries(listed), ...underPrefix(jaas, 'extension_') }
  return { mechanism: 'OAUTHBEARER', token: providerOf(own, jaas), extensions }
}

function providerOf(own: Values, jaas: ClientProperties): OauthOptions['token'] {
  const strimzi = underPrefix(jaas, 'oauth.')
  const url = own('token.endpoint.url') ?? strimzi['token.endpoint.uri']
  const fixed = strimzi['access.token']
  if (fixed !== undefined) return () => fixed
  if (url === undefined && 'unsecuredLoginStringClaim_sub' in jaas) return () => unsecuredToken(jaas)
  if (url === undefined || !URL.canParse(url))
    throw usageFailure(
      'OAUTHBEARER needs a URL in sasl.oauthbearer.token.endpoint.url.',
      'Samsa cannot run a Java callback handler. To use a token from another program, set the URL to file:///PATH.',
    )
  if (url.startsWith('file:')) return () => readClientFile(fileURLToPath(url)).toString().trim()
  const setting = (key: string, option: string): string | undefined =>
    own(`client.credentials.${key}`) ?? jaas[option] ?? own(key) ?? strimzi[key]
  const [id, secret] = [setting('client.id', 'clientId'), setting('client.secret', 'clientSecret')]
  if (id === undefined || secret === undefined)
    throw usageFailure(
      `the OAUTHBEARER settings have no client ${id === undefined ? 'id' : 'secret'}.`,
      'Set clientId and clientSecret in sasl.jaas.config, or sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret.',
    )
  const scope = own('scope') ?? jaas['scope'] ?? strimzi['scope']
  const isEncoded = own('header.urlencode')?.trim().toLowerCase() === 'true'
  const encode = (text: string): string => (isEncoded ? new URLSearchParams([['', text]]).toString().slice(1) : text)
  const grant = { url, id: encode(id), secret: encode(secret), scope, audience: strimzi['audience'] }
  return tokenProvider(grant, senderWith({ ...strimzi, ...jaas }))
}

/** Returns an unsigned token, as Kafka's default login does for development. */
function unsecuredToken(jaas: ClientProperties): string {
  const iat = Math.floor(Date.now() / 1000)
  const exp = iat + Number(jaas['unsecuredLoginLifetimeSeconds'] ?? 3600)
  const parts = [{ alg: 'none' }, { ...underPrefix(jaas, 'unsecuredLoginStringClaim_'), iat, exp }]
  return parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`).join('')
}

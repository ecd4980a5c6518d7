/** Loads the signing keys of an identity provider (JWKS, RFC 7517) from a file or a URL. */
import { createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { messageOf } from '../../common/errors.ts'
import { normalizePem } from '../../common/pem.ts'
import { jsonOf, sendHttp, withoutCredentials } from '../../client/http/send.ts'
import { jaasOptions } from '../../config/jaas.ts'
import { listenerConfig } from '../../config/listener-configs.ts'
import { type BrokerConfig, explicit } from '../../config/resolve.ts'
import type { FindKey } from '../server/security/sasl/jwt.ts'

/** A token with an unknown key id triggers a reload of the keys, but at most once in this interval. */
const minRefreshMs: Millis = 10_000
/** The backoff after a failed download. */
const retryMs: Millis = 1000
const fetchTimeoutMs: Millis = 5000

type Keys = ReadonlyMap<string | undefined, KeyObject>

/** Returns a key lookup. If the listener accepts tokens, it starts to load the keys now. */
export function listenerTokenKeys(
  config: BrokerConfig,
  listener: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): FindKey {
  const own = listenerConfig(config, config[explicit], listener)
  const address = own['sasl.oauthbearer.jwks.endpoint.url'] ?? ''
  const url = withoutCredentials(address)
  const refreshMs = own['sasl.oauthbearer.jwks.endpoint.refresh.ms']
  const jaas = config[explicit].get(`listener.name.${listener.toLowerCase()}.oauthbearer.sasl.jaas.config`) ?? ''
  let keys: Keys = new Map()
  let loading: Promise<void> | undefined
  let readAt = -Infinity
  let hasFailed = false
  const load = async (): Promise<void> => {
    try {
      keys = parseKeys(await readKeySet(address, jaasOptions(jaas), logger), url, logger)
      hasFailed = false
    } catch (error) {
      logger.error({ url, err: error }, 'cannot read the keys for OAUTHBEARER')
      hasFailed = true
    }
    readAt = clock.monotonic()
    loading = undefined
  }
  if (own['sasl.enabled.mechanisms'].includes('OAUTHBEARER')) loading = load()
  return async (id) => {
    const maxAgeMs = keys.has(id) ? refreshMs : hasFailed ? retryMs : Math.min(refreshMs, minRefreshMs)
    if (clock.monotonic() - readAt >= maxAgeMs) await (loading ??= load())
    return keys.get(id) ?? (hasFailed ? 'unavailable' : undefined)
  }
}

/** As in Kafka, the JAAS options can name the CA of the provider. */
async function readKeySet(url: string, jaas: ReadonlyMap<string, string>, logger: Logger): Promise<string> {
  if (url.startsWith('file:')) return readFile(new URL(url), 'utf8')
  const [inline, path] = [jaas.get('ssl.truststore.certificates'), jaas.get('ssl.truststore.location')]
  if ((inline ?? path) === undefined) return download(url, undefined)
  try {
    const pem = inline ?? (await readFile(path ?? '', 'latin1'))
    if (!pem.includes('-----BEGIN ')) throw new Error('the truststore is not in PEM format')
    return await download(url, { ca: normalizePem(pem) })
  } catch (error) {
    // Earlier releases ignored these options, so a wrong truststore must not lock out all users after an upgrade.
    const message =
      'cannot read the keys for OAUTHBEARER with "ssl.truststore" of the JAAS config: trying the default CAs'
    logger.warn({ reason: messageOf(error) }, message)
    return download(url, undefined)
  }
}

async function download(url: string, tls: { readonly ca: string } | undefined): Promise<string> {
  const { status, text } = await sendHttp(url, { tls, timeoutMs: fetchTimeoutMs })
  if (status >= 300) throw new Error(`the server responded with status ${status}`)
  return text
}

function parseKeys(text: string, url: string, logger: Logger): Keys {
  const { keys } = (jsonOf(text) ?? {}) as { readonly keys?: (JsonWebKey & { readonly kid?: string })[] }
  if (!Array.isArray(keys)) throw new Error('the content is not a JSON Web Key Set')
  // Other key types are symmetric secrets, which do not belong in a public key set. Encryption keys must not
  // verify signatures (RFC 7517, 4.2).
  const usable = keys.filter(({ kty, use }) => (kty === 'RSA' || kty === 'EC' || kty === 'OKP') && use !== 'enc')
  const parsed = usable.flatMap((key) => {
    try {
      return [[key.kid, createPublicKey({ key, format: 'jwk' })] as const]
    } catch (error) {
      logger.warn({ url, kid: key.kid, err: error }, 'ignoring a key for OAUTHBEARER that cannot be used')
      return []
    }
  })
  // If there is only one key, it also verifies tokens that have no key id.
  return new Map([
    ...parsed,
    ...(parsed[0] !== undefined && parsed.length === 1 ? [[undefined, parsed[0][1]] as const] : []),
  ])
}

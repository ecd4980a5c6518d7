/** Loads the signing keys of an identity provider (JWKS, RFC 7517) from a file or a URL. */
import { createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import type { FindKey } from '../../server/security/sasl/jwt.ts'

/** A token with an unknown key id triggers a reload of the keys, but at most once in this interval. */
const minRefreshMs: Millis = 10_000
const fetchTimeoutMs: Millis = 5000

type Keys = ReadonlyMap<string | undefined, KeyObject>

/** Returns a key lookup that loads the keys when the first token needs them. */
export function tokenKeys(
  url: string,
  refreshMs: Millis,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): FindKey {
  let keys: Promise<Keys> = Promise.resolve(new Map())
  let readAt = -Infinity
  const refresh = (before: Keys): Promise<Keys> => {
    readAt = clock.monotonic()
    return readKeys(url, logger).catch((error: unknown) => {
      logger.error({ url, err: error }, 'cannot read the keys for OAUTHBEARER')
      return before
    })
  }
  return async (id) => {
    const loaded = await keys
    const age = clock.monotonic() - readAt
    if (age >= refreshMs || (age >= minRefreshMs && !loaded.has(id))) keys = refresh(loaded)
    return (await keys).get(id)
  }
}

async function readKeys(url: string, logger: Logger): Promise<Keys> {
  const text = url.startsWith('file:')
    ? await readFile(new URL(url), 'utf8')
    : await (await fetch(url, { signal: AbortSignal.timeout(fetchTimeoutMs) })).text()
  const { keys } = JSON.parse(text) as { readonly keys: readonly (JsonWebKey & { readonly kid?: string })[] }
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

/** The keys of an identity provider (JWKS, RFC 7517), from a file or an address. */
import { createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/ports.ts'
import type { FindKey } from '../server/security/sasl/oauth.ts'

/** Tokens with unknown keys have the keys read again, but not more often than this. */
const minRefreshMs: Millis = 10_000
const fetchTimeoutMs: Millis = 5000

type Keys = ReadonlyMap<string | undefined, KeyObject>

/** Reads the keys when the first token needs them. */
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
    const known = await keys
    const age = clock.monotonic() - readAt
    if (age >= refreshMs || (age >= minRefreshMs && !known.has(id))) keys = refresh(known)
    return (await keys).get(id)
  }
}

async function readKeys(url: string, logger: Logger): Promise<Keys> {
  const text = url.startsWith('file:')
    ? await readFile(new URL(url), 'utf8')
    : await (await fetch(url, { signal: AbortSignal.timeout(fetchTimeoutMs) })).text()
  const { keys } = JSON.parse(text) as { readonly keys: readonly (JsonWebKey & { readonly kid?: string })[] }
  // Others are for secrets, which a public list cannot hold.
  const usable = keys.filter(({ kty }) => kty === 'RSA' || kty === 'EC' || kty === 'OKP')
  const parsed = usable.flatMap((key) => {
    try {
      return [[key.kid, createPublicKey({ key, format: 'jwk' })] as const]
    } catch (error) {
      logger.warn({ url, kid: key.kid, err: error }, 'ignoring a key for OAUTHBEARER that cannot be used')
      return []
    }
  })
  // A token without a key's id is for the only key.
  return new Map([
    ...parsed,
    ...(parsed[0] !== undefined && parsed.length === 1 ? [[undefined, parsed[0][1]] as const] : []),
  ])
}

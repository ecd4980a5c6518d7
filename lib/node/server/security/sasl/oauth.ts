/** OAUTHBEARER (RFC 7628): authentication with a JSON Web Token (RFC 7519) that an identity provider has signed. */
import { constants, type KeyObject, verify, type VerifyKeyObjectInput } from 'node:crypto'
import type { Timestamp } from '../../../../common/ids.ts'
import { rejected, type SaslExchange, type SaslStep } from './exchange.ts'

/** Requirements on the claims of a token. */
export interface TokenRules {
  /** If undefined, any issuer is accepted. */
  readonly issuer: string | undefined
  readonly audiences: readonly string[] | undefined
  readonly userClaim: string
  readonly clockSkewMs: number
}

/** Finds the provider's key with this id, or resolves with undefined if there is none. */
export type FindKey = (id: string | undefined) => Promise<KeyObject | undefined>

type Fields = Readonly<Record<string, unknown>>

/** Starts an OAUTHBEARER exchange. */
export function oauthExchange(findKey: FindKey, rules: TokenRules, now: () => Timestamp): SaslExchange {
  return async (message) => {
    const token = /^n,(?:a=[^,]*)?,\u0001(?:.*\u0001)?auth=Bearer +([\w.~+/-]+=*)\u0001/is.exec(
      message.toString('utf8'),
    )?.[1]
    const [header = '', payload = '', signature = '', ...rest] = token?.split('.') ?? []
    const [head, claims] = [decodeJsonPart(header), decodeJsonPart(payload)]
    if (head === undefined || claims === undefined || signature === '' || rest.length > 0)
      return rejected(undefined, 'invalid token')
    const key = await findKey(typeof head['kid'] === 'string' ? head['kid'] : undefined)
    if (key === undefined) return rejected(undefined, 'token with an unknown key')
    if (!isSigned(head['alg'], `${header}.${payload}`, Buffer.from(signature, 'base64url'), key))
      return rejected(undefined, 'token with an invalid signature')
    return checkClaims(claims, rules, now())
  }
}

function decodeJsonPart(part: string): Fields | undefined {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(part, 'base64url').toString('utf8'))
    return typeof parsed === 'object' && parsed !== null ? (parsed as Fields) : undefined
  } catch {
    return undefined
  }
}

interface Algorithm {
  readonly hash: string | null
  readonly isFor: (key: KeyObject) => boolean
  readonly options: Omit<VerifyKeyObjectInput, 'key'>
}

const ofType =
  (...types: readonly (string | undefined)[]) =>
  ({ asymmetricKeyType }: KeyObject): boolean =>
    types.includes(asymmetricKeyType)
const onCurve =
  (curve: string) =>
  ({ asymmetricKeyDetails }: KeyObject): boolean =>
    asymmetricKeyDetails?.namedCurve === curve
const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }
const rawEcdsaSignature = { dsaEncoding: 'ieee-p1363' } as const

/**
 * The supported public-key algorithms (RFC 7518, RFC 8037, RFC 8812). HMAC is excluded because anyone who can verify a
 * token could forge one, and "none" because it has no signature.
 */
const algorithms = new Map<unknown, Algorithm>([
  ['RS256', { hash: 'sha256', isFor: ofType('rsa'), options: {} }],
  ['RS384', { hash: 'sha384', isFor: ofType('rsa'), options: {} }],
  ['RS512', { hash: 'sha512', isFor: ofType('rsa'), options: {} }],
  ['PS256', { hash: 'sha256', isFor: ofType('rsa', 'rsa-pss'), options: pss }],
  ['PS384', { hash: 'sha384', isFor: ofType('rsa', 'rsa-pss'), options: pss }],
  ['PS512', { hash: 'sha512', isFor: ofType('rsa', 'rsa-pss'), options: pss }],
  ['ES256', { hash: 'sha256', isFor: onCurve('prime256v1'), options: rawEcdsaSignature }],
  ['ES384', { hash: 'sha384', isFor: onCurve('secp384r1'), options: rawEcdsaSignature }],
  ['ES512', { hash: 'sha512', isFor: onCurve('secp521r1'), options: rawEcdsaSignature }],
  ['ES256K', { hash: 'sha256', isFor: onCurve('secp256k1'), options: rawEcdsaSignature }],
  ['EdDSA', { hash: null, isFor: ofType('ed25519', 'ed448'), options: {} }],
])

/** Verifies the signature. The key must match the algorithm, so that a token cannot choose a weaker one. */
function isSigned(name: unknown, text: string, signature: Buffer, key: KeyObject): boolean {
  const algorithm = algorithms.get(name)
  if (algorithm?.isFor(key) !== true) return false
  return verify(algorithm.hash, Buffer.from(text), { ...algorithm.options, key }, signature)
}

function checkClaims(claims: Fields, rules: TokenRules, now: Timestamp): SaslStep {
  const { exp, nbf, iss, aud } = claims
  const user = claims[rules.userClaim]
  if (typeof user !== 'string' || user === '') return rejected(undefined, `token without ${rules.userClaim}`)
  if (typeof exp !== 'number' || exp * 1000 + rules.clockSkewMs <= now) return rejected(user, 'token has expired')
  if (typeof nbf === 'number' && nbf * 1000 - rules.clockSkewMs > now) return rejected(user, 'token is not valid yet')
  if (rules.issuer !== undefined && iss !== rules.issuer) return rejected(user, 'token from another issuer')
  const audiences: readonly unknown[] = Array.isArray(aud) ? aud : [aud]
  if (rules.audiences !== undefined && !rules.audiences.some((audience) => audiences.includes(audience)))
    return rejected(user, 'token for another audience')
  return { kind: 'done', message: Buffer.alloc(0), user, expiresAt: exp * 1000 }
}

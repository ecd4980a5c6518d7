/** Verifies the signature and the claims of a JSON Web Token (RFC 7519). */
import { type KeyObject, verify } from 'node:crypto'
import {
  decodeProtectedHeader,
  errors,
  type JWTClaimVerificationOptions,
  type JWTPayload,
  jwtVerify,
  type ProtectedHeaderParameters,
  UnsecuredJWT,
} from 'jose'
import type { Timestamp } from '../../../../common/ids.ts'
import { rejected, type SaslFailure, type SaslStep } from './exchange.ts'

/** Requirements on the claims of a token. */
export interface TokenRules {
  /** If undefined, any issuer is accepted. */
  readonly issuer: string | undefined
  /** The accepted audiences. If the list is empty, only tokens without an audience are accepted (RFC 7519, 4.1.3). */
  readonly audiences: readonly string[] | 'any'
  readonly userClaim: string
  readonly clockSkewMs: number
}

/**
 * Finds the provider's key with this id, or resolves with undefined if there is none. The result `unavailable` means
 * that the keys could not be loaded.
 */
export type FindKey = (id: string | undefined) => Promise<KeyObject | 'unavailable' | undefined>

/** HMAC is excluded because anyone who can verify a token could forge one, and "none" because it has no signature. */
const algorithms = [
  ...['RS', 'PS', 'ES'].flatMap((family) => [256, 384, 512].map((bits) => family + bits)),
  'EdDSA',
  'Ed25519',
]

const otherAudience = 'token whose audience is not listed in "sasl.oauthbearer.expected.audience"'

/** Returns the authenticated user, or the reason why the token is rejected. */
export async function verifyToken(
  token: string,
  findKey: FindKey,
  { issuer, audiences, userClaim, clockSkewMs }: TokenRules,
  now: Timestamp,
): Promise<SaslStep> {
  const header = headerOf(token)
  if (header === undefined) return rejected(undefined, 'invalid token')
  const key = await findKey(typeof header.kid === 'string' ? header.kid : undefined)
  if (key === undefined) return rejected(undefined, 'token with an unknown key')
  if (key === 'unavailable')
    return { ...rejected(undefined, 'the keys of the identity provider are unavailable'), isRetriable: true }
  let claims: JWTPayload
  try {
    claims = await verifiedClaims(token, header, key, {
      currentDate: new Date(now),
      clockTolerance: clockSkewMs / 1000,
      requiredClaims: ['exp'],
      ...(issuer !== undefined && { issuer }),
      ...(audiences !== 'any' && audiences.length > 0 && { audience: [...audiences] }),
    })
  } catch (error) {
    return failureOf(error, userClaim)
  }
  const user = claims[userClaim]
  if (typeof user !== 'string' || user === '') return rejected(undefined, `token without ${userClaim}`)
  if (audiences !== 'any' && audiences.length === 0 && claims.aud !== undefined) return rejected(user, otherAudience)
  return { kind: 'done', message: Buffer.alloc(0), user, expiresAt: (claims.exp ?? 0) * 1000 }
}

function headerOf(token: string): ProtectedHeaderParameters | undefined {
  try {
    return token.split('.').length === 3 ? decodeProtectedHeader(token) : undefined
  } catch {
    return undefined
  }
}

/**
 * Returns the claims of a valid token, and throws for any other token. The `jose` library is based on Web Crypto, which
 * lacks the curves secp256k1 (RFC 8812) and Ed448 (RFC 8037). Signatures on these curves are therefore verified here,
 * and `jose` checks only the claims.
 */
async function verifiedClaims(
  token: string,
  { alg, crit }: ProtectedHeaderParameters,
  key: KeyObject,
  options: JWTClaimVerificationOptions,
): Promise<JWTPayload> {
  const isEs256k = alg === 'ES256K' && key.asymmetricKeyDetails?.namedCurve === 'secp256k1'
  const isEd448 = alg === 'EdDSA' && key.asymmetricKeyType === 'ed448'
  if (!isEs256k && !isEd448) return (await jwtVerify(token, key, { ...options, algorithms })).payload
  const [header = '', payload = '', signature = ''] = token.split('.')
  const isSigned = verify(
    isEs256k ? 'sha256' : null,
    Buffer.from(`${header}.${payload}`),
    { key, dsaEncoding: 'ieee-p1363' },
    Buffer.from(signature, 'base64url'),
  )
  if (!isSigned || crit !== undefined) throw new errors.JWSSignatureVerificationFailed()
  return UnsecuredJWT.decode(`${Buffer.from('{"alg":"none"}').toString('base64url')}.${payload}.`, options).payload
}

/** Describes an error for the log. The reasons are a fixed set, because the log's rate limit is kept per reason. */
function failureOf(error: unknown, userClaim: string): SaslFailure {
  if (error instanceof errors.JWTInvalid || error instanceof errors.JWSInvalid)
    return rejected(undefined, 'invalid token')
  if (error instanceof TypeError && error.message.includes('modulusLength'))
    return rejected(undefined, 'token signed with an RSA key of less than 2048 bits')
  if (!(error instanceof errors.JWTClaimValidationFailed || error instanceof errors.JWTExpired))
    return rejected(undefined, 'token with an invalid signature')
  const name = error.payload[userClaim]
  const user = typeof name === 'string' ? name : undefined
  if (error.claim === 'aud') return rejected(user, otherAudience)
  if (error.claim === 'iss') return rejected(user, 'token whose issuer is not "sasl.oauthbearer.expected.issuer"')
  if (error.reason !== 'check_failed') return rejected(user, `token without a valid ${error.claim}`)
  return rejected(user, error.claim === 'exp' ? 'token has expired' : 'token is not valid yet')
}

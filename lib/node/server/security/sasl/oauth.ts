/** OAUTHBEARER (RFC 7628): authentication with a JSON Web Token (RFC 7519) that an identity provider has signed. */
import type { Timestamp } from '../../../../common/ids.ts'
import { rejected, type SaslExchange } from './exchange.ts'
import type { FindKey, TokenRules } from './jwt.ts'

/** Starts an OAUTHBEARER exchange. */
export function oauthExchange(findKey: FindKey, rules: TokenRules, now: () => Timestamp): SaslExchange {
  return async (message) => {
    const token = /^n,(?:a=[^,]*)?,\u0001(?:.*\u0001)?auth=Bearer +([\w.~+/-]+=*)\u0001/is.exec(
      message.toString('utf8'),
    )?.[1]
    if (token === undefined) return rejected(undefined, 'invalid token')
    // Most nodes never receive a token, so the JWT library is loaded on first use.
    const { verifyToken } = await import('./jwt.ts')
    return verifyToken(token, findKey, rules, now())
  }
}

/** The server side of SCRAM-SHA-256 and SCRAM-SHA-512 authentication. */
import type { ScramMechanism } from '../../../metadata/security-records.ts'
import {
  type ClientFirst,
  parseClientFirst,
  serverFinalMessage,
  serverFirstMessage,
} from '../../../../protocol/scram.ts'
import type { FindCredential, FoundCredential } from './credentials.ts'
import { rejected, type SaslExchange } from './exchange.ts'

/** The reason for the failed authentication of a user that exists. */
export const wrongPassword = 'wrong password'

/** The state against which the client's final message is verified. */
interface Challenge {
  readonly user: string
  readonly clientFirst: string
  readonly serverFirst: string
}

/** Starts a SCRAM exchange. `serverNonce` must never repeat. */
export function scramExchange(mechanism: ScramMechanism, find: FindCredential, serverNonce: string): SaslExchange {
  let challenge: Challenge | undefined
  return (message) => {
    const text = message.toString('utf8')
    // The password may have changed since the challenge.
    if (challenge !== undefined) return finish(mechanism, { ...challenge, ...find(challenge.user, mechanism) }, text)
    const first = parseClientFirst(text)
    if (first === undefined || !isAcceptable(first)) return rejected(first?.user, 'invalid first message')
    const lookup = find(first.user, mechanism)
    const salt = Buffer.from(lookup.credential.salt, 'base64')
    const { iterations } = lookup.credential
    const serverFirst = serverFirstMessage({ nonce: first.nonce + serverNonce, salt, iterations })
    challenge = { user: first.user, clientFirst: text, serverFirst }
    return { kind: 'continue', message: Buffer.from(serverFirst) }
  }
}

/** As in Kafka, a client cannot act on behalf of another user. Delegation tokens are not supported. */
const isAcceptable = ({ user, authorizationId, extensions }: ClientFirst): boolean =>
  (authorizationId === undefined || authorizationId === user) && !extensions.includes('tokenauth=true')

function finish(
  mechanism: ScramMechanism,
  challenge: Challenge & FoundCredential,
  clientFinal: string,
): ReturnType<SaslExchange> {
  const { user, credential, exists, clientFirst, serverFirst } = challenge
  const keys = {
    storedKey: Buffer.from(credential.storedKey, 'base64'),
    serverKey: Buffer.from(credential.serverKey, 'base64'),
  }
  const serverFinal = serverFinalMessage(mechanism, keys, clientFirst, serverFirst, clientFinal)
  if (serverFinal === undefined || !exists) return rejected(user, exists ? wrongPassword : 'unknown user')
  return { kind: 'done', message: Buffer.from(serverFinal), user }
}

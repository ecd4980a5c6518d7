/**
 * PLAIN (RFC 4616): the client sends its password, which is checked against the cluster's users or the listener's
 * config.
 */
import { createHash, pbkdf2, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import { scramKeys, type ScramMechanism } from '../../../../protocol/scram.ts'
import type { FindCredential, FoundCredential } from './credentials.ts'
import { rejected, type SaslExchange } from './exchange.ts'

/** Whether this is the password of the user. Aborting `signal` skips the check. `only` selects a credential. */
export type CheckPassword = (
  user: string,
  password: string,
  signal?: AbortSignal,
  only?: ScramMechanism,
) => boolean | Promise<boolean>

/** Kafka's error message for invalid credentials. */
const invalidCredentials = 'Authentication failed: Invalid username or password'

/** Starts a PLAIN exchange. */
export function plainExchange(check: CheckPassword): SaslExchange {
  return async (message, signal) => {
    const parts = message.toString('utf8').split('\0')
    const [authorizedAs = '', user = '', password = ''] = parts
    if (parts.length !== 3 || user === '' || password === '')
      return rejected(undefined, 'invalid message', invalidCredentials)
    if (authorizedAs !== '' && authorizedAs !== user)
      return rejected(
        user,
        'the client requested an authorization id other than its user name',
        'Authentication failed: Client requested an authorization id that is different from username',
      )
    if (!(await check(user, password, signal)))
      return rejected(user, 'unknown user or wrong password', invalidCredentials)
    return { kind: 'done', message: Buffer.alloc(0), user }
  }
}

const derive = promisify(pbkdf2)

/**
 * Checks passwords against the stored SCRAM credentials. Checks run one at a time, because each takes milliseconds in
 * the thread pool that also does file I/O, which wrong passwords must not delay. Checks for clients that have
 * disconnected are skipped, so that they do not delay other clients.
 */
export function clusterPasswords(find: FindCredential): CheckPassword {
  let last: Promise<unknown> = Promise.resolve()
  return (user, password, signal, only) => {
    const lookUp = (): FoundCredential => (only ? find(user, only) : find(user, 'SCRAM-SHA-256', 'SCRAM-SHA-512'))
    const isRight = last.then(() => signal?.aborted !== true && isPassword(lookUp, password))
    last = isRight.catch(() => undefined)
    return isRight
  }
}

async function isPassword(lookUp: () => FoundCredential, password: string): Promise<boolean> {
  const { credential, exists } = lookUp()
  const { mechanism, salt, iterations, storedKey } = credential
  const [hash, length] = mechanism === 'SCRAM-SHA-256' ? (['sha256', 32] as const) : (['sha512', 64] as const)
  const salted = await derive(password, Buffer.from(salt, 'base64'), iterations, length, hash)
  const matches = timingSafeEqual(scramKeys(mechanism, salted).storedKey, Buffer.from(storedKey, 'base64')) && exists
  // The user may have been deleted in the meantime, or the same password may have been stored with another salt.
  return matches && (lookUp().credential.storedKey === storedKey || isPassword(lookUp, password))
}

/** Checks passwords against a fixed map of users. */
export function listedPasswords(users: ReadonlyMap<string, readonly string[]>): CheckPassword {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return (user, password) => {
    const expected = users.get(user)
    return (
      (expected ?? ['']).some((valid) => timingSafeEqual(digest(password), digest(valid))) && expected !== undefined
    )
  }
}

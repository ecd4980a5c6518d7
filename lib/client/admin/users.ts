/** Users and their SCRAM credentials (KIP-554). All functions throw ResponseError and ClientError. */
import type { Millis } from '../../common/ids.ts'
import { describeUserScramCredentials } from '../../protocol/schemas/50-describe-user-scram-credentials.ts'
import { alterUserScramCredentials } from '../../protocol/schemas/51-alter-user-scram-credentials.ts'
import type { RequestInput } from '../../protocol/schema.ts'
import { saltPassword, scramKeys } from '../../protocol/scram.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode } from '../errors.ts'
import { retryChange } from './changes.ts'

/** The SCRAM mechanisms and their protocol codes. */
const mechanisms = [
  { name: 'SCRAM-SHA-256', code: 1 },
  { name: 'SCRAM-SHA-512', code: 2 },
] as const

/** The PBKDF2 iteration count for new credentials. */
const iterations = 8192

/** A user and the SCRAM mechanisms for which it has credentials. */
export interface User {
  readonly name: string
  readonly mechanisms: readonly string[]
}

/** Returns the named users that exist, or all users if `names` is empty, sorted by name. */
export async function listUsers(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: Millis,
): Promise<readonly User[]> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const users = names.map((name) => ({ name }))
    const { errorCode, errorMessage, results } = await connection.request(describeUserScramCredentials, { users })
    checkCode(errorCode, connection.address, errorMessage, { operation: 'describe' })
    return results
      .filter((result) => result.errorCode === 0)
      .map(({ user, credentialInfos }) => ({
        name: user,
        mechanisms: credentialInfos.map(
          ({ mechanism }) => mechanisms.find(({ code }) => code === mechanism)?.name ?? String(mechanism),
        ),
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  })
}

export interface NewPassword {
  readonly name: string
  readonly password: string
  readonly salt: Buffer
}

/** Sets a user's password for all mechanisms. Only a salted hash is sent to the cluster. */
export async function setPassword(
  cluster: Cluster,
  { name, password, salt }: NewPassword,
  timeoutMs: Millis,
): Promise<void> {
  for (const { name: mechanism, code } of mechanisms) {
    const saltedPassword = saltPassword(mechanism, password, salt, iterations)
    const upsertions = [{ name, mechanism: code, iterations, salt, saltedPassword }]
    await alter(cluster, { deletions: [], upsertions }, timeoutMs)
  }
}

/** Derives the stored SCRAM credentials from a password. Binary fields are encoded in base64. */
export function scramCredentials({ name, password, salt }: NewPassword) {
  return mechanisms.map(({ name: mechanism }) => {
    const keys = scramKeys(mechanism, saltPassword(mechanism, password, salt, iterations))
    return {
      user: name,
      mechanism,
      salt: salt.toString('base64'),
      storedKey: keys.storedKey.toString('base64'),
      serverKey: keys.serverKey.toString('base64'),
      iterations,
    }
  })
}

/** Deletes a user and all of the user's credentials. */
export async function deleteUser(cluster: Cluster, user: User, timeoutMs: Millis): Promise<void> {
  for (const { name, code } of mechanisms) {
    if (!user.mechanisms.includes(name)) continue
    await alter(cluster, { deletions: [{ name: user.name, mechanism: code }], upsertions: [] }, timeoutMs)
  }
}

async function alter(
  cluster: Cluster,
  request: RequestInput<typeof alterUserScramCredentials>,
  timeoutMs: Millis,
): Promise<void> {
  await retryChange(cluster, timeoutMs, async (connection, { mayBeDone }) => {
    const { results } = await connection.request(alterUserScramCredentials, request)
    for (const { errorCode, errorMessage } of results) {
      const isGone = mayBeDone && request.deletions.length > 0 && errorCode === resourceNotFound
      if (!isGone) checkCode(errorCode, connection.address, errorMessage, { operation: 'alter' })
    }
  })
}

const resourceNotFound = 91

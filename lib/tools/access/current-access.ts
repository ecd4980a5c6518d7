/** Reads the access of a cluster, and the facts about its caller. All functions throw ResponseError and ClientError. */
import { listAcls } from '../../client/admin/acls.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import { listQuotas } from '../../client/admin/quotas.ts'
import { describeCluster } from '../../client/admin/topics.ts'
import { listUsers, type User } from '../../client/admin/users.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Connection } from '../../client/connection.ts'
import { ResponseError } from '../../client/errors.ts'
import { loginOf } from '../../client/sasl.ts'
import { everyAcl } from '../../common/acls.ts'
import { parseAddress } from '../../common/address.ts'
import { assert } from '../../common/assert.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import type { DeclaredAccess } from './declared-access.ts'
import type { Caller } from './lockout.ts'
import type { AccessState, PasswordMatch } from './plan.ts'

/** Reads the kinds of access that the files declare. It compares no password. */
export async function readAccess(cluster: Cluster, declared: DeclaredAccess, timeoutMs: number): Promise<AccessState> {
  const users = declared.users.length === 0 ? [] : await listUsers(cluster, [], timeoutMs)
  return {
    acls: declared.acls === undefined ? [] : await listAcls(cluster, everyAcl, timeoutMs),
    quotas: declared.quotas === undefined ? [] : await listQuotas(cluster, timeoutMs),
    users: new Map(users.map(({ name }) => [name, 'unknown'])),
  }
}

const concurrentLogins = 4

/**
 * Compares the declared passwords of the existing users by authenticating. The cluster reveals no hash, and storing
 * an equal password again would end the sessions of its user.
 */
export async function comparePasswords(
  cluster: Cluster,
  declared: DeclaredAccess,
  timeoutMs: number,
): Promise<ReadonlyMap<string, PasswordMatch>> {
  const passwords = new Map(
    declared.users.flatMap(({ name, password }) => (password === undefined ? [] : [[name, password]])),
  )
  const matches = new Map<string, PasswordMatch>()
  if (passwords.size === 0) return matches
  await forEachLimited(await listUsers(cluster, [...passwords.keys()], timeoutMs), concurrentLogins, async (user) => {
    matches.set(
      user.name,
      await cluster.retry(timeoutMs, () => tryPassword(cluster, user, passwords.get(user.name) ?? '')),
    )
  })
  return matches
}

/**
 * Tries each mechanism, because a change that was interrupted leaves them with different passwords. If the listener
 * offers only a mechanism that the user lacks, that attempt fails, so the password is stored for it.
 */
async function tryPassword(cluster: Cluster, user: User, password: string): Promise<PasswordMatch> {
  const { deps, options } = cluster
  if (deps.login === undefined) return 'unknown'
  const address = parseAddress((await cluster.anyBroker()).address)
  assert(address !== undefined, 'a connection has a valid address')
  let match: PasswordMatch = 'unknown'
  const isStored = (mechanism: string): boolean => user.mechanisms.includes(mechanism)
  const mechanisms = ['SCRAM-SHA-512', 'SCRAM-SHA-256'] as const
  for (const mechanism of mechanisms.toSorted((a, b) => Number(isStored(b)) - Number(isStored(a)))) {
    if (match === 'same' && !isStored(mechanism)) break
    const login = loginOf({ mechanism, username: user.name, password }, deps.random)
    try {
      ;(await Connection.open(address, { ...deps, login }, options)).close()
      match = 'same'
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error
      if (error.error === 'SASL_AUTHENTICATION_FAILED') return 'different'
      if (error.error !== 'UNSUPPORTED_SASL_MECHANISM') throw error
    }
  }
  return match
}

/** Returns the principal of a client that authenticates with a name. */
export function principalOfCaller({ deps: { login } }: Cluster): string | undefined {
  return login?.user === undefined ? undefined : `User:${login.user}`
}

/** Describes the caller. Apache Kafka does not reveal the configs of its authorizer, and neither do ACLs always. */
export async function describeCaller(cluster: Cluster, timeoutMs: number): Promise<Caller> {
  const principal = principalOfCaller(cluster)
  const broker = (await describeCluster(cluster, timeoutMs)).brokers.find(({ fenced }) => !fenced)
  const names = ['super.users', 'allow.everyone.if.no.acl.found']
  const configs = await describeConfigs(
    cluster,
    { type: 'broker', name: String(broker?.id ?? '') },
    timeoutMs,
    names,
  ).catch((error: unknown) => {
    if (error instanceof ResponseError) return []
    throw error
  })
  const [superUsers = '', openByDefault] = names.map(
    (name) => configs.find((entry) => entry.name === name)?.value ?? '',
  )
  return {
    principal,
    isSuperUser: superUsers.split(';').some((name) => name.trim() === principal),
    isOpenByDefault: openByDefault === 'true',
  }
}

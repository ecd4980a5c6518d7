/** Finds and copies the ACLs, quotas and users that only the source has. All functions throw KafkaError. */
import { createAcls, listAcls } from '../../client/admin/acls.ts'
import { type EntityQuotas, listQuotas, type QuotaEntity, setQuotas } from '../../client/admin/quotas.ts'
import { listUsers } from '../../client/admin/users.ts'
import type { Cluster } from '../../client/cluster.ts'
import { KafkaError } from '../../client/errors.ts'
import type { Acl, AclFilter } from '../../common/acls.ts'
import type { Millis } from '../../common/ids.ts'
import type { Route } from './route.ts'

const aclsPerRequest = 1000
const everyAcl: AclFilter = {
  resourceType: undefined,
  patternType: undefined,
  resourceName: undefined,
  principal: undefined,
  host: undefined,
  operation: undefined,
  permission: undefined,
}

export async function missingAcls({ source, target }: Route, timeoutMs: Millis): Promise<readonly Acl[]> {
  const aclsOf = (cluster: Cluster): Promise<readonly Acl[]> =>
    listAcls(cluster, everyAcl, timeoutMs).catch((error: unknown) => {
      if (error instanceof KafkaError && error.code === 'SECURITY_DISABLED') return []
      throw error
    })
  const existing = new Set((await aclsOf(target)).map((acl) => JSON.stringify(acl)))
  return (await aclsOf(source)).filter((acl) => !existing.has(JSON.stringify(acl)))
}

/** Adds the missing ACLs, and returns their number. */
export async function copyAcls(route: Route, timeoutMs: Millis): Promise<number> {
  // Denials come first, so that an interruption never grants more than the source does.
  const acls = (await missingAcls(route, timeoutMs)).toSorted(
    (a, b) => Number(b.permission === 'deny') - Number(a.permission === 'deny'),
  )
  for (let start = 0; start < acls.length; start += aclsPerRequest)
    await createAcls(route.target, acls.slice(start, start + aclsPerRequest), timeoutMs)
  return acls.length
}

/** Returns one entry for each quota that the target has not set. A quota with another value is left alone. */
export async function missingQuotas({ source, target }: Route, timeoutMs: Millis): Promise<readonly EntityQuotas[]> {
  const keyOf = (entity: QuotaEntity, key: string): string =>
    [key, ...entity.map(({ entityType, entityName }) => JSON.stringify([entityType, entityName])).sort()].join()
  const existing = new Set(
    (await listQuotas(target, timeoutMs)).flatMap(({ entity, values }) => values.map(({ key }) => keyOf(entity, key))),
  )
  return (await listQuotas(source, timeoutMs)).flatMap(({ entity, values }) =>
    values.filter(({ key }) => !existing.has(keyOf(entity, key))).map((value) => ({ entity, values: [value] })),
  )
}

/** Adds the missing quotas, and returns their number. */
export async function copyQuotas(route: Route, timeoutMs: Millis): Promise<number> {
  const quotas = await missingQuotas(route, timeoutMs)
  for (const { entity, values } of quotas)
    await setQuotas(route.target, entity, new Map(values.map(({ key, value }) => [key, value])), timeoutMs)
  return quotas.length
}

/** Returns the SCRAM users that the target lacks. They cannot be copied, because Kafka does not reveal credentials. */
export async function missingUsers({ source, target }: Route, timeoutMs: Millis): Promise<readonly string[]> {
  const existing = new Set((await listUsers(target, [], timeoutMs)).map(({ name }) => name))
  return (await listUsers(source, [], timeoutMs)).flatMap(({ name }) => (existing.has(name) ? [] : name))
}

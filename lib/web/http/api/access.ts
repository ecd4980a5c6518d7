/** The routes for users, ACLs and quotas. The cluster checks all permissions. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { allowedClusterOperations, createAcls, deleteAcls, listAcls } from '../../../client/admin/acls.ts'
import { listQuotas, setQuotas } from '../../../client/admin/quotas.ts'
import { throttledByBroker } from '../../../client/admin/throttled-clients.ts'
import { deleteUser, listUsers, setPassword } from '../../../client/admin/users.ts'
import { ResponseError } from '../../../client/errors.ts'
import { everyAcl, operationCodes, patternTypeCodes, permissionCodes, resourceTypeCodes } from '../../../common/acls.ts'
import type { Millis } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'
import { body } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'

/** The timeout for listing throttled clients. It is short, because the quotas are useful without them. */
const throttledMs: Millis = 1000

const name = v.pipe(v.string(), v.nonEmpty('Expected a name.'), v.maxLength(1000))
const nameIn = <Name extends string>(codes: Readonly<Record<Name, number>>) => v.picklist(Object.keys(codes) as Name[])
const acl = v.strictObject({
  principal: name,
  permission: nameIn(permissionCodes),
  operation: nameIn(operationCodes),
  resourceType: nameIn(resourceTypeCodes),
  patternType: nameIn(patternTypeCodes),
  resourceName: name,
  host: name,
})
const newPassword = v.strictObject({
  name,
  password: v.pipe(v.string(), v.nonEmpty('Expected a password.'), v.maxLength(1000)),
})
const quotaChange = v.strictObject({
  entity: v.array(v.strictObject({ entityType: name, entityName: v.nullable(v.string()) })),
  values: v.record(name, v.nullable(v.number())),
  validateOnly: v.optional(v.boolean(), false),
})

/** Creates the routes. */
export function accessRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/users', async (context) => context.json({ users: await listUsers(kafka.cluster, [], timeoutMs) }))
  routes.post('/users', async (context) => {
    const user = await body(context, newPassword)
    // Hashing a password is expensive, so it is done only for a caller who may store the result.
    if (((await allowedClusterOperations(kafka.cluster, timeoutMs)) & (1 << operationCodes.alter)) === 0)
      throw new HttpFailure(
        403,
        'CLUSTER_AUTHORIZATION_FAILED',
        'Setting a password needs the permission to alter the cluster.',
      )
    await setPassword(kafka.cluster, { ...user, salt: Buffer.from(kafka.deps.random.uuid()) }, timeoutMs)
    return context.body(null, 204)
  })
  routes.delete('/users/:name', async (context) => {
    const [user] = await listUsers(kafka.cluster, [context.req.param('name')], timeoutMs)
    if (user === undefined) throw new HttpFailure(404, 'RESOURCE_NOT_FOUND', 'The user does not exist.')
    await deleteUser(kafka.cluster, user, timeoutMs)
    return context.body(null, 204)
  })
  routes.get('/acls', async (context) => {
    try {
      return context.json({ enabled: true, acls: await listAcls(kafka.cluster, everyAcl, timeoutMs) })
    } catch (error) {
      if (!(error instanceof ResponseError) || error.error !== 'SECURITY_DISABLED') throw error
      return context.json({ enabled: false, acls: [] })
    }
  })
  routes.post('/acls', async (context) => {
    await createAcls(kafka.cluster, [await body(context, acl)], timeoutMs)
    return context.body(null, 204)
  })
  routes.delete('/acls', async (context) => {
    await deleteAcls(kafka.cluster, [await body(context, acl)], timeoutMs)
    return context.body(null, 204)
  })
  routes.get('/quotas', async (context) => {
    const quotas = await listQuotas(kafka.cluster, timeoutMs)
    const brokers = quotas.length === 0 ? [] : await throttledByBroker(kafka.cluster, throttledMs)
    const silent = brokers.flatMap(({ broker, clients }) => (clients === undefined ? broker : []))
    const incomplete =
      silent.length === 0 ? undefined : `Node ${silent.join(', ')} did not report its throttled clients.`
    return context.json({ quotas, throttled: brokers.flatMap(({ clients = [] }) => clients), incomplete })
  })
  routes.patch('/quotas', async (context) => {
    const { entity, values, validateOnly } = await body(context, quotaChange)
    const changes = new Map(Object.entries(values).map(([key, value]) => [key, value ?? undefined]))
    await setQuotas(kafka.cluster, entity, changes, timeoutMs, validateOnly)
    return context.body(null, 204)
  })
  return routes
}

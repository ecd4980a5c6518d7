/** The routes for users, ACLs, quotas, open transactions and reassignments. The cluster checks all permissions. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { listAcls } from '../../../client/admin/acls.ts'
import { listQuotas } from '../../../client/admin/quotas.ts'
import { viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { listThrottledClients } from '../../../client/admin/throttled-clients.ts'
import {
  abortHanging,
  abortTransaction,
  isOpenTransaction,
  listTransactions,
} from '../../../client/admin/transactions.ts'
import { listUsers } from '../../../client/admin/users.ts'
import { ResponseError } from '../../../client/errors.ts'
import { everyAcl } from '../../../common/acls.ts'
import type { Millis } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'
import { body, whole } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'

/** The timeout for listing throttled clients. It is short, because the quotas are useful without them. */
const throttledMs: Millis = 1000

/** Creates the routes. */
export function operationRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/users', async (context) => context.json({ users: await listUsers(kafka.cluster, [], timeoutMs) }))
  routes.get('/acls', async (context) => {
    try {
      return context.json({ enabled: true, acls: await listAcls(kafka.cluster, everyAcl, timeoutMs) })
    } catch (error) {
      if (!(error instanceof ResponseError) || error.error !== 'SECURITY_DISABLED') throw error
      return context.json({ enabled: false, acls: [] })
    }
  })
  routes.get('/quotas', async (context) => {
    const quotas = await listQuotas(kafka.cluster, timeoutMs)
    const throttled = quotas.length === 0 ? [] : await listThrottledClients(kafka.cluster, throttledMs)
    return context.json({ quotas, throttled })
  })
  routes.get('/reassignments', async (context) =>
    context.json({ reassignments: await viewReassignments(kafka.cluster, timeoutMs) }),
  )
  const openTransactions = async () => (await listTransactions(kafka.cluster, timeoutMs)).filter(isOpenTransaction)
  routes.get('/transactions', async (context) =>
    context.json({ transactions: await openTransactions(), at: kafka.deps.clock.now() }),
  )
  routes.post('/transactions/abort', async (context) => {
    // The request identifies the transaction by its start time too, because the producer may have begun another
    // transaction since the user saw it.
    const seen = await body(context, v.strictObject({ producerId: whole(0), since: v.nullable(whole(-1)) }))
    const open = (await openTransactions()).find(
      ({ producerId, since }) => producerId === seen.producerId && since === seen.since,
    )
    if (open === undefined) throw new HttpFailure(409, 'INVALID_TXN_STATE', 'The transaction is no longer open.')
    if (open.transactionalId === null) await abortHanging(kafka.cluster, open.partitions)
    else await abortTransaction(kafka.cluster, open.transactionalId, timeoutMs)
    return context.body(null, 204)
  })
  return routes
}

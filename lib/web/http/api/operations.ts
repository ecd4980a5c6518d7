/** The routes for open transactions and reassignments. The cluster checks all permissions. */
import { listClients } from '../../../client/admin/clients.ts'
import { Hono } from 'hono'
import * as v from 'valibot'
import { viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import {
  abortHanging,
  abortTransaction,
  isOpenTransaction,
  listTransactions,
} from '../../../client/admin/transactions.ts'
import { HttpFailure } from '../failure.ts'
import { body, whole } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { transactionsGap } from '../../../client/admin/views.ts'

/** Creates the routes. */
export function operationRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/reassignments', async (context) =>
    context.json({ reassignments: await viewReassignments(kafka.cluster, timeoutMs) }),
  )
  const openTransactions = async () => (await listTransactions(kafka.cluster, timeoutMs)).filter(isOpenTransaction)
  routes.get('/transactions', async (context) =>
    context.json({
      transactions: await openTransactions(),
      incomplete: (await transactionsGap(kafka.cluster, timeoutMs))?.message,
      at: kafka.deps.clock.now(),
    }),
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
  routes.get('/clients', async (context) => context.json(await listClients(kafka.cluster, timeoutMs)))
  return routes
}

/** `samsa transaction list|describe|abort` */
import type { TransactionListFlags } from './flags.ts'
import type { TransactionAbortFlags } from './flags.ts'
import {
  abortHanging,
  abortTransaction,
  isOpenTransaction,
  listTransactions,
  type TransactionInfo,
} from '../../../client/admin/transactions.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { duration } from '../../../common/quantities.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { transactionsGap } from '../../../client/admin/views.ts'
import { noteGap, finishList } from '../shared/incomplete.ts'

/** Lists transactions. */
export async function transactionList(flags: TransactionListFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const all = await listTransactions(cluster, timeoutMs)
    const listed = flags.all === true ? all : all.filter(isOpenTransaction)
    const gap = await transactionsGap(cluster, timeoutMs)
    noteGap(gap)
    if (flags.json === true) printJson({ transactions: listed.map(toJson), incomplete: gap?.message })
    else if (listed.length === 0) say(gap === undefined ? 'No transaction is open.' : 'No open transaction was found.')
    else {
      print(
        table(
          ['TRANSACTION', 'STATE', 'PRODUCER', 'OPEN FOR', 'BLOCKS CONSUMERS AT'],
          listed.map((transaction) => [
            nameOf(transaction),
            transaction.state,
            transaction.producerId,
            ageOf(transaction),
            heldText(transaction),
          ]),
        ),
      )
      const hanging = listed.find(({ state }) => state === 'Hanging')
      if (hanging !== undefined)
        say(
          `No coordinator will complete a hanging transaction. Abort it with "samsa transaction abort --producer ${hanging.producerId}".`,
        )
    }
  })
}

/** Shows the latest transaction of each transactional id. */
export async function transactionDescribe(ids: readonly string[], flags: ClientFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const all = await listTransactions(cluster, timeoutMs)
    const selected = ids.flatMap((id) => all.filter(({ transactionalId }) => transactionalId === id))
    if (flags.json === true) printJson({ transactions: selected.map(toJson) })
    else for (const transaction of selected) print(describedText(transaction))
    const missing = ids.find((id) => !selected.some(({ transactionalId }) => transactionalId === id))
    if (missing === undefined) return
    finishList(await transactionsGap(cluster, timeoutMs))
    throw noSuchTransaction(missing)
  })
}

/** Aborts a transaction by its id, or a hanging one by its producer. */
export async function transactionAbort(id: string | undefined, flags: TransactionAbortFlags): Promise<void> {
  const { producer } = flags
  if ((id === undefined) === (producer === undefined))
    throw usageFailure('expected either a transactional id or --producer.', '"samsa transaction list" shows both.')
  return withCluster(flags, async (cluster, timeoutMs) => {
    const all = await listTransactions(cluster, timeoutMs)
    const selected = all.find(({ transactionalId, producerId, state }) =>
      id === undefined ? producerId === producer && state === 'Hanging' : transactionalId === id,
    )
    if (selected === undefined) finishList(await transactionsGap(cluster, timeoutMs))
    if (selected === undefined)
      throw id === undefined ? notFound(`producer ${producer} has no hanging transaction.`) : noSuchTransaction(id)
    if (flags.dryRun === true) {
      const open = isOpenTransaction(selected) ? [selected] : []
      const would = open.map((transaction) => `abort ${nameOf(transaction)}, and fence its producer.`)
      return showPreview({ json: { aborted: open.map(toJson) }, would, notChecked: [permission] }, flags)
    }
    if (!isOpenTransaction(selected)) say(`Transaction "${id}" is not open.`)
    else if (id === undefined) await abortHanging(cluster, selected.partitions)
    else await abortTransaction(cluster, id, timeoutMs)
    if (flags.json === true) printJson({ aborted: isOpenTransaction(selected) ? [toJson(selected)] : [] })
    else if (isOpenTransaction(selected)) print(`Aborted ${nameOf(selected)}.`)
  })
}

function noSuchTransaction(name: string): Failure {
  return notFound(`transaction "${name}" does not exist.`)
}

function notFound(message: string): Failure {
  return new Failure(exit.notFound, message, { advice: 'List transactions with "samsa transaction list --all".' })
}

function nameOf({ transactionalId, producerId }: TransactionInfo): string {
  return transactionalId ?? `producer ${producerId}`
}

function ageOf(info: TransactionInfo): string {
  return info.since === null || !isOpenTransaction(info) ? '-' : duration(Math.max(0, Date.now() - info.since))
}

/** Formats the positions at which the transaction blocks read_committed consumers, such as `orders/0 at 17`. */
function heldText({ partitions }: TransactionInfo): string {
  const held = partitions.map(({ topic, partition, firstOffset }) => `${topic}/${partition} at ${firstOffset}`)
  return held.length === 0 ? '-' : held.join(', ')
}

function describedText(info: TransactionInfo): string {
  const { state, producerId, producerEpoch, coordinator, timeoutMs, partitions } = info
  const timeout = timeoutMs === null ? '' : `, times out after ${duration(timeoutMs)}`
  const age = isOpenTransaction(info) ? `, open for ${ageOf(info)}${timeout}` : ''
  const epoch = producerEpoch < 0 ? '' : ` (epoch ${producerEpoch})`
  return [
    `${nameOf(info)}: ${state}${age}`,
    `  producer ${producerId}${epoch}, coordinator node ${coordinator}`,
    ...partitions.map(
      ({ topic, partition, firstOffset }) => `  blocks consumers of ${topic}/${partition} at offset ${firstOffset}`,
    ),
  ].join('\n')
}

function toJson({ since, partitions, ...info }: TransactionInfo) {
  return {
    ...info,
    since: since === null ? null : new Date(since).toISOString(),
    partitions: partitions.map(({ topic, partition, firstOffset }) => ({ topic, partition, firstOffset })),
  }
}

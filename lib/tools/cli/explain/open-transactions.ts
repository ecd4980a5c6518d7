/** Finds long-running transactions that block read_committed consumers. */
import { setTimeout as delay } from 'node:timers/promises'
import { abortCommand } from '../../../client/admin/offset-holders.ts'
import { isOpenTransaction, listTransactions, type TransactionInfo } from '../../../client/admin/transactions.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { duration } from '../../../common/quantities.ts'
import type { TopicOrPartition } from '../shared/parsers.ts'

/** Transactions that have been open for less than this are normal, and are not reported. */
const longTransactionMs = 10_000
/** Limits the wait for transaction coordinators, which may be down without affecting this topic. */
const maxWaitMs = 2000

/**
 * Returns the long transactions on a topic or partition, hanging ones first, or none if a coordinator does not respond.
 */
export async function longTransactions(
  cluster: Cluster,
  { topic, partition }: TopicOrPartition,
): Promise<readonly TransactionInfo[]> {
  const listed = listTransactions(cluster, maxWaitMs, [topic]).catch(() => [])
  const all = await Promise.race([listed, delay(maxWaitMs, [], { ref: false })])
  const before = Date.now() - longTransactionMs
  return all
    .filter((transaction) => isOpenTransaction(transaction) && (transaction.since ?? Infinity) < before)
    .map((transaction) => ({
      ...transaction,
      partitions: transaction.partitions.filter(
        (one) => one.topic === topic && (partition === undefined || one.partition === partition),
      ),
    }))
    .filter(({ partitions }) => partitions.length > 0)
}

/** Describes which partitions a transaction blocks, and the command that aborts it. */
export function describeLongTransaction(info: TransactionInfo): readonly string[] {
  const { transactionalId, producerId, since, partitions } = info
  const name = transactionalId === null ? `a hanging transaction of producer ${producerId}` : `"${transactionalId}"`
  const positions = partitions.map(
    ({ topic, partition, firstOffset }) => `${topic}/${partition} at offset ${firstOffset}`,
  )
  return [
    `Consumers with read_committed are blocked on ${positions.join(', ')} by ${name}, open for ${duration(Date.now() - (since ?? 0))}.`,
    `  To do: commit or abort it in its application, or run "${abortCommand(info)}".`,
  ]
}

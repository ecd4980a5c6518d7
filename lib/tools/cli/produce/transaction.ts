/** The transaction of `samsa produce --transaction`. */
import { missingTransactionLog } from '../../local-cluster/internal-topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { isTransient } from '../../../client/errors.ts'
import type { BatchingProducer, ProducerOptions } from '../../../client/producer/producer.ts'
import { TransactionalProducer } from '../../../client/producer/transactional-producer.ts'
import type { Millis } from '../../../common/ids.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { exit, Failure, failureOf } from '../../common/failure.ts'

/** The transaction timeout. It is Kafka's default maximum, because the user may be typing the records. */
const transactionTimeoutMs = 900_000

/**
 * Creates the transactional producer. Ctrl-C aborts the transaction, so that consumers need not wait for its timeout.
 */
export function newTransactions(cluster: Cluster, options: Partial<ProducerOptions>, timeoutMs: Millis) {
  const id = `samsa-produce-${systemRandom.uuid()}`
  const transactions = new TransactionalProducer(cluster, id, transactionTimeoutMs, options, timeoutMs)
  process.once('SIGINT', () => void transactions.abort().finally(() => process.exit(exit.interrupted)))
  return transactions
}

/** Begins the transaction. Throws Failure. */
export async function beginTransaction(
  transactions: TransactionalProducer,
  cluster: Cluster,
  timeoutMs: Millis,
): Promise<BatchingProducer> {
  try {
    return await transactions.begin()
  } catch (error) {
    if (!isTransient(error)) throw error
    const missing = await missingTransactionLog(cluster, timeoutMs).catch(() => undefined)
    throw new Failure(exit.unreachable, missing ?? 'the cluster cannot begin a transaction at the moment.', {
      advice: missing === undefined ? '"samsa status" may show why.' : undefined,
      detail: failureOf(error).message,
      cause: error,
    })
  }
}

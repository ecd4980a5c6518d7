/**
 * Finds open transactions with pending offset commits. Members that are assigned those partitions must wait for the
 * transaction to complete (KIP-447), so after a crash, a group is stuck until the transaction times out.
 */
import { shellWord } from '../../common/shell-word.ts'
import { enumeration } from '../../common/enumeration.ts'
import type { Millis } from '../../common/ids.ts'
import { partitionOfKey } from '../../common/partition-of-key.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { withTimeLimit } from '../time-limit.ts'
import type { NamedPartition } from '../topic-partition.ts'
import { unstablePartitions } from './group-offsets.ts'
import { isOpenTransaction, listTransactions, type TransactionInfo } from './transactions.ts'

const offsetsTopic = '__consumer_offsets'

/** The partitions of a group that are blocked by pending offset commits. */
export interface HeldOffsets {
  /** The blocked partitions. Empty if the group has neither members nor offsets yet. */
  readonly partitions: readonly NamedPartition[]
  /**
   * The transactions that may be responsible. There are several if they write to the same partition of the offsets
   * topic, because brokers do not report which group a transaction commits for.
   */
  readonly transactions: readonly TransactionInfo[]
}

/** Lists the open transactions that have written to the offsets topic. Throws ResponseError and ClientError. */
export async function openOffsetTransactions(cluster: Cluster, timeoutMs: Millis): Promise<readonly TransactionInfo[]> {
  const listed = listTransactions(cluster, timeoutMs, [offsetsTopic])
  const all = await withTimeLimit(cluster.deps.clock, timeoutMs, 'Listing the transactions timed out.', listed)
  return all.filter(
    (transaction) =>
      isOpenTransaction(transaction) && transaction.partitions.some(({ topic }) => topic === offsetsTopic),
  )
}

/**
 * Returns which of the `open` transactions (from `openOffsetTransactions`) block a group's partitions, or undefined if
 * none does. Throws ResponseError and ClientError.
 */
export async function heldOffsets(
  cluster: Cluster,
  open: readonly TransactionInfo[],
  groupId: string,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
): Promise<HeldOffsets | undefined> {
  const count = cluster.knownTopic(offsetsTopic)?.partitions.length ?? 0
  if (open.length === 0 || count === 0) return undefined
  const offsetsPartition = partitionOfKey(groupId, count)
  const transactions = open.filter((transaction) =>
    transaction.partitions.some(({ partition }) => partition === offsetsPartition),
  )
  if (transactions.length === 0) return undefined
  if (partitions.length === 0) return { partitions, transactions }
  const held = await unstablePartitions(new GroupCoordinator(cluster, groupId), partitions, timeoutMs)
  return held.length === 0 ? undefined : { partitions: held, transactions }
}

/** Returns the command that aborts a transaction. */
export function abortCommand({ transactionalId, producerId }: TransactionInfo): string {
  return `samsa transaction abort ${transactionalId === null ? `--producer ${producerId}` : shellWord(transactionalId)}`
}

/** Describes the blocking transactions and how to abort them. */
export function holdText({ partitions, transactions }: HeldOffsets): {
  readonly text: string
  readonly advice: string
} {
  const names = enumeration(transactions.map(nameOf))
  const what = partitions.length === 0 ? 'may have pending offset commits' : 'has pending offset commits'
  const [first] = transactions
  // The other candidates may belong to other groups, so none of several is singled out.
  const command = first !== undefined && transactions.length === 1 ? abortCommand(first) : 'samsa transaction abort ID'
  return {
    text: `${transactions.length === 1 ? 'transaction' : 'one of the transactions'} ${names} ${what}, so members must wait until it completes`,
    advice: `Complete it in the application, or abort it with "${command}"`,
  }
}

/** Formats a transaction as `"billing-1" (open since 2026-12-24 14:02:11 UTC)`. */
function nameOf({ transactionalId, producerId, since }: TransactionInfo): string {
  const name = transactionalId === null ? `of producer ${producerId}` : `"${transactionalId}"`
  const time = since === null ? undefined : new Date(since).toISOString().slice(0, 19).replace('T', ' ')
  return time === undefined ? name : `${name} (open since ${time} UTC)`
}

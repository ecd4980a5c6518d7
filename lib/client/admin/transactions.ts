/**
 * Lists and aborts transactions, and finds the partitions in which they block read-committed consumers (KIP-664). All
 * functions throw ResponseError and ClientError.
 */
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId, Offset, ProducerId, Timestamp } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { initProducerId } from '../../protocol/schemas/22-init-producer-id.ts'
import { writeTxnMarkers } from '../../protocol/schemas/27-write-txn-markers.ts'
import { describeProducers } from '../../protocol/schemas/61-describe-producers.ts'
import { describeTransactions } from '../../protocol/schemas/65-describe-transactions.ts'
import { listTransactions as listTransactionsApi } from '../../protocol/schemas/66-list-transactions.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'

/** A partition in which a transaction is open. Read-committed consumers are blocked at `firstOffset`. */
export interface OpenPartition extends NamedPartition {
  readonly leader: NodeId
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /** Coordinator epoch of the newest marker in the partition, or -1. */
  readonly coordinatorEpoch: number
  readonly firstOffset: Offset
  readonly lastTimestamp: Timestamp
}

/** An open or completed transaction. */
export interface TransactionInfo {
  /** The transactional id, or null if no coordinator is tracking the transaction. */
  readonly transactionalId: string | null
  /** Kafka's name for the state, such as Ongoing or CompleteCommit, or Hanging if no coordinator will complete it. */
  readonly state: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly coordinator: NodeId | null
  /** When the transaction began. For a hanging transaction, this is the time of its last record. */
  readonly since: Timestamp | null
  readonly timeoutMs: Millis | null
  readonly partitions: readonly OpenPartition[]
}

/** States of open transactions. */
const openStates: ReadonlySet<string> = new Set(['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence'])

/** Returns whether a transaction is open or hanging, and can therefore block read-committed consumers. */
export function isOpenTransaction({ state }: TransactionInfo): boolean {
  return state === 'Hanging' || openStates.has(state)
}

/**
 * Lists hanging transactions, then open ones (oldest first), then completed ones. `topics` limits the search for
 * hanging transactions.
 */
export async function listTransactions(
  cluster: Cluster,
  timeoutMs: Millis,
  topics: readonly string[] | null = null,
): Promise<readonly TransactionInfo[]> {
  return cluster.retry(timeoutMs, async () => {
    const open = await openPartitions(cluster, topics)
    const coordinated = await knownTransactions(cluster)
    const ofKnown = new Set<OpenPartition>()
    const listed = coordinated.map(({ places, ...info }): TransactionInfo => {
      const partitions = open.filter(
        (candidate) => candidate.producerId === info.producerId && places.has(partitionKey(candidate)),
      )
      for (const candidate of partitions) ofKnown.add(candidate)
      return { ...info, partitions }
    })
    const orphans = open.filter((partition) => !ofKnown.has(partition))
    // A transaction may have completed between the two queries, so it is hanging only if it is still open.
    const stillOpen = orphans.length === 0 ? [] : await openPartitions(cluster, [...groupByTopic(orphans).keys()])
    const hanging = orphans.filter((orphan) => stillOpen.some((candidate) => isSame(candidate, orphan)))
    return [...hangingTransactions(hanging), ...listed.sort(openFirst)]
  })
}

function isSame(a: OpenPartition, b: OpenPartition): boolean {
  return partitionKey(a) === partitionKey(b) && a.producerId === b.producerId && a.firstOffset === b.firstOffset
}

function openFirst(a: TransactionInfo, b: TransactionInfo): number {
  return (
    Number(isOpenTransaction(b)) - Number(isOpenTransaction(a)) || (a.since ?? Infinity) - (b.since ?? Infinity) || 0
  )
}

function hangingTransactions(open: readonly OpenPartition[]): TransactionInfo[] {
  return Array.from(new Set(open.map(({ producerId }) => producerId)), (producerId) => {
    const partitions = open.filter((partition) => partition.producerId === producerId)
    const producerEpoch = Math.max(...partitions.map((partition) => partition.producerEpoch))
    const since = Math.min(...partitions.map(({ lastTimestamp }) => lastTimestamp))
    const unknown = { transactionalId: null, coordinator: null, timeoutMs: null }
    return { ...unknown, state: 'Hanging', producerId, producerEpoch, since, partitions }
  })
}

/** Finds the partitions with open transactions in the given topics, or in all topics if null. */
async function openPartitions(cluster: Cluster, topics: readonly string[] | null): Promise<readonly OpenPartition[]> {
  const { topics: infos } = await cluster.metadata(topics)
  const byLeader = new Map<NodeId, NamedPartition[]>()
  for (const { name: topic, partitions } of infos)
    for (const { partition, leader } of partitions) if (leader >= 0) addTo(byLeader, leader, { topic, partition })
  const all = await Promise.all([...byLeader].map(([leader, led]) => openAt(cluster, leader, led)))
  return all.flat()
}

async function openAt(
  cluster: Cluster,
  leader: NodeId,
  partitions: readonly NamedPartition[],
): Promise<readonly OpenPartition[]> {
  const connection = await cluster.broker(leader)
  const topics = Array.from(groupByTopic(partitions), ([name, ofTopic]) => ({
    name,
    partitionIndexes: ofTopic.map(({ partition }) => partition),
  }))
  const response = await connection.request(describeProducers, { topics })
  return response.topics.flatMap(({ name: topic, partitions: described }) =>
    described.flatMap(({ partitionIndex: partition, activeProducers }) =>
      activeProducers
        .filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0)
        .map(({ currentTxnStartOffset: firstOffset, producerId, producerEpoch, coordinatorEpoch, lastTimestamp }) => {
          const producer = { producerId, producerEpoch, coordinatorEpoch, lastTimestamp }
          return { topic, partition, leader, firstOffset, ...producer }
        }),
    ),
  )
}

/** Lists the transactions that the coordinators are tracking, including the partitions of open transactions. */
async function knownTransactions(cluster: Cluster) {
  const { brokers } = await cluster.metadata([])
  const all = await Promise.all(
    brokers.map(async ({ id: coordinator }) => {
      const connection = await cluster.broker(coordinator)
      const list = await connection.request(listTransactionsApi, { stateFilters: [], producerIdFilters: [] })
      checkCode(list.errorCode, connection.address)
      const transactionalIds = list.transactionStates
        .filter(({ transactionState }) => openStates.has(transactionState))
        .map(({ transactionalId }) => transactionalId)
      const { transactionStates: described } =
        transactionalIds.length === 0
          ? { transactionStates: [] }
          : await connection.request(describeTransactions, { transactionalIds })
      return list.transactionStates.map(({ transactionalId, transactionState, producerId }) => {
        const details = described.find((state) => state.transactionalId === transactionalId && state.errorCode === 0)
        return {
          transactionalId,
          coordinator,
          state: details?.transactionState ?? transactionState,
          producerId: details?.producerId ?? producerId,
          producerEpoch: details?.producerEpoch ?? -1,
          since: details === undefined || details.transactionStartTimeMs < 0 ? null : details.transactionStartTimeMs,
          timeoutMs: details?.transactionTimeoutMs ?? null,
          places: new Set(
            details?.topics.flatMap(({ topic, partitions }) =>
              partitions.map((partition) => partitionKey({ topic, partition })),
            ),
          ),
        }
      })
    }),
  )
  return all.flat()
}

/** Aborts the open transaction of a transactional id and fences its producer, which must then be restarted. */
export async function abortTransaction(cluster: Cluster, transactionalId: string, timeoutMs: Millis): Promise<void> {
  const coordinator = new GroupCoordinator(cluster, transactionalId, 'main', 'transaction')
  await coordinator.requestWithRetry(
    {
      api: initProducerId,
      input: { transactionalId, transactionTimeoutMs: 1, producerId: -1, producerEpoch: -1 },
      errorOf: ({ errorCode }) => ({ code: errorCode }),
    },
    timeoutMs,
  )
}

/** Aborts a hanging transaction by writing an abort marker to each of its partitions. */
export async function abortHanging(cluster: Cluster, partitions: readonly OpenPartition[]): Promise<void> {
  for (const { topic, partition, leader, producerId, producerEpoch, coordinatorEpoch } of partitions) {
    const connection = await cluster.broker(leader)
    const marker = {
      producerId,
      producerEpoch,
      transactionResult: false,
      topics: [{ name: topic, partitionIndexes: [partition] }],
      coordinatorEpoch: Math.max(0, coordinatorEpoch),
      transactionVersion: 0,
    }
    const { markers } = await connection.request(writeTxnMarkers, { markers: [marker] })
    const code = markers[0]?.topics[0]?.partitions[0]?.errorCode ?? 0
    checkCode(code, connection.address, `${topic}/${partition}: ${errorName(code)}`)
  }
}

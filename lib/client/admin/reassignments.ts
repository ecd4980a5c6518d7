/** Partition reassignments (KIP-455). All functions throw ResponseError and ClientError. */
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { alterPartitionReassignments as alterApi } from '../../protocol/schemas/45-alter-partition-reassignments.ts'
import { listPartitionReassignments as listApi } from '../../protocol/schemas/46-list-partition-reassignments.ts'
import { retryChange, responseTimeout } from './changes.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, checkCode, ClientError } from '../errors.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'

/** New replicas of a partition, preferred leader first; null cancels its reassignment. */
export interface TargetReplicas extends NamedPartition {
  readonly replicas: readonly NodeId[] | null
}

/** The result for one partition. */
export interface ReassignedPartition extends NamedPartition {
  readonly error: ResponseError | undefined
}

/** A reassignment in progress. `replicas` includes the replicas that are being added or removed. */
export interface Reassignment extends NamedPartition {
  readonly replicas: readonly NodeId[]
  readonly adding: readonly NodeId[]
  readonly removing: readonly NodeId[]
}

/**
 * Starts or cancels reassignments. Resolves once the controller has accepted them, without waiting for the new replicas
 * to catch up. This function is idempotent.
 */
export async function alterReassignments(
  cluster: Cluster,
  targets: readonly TargetReplicas[],
  timeoutMs: Millis,
): Promise<readonly ReassignedPartition[]> {
  const topics = Array.from(groupByTopic(targets), ([name, partitions]) => ({
    name,
    partitions: partitions.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  }))
  const cancels = new Set(targets.filter(({ replicas }) => replicas === null).map(partitionKey))
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const response = await connection.request(
      alterApi,
      { timeoutMs: attempt.timeoutMs, topics },
      responseTimeout(attempt),
    )
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'alter' })
    return response.responses.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, errorCode, errorMessage }) => {
        const error =
          errorCode === 0 ? undefined : new ResponseError(errorName(errorCode), connection.address, errorMessage)
        cluster.markStale(topic)
        const done =
          attempt.mayBeDone &&
          error?.error === 'NO_REASSIGNMENT_IN_PROGRESS' &&
          cancels.has(partitionKey({ topic, partition }))
        return { topic, partition, error: done ? undefined : error }
      }),
    )
  })
}

/** All reassignments in progress, sorted by topic and partition. */
export async function listReassignments(cluster: Cluster, timeoutMs: Millis): Promise<readonly Reassignment[]> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const response = await connection.request(listApi, { timeoutMs: Math.round(timeoutMs), topics: null })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
    const reassignments = response.topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((fields) => ({
        topic,
        partition: fields.partitionIndex,
        replicas: fields.replicas,
        adding: fields.addingReplicas,
        removing: fields.removingReplicas,
      })),
    )
    return reassignments.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
  })
}

/** Returns the reassignments in progress, or an empty list if the cluster does not support them. */
export async function reassignmentsIfSupported(cluster: Cluster, timeoutMs: number): Promise<readonly Reassignment[]> {
  try {
    return await listReassignments(cluster, timeoutMs)
  } catch (error) {
    if (error instanceof ClientError && error.kind === 'unsupported') return []
    throw error
  }
}

/** Maximum number of partitions per request. */
const requestSize = 1000

/** Starts reassignments in batches, and returns the errors keyed by partition. */
export async function requestMoves(
  cluster: Cluster,
  moves: readonly TargetReplicas[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, ResponseError>> {
  const errors = new Map<string, ResponseError>()
  for (let start = 0; start < moves.length; start += requestSize) {
    const results = await alterReassignments(cluster, moves.slice(start, start + requestSize), timeoutMs)
    for (const response of results) if (response.error !== undefined) errors.set(partitionKey(response), response.error)
  }
  return errors
}

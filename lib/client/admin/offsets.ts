/** ListOffsets: start and end of partitions, and offsets by timestamp. */
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { listOffsets as listOffsetsApi } from '../../protocol/schemas/02-list-offsets.ts'
import type { Cluster } from '../cluster.ts'
import { ClientError, ResponseError } from '../errors.ts'
import { groupByTopic, partitionKey } from '../topic-partition.ts'
import { withTimeLimit } from '../time-limit.ts'

/** Requests the end offset. */
export const latestTimestamp: Timestamp = -1
/** Requests the log start offset. */
export const earliestTimestamp: Timestamp = -2

/** `readCommitted` hides records of open and aborted transactions. */
export type Isolation = 'readUncommitted' | 'readCommitted'

/** Returns the protocol's code for an isolation level. */
export function isolationLevel(isolation: Isolation): number {
  return isolation === 'readCommitted' ? 1 : 0
}

/**
 * An offset lookup. `timestamp` is `earliestTimestamp`, `latestTimestamp`, or a time, which selects the first record at
 * or after it.
 */
export interface OffsetQuery {
  readonly topic: string
  readonly partition: number
  readonly timestamp: Timestamp
}

/** The result of a lookup. The offset and timestamp are -1 if all records are older than the requested time. */
export interface OffsetResult extends OffsetQuery {
  readonly offset: Offset
}

/**
 * Returns a result for each query, in order. Throws ResponseError, for example for an unknown partition, and
 * ClientError.
 */
export async function listOffsets(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  timeoutMs: Millis,
  isolation: Isolation = 'readUncommitted',
): Promise<readonly OffsetResult[]> {
  const results = new Map<string, OffsetResult>()
  await cluster.retry(timeoutMs, async () => {
    const byLeader = new Map<NodeId, OffsetQuery[]>()
    for (const query of queries) {
      if (results.has(partitionKey(query))) continue
      addTo(byLeader, await cluster.leaderOf(query.topic, query.partition), query)
    }
    const outcomes = await Promise.allSettled(
      [...byLeader].map(([leader, led]) => queryLeader(cluster, leader, led, isolation, results)),
    )
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
  })
  return queries.map((query) => results.get(partitionKey(query)) ?? { ...query, offset: -1 })
}

/** The number of partitions in one request. A node runs this code for its metrics, and must not block on it. */
const pageSize = 500

/**
 * Like `listOffsets`, for partitions that share a leader. It times out even if that leader hangs, so that the caller
 * can still show the offsets from other leaders.
 */
export function offsetsOfLeader(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  timeoutMs: Millis,
  isolation?: Isolation,
): Promise<readonly OffsetResult[]> {
  const [{ topic, partition } = { topic: '', partition: 0 }] = queries
  const message = `The leader of ${topic}/${partition} did not respond within ${timeoutMs} ms.`
  const { clock } = cluster.deps
  const deadline = clock.monotonic() + timeoutMs
  const listInPages = async (): Promise<readonly OffsetResult[]> => {
    const results: OffsetResult[] = []
    for (let start = 0; start < queries.length; start += pageSize) {
      const leftMs = deadline - clock.monotonic()
      if (leftMs <= 0) throw new ClientError('timeout', message)
      results.push(...(await listOffsets(cluster, queries.slice(start, start + pageSize), leftMs, isolation)))
    }
    return results
  }
  return withTimeLimit(clock, timeoutMs, message, listInPages())
}

async function queryLeader(
  cluster: Cluster,
  leader: NodeId,
  queries: readonly OffsetQuery[],
  isolation: Isolation,
  results: Map<string, OffsetResult>,
): Promise<void> {
  const connection = await cluster.broker(leader)
  const topics = Array.from(groupByTopic(queries), ([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition, timestamp }) => ({ partitionIndex: partition, timestamp })),
  }))
  const response = await connection.request(listOffsetsApi, {
    replicaId: -1,
    isolationLevel: isolationLevel(isolation),
    topics,
  })
  let failure: ResponseError | undefined
  for (const { name: topic, partitions } of response.topics) {
    for (const { partitionIndex: partition, errorCode, offset, timestamp } of partitions) {
      if (errorCode === 0) results.set(partitionKey({ topic, partition }), { topic, partition, offset, timestamp })
      else {
        failure ??= new ResponseError(errorName(errorCode), connection.address, null, { topic, partition })
        cluster.markStale(topic)
      }
    }
  }
  if (failure !== undefined) throw failure
}

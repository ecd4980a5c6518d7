/** A single Fetch request without a session, for code that inspects a log instead of consuming it. */
import type { Millis, Offset } from '../../common/ids.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { fetch as fetchApi } from '../../protocol/schemas/01-fetch.ts'
import { type Isolation, isolationLevel } from '../admin/offsets.ts'
import type { Connection } from '../connection.ts'
import { groupByTopic, type NamedPartition } from '../topic-partition.ts'
import { type FetchedBatch, fetchedBatches } from './fetched-batches.ts'

/** The last version of Fetch that has topic names instead of topic ids. */
const fetchByName = 12

interface PartitionFetch extends NamedPartition {
  readonly fetchOffset: Offset
  readonly partitionMaxBytes: number
}

interface FetchLimits {
  readonly maxBytes: number
  readonly isolation: Isolation
  readonly timeoutMs?: Millis
  readonly rackId?: string
}

/** One partition of a Fetch response. */
export type PartitionResponse = NamedPartition & ResponseOf<typeof fetchApi>['responses'][number]['partitions'][number]

/** Fetches the records that are available now, without waiting for new ones. */
export async function fetchOnce(
  connection: Connection,
  fetches: readonly PartitionFetch[],
  { maxBytes, isolation, rackId = '', ...timeout }: FetchLimits,
): Promise<{ readonly partitions: readonly PartitionResponse[]; readonly isThrottled: boolean }> {
  const topics = Array.from(groupByTopic(fetches), ([topic, partitions]) => ({ topic, partitions }))
  const { responses, throttleTimeMs } = await connection.request(
    fetchApi,
    { maxWaitMs: 0, minBytes: 0, maxBytes, isolationLevel: isolationLevel(isolation), topics, rackId },
    { maxVersion: fetchByName, ...timeout },
  )
  return {
    partitions: responses.flatMap(({ topic, partitions }) =>
      partitions.map((response) => ({ ...response, topic, partition: response.partitionIndex })),
    ),
    isThrottled: throttleTimeMs > 0,
  }
}

/** Splits the records of a partition, which were fetched at the offset `from`, into batches. */
export function batchesOf(response: PartitionResponse, from: Offset): readonly FetchedBatch[] {
  const { topic, partition, highWatermark } = response
  const records = response.records ?? Buffer.alloc(0)
  return fetchedBatches({ topic, partition, records, from, highWatermark, aborted: response.abortedTransactions ?? [] })
}

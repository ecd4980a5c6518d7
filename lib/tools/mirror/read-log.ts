/** Reads a range of one partition without long polls, so that many readers can share a connection. */
import type { Cluster } from '../../client/cluster.ts'
import { batchesOf, fetchOnce } from '../../client/consumer/fetch-once.ts'
import { type ConsumedRecord, decodeBatch, type FetchedBatch } from '../../client/consumer/fetched-batches.ts'
import type { Range } from '../../client/consumer/ranges.ts'
import { checkCode, ClientError, isTransient } from '../../client/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { baseOffset, nextOffset } from '../../common/record-batch.ts'
import { clearInvalidTimestamps } from './invalid-timestamps.ts'
import { partitionName } from './route.ts'

const responseBytes = 1 << 20

/** Yields the committed batches of each response. The range must end at a stable offset. Throws KafkaError. */
export async function* readLog(
  cluster: Cluster,
  range: Range,
  timeoutMs: Millis,
): AsyncGenerator<readonly FetchedBatch[], void> {
  const { to } = range
  for (let { from } = range; from < to;) {
    const batches = await fetchBatches(cluster, { ...range, from }, responseBytes, timeoutMs)
    from = nextOffset((batches.at(-1) as FetchedBatch).bytes)
    yield batches.flatMap((batch) => (batch.skipped || baseOffset(batch.bytes) >= to ? [] : { ...batch, to }))
  }
}

/** Returns at least one batch from the start of a range, including skipped batches. Throws KafkaError. */
export function fetchBatches(
  cluster: Cluster,
  range: Range,
  maxBytes: number,
  timeoutMs: Millis,
): Promise<readonly FetchedBatch[]> {
  return cluster.retry(timeoutMs, () => fetchFrom(cluster, range, maxBytes), isTransient)
}

async function fetchFrom(cluster: Cluster, range: Range, maxBytes: number): Promise<readonly FetchedBatch[]> {
  const { topic, partition, from } = range
  try {
    const connection = await cluster.broker(await cluster.leaderOf(topic, partition), 'spare')
    const fetches = [{ topic, partition, fetchOffset: from, partitionMaxBytes: maxBytes }]
    const sent = fetchOnce(connection, fetches, { maxBytes, isolation: 'readCommitted' })
    const [response] = (await cluster.awaitWhileListed(connection, sent)).partitions
    checkCode(response?.errorCode ?? 0, connection.address, null, { topic, partition, operation: 'read' })
    const batches = response === undefined ? [] : batchesOf(response, from)
    if (batches.length > 0) return batches
    // The broker is throttling this client, or is a new leader whose high watermark is still behind.
    throw new ClientError(
      'timeout',
      `${connection.address} returns no records of ${partitionName(range)} at offset ${from}.`,
    )
  } catch (error) {
    cluster.markStale(topic)
    throw error
  }
}

/** Reads records one by one. `buffered` avoids a promise for each record. */
export class RecordReader {
  readonly #responses: ReturnType<typeof readLog>
  #records = recordsOf([])

  constructor(cluster: Cluster, range: Range, timeoutMs: Millis) {
    this.#responses = readLog(cluster, range, timeoutMs)
  }

  buffered(): ConsumedRecord | undefined {
    return this.#records.next().value
  }

  async read(): Promise<ConsumedRecord | undefined> {
    for (;;) {
      const record = this.buffered()
      if (record !== undefined) return record
      const response = await this.#responses.next()
      if (response.done === true) return undefined
      this.#records = recordsOf(response.value)
    }
  }
}

function* recordsOf(batches: readonly FetchedBatch[]): Generator<ConsumedRecord, undefined> {
  // A copy can only have such a batch in its cleared form.
  for (const batch of batches) yield* decodeBatch({ ...batch, bytes: clearInvalidTimestamps(batch.bytes) }).records
}

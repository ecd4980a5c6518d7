/** Writes the records of a backup at their original offsets. Each partition continues at the end of its log. */
import { checkCode, isTransient } from '../../../client/errors.ts'
import type { Offset } from '../../../common/ids.ts'
import { clearDeleteHorizon, clearProducer } from '../../../common/record-batch.ts'
import { forEachLimited } from '../../../io/concurrency.ts'
import type { RequestInput } from '../../../protocol/schema.ts'
import { restoreRecords } from '../../../protocol/schemas/10043-restore-records.ts'
import { allExtents, type Extent, extentsOf, sizeOf } from '../manifest.ts'
import { concurrentPartitions, partitionsOf, readBatches, type RestoredPartition } from './batches.ts'
import type { RestoreJob } from './job.ts'

/** The limits for the bytes and batches in one request, so that no request keeps a broker busy for long. */
const requestBytes = 1 << 20
export const requestBatches = 1000

/** Writes the records of all restored topics. Throws Failure, ResponseError and ClientError. */
export async function writeRecords(job: RestoreJob): Promise<void> {
  const tally = { records: 0, bytes: 0, expectedBytes: sizeOf(extentsOf(job)).bytes }
  await forEachLimited(partitionsOf(job.topics), concurrentPartitions, (saved) =>
    writePartition(job, saved, ({ records, bytes }) => {
      tally.records += records
      tally.bytes += bytes
      job.progress(tally)
    }),
  )
}

async function writePartition(
  job: RestoreJob,
  saved: RestoredPartition,
  written: (extent: Extent) => void,
): Promise<void> {
  const { topic, partition, startOffset, endOffset } = saved
  const target = { topic: topic.name, partition, restoreId: topic.restoreId, timeoutMs: job.timeoutMs, batches: [] }
  let end = await appendRestored(job, { ...target, previousEndOffset: 0 })
  for (const extent of allExtents(saved)) {
    for (const batches of inRequests(extent.endOffset <= end ? [] : await readBatches(job, saved, extent))) {
      for (const batch of batches) {
        clearProducer(batch)
        // An expired tombstone could be removed together with its old value while a reader is between the two.
        clearDeleteHorizon(batch)
      }
      end = await appendRestored(job, { ...target, previousEndOffset: end, batches })
    }
    written(extent)
  }
  await appendRestored(job, { ...target, previousEndOffset: end, startOffset, endOffset: endOffset + job.offsetGap })
}

function* inRequests(batches: readonly Buffer[]): Generator<readonly Buffer[]> {
  let [start, bytes] = [0, 0]
  for (const [index, { length }] of batches.entries()) {
    if (index > start && (bytes + length > requestBytes || index - start === requestBatches)) {
      yield batches.slice(start, index)
      ;[start, bytes] = [index, 0]
    }
    bytes += length
  }
  if (bytes > 0) yield batches.slice(start)
}

/** Sends RestoreRecords to the partition's leader, and returns the end of its log. Throws KafkaError. */
export function appendRestored(
  { cluster, timeoutMs }: Pick<RestoreJob, 'cluster' | 'timeoutMs'>,
  request: RequestInput<typeof restoreRecords>,
): Promise<Offset> {
  const attempt = async (): Promise<Offset> => {
    try {
      const connection = await cluster.broker(await cluster.leaderOf(request.topic, request.partition))
      const sent = connection.request(restoreRecords, request, { unadvertised: true })
      const { errorCode, errorMessage, endOffset } = await cluster.awaitWhileListed(connection, sent)
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alter' })
      return endOffset
    } catch (error) {
      cluster.markStale(request.topic)
      throw error
    }
  }
  return cluster.retry(timeoutMs, attempt, isTransient)
}

/** Writes the records of a backup at their original offsets. Each partition continues at the end of its log. */
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import { checkCode, isTransient } from '../../../client/errors.ts'
import type { Offset, Timestamp } from '../../../common/ids.ts'
import { plural } from '../../../common/quantities.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { forEachLimited } from '../../../io/concurrency.ts'
import { splitBatches } from '../../../protocol/records/split.ts'
import type { RequestInput } from '../../../protocol/schema.ts'
import { restoreRecords } from '../../../protocol/schemas/10043-restore-records.ts'
import { exit, Failure } from '../../common/failure.ts'
import { type ExtentFault, readExtent } from '../extents.ts'
import { type Extent, extentsOf, type SavedPartition, sizeOf } from '../manifest.ts'
import type { RestoredTopic, RestoreJob } from './job.ts'

const concurrentPartitions = 8
/** The limits for the bytes and batches in one request, so that no request keeps a broker busy for long. */
const requestBytes = 1 << 20
const requestBatches = 1000

/** Writes the records of all restored topics. Throws Failure, ResponseError and ClientError. */
export async function writeRecords(job: RestoreJob): Promise<void> {
  const tally = { records: 0, bytes: 0, expectedBytes: sizeOf(extentsOf(job)).bytes }
  const expiryTimes = await readExpiryTimes(job)
  const expired = new Map<string, number>()
  const all = job.topics.flatMap((topic) => topic.partitions.map((saved, partition) => ({ topic, partition, saved })))
  await forEachLimited(all, concurrentPartitions, ({ topic, partition, saved }) =>
    writePartition(job, topic, partition, saved, (extent, batches) => {
      for (const { maxTimestamp, recordCount } of batches.map(recordBatch.readHeader))
        if (maxTimestamp >= 0 && maxTimestamp < (expiryTimes.get(topic.name) ?? 0))
          expired.set(topic.name, (expired.get(topic.name) ?? 0) + recordCount)
      tally.records += extent.records
      tally.bytes += extent.bytes
      job.progress(tally)
    }),
  )
  for (const [name, records] of expired)
    job.warn(
      `retention will delete ${plural(records, 'old record')} of "${name}". To keep old records, restore with --config retention.ms=-1.`,
    )
}

/** Returns the timestamp below which retention deletes the records of each topic. */
async function readExpiryTimes({ cluster, topics, timeoutMs }: RestoreJob): Promise<ReadonlyMap<string, Timestamp>> {
  const times = new Map<string, Timestamp>()
  const names = ['retention.ms', 'cleanup.policy']
  for (const [topic, entries] of await describeTopicsConfigs(
    cluster,
    topics.map(({ name }) => name),
    names,
    timeoutMs,
  )) {
    const [retentionMs, policy] = names.map((wanted) => entries.find(({ name }) => name === wanted)?.value)
    if (policy?.includes('delete') === true && Number(retentionMs) >= 0)
      times.set(topic, Date.now() - Number(retentionMs))
  }
  return times
}

async function writePartition(
  job: RestoreJob,
  { name: topic, restoreId }: RestoredTopic,
  partition: number,
  { startOffset, endOffset, extents, tail }: SavedPartition,
  written: (extent: Extent, batches: readonly Buffer[]) => void,
): Promise<void> {
  const target = { topic, partition, restoreId, timeoutMs: job.timeoutMs, batches: [] }
  let end = await append(job, { ...target, previousEndOffset: 0 })
  for (const extent of [...extents, ...tail]) {
    const bytes = extent.endOffset <= end ? Buffer.alloc(0) : await readExtent(job.store, extent)
    if (typeof bytes === 'string') throw unusableExtent(job, extent, bytes, topic)
    const retained = splitBatches(bytes).batches.filter((batch) => recordBatch.nextOffset(batch) > startOffset)
    for (const batches of inRequests(retained)) {
      for (const batch of batches) recordBatch.clearProducer(batch)
      end = await append(job, { ...target, previousEndOffset: end, batches })
    }
    written(extent, retained)
  }
  await append(job, { ...target, previousEndOffset: end, startOffset, endOffset: endOffset + job.offsetGap })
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

function append({ cluster, timeoutMs }: RestoreJob, request: RequestInput<typeof restoreRecords>): Promise<Offset> {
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

/** Creates the failure for an object that cannot be restored. */
export function unusableExtent({ store }: RestoreJob, { object }: Extent, fault: ExtentFault, topic: string): Failure {
  return new Failure(exit.failed, `${object} in ${store.location} is ${fault}, so "${topic}" cannot be restored.`, {
    advice:
      '"samsa backup verify" shows which backups and topics are affected. Select others with --backup or --topic.',
  })
}

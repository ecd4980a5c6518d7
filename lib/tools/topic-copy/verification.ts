/**
 * Reads the target back, and compares it with the counts and digests of the records as they were read from the source.
 * The source cannot be read a second time instead, because its retention and compaction continue.
 */
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import { ClientError } from '../../client/errors.ts'
import { count, plural } from '../../common/quantities.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { exit, Failure } from '../common/failure.ts'
import { type CopyJob, partitionsOf } from './job.ts'
import { offsetsIn, type RangeReader, visitRecords } from './range-reader.ts'
import { nextDigest, type StoredCopy, type TargetProgress } from './stored-copy.ts'

const concurrentPartitions = 3

/** Verifies the records that no run has verified yet, and marks them as verified. Throws KafkaError and Failure. */
export async function verifyTarget(job: CopyJob, { header, targets }: StoredCopy): Promise<void> {
  const ranges = targets
    .map(({ verifiedEnd: from, end: to }, partition) => ({ topic: job.target, partition, from, to }))
    .filter(({ from, to }) => from < to)
  await untilStable(job, ranges)
  const total = offsetsIn(ranges)
  let done = 0
  await forEachLimited(ranges, concurrentPartitions, async (range) => {
    const expected = targets[range.partition] as TargetProgress
    let [records, digest] = [0, 0]
    const visit = (record: RangeReader): boolean => {
      records++
      digest = nextDigest(digest, record.fingerprint())
      return true
    }
    const reader = await visitRecords(job, range, visit, (read) => job.onProgress('verifying', (done += read), total))
    if (records !== expected.records)
      throw mismatch(range, `has ${plural(records, 'record')} instead of ${count(expected.records)}`)
    if (digest !== expected.digest) throw mismatch(range, 'differs from the records of the source')
    header.verifiedRecords += records
    header.abortedRecords += reader.abortedRecords
    expected.bytes += reader.batchBytes
    Object.assign(expected, { verifiedEnd: range.to, records: 0, digest: 0 })
  })
}

/** Waits for the markers of the last transaction, which the coordinator writes after its response. */
function untilStable({ cluster, target, partitions, timeoutMs }: CopyJob, ranges: readonly Range[]): Promise<void> {
  return cluster.retry(timeoutMs, async () => {
    const all = partitionsOf(target, partitions)
    const written = await wholeRanges(cluster, all, timeoutMs, 'readUncommitted')
    const stable = await wholeRanges(cluster, all, timeoutMs)
    const truncated = ranges.find(({ partition, to }) => (written[partition]?.to ?? 0) < to)
    if (truncated !== undefined) throw mismatch(truncated, 'has lost records')
    const open = ranges.find(({ partition, to }) => (stable[partition]?.to ?? 0) < to)
    if (open !== undefined) throw new ClientError('timeout', `A transaction is open in ${target}/${open.partition}.`)
  })
}

function mismatch({ topic, partition, from, to }: Range, problem: string): Failure {
  const message = `the verification failed: ${topic}/${partition} ${problem} between the offsets ${from} and ${to}.`
  return new Failure(exit.failed, message, {
    resource: topic,
    advice: `Another client may have written or deleted records, or changed the configs. Delete "${topic}", and copy again.`,
  })
}

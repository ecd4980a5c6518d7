/** Examines where the source has its keys, to choose the partitioner and the order in which records are copied. */
import type { Range } from '../../client/consumer/ranges.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import type { CopyJob } from './job.ts'
import { judgeKeys, type KeyEvidence, keyHash, type Partitioner, type SampledKey } from './partitioners.ts'
import { offsetsIn, RangeReader, visitRecords } from './range-reader.ts'

/** The limits of each part of a sample: the records of one partition, and the keys of all partitions. */
const sampledRecords = 2000
const sampledKeys = 2000
const minKeysPerPartition = 10
const sampleFetchBytes = 128 << 10
const concurrentSamples = 8

/**
 * Samples the oldest and the newest keys of each partition, and the first ones that remain to be copied. Throws
 * KafkaError.
 */
export async function examineKeys(
  job: CopyJob,
  whole: readonly Range[],
  remaining: readonly Range[],
): Promise<KeyEvidence> {
  const keys = new Map<string, SampledKey>()
  const keysPerPartition = Math.max(minKeysPerPartition, sampledKeys / whole.length)
  const newest = whole.map((range) => ({ ...range, from: Math.max(range.from, range.to - sampledRecords) }))
  const later = [...remaining, ...newest].filter(({ partition, from }) => from > (whole[partition]?.from ?? 0))
  await forEachLimited([...whole, ...later], concurrentSamples, async (range) => {
    const reader = new RangeReader(job, range, sampleFetchBytes)
    let found = 0
    for (let read = 0; read < sampledRecords && found < keysPerPartition; read++) {
      if (!reader.next() && !(await reader.fill())) return
      const { key } = reader
      if (key === null) continue
      const sampled = { partition: range.partition, murmur2: keyHash('murmur2', key), crc32: keyHash('crc32', key) }
      const { size } = keys
      found += keys.set(Object.values(sampled).join(), sampled).size - size
    }
  })
  return judgeKeys([...keys.values()], whole.length)
}

/**
 * Splits the ranges of a source whose partitions were increased into an older and a newer part. The older part of each
 * partition ends with its last key that now belongs to another partition. If all older parts are copied first, a key
 * that has moved keeps its order, whatever its timestamps are. Throws KafkaError and Failure.
 */
export async function splitAtIncrease(
  job: CopyJob,
  ranges: readonly Range[],
  partitioner: Partitioner,
): Promise<Record<'older' | 'newer', readonly Range[]>> {
  const [older, newer]: [Range[], Range[]] = [[], []]
  const total = offsetsIn(ranges)
  let done = 0
  for (const range of ranges) {
    let boundary = range.from
    const visit = ({ key, offset }: RangeReader): boolean => {
      const hash = keyHash(partitioner, key)
      if (hash >= 0 && hash % ranges.length !== range.partition) boundary = offset + 1
      return true
    }
    await visitRecords(job, range, visit, (offsets) => job.onProgress('scanning', (done += offsets), total))
    older.push({ ...range, to: boundary })
    newer.push({ ...range, from: boundary })
  }
  return { older, newer }
}

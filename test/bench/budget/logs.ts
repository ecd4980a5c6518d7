/** Fills and replays the topics of the memory benchmarks. */
import { batchSizeBytes, nextOffset } from '../../../lib/common/record-batch.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import type { Wire } from '../../support/wire.ts'

/** Builds a batch of about `bytes`, whose records have at most 1 KB. */
export function batchOf(bytes: number): Buffer {
  const value = Buffer.alloc(Math.min(bytes, 980), 'x')
  const record = (_: unknown, index: number) => ({ timestamp: Date.now(), key: Buffer.from(String(index)), value })
  return buildBatch(Array.from({ length: Math.ceil(bytes / 1000) }, record))
}

export function produceRequest(name: string, partitions: readonly number[], records: Buffer) {
  const topicData = [{ name, partitionData: partitions.map((index) => ({ index, records })) }]
  return { acks: -1, timeoutMs: 60_000, topicData }
}

/** Writes `bytes` to each partition. */
export async function fill(wire: Wire, topic: string, partitions: readonly number[], batch: Buffer, bytes: number) {
  let left = Math.ceil(bytes / batch.length)
  const lane = async () => {
    while (left-- > 0) {
      const { responses } = await wire.request(produce, 9, produceRequest(topic, partitions, batch))
      if (responses[0].partitionResponses.some(({ errorCode }) => errorCode !== 0)) left++
    }
  }
  await Promise.all(Array.from({ length: 32 }, lane))
}

/** Returns a Fetch with the default limits of the Java client and librdkafka. */
export function fetchRequest(topic: string, offsets: ReadonlyMap<number, number>) {
  const partitions = [...offsets].map(([partition, fetchOffset]) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: 1 << 20,
  }))
  return { maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, topics: [{ topic, partitions }] }
}

/** Fetches once, and returns the bytes received. It advances `offsets`, and removes the partitions at their end. */
export async function fetchNext(wire: Wire, topic: string, offsets: Map<number, number>): Promise<number> {
  const { responses } = await wire.request(fetch, 11, fetchRequest(topic, offsets))
  let bytes = 0
  for (const { partitionIndex, records, highWatermark } of responses[0].partitions) {
    if (!records?.length) continue
    let last = 0
    while (last + batchSizeBytes(records, last) < records.length) last += batchSizeBytes(records, last)
    const next = nextOffset(records.subarray(last))
    offsets.delete(partitionIndex)
    if (next < highWatermark) offsets.set(partitionIndex, next)
    bytes += records.length
  }
  return bytes
}

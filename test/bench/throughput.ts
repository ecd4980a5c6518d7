/**
 * Measures the maximum write and read throughput of a cluster. Batches are built in advance, so that the client uses
 * little CPU time.
 */
import { createHash } from 'node:crypto'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { fetch } from '../../lib/protocol/schemas/01-fetch.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { nextOffset } from '../../lib/common/record-batch.ts'
import { splitBatches } from '../../lib/protocol/records/split.ts'
import type { CodecName } from '../../lib/protocol/records/codecs.ts'
import type { Seeded } from '../support/seed.ts'
import { connectTo, type Leader, type Target } from './target.ts'

/** How much was written or read. */
export interface Amount {
  readonly bytes: number
  readonly seconds: number
}

/** Adds up the amounts of repeated calls of `work` until `isEnough` is true for the total. */
export async function repeat(work: () => Promise<Amount>, isEnough: (total: Amount) => boolean): Promise<Amount> {
  const total = { bytes: 0, seconds: 0 }
  do {
    const { bytes, seconds } = await work()
    total.bytes += bytes
    total.seconds += seconds
  } while (!isEnough(total))
  return total
}

export interface Load {
  readonly topic: string
  readonly acks: number
  readonly recordBytes: number
  readonly batchBytes: number
  readonly codec: CodecName
  readonly seconds: number
}

/** Connections per leader. The resulting number of requests in flight matches librdkafka at its limit. */
const connections = 2
const inFlight = 5

/** Builds a batch of `count` incompressible records, whose values are the same in every run. */
export function makeBatch(recordBytes: number, count: number, codec: CodecName = 'none'): Buffer {
  return buildBatch(
    Array.from({ length: count }, (_, index) => ({ value: noise(recordBytes, index), timestamp: Date.now() })),
    { codec },
  )
}

function noise(bytes: number, salt: number): Buffer {
  const pieces = Array.from({ length: Math.ceil(bytes / 32) }, (_, index) =>
    createHash('sha256').update(`${salt}/${index}`).digest(),
  )
  return Buffer.concat(pieces).subarray(0, bytes)
}

/**
 * Writes to an existing topic as fast as possible. As with a busy client, every request has a batch for each partition
 * that the receiving node leads.
 */
export function writeFast(target: Target, load: Load, leaders: readonly Leader[]): Promise<Amount> {
  const count = Math.max(1, Math.floor(load.batchBytes / (load.recordBytes + 12)))
  return writeBatches(target, load, leaders, makeBatch(load.recordBytes, count, load.codec), count * load.recordBytes)
}

/** Like `writeFast`, but writes copies of a given batch, whose values have a total size of `valueBytes`. */
export async function writeBatches(
  target: Target,
  load: Pick<Load, 'topic' | 'acks' | 'seconds'> & {
    readonly connections?: number
    readonly perRequest?: number
    /** Chooses the partitions of each request, which are otherwise written in a constant order. */
    readonly random?: Seeded
    readonly maxBatches?: number
  },
  leaders: readonly Leader[],
  batch: Buffer,
  valueBytes: number,
): Promise<Amount> {
  const lanes = leaders.flatMap((leader) =>
    Array.from({ length: load.connections ?? connections }, () => ({ ...leader, partitions: [...leader.partitions] })),
  )
  const wires = await Promise.all(lanes.map((leader) => connectTo(leader.address)))
  const begun = performance.now()
  const passed = (): number => (performance.now() - begun) / 1000
  let batches = 0
  const write = async (wire: Awaited<ReturnType<typeof connectTo>>, lane: (typeof lanes)[number]): Promise<void> => {
    while (passed() < load.seconds && batches < (load.maxBatches ?? Infinity)) {
      if (load.random !== undefined) shuffleFirst(lane.partitions, load.perRequest ?? Infinity, load.random)
      const partitions = lane.partitions.splice(0, load.perRequest ?? Infinity)
      lane.partitions.push(...partitions)
      batches += partitions.length
      const answer = await wire.request(produce, 9, {
        transactionalId: null,
        acks: load.acks,
        timeoutMs: 30_000,
        topicData: [{ name: load.topic, partitionData: partitions.map((index) => ({ index, records: batch })) }],
      })
      for (const one of answer.responses[0]?.partitionResponses ?? []) {
        if (one.errorCode !== 0) throw new Error(`${target.name}: error ${one.errorCode} for partition ${one.index}`)
      }
    }
  }
  await Promise.all(wires.flatMap((wire, i) => Array.from({ length: inFlight }, () => write(wire, lanes[i]))))
  const seconds = passed()
  for (const wire of wires) wire.close()
  return { bytes: batches * valueBytes, seconds }
}

/** Moves `count` random items to the front of a list. */
function shuffleFirst(items: number[], count: number, random: Seeded): void {
  for (let i = 0; i < Math.min(count, items.length); i++) {
    const other = i + random.below(items.length - i)
    ;[items[i], items[other]] = [items[other], items[i]]
  }
}

/** A load that writes one record to partition 0, and waits for its acknowledgement before it writes the next one. */
export type SerialLoad = Pick<Load, 'topic' | 'recordBytes' | 'seconds'>

export interface RoundTrips {
  readonly records: number
  readonly seconds: number
}

export async function writeOneAtATime(
  target: Target,
  load: SerialLoad,
  leaders: readonly Leader[],
): Promise<RoundTrips> {
  const wire = await connectTo(leaders.find(({ partitions }) => partitions.includes(0))?.address ?? '')
  const topicData = [{ name: load.topic, partitionData: [{ index: 0, records: makeBatch(load.recordBytes, 1) }] }]
  const begun = performance.now()
  let records = 0
  for (; performance.now() - begun < load.seconds * 1000; records++) {
    const { responses } = await wire.request(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 30_000,
      topicData,
    })
    const code = responses[0]?.partitionResponses[0]?.errorCode
    if (code !== 0) throw new Error(`${target.name}: error ${code} for partition 0`)
  }
  wire.close()
  return { records, seconds: (performance.now() - begun) / 1000 }
}

/**
 * Reads a whole topic. Like a consumer, it opens one connection per leader, and has one fetch in flight for all of that
 * leader's partitions.
 */
export async function readFast(target: Target, topic: string, leaders: readonly Leader[]): Promise<Amount> {
  const begun = performance.now()
  const read = await Promise.all(leaders.map((leader) => readAll(target, topic, leader)))
  return { bytes: read.reduce((sum, one) => sum + one, 0), seconds: (performance.now() - begun) / 1000 }
}

/** Resolves with the number of bytes read. */
async function readAll(target: Target, topic: string, { address, partitions }: Leader): Promise<number> {
  const wire = await connectTo(address)
  const offsets = new Map(partitions.map((partition) => [partition, 0]))
  let bytes = 0
  while (offsets.size > 0) {
    const answer = await wire.request(fetch, 12, {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 52_428_800,
      topics: [
        {
          topic,
          partitions: [...offsets].map(([partition, fetchOffset]) => ({
            partition,
            fetchOffset,
            partitionMaxBytes: 1_048_576,
          })),
        },
      ],
      forgottenTopicsData: [],
    })
    for (const one of answer.responses[0]?.partitions ?? []) {
      if (one.errorCode !== 0)
        throw new Error(`${target.name}: error ${one.errorCode} for partition ${one.partitionIndex}`)
      const { batches } = splitBatches(one.records ?? Buffer.alloc(0))
      for (const batch of batches) bytes += batch.length
      const last = batches.at(-1)
      const next = last === undefined ? (offsets.get(one.partitionIndex) ?? 0) : nextOffset(last)
      if (next >= one.highWatermark) offsets.delete(one.partitionIndex)
      else offsets.set(one.partitionIndex, next)
    }
  }
  wire.close()
  return bytes
}

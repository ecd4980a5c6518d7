/** Reads the records of a topic without a consumer group. */
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import { decodedBatch, forgetBytes, type RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import {
  parseStart,
  type Range,
  rangesFrom,
  rangesUntil,
  readBatches,
  type Start,
} from '../../../client/consumer/ranges.ts'
import { ResponseError } from '../../../client/errors.ts'
import type { Millis, NodeId, Offset, Timestamp, TopicId } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { parsePositions, type Positions } from './positions.ts'
import type { MemoryHolder } from '../../../io/memory-pool.ts'
import { ReaderMemory, waitingForBroker } from './reader-memory.ts'

/** Parses a position in the same syntax as the command line. Throws HttpFailure. */
export function startAt(text: string, nowMs: Timestamp, role: 'start' | 'end' = 'start'): Start {
  const start = parseStart(text, nowMs)
  if (start !== undefined) return start
  throw new HttpFailure(
    400,
    'INVALID_REQUEST',
    `"${text}" is not a valid ${role} position. Use beginning, end, -10, an offset, or a time such as 2026-01-31T12:00:00Z or 10m.`,
  )
}

/** A partition whose offsets are unknown because its leader did not respond. `leader` is -1 if it has none. */
export interface SilentPartition {
  readonly partition: number
  readonly leader: NodeId
}

/** The readable offset ranges of a topic. */
export interface TopicRanges {
  readonly topicId: TopicId
  readonly ranges: readonly Range[]
  readonly silent: readonly SilentPartition[]
}

/** Fetches the offset ranges of the selected partitions. Throws ResponseError and ClientError. */
export async function rangesOf(
  { cluster }: Kafka,
  topic: string,
  isSelected: (partition: number) => boolean,
  requestTimeoutMs: Millis = timeoutMs,
): Promise<TopicRanges> {
  // Refresh the metadata, because partitions may have been added or the topic recreated.
  cluster.markStale(topic)
  const { id, partitions } = await cluster.topic(topic)
  const named = partitions.filter(({ partition }) => isSelected(partition))
  const bounds = await partitionBounds(
    cluster,
    named.map(({ partition }) => ({ topic, partition })),
    requestTimeoutMs,
    'readCommitted',
  )
  const ranges = bounds.flatMap(({ start, end, ...named }) =>
    start === null || end === null ? [] : [{ ...named, from: start, to: end }],
  )
  const responded = new Set(ranges.map(({ partition }) => partition))
  const silent = named.filter(({ partition }) => !responded.has(partition))
  return { topicId: id, ranges, silent: silent.map(({ partition, leader }) => ({ partition, leader })) }
}

/** Applies the parameter `until`, which is exclusive. Throws HttpFailure, ResponseError and ClientError. */
export async function endedAt({ cluster, deps }: Kafka, whole: TopicRanges, until = 'end'): Promise<TopicRanges> {
  if (until === 'end') return whole
  return {
    ...whole,
    ranges: await rangesUntil(cluster, whole.ranges, startAt(until, deps.clock.now(), 'end'), timeoutMs),
  }
}

/** Returns a filter that selects one partition, or all partitions if none is given. */
export function only(partition: number | undefined): (candidate: number) => boolean {
  return (candidate) => partition === undefined || candidate === partition
}

/** Throws ResponseError if the requested partition does not exist. */
export function checkPartition(topic: string, partition: number | undefined, { ranges, silent }: TopicRanges): void {
  if (ranges.length + silent.length === 0)
    throw new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', '', `Topic "${topic}" has no partition ${partition ?? 0}.`)
}

/** Throws HttpFailure if any partitions are unavailable. */
export function requireLeaders(topic: string, silent: readonly SilentPartition[]): void {
  if (silent.length === 0) return
  const names = silent.slice(0, 20).map(({ partition }) => `${topic}/${partition}`)
  const more = silent.length > names.length ? ` and ${silent.length - names.length} more partitions` : ''
  throw new HttpFailure(
    503,
    'LEADER_NOT_AVAILABLE',
    `No leader responds for ${names.join(', ')}${more}. Try again later, or read the other partitions one at a time.`,
  )
}

/**
 * Returns the ranges that start at an offset or at a cursor. Partitions that the cursor does not cover are read from
 * the beginning, and so are all partitions if the topic was recreated. Throws HttpFailure.
 */
export function rangesAfter({ topicId, ranges }: TopicRanges, text: string): readonly Range[] {
  const positions = positionsAfter(topicId, ranges, text)
  const next = ({ partition, to }: Range): Offset => positions.get(partition) ?? to
  return ranges.map((range) => ({ ...range, from: Math.min(Math.max(next(range), range.from), range.to) }))
}

/** Returns the positions that an offset or a cursor gives to partitions, or nulls without one. Throws HttpFailure. */
export function positionsAfter(
  topicId: TopicId,
  partitions: readonly { readonly partition: number }[],
  text: string | undefined,
): Positions {
  if (text === undefined) return new Map(partitions.map(({ partition }) => [partition, null]))
  if (/^\d{1,16}$/.test(text)) return new Map(partitions.map(({ partition }) => [partition, Number(text)]))
  const cursor = parsePositions(text, topicId)
  return new Map(
    partitions.map(({ partition }) => [
      partition,
      cursor?.has(partition) === true ? (cursor.get(partition) ?? null) : 0,
    ]),
  )
}

/** Starts each range at its position in `after`, or at `start` if that position is unknown. */
export async function resumedRanges(
  { cluster }: Kafka,
  whole: TopicRanges,
  start: Start,
  after: string | undefined,
): Promise<readonly Range[]> {
  if (after === undefined) return rangesFrom(cluster, whole.ranges, start, timeoutMs)
  const positions = positionsAfter(whole.topicId, whole.ranges, after)
  const isUnknown = ({ partition }: Range): boolean => positions.get(partition) === null
  const started = await rangesFrom(cluster, whole.ranges.filter(isUnknown), start, timeoutMs)
  return [...rangesAfter(whole, after).filter((range) => !isUnknown(range)), ...started]
}

const kind = 'HTTP records'

/** Reads ranges on a dedicated client, within the server's memory. A chunk is emptied when the next one is read. */
export async function* readOnOwnClient(
  kafka: Kafka,
  ranges: readonly Range[],
  follow: boolean,
  ended: AbortSignal,
  client: MemoryHolder = waitingForBroker,
): AsyncGenerator<RecordChunk> {
  const memory = new ReaderMemory(kafka.memory, kafka.deps.clock, client)
  const cluster = kafka.connect(undefined, memory)
  try {
    const { turns } = kafka.deps
    for await (const batch of readBatches(cluster, ranges, follow, ended)) {
      if (turns?.mayRun(kind) === false) await turns.next(kind)
      turns?.includeCallbacks()
      const chunk = await decodedBatch(batch)
      yield chunk
      forgetBytes(batch)
      Object.assign(chunk, { records: [] })
    }
  } finally {
    cluster.close()
    memory.close()
  }
}

/** Lists the records of a topic with cursor-based pagination. */
import * as v from 'valibot'
import { type Range, rangesFrom } from '../../../client/consumer/ranges.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { numberText } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { type PlacedRecord, recordPage } from './merged.ts'
import { positionsText } from './positions.ts'
import {
  checkPartition,
  endedAt,
  only,
  positionsAfter,
  rangesAfter,
  rangesOf,
  startAt,
  type TopicRanges,
} from './reading.ts'
import { decodeParameters, RecordSelector } from './schemas.ts'

/** The query parameters of the record list. */
export const listing = v.object({
  partition: v.optional(numberText(0, 1_000_000)),
  limit: v.optional(numberText(1, 1000), '50'),
  from: v.optional(v.string()),
  until: v.optional(v.string()),
  before: v.optional(v.string()),
  after: v.optional(v.string()),
  cut: v.optional(numberText(1)),
  ...decodeParameters,
  search: v.optional(v.never('Search with /topics/TOPIC/records?search=TEXT.')),
})

/** The timeout for getting the partitions' offset ranges from their leaders. */
const boundsMs: Millis = 2000

/**
 * Returns the pieces of a page's JSON, newest first, or oldest first with `from` or `after`. Throws HttpFailure,
 * ResponseError and ClientError.
 */
export async function listRecords(
  kafka: Kafka,
  topic: string,
  params: v.InferOutput<typeof listing>,
  stopped: AbortSignal,
): Promise<readonly string[]> {
  const topicRanges = await rangesOf(kafka, topic, only(params.partition), boundsMs)
  checkPartition(topic, params.partition, topicRanges)
  const ranges = await requestedRanges(kafka, await endedAt(kafka, topicRanges, params.until), params)
  const isForward = params.from !== undefined || params.after !== undefined
  const page = await recordPage(kafka, ranges, isForward ? 'oldest' : 'newest', params.limit, stopped)
  const cursor = (offsetIn: (range: Range) => Offset): string => {
    const silent = positionsAfter(topicRanges.topicId, topicRanges.silent, isForward ? params.after : params.before)
    return positionsText(
      topicRanges.topicId,
      new Map([...silent, ...ranges.map((range) => [range.partition, offsetIn(range)] as const)]),
    )
  }
  const next = cursor(({ partition, from }) => page.next.get(partition) ?? from)
  const { partitions } = await kafka.cluster.topic(topic)
  const records = await formatted(
    new RecordSelector(kafka, { topic, decode: params.decode, proto: params.proto, cut: params.cut }),
    page.records,
  )
  const rest = {
    at: kafka.deps.clock.now(),
    /** Whether more records follow in the same direction. */
    more: page.hasMore,
    /** The cursor to pass as `before`. */
    older: isForward ? cursor(({ from }) => from) : next,
    /** The cursor to pass as `after`. */
    newer: isForward ? next : cursor(({ to }) => to),
    /** The partitions that are missing from the page, each with the leader that did not respond. */
    silent: [
      ...topicRanges.silent,
      ...page.silent.map((partition) => ({ partition, leader: partitions[partition]?.leader ?? -1 })),
    ],
  }
  return [
    '{"records":[',
    ...records.map((json, index) => (index === 0 ? json : `,${json}`)),
    `],${JSON.stringify(rest).slice(1)}`,
  ]
}

/** Returns the JSON of each record. */
async function formatted(selector: RecordSelector, placed: readonly PlacedRecord[]): Promise<string[]> {
  const texts = new Map<number, string[]>()
  for (const partition of new Set(placed.map((entry) => entry.partition))) {
    const records = placed.filter((entry) => entry.partition === partition).map(({ record }) => record)
    texts.set(
      partition,
      (await selector.format(partition, records)).map(({ json }) => json),
    )
  }
  return placed.flatMap(({ partition }) => texts.get(partition)?.shift() ?? [])
}

async function requestedRanges(
  kafka: Kafka,
  topicRanges: TopicRanges,
  { from, before, after }: v.InferOutput<typeof listing>,
): Promise<readonly Range[]> {
  if (after !== undefined) return rangesAfter(topicRanges, after)
  if (from !== undefined)
    return rangesFrom(kafka.cluster, topicRanges.ranges, startAt(from, kafka.deps.clock.now()), timeoutMs)
  if (before === undefined) return topicRanges.ranges
  return rangesAfter(topicRanges, before).map(({ from: to, ...range }, index) => ({
    ...range,
    from: topicRanges.ranges[index]?.from ?? to,
    to,
  }))
}

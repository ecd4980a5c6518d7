/**
 * `/topics/TOPIC/records`. GET tails or searches a topic, as JSON lines or server-sent events. POST produces one record
 * with the request body as its value. Each event id encodes the read position, so a browser that reconnects misses
 * nothing.
 */
import { type Context, Hono } from 'hono'
import * as v from 'valibot'
import { isTransient } from '../../../client/errors.ts'
import type { Offset } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'
import { bodyBytes, numberText, query } from '../input.ts'
import type { Kafka } from '../kafka.ts'
import { followRecords } from '../records/following.ts'
import { positionsAround, positionsText } from '../records/positions.ts'
import { Progress } from '../records/progress.ts'
import {
  checkPartition,
  endedAt,
  only,
  positionsAfter,
  rangesOf,
  readOnOwnClient,
  requireLeaders,
  resumedRanges,
  startAt,
} from '../records/reading.ts'
import { decodeParameters, encodeWith, RecordSelector, warningsOf } from '../records/schemas.ts'
import type { SearchField } from '../records/search.ts'
import { eventType, jsonEventText, type StreamDeps, streamed, takeStreamSlot } from '../stream.ts'
import { recordsFor, sendRecord } from '../write-access.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'

const partition = v.optional(numberText(0, 1_000_000))
const streaming = v.object({
  partition,
  from: v.optional(v.string()),
  after: v.optional(v.string()),
  until: v.optional(v.string()),
  search: v.optional(v.string()),
  in: v.optional(v.string(), 'key,value,headers'),
  where: v.optional(v.string()),
  limit: v.optional(numberText(1)),
  cut: v.optional(numberText(1)),
  ...decodeParameters,
})
type StreamParams = v.InferOutput<typeof streaming>

const text = v.optional(v.string())
const producing = v.object({ partition, key: text, subject: text, keySubject: text, message: text })

/**
 * Names that other tools use for these parameters. They are rejected, because ignoring them would give a wrong result.
 */
export const foreignNames: Readonly<Record<string, string>> = {
  offset: 'from',
  since: 'from',
  start: 'from',
  to: 'until',
  end: 'until',
  q: 'search',
  query: 'search',
  grep: 'search',
  filter: 'where',
  count: 'limit',
  max: 'limit',
  n: 'limit',
}

/** The id of the final event. A client that reconnects with it has nothing left to read. */
const endId = 'end'

/** Creates the routes for streaming and producing records. */
export function recordStreamRoutes(kafka: Kafka, streams: StreamDeps): Hono {
  const routes = new Hono()
  routes.get('/topics/:topic/records', async (context) => {
    const params = query(context, streaming, foreignNames)
    const resumed = context.req.header('last-event-id')
    // Status 204 tells an EventSource not to reconnect.
    if (resumed === endId || resumed?.endsWith(':0') === true) return context.body(null, 204)
    try {
      return await streamRecords(kafka, streams, context, resumed === undefined ? params : resumedWith(params, resumed))
    } catch (error) {
      // An EventSource never retries after a status other than 200, so report a transient error inside the stream.
      if (resumed === undefined || !isTransient(error)) throw error
      context.header('Content-Type', eventType)
      return streamed(context, streams, () => {
        throw error
      })
    }
  })
  routes.post('/topics/:topic/records', async (context) => {
    const params = query(context, producing)
    const topic = context.req.param('topic')
    const bytes = await bodyBytes(context, recordsFor(kafka, topic))
    const key = await encodeWith(kafka, params.keySubject, params.key === undefined ? null : Buffer.from(params.key))
    const value = await encodeWith(kafka, params.subject, bytes, params.message)
    const record = {
      key: key.bytes,
      value: value.bytes,
      ...(params.partition === undefined ? {} : { partition: params.partition }),
    }
    return context.json({ ...(await sendRecord(kafka, topic, record)), ...warningsOf(key, value) }, 201)
  })
  return routes
}

/** Applies a Last-Event-ID, which is `POSITIONS`, or `POSITIONS:REMAINING` if the request has a limit. */
function resumedWith(params: StreamParams, id: string): StreamParams {
  const [after = '', left] = id.split(':')
  return { ...params, after, limit: left === undefined ? params.limit : Number(left) }
}

/** Parses the parameter `in`. Throws HttpFailure. */
function searchFields(list: string): readonly SearchField[] {
  const names = list.split(/[, ]/).filter((name) => name !== '')
  if (names.length > 0 && names.every((name) => name === 'key' || name === 'value' || name === 'headers')) return names
  throw new HttpFailure(
    400,
    'INVALID_REQUEST',
    `"${list}" is not a valid value for "in". Use one or more of key, value and headers, separated by commas.`,
  )
}

async function streamRecords(
  kafka: Kafka,
  streams: StreamDeps,
  context: Context,
  { after, until, limit = Infinity, cut, ...params }: StreamParams,
): Promise<Response> {
  const topic = context.req.param('topic') ?? ''
  const { clock } = kafka.deps
  const start = startAt(params.from ?? (until !== undefined && after === undefined ? 'beginning' : 'end'), clock.now())
  const { search, where, decode, proto } = params
  const places = search === undefined || search === '' ? [] : searchFields(params.in)
  const selector = new RecordSelector(kafka, { topic, search, places, where, decode, proto, cut })
  takeStreamSlot(context, kafka.deps)
  await selector.checkCondition()
  const whole = await rangesOf(kafka, topic, only(params.partition))
  checkPartition(topic, params.partition, whole)
  // An export fails if a partition's leader is unavailable, because the output would wrongly look complete. A tail
  // picks up that partition later.
  if (until !== undefined) requireLeaders(topic, whole.silent)
  const ranges = await resumedRanges(kafka, await endedAt(kafka, whole, until), start, after)
  const hasEvents = context.req.header('accept')?.includes(eventType) === true
  context.header('Content-Type', hasEvents ? eventType : 'application/x-ndjson')
  return streamed(context, streams, async (write, ended, client) => {
    const positions = new Map<number, Offset | null>([
      ...positionsAfter(whole.topicId, whole.silent, after),
      ...ranges.map((range) => [range.partition, range.from] as const),
    ])
    const progress = new Progress(clock, hasEvents ? write : undefined, ranges, selector.hint)
    let left = limit
    const suffix = (): string => (left === Infinity ? '' : `:${left}`)
    await progress.begin(positionsText(whole.topicId, positions) + suffix())
    const chunks =
      until !== undefined
        ? readOnOwnClient(kafka, ranges, false, ended, client)
        : followRecords(
            kafka,
            { topic, partition: params.partition, start, after, silent: whole.silent },
            positions,
            ended,
            client,
          )
    // This is a function so that its strings can be collected while the stream waits.
    const deliver = async (chunk: RecordChunk): Promise<void> => {
      const idAt = positionsAround(whole.topicId, positions, chunk.partition)
      let found = 0
      for await (const { matches } of selector.select(chunk, left, ended)) {
        const texts = matches.map(({ offset, json }) => {
          left--
          return hasEvents ? jsonEventText(undefined, json, idAt(offset + 1) + suffix()) : `${json}\n`
        })
        if (texts.length > 0) await write(texts.join(''))
        found += texts.length
        if (left === 0) break
      }
      positions.set(chunk.partition, chunk.nextOffset)
      await progress.add(chunk, found, positionsText(whole.topicId, positions) + suffix())
    }
    for await (const chunk of chunks) {
      await deliver(chunk)
      if (left === 0) break
    }
    if (!ended.aborted) await progress.finish(endId)
  })
}

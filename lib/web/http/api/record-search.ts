/**
 * `/api/topics/TOPIC/search`: searches the existing records of a topic, starting with the newest. A log is only read
 * forward, so the search reads blocks of growing size, each of which ends where the previous one began.
 */
import { Hono } from 'hono'
import * as v from 'valibot'
import type { Range } from '../../../client/consumer/ranges.ts'
import { numberText, query } from '../input.ts'
import type { Kafka } from '../kafka.ts'
import { positionsText } from '../records/positions.ts'
import { checkPartition, endedAt, only, rangesOf, readOnOwnClient } from '../records/reading.ts'
import { decodeParameters, RecordSelector } from '../records/schemas.ts'
import { eventText, eventType, jsonEventText, streamed, type StreamDeps, takeStreamSlot } from '../stream.ts'

const parameters = v.object({
  partition: v.optional(numberText(0, 1_000_000)),
  search: v.optional(v.string()),
  where: v.optional(v.string()),
  until: v.optional(v.string()),
  cut: v.optional(numberText(1)),
  ...decodeParameters,
})

/** The number of offsets per partition in the first block, and the factor by which each later block is larger. */
const firstBlock = 250
const growth = 4
const maxBlock = 250_000
/** Only about this many matches are sent, because a list cannot show more. The others are only counted. */
const maxSent = 1000
const progressMs = 250

/** Yields the blocks that cover the ranges, newest first. */
function* blocksOf(ranges: readonly Range[]): Generator<readonly Range[]> {
  for (let skipped = 0, size = firstBlock; ; skipped += size, size = Math.min(size * growth, maxBlock)) {
    const block = ranges
      .map((range) => ({ ...range, from: Math.max(range.from, range.to - skipped - size), to: range.to - skipped }))
      .filter(({ from, to }) => from < to)
    if (block.length === 0) return
    yield block
  }
}

/** Creates the search route. Its `end` event has the cursor from which a client can follow new records. */
export function recordSearchRoutes(kafka: Kafka, streams: StreamDeps): Hono {
  const routes = new Hono()
  routes.get('/topics/:topic/search', async (context) => {
    const params = query(context, parameters)
    const topic = context.req.param('topic')
    const { clock } = kafka.deps
    const selector = new RecordSelector(kafka, { topic, ...params })
    takeStreamSlot(context, kafka.deps)
    await selector.checkCondition()
    const whole = await rangesOf(kafka, topic, only(params.partition))
    checkPartition(topic, params.partition, whole)
    const { topicId, ranges, silent } = await endedAt(kafka, whole, params.until)
    context.header('Content-Type', eventType)
    return streamed(context, streams, async (write, ended, client) => {
      const progress = {
        read: 0,
        found: 0,
        total: ranges.reduce((sum, { from, to }) => sum + to - from, 0),
        done: false,
      }
      let reportedAt = clock.monotonic()
      for (const block of blocksOf(ranges)) {
        // Send either all matches of a block or none, because the newest records of a block are read last.
        const isSent = progress.found < maxSent
        for await (const chunk of readOnOwnClient(kafka, block, false, ended, client)) {
          for await (const { matches, count } of selector.select(chunk, isSent ? Infinity : 0, ended)) {
            if (matches.length > 0) await write(matches.map(({ json }) => jsonEventText(undefined, json)).join(''))
            progress.found += count
          }
          progress.read += chunk.records.length
          if (clock.monotonic() - reportedAt < progressMs) continue
          reportedAt = clock.monotonic()
          await write(eventText('progress', progress))
        }
        if (ended.aborted) return
      }
      const ends = [
        ...silent.map(({ partition }) => [partition, null] as const),
        ...ranges.map(({ partition, to }) => [partition, to] as const),
      ]
      const hint = progress.read > 0 ? selector.hint(progress.found) : undefined
      await write(
        eventText('end', { ...progress, done: true, hint, silent, newer: positionsText(topicId, new Map(ends)) }),
      )
    })
  })
  return routes
}

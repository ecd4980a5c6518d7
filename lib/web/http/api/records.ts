/** `/api/topics/TOPIC/records`: lists records page by page, reads a single record, and produces a record. */
import { Hono } from 'hono'
import * as v from 'valibot'
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { bytesOfJson } from '../../../client/consumer/record-json.ts'
import type { Range } from '../../../client/consumer/ranges.ts'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import type { Offset } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'
import { body, query, whole } from '../input.ts'
import type { Kafka } from '../kafka.ts'
import { listing, listRecords } from '../records/listing.ts'
import { checkPartition, only, rangesOf, readOnOwnClient } from '../records/reading.ts'
import { decodeParameters, encodePlain, encodeWith, RecordSelector, warningsOf } from '../records/schemas.ts'
import { streamed } from '../stream.ts'
import { recordsFor, sendRecord } from '../write-access.ts'
import { foreignNames } from './record-stream.ts'
import type { AppBindings } from '../app-server.ts'
import { reserveUntilClosed } from '../budget.ts'
import { pageBytes } from '../records/merged.ts'
import { afterEncoding } from '../../../values/headers.ts'

const bytes = v.union(
  [v.null(), v.string(), v.strictObject({ base64: v.pipe(v.string(), v.base64('Expected base64.')) })],
  'Expected a string, null or {"base64": "…"}.',
)
const newRecord = v.strictObject({
  key: v.optional(bytes, null),
  value: v.optional(bytes, null),
  headers: v.optional(v.array(v.strictObject({ key: v.string(), value: bytes })), []),
  partition: v.optional(whole(0)),
  timestamp: v.optional(whole(0)),
  subject: v.optional(v.string()),
  keySubject: v.optional(v.string()),
  message: v.optional(v.string()),
  proto: v.optional(v.string()),
})

/** Creates the record routes under `/api`. */
export function recordRoutes(kafka: Kafka, stopped: AbortSignal): Hono {
  const routes = new Hono()
  routes.get('/topics/:topic/records', async (context) => {
    const params = query(context, listing, foreignNames)
    await reserveUntilClosed(kafka.memory, pageBytes(kafka), (context.env as AppBindings).outgoing)
    const pieces = await listRecords(kafka, context.req.param('topic'), params, stopped)
    // A page can have many megabytes, which would block the event loop if they were encoded at once.
    context.header('Content-Type', 'application/json')
    return streamed(context, { stopped, logger: kafka.deps.logger }, async (write) => {
      for (const piece of pieces) await write(piece)
    })
  })
  routes.get('/topics/:topic/partitions/:partition{[0-9]{1,7}}/records/:offset{[0-9]{1,16}}', async (context) => {
    const { topic, partition, offset } = context.req.param()
    const decoding = query(context, v.object(decodeParameters))
    const stored = await oneRecord(kafka, topic, Number(partition), Number(offset), stopped)
    const [match] = await new RecordSelector(kafka, { topic, ...decoding }).format(Number(partition), [stored])
    return context.body(match?.json ?? 'null', 200, { 'Content-Type': 'application/json' })
  })
  routes.post('/topics/:topic/records', async (context) => {
    const topic = context.req.param('topic')
    const { key, value, headers, ...options } = await body(context, newRecord, recordsFor(kafka, topic))
    const encodedKey = await encodeWith(kafka, options.keySubject, bytesOfJson(key))
    const encodedValue =
      options.proto === undefined
        ? await encodeWith(kafka, options.subject, bytesOfJson(value), options.message)
        : await encodePlain(kafka, options.proto, bytesOfJson(value))
    const encoded = { key: options.keySubject !== undefined, value: (options.subject ?? options.proto) !== undefined }
    const record = {
      key: encodedKey.bytes,
      value: encodedValue.bytes,
      headers: afterEncoding(headers, encoded).map((header) => ({ key: header.key, value: bytesOfJson(header.value) })),
      ...(options.partition === undefined ? {} : { partition: options.partition }),
      ...(options.timestamp === undefined ? {} : { timestamp: options.timestamp }),
    } satisfies ProducerRecord
    const sent = await sendRecord(kafka, topic, record)
    return context.json({ ...sent, ...warningsOf(encodedKey, encodedValue) }, 201)
  })
  return routes
}

async function oneRecord(
  kafka: Kafka,
  topic: string,
  partition: number,
  offset: Offset,
  stopped: AbortSignal,
): Promise<ConsumedRecord> {
  const topicRanges = await rangesOf(kafka, topic, only(partition))
  checkPartition(topic, partition, topicRanges)
  const range = { topic, partition, from: offset, to: offset + 1 }
  const [available] = topicRanges.ranges
  if (available === undefined)
    throw new HttpFailure(503, 'LEADER_NOT_AVAILABLE', `The leader of partition ${partition} is not responding.`)
  if (available.from <= offset && offset < available.to)
    for await (const { records } of readOnOwnClient(kafka, [range], false, stopped))
      for (const record of records) return record
  const text = `Partition ${partition} has no record at offset ${offset}: ${explainMissingOffset(available, offset)}.`
  throw new HttpFailure(404, 'OFFSET_OUT_OF_RANGE', text)
}

function explainMissingOffset({ from, to }: Range, offset: Offset): string {
  if (from === to) return 'the partition is empty'
  if (offset < from) return `the first offset is ${from}`
  return offset >= to ? `the last offset is ${to - 1}` : 'it was removed by compaction, or is a transaction marker'
}

/** Serves a produce request of the Kafka REST Proxy API (v2). */
import type { Context } from 'hono'
import { ClientError, shouldRetry } from '../../../client/errors.ts'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { messageOf } from '../../../common/errors.ts'
import { mapSteps } from '../../../common/steps.ts'
import { bodyBytes, inTurns, maxItemsOf, parseBody } from '../input.ts'
import type { Kafka } from '../kafka.ts'
import { recordsFor, sendRecord } from '../write-access.ts'
import { deniedCode, kafkaCode } from './failure.ts'
import { plainType, sentFormat } from './formats.ts'
import { recordsOf } from './produce-request.ts'

/** The number of a request's records that are in flight, each of which needs about a kilobyte for its promises. */
const windowRecords = 4096

interface Outcome {
  readonly partition: number | null
  readonly offset: number | null
  readonly error_code: number | null
  readonly error: string | null
}

const failed = (error: unknown): Outcome => ({
  partition: null,
  offset: null,
  error_code: kafkaCode(error),
  error: messageOf(error),
})

const unsent = failed(new ClientError('timeout', 'The record was not sent, because earlier records have timed out.'))

/** Stores the records of a request. As in Confluent's proxy, only a denial of a record sets the status. */
export async function produce(kafka: Kafka, context: Context, partition: number | undefined): Promise<Response> {
  const topic = context.req.param('topic') ?? ''
  const format = sentFormat(context.req.header('content-type'))
  const bytes = await bodyBytes(context, recordsFor(kafka, topic))
  const records = await parseBody(context, bytes, recordsOf(bytes, format, { topic, partition }, maxItemsOf(context)))
  await kafka.cluster.topic(topic)
  let hasOutage = false
  const send = (record: ProducerRecord): Promise<Outcome> =>
    sendRecord(kafka, topic, record).then(
      ({ partition: index, offset }) => ({ partition: index, offset, error_code: null, error: null }),
      (error: unknown) => {
        hasOutage ||= shouldRetry(error)
        return failed(error)
      },
    )
  const pieces = [Buffer.from('{"offsets":[')]
  let isDenied = false
  for (let start = 0; start < records.length; start += windowRecords) {
    const window = records.slice(start, start + windowRecords)
    // During an outage, each further window would wait for the delivery timeout again.
    const sending = mapSteps(window, hasOutage ? () => Promise.resolve(unsent) : send)
    const outcomes = await Promise.all(await inTurns(context, sending))
    isDenied ||= outcomes.some(({ error_code: code }) => code === deniedCode)
    pieces.push(Buffer.from((start === 0 ? '' : ',') + JSON.stringify(outcomes).slice(1, -1)))
  }
  pieces.push(Buffer.from('],"key_schema_id":null,"value_schema_id":null}'))
  return context.body(Buffer.concat(pieces), isDenied ? 403 : 200, { 'Content-Type': plainType })
}

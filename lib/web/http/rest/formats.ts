/** The embedded data formats of the Kafka REST Proxy API (v2), which determine how keys and values appear in JSON. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { describeJsonError } from '../../../common/json-syntax.ts'
import { inPairs, partsOf } from '../../../common/json-text.ts'
import { RestFailure } from './failure.ts'

/** An embedded format. With `json`, keys and values are arbitrary JSON; with `binary`, they are base64. */
export type Format = 'json' | 'binary'

/** The media type of responses that contain no records. */
export const plainType = 'application/vnd.kafka.v2+json'

/** Returns the media type for records in a format. */
export function typeOf(format: Format): string {
  return `application/vnd.kafka.${format}.v2+json`
}

/** Returns the format in a Content-Type or Accept header, or undefined for a generic type. Throws RestFailure. */
export function formatOf(header: string | undefined, status: 406 | 415): Format | undefined {
  const [, format] = /application\/vnd\.kafka\.(\w+)\.v2\+json/.exec(header?.toLowerCase() ?? '') ?? []
  if (format === undefined || format === 'json' || format === 'binary') return format
  throw new RestFailure(
    status,
    status,
    `The format "${format}" is not supported; use json or binary. The route /topics/TOPIC/records supports schemas.`,
  )
}

/**
 * Returns the format of a produce request. The API's generic media type means `binary`. Any other type, such as
 * `application/json`, does not specify whether strings are base64.
 */
export function sentFormat(header: string | undefined): Format | 'unnamed' {
  const isOwn = /application\/vnd\.kafka\.v2\+json/i.test(header ?? '')
  return formatOf(header, 415) ?? (isOwn ? 'binary' : 'unnamed')
}

/**
 * Encodes bytes as JSON text in the given format. In the `json` format, bytes that are not valid JSON become a string.
 */
function encodeData(bytes: Buffer | null, format: Format): string {
  if (bytes === null) return 'null'
  if (format === 'binary') return JSON.stringify(bytes.toString('base64'))
  const text = bytes.toString()
  try {
    JSON.parse(text)
    // Return the original text, because a round trip through JSON.parse would round long integers.
    return text
  } catch {
    return JSON.stringify(text)
  }
}

/** Encodes a record as JSON text. */
export function recordText(topic: string, partition: number, record: ConsumedRecord, format: Format): string {
  const [key, value] = [record.key, record.value].map((bytes) => encodeData(bytes, format))
  return `{"topic":${JSON.stringify(topic)},"key":${key},"value":${value},"partition":${partition},"offset":${record.offset}}`
}

/** Parses the records of a produce request. Throws RestFailure. */
export function recordsOf(body: string, format: Format | 'unnamed'): readonly ProducerRecord[] {
  let parsed: unknown
  try {
    parsed = JSON.parse(body)
  } catch {
    throw new RestFailure(400, 400, `The body is not JSON: ${describeJsonError(body)}.`)
  }
  const records = typeof parsed === 'object' && parsed !== null && 'records' in parsed ? parsed.records : undefined
  if (!Array.isArray(records) || records.length === 0)
    throw new RestFailure(422, 422, 'records may not be empty: expected {"records": [{"value": …}]}.')
  const texts = inPairs(partsOf(body)).find(([name]) => name === '"records"')?.[1] ?? '[]'
  return partsOf(texts).map((text, index) => parseRecord(text, records[index], format))
}

function parseRecord(text: string, parsed: unknown, given: Format | 'unnamed'): ProducerRecord {
  if (typeof parsed !== 'object' || parsed === null || !text.startsWith('{'))
    throw new RestFailure(422, 422, 'A record must be an object with a value.')
  const { partition } = parsed as { readonly partition?: unknown }
  if (partition !== undefined && partition !== null && (!Number.isInteger(partition) || Number(partition) < 0))
    throw new RestFailure(422, 422, 'partition must be a non-negative number.')
  const fields = new Map(inPairs(partsOf(text)).map(([name = '', value = 'null']) => [name, value]))
  const format = given === 'unnamed' ? inferFormat(fields) : given
  const [key, value] = ['"key"', '"value"'].map((name) => decodeData(fields.get(name) ?? 'null', format))
  return {
    key: key ?? null,
    value: value ?? null,
    ...(typeof partition === 'number' ? { partition } : {}),
  }
}

/** Infers the format: an object or a number implies `json`. Throws RestFailure if the record is ambiguous. */
function inferFormat(fields: ReadonlyMap<string, string>): Format {
  const texts = ['"key"', '"value"'].map((name) => fields.get(name) ?? 'null').filter((text) => text !== 'null')
  if (texts.length === 0 || texts.some((text) => !text.startsWith('"'))) return 'json'
  throw new RestFailure(
    415,
    415,
    `The Content-Type does not specify a format. Send "Content-Type: ${typeOf('json')}" if ${texts.at(-1)?.slice(0, 50)} is text, or "Content-Type: ${typeOf('binary')}" if it is base64.`,
  )
}

function decodeData(json: string, format: Format): Buffer | null {
  if (json === 'null') return null
  if (format === 'json') return Buffer.from(json)
  const text: unknown = JSON.parse(json)
  if (typeof text !== 'string' || !/^[\w+/-]*={0,2}$/.test(text))
    throw new RestFailure(422, 42206, 'Keys and values must be in base64 with the binary format.')
  return Buffer.from(text, 'base64')
}

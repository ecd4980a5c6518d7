/** The embedded data formats of the Kafka REST Proxy API (v2), which determine how keys and values appear in JSON. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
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
  const headers = record.headers.map((header) => ({ key: header.key, value: header.value?.toString('base64') ?? null }))
  const more = headers.length === 0 ? '' : `,"headers":${JSON.stringify(headers)}`
  return `{"topic":${JSON.stringify(topic)},"key":${key},"value":${value},"partition":${partition},"offset":${record.offset}${more}}`
}

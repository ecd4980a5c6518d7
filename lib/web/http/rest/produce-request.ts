/** Parses a produce request of the REST Proxy API. A request is rejected unless all of it can be stored. */
import { isUtf8 } from 'node:buffer'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { describeJsonError } from '../../../common/json-syntax.ts'
import { inPairs, partsOf } from '../../../common/json-text.ts'
import { RestFailure } from './failure.ts'
import { rejectMisspelled, unprocessable } from './fields.ts'
import { type Format, typeOf } from './formats.ts'

/** The topic and, for the route of one partition, the partition in the path of a request. */
export interface Destination {
  readonly topic: string
  readonly partition: number | undefined
}

/** The JSON text of each field of an object. */
type Fields = ReadonlyMap<string, string>

const recordFields = ['key', 'value', 'partition', 'headers', 'timestamp']
const schemaFields = ['key_schema', 'key_schema_id', 'value_schema', 'value_schema_id']

/** Returns the records of a request. Throws RestFailure. */
export function recordsOf(bytes: Buffer, format: Format | 'unnamed', to: Destination): readonly ProducerRecord[] {
  if (!isUtf8(bytes)) throw new RestFailure(400, 400, 'The body is not valid UTF-8.')
  const body = bytes.toString()
  try {
    JSON.parse(body)
  } catch {
    throw new RestFailure(400, 400, `The body is not JSON: ${describeJsonError(body)}.`)
  }
  const fields = /^\s*\{/.test(body) ? fieldsOf(body) : new Map<string, string>()
  const list = fields.get('records') ?? ''
  const texts = list.startsWith('[') ? partsOf(list) : []
  if (texts.length === 0) throw unprocessable('records may not be empty: expected {"records": [{"value": …}]}.')
  rejectUnsupported(fields, to)
  const misplaced = ['key', 'partition', 'headers'].find((name) => valueOf(fields, name) !== undefined)
  if (misplaced !== undefined) throw unprocessable(`"${misplaced}" belongs in each record, and not next to "records".`)
  return texts.map((text) => parseRecord(text, format, to))
}

function fieldsOf(object: string): Fields {
  const fields = new Map<string, string>()
  for (const [quoted = '""', text = 'null'] of inPairs(partsOf(object))) {
    const name = JSON.parse(quoted) as string
    if ((fields.get(name) ?? text) !== text) throw unprocessable(`The field ${quoted.slice(0, 50)} has two values.`)
    fields.set(name, text)
  }
  return fields
}

/** Returns the value of a field, or undefined if it is absent or null. */
function valueOf(fields: Fields, name: string): unknown {
  const text = fields.get(name)
  return text === undefined ? undefined : ((JSON.parse(text) as unknown) ?? undefined)
}

function rejectUnsupported(fields: Fields, { topic }: Destination): void {
  // Clients in Go send an empty string or 0 for a field that is not set.
  const schema = schemaFields.find((name) => Boolean(valueOf(fields, name)))
  if (schema !== undefined)
    throw unprocessable(`"${schema}" is not supported here. The route /topics/${topic}/records supports schemas.`)
}

function parseRecord(text: string, given: Format | 'unnamed', to: Destination): ProducerRecord {
  if (!text.startsWith('{')) throw unprocessable('A record must be an object with a value.')
  const fields = fieldsOf(text)
  const names = [...fields.keys()]
  rejectMisspelled(names, recordFields)
  rejectUnsupported(fields, to)
  // A record that was consumed has the fields topic and offset.
  const stray = fields.has('value')
    ? undefined
    : names.find((name) => !/^(topic|offset)$/.test(name) && !recordFields.includes(name))
  if (stray !== undefined)
    throw unprocessable(`A record has "${stray.slice(0, 50)}", but no "value". For a tombstone, send "value": null.`)
  const [key, value] = [fields.get('key') ?? 'null', fields.get('value') ?? 'null']
  const format = given === 'unnamed' ? inferFormat([key, value]) : given
  const partition = partitionOf(valueOf(fields, 'partition'), to)
  const [headers, timestamp] = [valueOf(fields, 'headers'), valueOf(fields, 'timestamp')]
  return {
    key: decodeData(key, format),
    value: decodeData(value, format),
    ...(partition !== undefined && { partition }),
    ...(headers !== undefined && { headers: headersOf(headers) }),
    ...(timestamp !== undefined && { timestamp: timestampOf(timestamp) }),
  }
}

function partitionOf(given: unknown, { partition }: Destination): number | undefined {
  if (given === undefined) return partition
  if (typeof given !== 'number' || !Number.isInteger(given) || given < 0)
    throw unprocessable('partition must be a non-negative number.')
  if (partition !== undefined && partition !== given)
    throw unprocessable(`A record names partition ${given}, but the path names partition ${partition}.`)
  return given
}

/** Accepts `key`, as Strimzi's bridge does, and `name`, as version 3 of Confluent's API does. */
function headersOf(given: unknown): NonNullable<ProducerRecord['headers']> {
  const expected = 'headers must be a list such as [{"key": "trace", "value": "BASE64"}].'
  if (JSON.stringify(given) === '{}') return []
  if (!Array.isArray(given)) throw unprocessable(expected)
  return given.map((header: Readonly<Record<string, unknown>> | null) => {
    const { name, key = name, value = null } = header ?? {}
    if (typeof key !== 'string') throw unprocessable(expected)
    rejectMisspelled(Object.keys(header ?? {}), ['value'])
    return { key, value: value === null ? null : fromBase64(value, 'The values of headers must be in base64.') }
  })
}

function timestampOf(given: unknown): number {
  const isTime = typeof given === 'string' && /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/.test(given)
  const ms = isTime ? Date.parse(given) : given
  if (typeof ms === 'number' && Number.isSafeInteger(ms) && ms >= 0) return ms
  throw unprocessable(
    'timestamp must be a number of milliseconds since 1970, or a time such as "2030-01-31T12:00:00Z".',
  )
}

/** Infers the format: an object or a number implies `json`. Throws RestFailure if the record is ambiguous. */
function inferFormat(keyAndValue: readonly string[]): Format {
  const texts = keyAndValue.filter((text) => text !== 'null')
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
  return fromBase64(JSON.parse(json), 'Keys and values must be in base64 with the binary format.')
}

/** Accepts both alphabets and missing padding, but no text whose decoding would drop bits. */
function fromBase64(text: unknown, problem: string): Buffer {
  if (typeof text === 'string') {
    const bytes = Buffer.from(text, 'base64')
    const normalized = text
      .replace(/={1,2}$/, '')
      .replaceAll('+', '-')
      .replaceAll('/', '_')
    if (bytes.toString('base64url') === normalized) return bytes
  }
  throw new RestFailure(422, 42206, problem)
}

/** Parses a produce request of the REST Proxy API. A request is rejected unless all of it can be stored. */
import { isUtf8 } from 'node:buffer'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { checkJson } from '../../../common/json-syntax.ts'
import { inPairs, partsOf } from '../../../common/json-text.ts'
import { mapSteps, type Steps } from '../../../common/steps.ts'
import { tooLarge } from '../input.ts'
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
/** Unknown fields are ignored, but each of them is compared with the known ones. */
const maxFields = 200

/** Returns the records of a request, which may have `maxItems` records and headers in total. Throws HttpFailure. */
export function* recordsOf(
  bytes: Buffer,
  format: Format | 'unnamed',
  to: Destination,
  maxItems: number,
): Steps<readonly ProducerRecord[]> {
  if (!isUtf8(bytes)) throw new RestFailure(400, 400, 'The body is not valid UTF-8.')
  const body = bytes.toString()
  const checked = yield* checkJson(body)
  if (typeof checked === 'string') throw new RestFailure(400, 400, `The body is not JSON: ${checked}.`)
  const fields = /^\s*\{/.test(body) ? fieldsOf(body) : new Map<string, string>()
  yield
  let itemsLeft = maxItems
  const itemsOf = (list: string): readonly string[] => {
    const items = partsOf(list, itemsLeft + 1)
    itemsLeft -= items.length
    if (itemsLeft < 0) throw tooLarge(`${maxItems} records and headers`)
    return items
  }
  const list = fields.get('records') ?? ''
  const recordsJson = list.startsWith('[') ? itemsOf(list) : []
  if (recordsJson.length === 0) throw unprocessable('records may not be empty: expected {"records": [{"value": …}]}.')
  rejectUnsupported(fields, to)
  const misplaced = ['key', 'partition', 'headers'].find((name) => valueOf(fields, name) !== undefined)
  if (misplaced !== undefined) throw unprocessable(`"${misplaced}" belongs in each record, and not next to "records".`)
  const records: ProducerRecord[] = []
  for (const text of recordsJson) {
    yield
    if (!text.startsWith('{')) throw unprocessable('A record must be an object with a value.')
    const own = fieldsOf(text)
    const record = parseRecord(own, format, to)
    const headers = own.get('headers') ?? 'null'
    records.push(headers === 'null' ? record : { ...record, headers: yield* headersOf(headers, itemsOf) })
  }
  return records
}

function fieldsOf(object: string): Fields {
  const fields = new Map<string, string>()
  const parts = partsOf(object, 2 * maxFields + 1)
  if (parts.length > 2 * maxFields) throw unprocessable(`An object has more than ${maxFields} fields.`)
  for (const [quoted = '""', text = 'null'] of inPairs(parts)) {
    const name = JSON.parse(quoted) as string
    if ((fields.get(name) ?? text) !== text) throw unprocessable(`The field ${quoted.slice(0, 50)} has two values.`)
    fields.set(name, text)
  }
  return fields
}

/** Returns the value of a field, or undefined if it is absent or null. */
function valueOf(fields: Fields, name: string): unknown {
  return scalarOf(fields.get(name) ?? 'null') ?? undefined
}

/** Parses a value. An object or an array becomes `{}`, because no caller accepts one, and parsing it is expensive. */
function scalarOf(text: string): unknown {
  return text.startsWith('{') || text.startsWith('[') ? {} : JSON.parse(text)
}

function rejectUnsupported(fields: Fields, { topic }: Destination): void {
  // Clients in Go send an empty string or 0 for a field that is not set.
  const schema = schemaFields.find((name) => Boolean(valueOf(fields, name)))
  if (schema !== undefined)
    throw unprocessable(`"${schema}" is not supported here. The route /topics/${topic}/records supports schemas.`)
}

function parseRecord(fields: Fields, given: Format | 'unnamed', to: Destination): ProducerRecord {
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
  const timestamp = valueOf(fields, 'timestamp')
  return {
    key: decodeData(key, format),
    value: decodeData(value, format),
    ...(partition !== undefined && { partition }),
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
function* headersOf(
  list: string,
  itemsOf: (list: string) => readonly string[],
): Steps<NonNullable<ProducerRecord['headers']>> {
  const expected = 'headers must be a list such as [{"key": "trace", "value": "BASE64"}].'
  if (/^\{\s*\}$/.test(list)) return []
  if (!list.startsWith('[')) throw unprocessable(expected)
  return yield* mapSteps(itemsOf(list), (text) => {
    const fields = text.startsWith('{') ? fieldsOf(text) : new Map<string, string>()
    const [key, value] = [valueOf(fields, fields.has('key') ? 'key' : 'name'), valueOf(fields, 'value')]
    if (typeof key !== 'string') throw unprocessable(expected)
    rejectMisspelled([...fields.keys()], ['value'])
    return { key, value: value === undefined ? null : fromBase64(value, 'The values of headers must be in base64.') }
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
  return fromBase64(scalarOf(json), 'Keys and values must be in base64 with the binary format.')
}

/** Accepts both alphabets and missing padding, but no text whose decoding would drop bits. */
function fromBase64(text: unknown, problem: string): Buffer {
  if (typeof text === 'string' && /^[\w+/-]*={0,2}$/.test(text)) {
    // Only an incomplete last group can drop bits, so the rest of a long text is not copied for the comparison.
    const length = text.includes('=') ? text.indexOf('=') : text.length
    const last = text
      .slice(length - (length % 4), length)
      .replaceAll('+', '-')
      .replaceAll('/', '_')
    if (Buffer.from(last, 'base64').toString('base64url') === last) return Buffer.from(text, 'base64')
  }
  throw new RestFailure(422, 42206, problem)
}

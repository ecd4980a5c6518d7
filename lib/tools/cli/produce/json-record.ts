/**
 * Parses a line of JSON into a record. Keys, values and headers that are not strings keep their original text, because
 * a round trip through JSON.parse would alter long integers, `1.10`, key order and duplicate keys.
 */
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { type Failure, usageFailure } from '../../common/failure.ts'
import { encodingAdvice, nulProblem, utf8Problem } from '../../common/text-encoding.ts'
import { epochMs, parseTime } from '../../../common/time-text.ts'
import { inPairs, partsOf } from '../../../common/json-text.ts'

type Field = 'value' | 'key' | 'headers' | 'partition' | 'timestamp' | 'offset'
type Header = NonNullable<ProducerRecord['headers']>[number]

/** The fields of `consume --json` and `kcat -J`. Null marks a field that describes the source record and is ignored. */
const fieldNames: ReadonlyMap<string, Field | null> = new Map<string, Field | null>([
  ['value', 'value'],
  ['payload', 'value'],
  ['key', 'key'],
  ['headers', 'headers'],
  ['partition', 'partition'],
  ['timestamp', 'timestamp'],
  ['ts', 'timestamp'],
  ['topic', null],
  ['offset', 'offset'],
  ['tstype', null],
  ['broker', null],
  ['decodedKey', null],
  ['decodedValue', null],
])

/** Returns whether a line may have a field of this name. */
export function isRecordField(name: string): boolean {
  return fieldNames.has(name)
}

/** A JSON value together with its original text. */
class RawJson {
  readonly text: string
  readonly parsed: unknown

  constructor(text: string, parsed: unknown) {
    this.text = text
    this.parsed = parsed
  }
}

type Fields = ReadonlyMap<Field, unknown>

/** Parses a line. `base` holds the fields that flags set for all records. Throws a Failure with the line number. */
export function jsonRecord(line: Buffer, number: number, base: Omit<ProducerRecord, 'value'>): ProducerRecord {
  const invalid = utf8Problem(line)
  if (invalid !== undefined) throw usageFailure(`line ${number} ${invalid.text}.`, encodingAdvice)
  const text = line.toString()
  try {
    return recordOf(fieldsOf(text), base)
  } catch (error) {
    if (error instanceof FieldError) throw badLine(text, number, error.message)
    throw error
  }
}

/** An error in a line. The message is printed after "line N". */
class FieldError extends Error {}

function badLine(text: string, number: number, problem: string): Failure {
  return usageFailure(
    `line ${number} ${problem}: ${text.length > 60 ? `${text.slice(0, 60)}…` : text}`,
    'Expected one object per line, in which only "value" is required: {"key": "k", "value": "v", "headers": {"h": "x"}, "partition": 0, "timestamp": 0}',
  )
}

function recordOf(fields: Fields, base: Omit<ProducerRecord, 'value'>): ProducerRecord {
  if (!fields.has('value')) throw new FieldError('has no "value" (it can be null)')
  const record: { -readonly [K in keyof ProducerRecord]: ProducerRecord[K] } = {
    ...base,
    value: bytesOf(fields.get('value')),
  }
  if (fields.has('key')) record.key = bytesOf(fields.get('key'))
  const timestamp = timestampOf(fields.get('timestamp') ?? undefined, fields.has('offset'))
  if (timestamp !== undefined) record.timestamp = timestamp
  const partition = partitionOf(fields.get('partition') ?? undefined)
  if (partition !== undefined) record.partition ??= partition
  const headers = headersOf(fields.get('headers'))
  if (headers.length > 0) record.headers = [...(base.headers ?? []), ...headers]
  return record
}

/** Returns the fields of a line: parsed values where that is lossless, and RawJson otherwise. */
function fieldsOf(text: string): Fields {
  const fields = new Map<Field, unknown>()
  const object = parseObject(text)
  let isExact = true
  for (const name of Object.keys(object)) {
    const field = fieldNames.get(name)
    if (field === undefined) throw new FieldError(`has an unknown field "${name}"`)
    if (field === null) continue
    const value = object[name]
    isExact &&= isKept(field, value)
    fields.set(field, value)
  }
  // JSON.parse keeps only the last of several fields with the same name.
  return isExact && text.match(fieldPattern)?.length === fields.size ? fields : rawFieldsOf(text, object)
}

/** Matches the names of the fields that are used, including false matches inside nested objects. */
const fieldPattern = /"(?:value|payload|key|headers|partition|timestamp|ts|offset)"\s*:/g

function parseObject(text: string): Readonly<Record<string, unknown>> {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch {
    throw new FieldError(text.includes('\0') ? nulProblem : 'is not JSON')
  }
  if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed))
    return parsed as Readonly<Record<string, unknown>>
  throw new FieldError('is not a JSON object')
}

/** Whether the parsed value can be used without its original text. */
function isKept(field: Field, value: unknown): boolean {
  if (typeof value === 'string' || value === null) return true
  return field === 'headers' ? Array.isArray(value) && value.length === 0 : field !== 'value' && field !== 'key'
}

/** The slow path of `fieldsOf`, which splits the text in order to preserve the original of each value. */
function rawFieldsOf(text: string, object: Readonly<Record<string, unknown>>): Fields {
  const fields = new Map<Field, unknown>()
  const parts = partsOf(text)
  for (let index = 0; index < parts.length; index += 2) {
    const name = JSON.parse(parts[index] ?? '') as string
    const field = fieldNames.get(name) ?? undefined
    if (field === undefined) continue
    if (fields.has(field)) throw new FieldError(`has more than one "${field}"`)
    const value = object[name]
    fields.set(field, isKept(field, value) ? value : new RawJson(parts[index + 1] ?? '', value))
  }
  return fields
}

/**
 * Encodes a key, value or header: a string as UTF-8, `{"base64": "…"}` as bytes, and other JSON as its original text.
 */
function bytesOf(value: unknown): Buffer | null {
  if (typeof value === 'string') {
    if (/[\uD800-\uDFFF]/.test(value) && /\p{Surrogate}/u.test(value))
      throw new FieldError('has an unpaired surrogate (\\ud800 to \\udfff)')
    return Buffer.from(value)
  }
  if (!(value instanceof RawJson)) return null
  const { text, parsed } = value
  if (typeof parsed !== 'object' || parsed === null || !('base64' in parsed)) return Buffer.from(text)
  const { base64 } = parsed
  if (typeof base64 !== 'string' || Object.keys(parsed).length > 1) return Buffer.from(text)
  if (!/^[\w+/-]*={0,2}$/.test(base64)) throw new FieldError('has invalid base64')
  return Buffer.from(base64, 'base64')
}

/** Parses a timestamp. A record with an offset was consumed from Kafka, so its timestamp is always in milliseconds. */
function timestampOf(value: unknown, wasRead: boolean): number | undefined {
  if (value === undefined) return undefined
  if (wasRead && Number.isSafeInteger(value) && Number(value) >= -1) return Number(value)
  const time =
    typeof value === 'number' ? epochMs(value) : typeof value === 'string' ? parseTime(value, Date.now()) : undefined
  if (time !== undefined) return time
  // Small integers are milliseconds on the first day of 1970, and -1 means no timestamp.
  if (Number.isInteger(value) && Number(value) >= -1) return Number(value)
  throw new FieldError('has an invalid timestamp')
}

function partitionOf(value: unknown): number | undefined {
  if (value === undefined) return undefined
  const partition = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value
  if (Number.isInteger(partition) && Number(partition) >= 0) return Number(partition)
  throw new FieldError('has a partition that is not a number')
}

/** Parses headers written as `{"h": "x"}`, `[{"key": "h", "value": "x"}]`, `[["h", "x"]]`, or kcat's `["h", "x"]`. */
function headersOf(value: unknown): readonly Header[] {
  if (typeof value === 'string') throw new FieldError('has headers that are not an object')
  if (!(value instanceof RawJson)) return []
  const parts = partsOf(value.text)
  if (value.text.startsWith('{') || parts.every((part) => part.startsWith('"'))) return inPairs(parts).map(headerOf)
  return parts.map((part) => {
    if (!part.startsWith('{')) return headerOf(part.startsWith('[') ? partsOf(part) : [])
    const members = inPairs(partsOf(part)).sort()
    const isHeader = members.map(([name]) => name).join() === '"key","value"'
    return headerOf(isHeader ? members.map(([, json = '']) => json) : [])
  })
}

function headerOf([key, json, ...more]: readonly string[]): Header {
  if (key?.startsWith('"') !== true || json === undefined || more.length > 0)
    throw new FieldError('has a header without key and value')
  const value: unknown = JSON.parse(json)
  return { key: JSON.parse(key) as string, value: bytesOf(isKept('value', value) ? value : new RawJson(json, value)) }
}

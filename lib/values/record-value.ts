/** Converts between the bytes of a record and a typed value. */
import { type DeclaredType, fieldTypes, memberType, typeOfSchema } from './types.ts'
import { isContainer, jsonOrText, quotedIntegers, type Value } from './value.ts'
import { keyText } from '../common/key-text.ts'
import { ExactNumber, parseExact } from './numbers.ts'
import { declared, isCountedTime } from './declared-number.ts'
import { type NumberRule, parseJson } from './json.ts'
import { CalendarDate, ExactTime } from './times.ts'

/** A JSON string or number that stands for a value which JSON has no exact notation for. */
export interface TypedScalar {
  /** The position of the scalar in the value's bytes. */
  readonly at: number
  /** `number` and `time` describe a string. Any other type is the declared type of an integer. */
  readonly type: string
}

/** The JSON that a schema has decoded. */
export interface DecodedText {
  readonly json: Buffer
  readonly typed: readonly TypedScalar[]
}

/**
 * Returns the value of some bytes. Its types come from the schema that has decoded the bytes, from the type header, or
 * from the schema that JsonConverter has embedded. Bytes that are not JSON are text.
 */
export function readValue(content: Buffer | DecodedText | null, type?: DeclaredType, rule = quotedIntegers): Value {
  if (content === null) return null
  if (!Buffer.isBuffer(content)) return withType(parseDecoded(content, rule), type)
  const text = content.toString()
  const value = jsonOrText(text, rule)
  // Binary values keep their bytes, so that different values do not become equal.
  if (value === text) return keyText(content)
  return withType(value, text.startsWith('{"schema":{"type":') ? envelopeType(value) : type)
}

function envelopeType(value: Value): DeclaredType | undefined {
  try {
    return { payload: typeOfSchema((value as { schema: { type: string } }).schema, 'allWithBase64') }
  } catch {
    // The record only resembles an envelope of JsonConverter, so it is plain JSON.
    return undefined
  }
}

/** Applies a declared type to a value that has just been parsed, and changes it in place. */
function withType(value: Value, type: DeclaredType | undefined): Value {
  if (type === undefined || value === null) return value
  // PostgreSQL's arrays can have more dimensions than their type.
  if (Array.isArray(value)) return value.map((item: Value) => withType(item, memberType(type, 0) ?? type))
  if (typeof type === 'string') {
    const plain = value instanceof ExactNumber ? value.toJSON() : value
    const typed = typeof plain === 'string' || typeof plain === 'number' ? declared(type, plain) : plain
    return typed === plain ? value : typed
  }
  if (!isContainer(value)) return value
  const members = value as Record<string, Value>
  for (const name of Object.keys(type))
    if (Object.hasOwn(members, name)) members[name] = withType(members[name] ?? null, memberType(type, name))
  return value
}

/** Surrounds a type's name to carry it through the parser. It is a lone surrogate, which UTF-8 cannot contain. */
const mark = '\ud800'

function parseDecoded({ json, typed }: DecodedText, rule: NumberRule): Value {
  let text = ''
  let start = 0
  for (const { at, type } of typed) {
    const [digits] = (json[at] !== 0x22 && /^-?\d+/.exec(json.toString('latin1', at, at + 20))) || []
    text += `${json.toString('utf8', start, at)}"${mark}${type}${mark}${digits === undefined ? '' : `${digits}"`}`
    start = at + (digits?.length ?? 1)
  }
  const value = parseJson(text + json.toString('utf8', start), rule) as Value
  return typed.length === 0 ? value : withoutMarks(value)
}

function withoutMarks(value: Value): Value {
  if (typeof value === 'string' && value.startsWith(mark)) {
    const [, type = '', text = ''] = value.split(mark)
    if (type === 'number') return parseExact(text) ?? Number(text)
    if (type !== 'time') return declared(type, jsonOrText(text) as string | number)
    // Local timestamps and dates have no zone, and count as UTC.
    return new ExactTime(Date.parse(text.includes('T') && !text.endsWith('Z') ? `${text}Z` : text), text)
  }
  if (!isContainer(value)) return value
  const members = value as Record<string, Value>
  for (const name of Object.keys(members)) members[name] = withoutMarks(members[name] ?? null)
  return value
}

/** Returns the type with which `readValue` and sinks understand the `jsonText` of a value, if they need one. */
export function typeOfValue(value: Value): DeclaredType | undefined {
  if (typeof value !== 'object' || value === null)
    return typeof value === 'number' && !Number.isFinite(value) ? 'double' : undefined
  if (value instanceof ExactNumber) return isCountedTime(value) ? value.type : 'decimal'
  if (value instanceof Date) {
    const text = value instanceof ExactTime ? value.toISOString() : 'TZ'
    return value instanceof CalendarDate || !text.includes('T')
      ? 'date'
      : text.endsWith('Z')
        ? 'timestamptz'
        : 'timestamp'
  }
  if (!Array.isArray(value)) return fieldTypes(Object.entries(value).map(([name, own]) => [name, typeOfValue(own)]))
  const element = value.map(typeOfValue).find((type) => type !== undefined)
  return element && [element]
}

/** Finds a record whose format differs from the preceding records, and describes the difference. */
import type { Offset } from '../../common/ids.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'

/** Minimum number of records needed to establish a baseline. */
const minBaseline = 3

/** A record that differs from the records around it. */
export interface UnusualRecord {
  readonly offset: Offset
  /** A description of the difference, such as `its value is empty`. */
  readonly difference: string
  /** Whether the difference would break a typical parser. An additional field or a large value usually does not. */
  readonly isMalformed: boolean
  /** The number of later records in the sample that have the same format. */
  readonly similar: number
}

/**
 * Returns the first record of `next` whose format or size is unlike every record of `before`. If there is none, checks
 * the last record of `before`, because some clients commit a record as soon as they deliver it.
 */
export function unusualRecord(
  before: readonly ConsumedRecord[],
  next: readonly ConsumedRecord[],
): UnusualRecord | undefined {
  // Near the start of a partition there are too few preceding records, so use the following ones as the baseline.
  if (before.length < minBaseline) return firstUnusual(next.slice(1), next.slice(0, 1))
  return firstUnusual(before, next) ?? firstUnusual(before.slice(0, -1), before.slice(-1))
}

function firstUnusual(
  baseline: readonly ConsumedRecord[],
  candidates: readonly ConsumedRecord[],
): UnusualRecord | undefined {
  if (baseline.length < minBaseline) return undefined
  const usual = baseline.map(formOf)
  const forms = candidates.map(formOf)
  const largest = Math.max(...baseline.map(sizeOf))
  // If the records have many formats anyway, another format means nothing.
  const isUniform = new Set(usual).size <= Math.max(1, baseline.length / 10)
  for (const [index, record] of candidates.entries()) {
    const [{ offset }, form] = [record, forms[index] ?? '']
    const similar = forms.slice(index + 1).filter((other) => other === form).length
    if (!usual.includes(form) && (isUniform || !form.startsWith('object '))) {
      const difference = differenceOf(form, usual, baseline, record)
      return { offset, difference, isMalformed: isUniform && !harmless.test(difference), similar }
    }
    if (sizeOf(record) > Math.max(1000, 10 * largest)) {
      const difference = `its value has ${sizeOf(record)} bytes, and the other values have at most ${largest}`
      return { offset, difference, isMalformed: false, similar: 0 }
    }
  }
  return undefined
}

const harmless = /^it has (a field|different fields)/

function sizeOf({ value }: ConsumedRecord): number {
  return value?.length ?? 0
}

/** Classifies a record's value. The result for a JSON object includes its field names and types. */
function formOf({ value }: ConsumedRecord): string {
  if (value === null) return 'null'
  if (value.length === 0) return 'empty'
  const first = value[0] ?? 0
  if (first === 0 && value.length > 5) return 'registry' // the magic byte of the Schema Registry wire format
  const parsed = parseJson(value)
  if (parsed === undefined) return isText(value) ? 'text' : 'bytes'
  if (parsed === null || typeof parsed !== 'object') return 'json'
  if (Array.isArray(parsed)) return 'list'
  return `object ${Object.entries(parsed)
    .map(([name, field]) => `${name}:${typeOf(field)}`)
    .sort()
    .join(' ')}`
}

function typeOf(value: unknown): string {
  return value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value
}

function parseJson(value: Buffer): unknown {
  const first = value.subarray(0, 64).toString('latin1').trimStart()[0] ?? ''
  if (!/[[{"\d\-tfn]/.test(first)) return undefined
  try {
    return JSON.parse(value.toString())
  } catch {
    return undefined
  }
}

function isText(value: Buffer): boolean {
  return !value.toString().includes('\ufffd')
}

const names: Readonly<Record<string, string>> = {
  null: 'it has no value (a tombstone)',
  empty: 'its value is empty',
  registry: 'its value is in Schema Registry format',
  text: 'its value is not valid JSON',
  bytes: 'its value is not valid UTF-8',
  json: 'its value is not a JSON object',
  list: 'its value is a JSON array',
}

function differenceOf(
  form: string,
  usual: readonly string[],
  baseline: readonly ConsumedRecord[],
  record: ConsumedRecord,
): string {
  const objects = usual.filter((shape) => shape.startsWith('object '))
  if (!form.startsWith('object ')) {
    if (form === 'text' && objects.length === 0) return 'its value is plain text'
    return names[form] ?? 'its value has a different format'
  }
  if (objects.length === 0) return 'its value is a JSON object'
  const fieldsOf = ({ value }: ConsumedRecord): Record<string, unknown> => {
    const parsed = parseJson(value ?? Buffer.alloc(0))
    return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : {}
  }
  const own = fieldsOf(record)
  const others = baseline.map(fieldsOf)
  for (const name of Object.keys(others[0] ?? {}))
    if (!Object.hasOwn(own, name) && others.every((fields) => Object.hasOwn(fields, name)))
      return `it has no field "${name}"`
  for (const [name, value] of Object.entries(own)) {
    const types = new Set(others.filter((fields) => Object.hasOwn(fields, name)).map((fields) => typeOf(fields[name])))
    const [type] = types
    if (type === undefined) return `it has a field "${name}", which they do not have`
    if (!types.has(typeOf(value)))
      return `its field "${name}" is ${withArticle(typeOf(value))} instead of ${withArticle(type)}`
  }
  return 'it has different fields'
}

function withArticle(type: string): string {
  return type === 'null' ? 'null' : type === 'object' ? 'an object' : `a ${type}`
}

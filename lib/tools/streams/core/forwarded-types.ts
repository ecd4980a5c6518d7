/**
 * Removes from a forwarded type header the types of the fields that a program has changed. A new value can have another
 * unit or encoding, and its old type would make readers misinterpret it.
 */
import { typeHeader } from '../../../values/headers.ts'
import {
  type DeclaredType,
  type FieldTypes,
  fieldTypes,
  formatTypes,
  readableTypes,
  type RecordTypes,
} from '../../../values/types.ts'
import type { About } from './graph.ts'

type Headers = About['headers']

/** The types and the typed fields of the records that are being processed, keyed by the bytes of their header. */
const inputs = new WeakMap<object, { readonly types: RecordTypes; readonly fields: unknown }>()

const isHeader = ([name]: Headers[number]): boolean => name === typeHeader
const hasFields = (type: DeclaredType | undefined): type is FieldTypes =>
  typeof type === 'object' && !Array.isArray(type)
const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)

/** An array can have more dimensions than its type. */
const elementOf = (type: DeclaredType | undefined): DeclaredType | undefined =>
  Array.isArray(type) ? (type[0] as DeclaredType) : type

/** Copies the typed fields of an input, because a program may change its value in place. */
export function noteTypedFields(headers: Headers, value: unknown): void {
  const header = headers.findLast(isHeader)?.[1]
  const types = Buffer.isBuffer(header) ? readableTypes(header) : undefined
  if (types !== undefined) inputs.set(header as Buffer, { types, fields: typedFields(value, types.value) })
}

function typedFields(value: unknown, type: DeclaredType | undefined): unknown {
  if (Array.isArray(value)) return value.map((item) => typedFields(item, elementOf(type)))
  if (!hasFields(type) || !isObject(value)) return value
  const fields: Record<string, unknown> = Object.create(null) as Record<string, unknown>
  for (const name in type) fields[name] = typedFields(value[name], type[name])
  return fields
}

/** Returns the headers for an output. A header that the program has created itself stays as it is. */
export function withCurrentTypes(headers: Headers, value: unknown, hasNewKey: boolean): Headers {
  const header = headers.length === 0 ? undefined : headers.findLast(isHeader)?.[1]
  const input = Buffer.isBuffer(header) ? inputs.get(header) : undefined
  if (input === undefined) return headers
  const { types, fields } = input
  const kept = {
    key: hasNewKey ? undefined : types.key,
    value: value === undefined ? types.value : unchangedTypes(types.value, fields, value),
  }
  if (kept.key === types.key && kept.value === types.value) return headers
  const [others, own] = [headers.filter((entry) => !isHeader(entry)), formatTypes(kept)]
  return own === undefined ? others : [...others, [typeHeader, own]]
}

/** Returns `type` itself if no typed field has changed. */
function unchangedTypes(type: DeclaredType | undefined, before: unknown, now: unknown): DeclaredType | undefined {
  if (before === now || now === undefined || now === null) return type
  if (Array.isArray(before) && Array.isArray(now)) {
    const element = elementOf(type)
    const isKept = (item: unknown, index: number): boolean => unchangedTypes(element, before[index], item) === element
    return now.every(isKept) ? type : undefined
  }
  if (!hasFields(type) || !isObject(before) || !isObject(now)) return undefined
  const members = Object.entries(type).map(
    ([name, own]) => [name, unchangedTypes(own, before[name], now[name])] as const,
  )
  return members.every(([name, own]) => own === type[name]) ? type : fieldTypes(members)
}

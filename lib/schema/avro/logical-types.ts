/** Avro's logical types, and the JSON form that Samsa gives to Avro values. */
import { maxDecimalDigits } from '../../values/decimal.ts'
import { JsonNumber } from '../../values/json.ts'
import type { AvroType, UnionType } from './types.ts'
import { logicalTypeNames } from '../../values/types.ts'

export interface DecimalType {
  readonly kind: 'decimal'
  readonly precision: number
  readonly scale: number
}

export interface TimeType {
  readonly kind: 'date' | 'time' | 'timestamp' | 'local-timestamp'
  /** The number of decimal places of a second. */
  readonly digits: number
}

const timeTypes = new Map<string, TimeType>([
  ['int date', { kind: 'date', digits: 0 }],
  ['int time-millis', { kind: 'time', digits: 3 }],
  ['long time-micros', { kind: 'time', digits: 6 }],
  ...(['timestamp', 'local-timestamp'] as const).flatMap((kind) =>
    ['millis', 'micros', 'nanos'].map(
      (unit, index) => [`long ${kind}-${unit}`, { kind, digits: 3 + 3 * index }] as const,
    ),
  ),
])

/** Returns the logical type that changes a type's JSON form. As the specification says, invalid ones are ignored. */
export function logicalTypeOf(type: AvroType): DecimalType | TimeType | undefined {
  if (type.kind === 'union') return undefined
  const name = type.properties.get('logicalType')
  if (typeof name !== 'string') return undefined
  if (name !== 'decimal') return timeTypes.get(`${type.kind} ${name}`)
  const [precision = 0, scale = 0] = ['precision', 'scale'].map((key) => {
    const value = type.properties.get(key)
    return value instanceof JsonNumber && /^\d+$/.test(value.text) ? Number(value.text) : undefined
  })
  const isValid = precision > 0 && precision <= maxDecimalDigits && scale <= precision
  return isValid && (type.kind === 'bytes' || type.kind === 'fixed') ? { kind: 'decimal', precision, scale } : undefined
}

/** Returns the declared type of an integer that Debezium has annotated as a time. Its JSON form is a number. */
export function countTypeOf(type: AvroType): string | undefined {
  const name = type.kind === 'int' || type.kind === 'long' ? type.properties.get('connect.name') : undefined
  return typeof name === 'string' ? logicalTypeNames.get(name) : undefined
}

export type JsonKind = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object'

/** Returns the kind of JSON value that a union branch is decoded to. */
export function jsonKindOf(type: AvroType): JsonKind {
  if (type.kind === 'null' || type.kind === 'boolean' || type.kind === 'array') return type.kind
  if (type.kind === 'record' || type.kind === 'map') return 'object'
  const isNumber = ['int', 'long', 'float', 'double'].includes(type.kind) && logicalTypeOf(type) === undefined
  return isNumber ? 'number' : 'string'
}

/** Whether a value alone does not identify its branch, so that its JSON form must be `{"branch name": value}`. */
export function isAmbiguous({ branches }: UnionType): boolean {
  return new Set(branches.map(jsonKindOf)).size < branches.length
}

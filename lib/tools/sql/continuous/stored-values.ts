/**
 * Converts SQL values to values that state stores and repartition topics can hold. An exact number or a time becomes a
 * string that starts with a lone surrogate and a type letter. This is a stored format.
 */
import { ExactNumber, parseExact } from '../../../values/numbers.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { CalendarDate, ExactTime } from '../../../values/times.ts'
import type { Value } from '../../../values/value.ts'
import { declared, DeclaredNumber } from '../../../values/declared-number.ts'
import { typeHeader } from '../../../values/headers.ts'
import { readableTypes } from '../../../values/types.ts'

const mark = '\ud800'

function mapMembers(object: object, change: (member: unknown) => unknown): unknown {
  if (Array.isArray(object)) return object.map(change)
  return Object.fromEntries(Object.entries(object).map(([name, member]) => [name, change(member)]))
}

/** Converts a value, or an array or object of values, to its stored form. */
export function pack(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith(mark) ? `${mark}s${value}` : value
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof DeclaredNumber) return `${mark}h${value.type} ${JSON.stringify(value.plain)}`
  if (value instanceof ExactNumber)
    return value.isCalculated ? `${mark}c${value.unscaled} ${value.scale}` : `${mark}n${value.toString()}`
  if (value instanceof ExactTime) return `${mark}e${value.getTime()} ${value.toISOString()}`
  if (value instanceof Date) return `${mark}${value instanceof CalendarDate ? 'd' : 't'}${value.getTime()}`
  return mapMembers(value, pack)
}

/** The inverse of `pack`. */
export function unpack(stored: unknown): unknown {
  if (typeof stored === 'object' && stored !== null) return mapMembers(stored, unpack)
  if (typeof stored !== 'string' || !stored.startsWith(mark)) return stored
  const [first = '', second = ''] = stored.slice(2).split(' ')
  switch (stored.charAt(1)) {
    case 'c':
      return new ExactNumber({ unscaled: BigInt(first), scale: Number(second) })
    case 'h':
      return declared(first, JSON.parse(second) as string | number)
    case 'n':
      return parseExact(first)
    case 'e':
      return new ExactTime(Number(first), second)
    case 'd':
      return new CalendarDate(Number(first))
    case 't':
      return new Date(Number(first))
    default:
      return stored.slice(2)
  }
}

/** Converts a whole record, so that a join can change its columns and filters without a reset. */
export function packRecord(record: SqlRecord): unknown {
  const { topic, partition, offset, time, key, rawKey, value, headers, message } = record
  return pack([topic, partition, offset, time, key, rawKey ?? null, value, headers, ...(message ? [message] : [])])
}

type StoredRecord = [string, number, number, number, Value, string | null, Value, SqlRecord['headers'], string?]

/** The inverse of `packRecord`. */
export function unpackRecord(stored: unknown): SqlRecord {
  const [topic, partition, offset, time, key, rawKey, value, headers, message] = unpack(stored) as StoredRecord
  const header = headers[typeHeader]
  const types = typeof header === 'string' ? readableTypes(header) : undefined
  return { topic, partition, offset, time, key, rawKey: rawKey ?? undefined, value, message, types, headers }
}

/** Converts a record with its joined records. A single record has the format of `packRecord`. */
export function packRecords(records: Row['records']): unknown {
  const packed = records.map((record) => record && packRecord(record))
  return packed.length === 1 ? packed[0] : packed
}

/** The inverse of `packRecords`. */
export function unpackRecords(stored: unknown): Row['records'] {
  const items = stored as readonly unknown[]
  return Array.isArray(items[0])
    ? items.map((item) => (item === null ? null : unpackRecord(item)))
    : [unpackRecord(stored)]
}

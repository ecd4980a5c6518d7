/** Compiles references to fields and built-in columns. */
import { keyOf } from './comparison.ts'
import type { Compute, Scope, SqlRecord } from './rows.ts'
import { dateOf } from '../values/times.ts'
import { isContainer, jsonOrText, type Value } from '../values/value.ts'
import { isUnavailable } from '../values/unavailable.ts'
import { reporter, unavailableRemedy } from './warnings.ts'

type Parts = readonly (string | number)[]
type Read = (record: SqlRecord | null | undefined) => Value

/** The built-in columns. This is a Map because a plain object would also match a field named `constructor`. */
export const ownFields = new Map<string, (record: SqlRecord) => Value>([
  ['_key', ({ key }) => key],
  ['_value', ({ value }) => value],
  ['_time', ({ time }) => dateOf(time)],
  ['_partition', ({ partition }) => partition],
  ['_offset', ({ offset }) => offset],
  ['_headers', ({ headers }) => headers],
  ['_topic', ({ topic }) => topic],
  [
    '_message',
    ({ message, value }) => (value as Readonly<Record<string, Value>> | null)?.['_message'] ?? message ?? null,
  ],
])

/** Compiles a path such as `o.items[0].price`. */
export function compilePath(parts: Parts, scope: Scope): Compute {
  const { sources, elements = [] } = scope
  const first = String(parts[0])
  const element = elements.indexOf(first)
  // A topic name takes precedence over a field name, but only if it qualifies a field.
  const named = parts.length > 1 ? sources.indexOf(first) : -1
  const from = element >= 0 || named >= 0 ? parts.slice(1) : parts
  const own = element >= 0 ? undefined : ownFields.get(String(from[0]).toLowerCase())
  const rest = own === undefined ? from : from.slice(1)
  const pick = own !== undefined && rest.length === 0 ? (value: Value) => value : picker(parts.join('.'), rest, scope)
  if (element >= 0) return (row) => pick(row.elements?.[element] ?? null)
  const read: Read = (record) => (record ? pick(own === undefined ? record.value : own(record)) : null)
  if (named < 0 && own === undefined && sources.length > 1) return fromEitherTopic(first, read, scope)
  const side = Math.max(0, named)
  return ({ records }) => read(records[side])
}

/** Returns a function that reads a nested field. Text that contains JSON, as many keys do, is parsed on the way. */
function picker(name: string, parts: Parts, { observations, isCopied, onUnavailable }: Scope): (value: Value) => Value {
  const use = observations.fields.get(name) ?? { isRead: false, hasValue: false }
  observations.fields.set(name, use)
  const report = reporter(
    observations,
    `"${name}" is null for {n} {value that is|values that are} not a JSON object or array, such as {value}.`,
  )
  const reportUnavailable = reporter(
    observations,
    `"${name}" is unavailable in {n} record{|s}, and counts as null. ${unavailableRemedy}`,
  )
  const unavailable = (): null => {
    use.hasValue = true
    if (onUnavailable !== undefined) return onUnavailable() ?? null
    observations.onUnavailable?.(name)
    return reportUnavailable(null)
  }
  return (value) => {
    use.isRead = true
    let current = value
    for (const part of parts) {
      if (current === null) return null
      if (isUnavailable(current)) return unavailable()
      if (typeof current === 'string') current = jsonOrText(current)
      if (!isContainer(current)) return report(current)
      current = Object.hasOwn(current, part) ? ((current as Readonly<Record<string, Value>>)[part] ?? null) : null
    }
    if (current !== null) use.hasValue = true
    return isCopied !== true && isUnavailable(current) ? unavailable() : current
  }
}

/** Reads an unqualified name in a join from the first record that has the field, even if the field is null there. */
function fromEitherTopic(name: string, read: Read, { sources, observations }: Scope): Compute {
  const choices = sources.map((source) => `${source}.${name}`).join(' or ')
  const report = reporter(
    observations,
    `"${name}" is ambiguous, because ${sources.length > 2 ? 'several' : 'both'} topics have that field. Write ${choices}.`,
  )
  const has = (record: SqlRecord | null | undefined): boolean => {
    const value = record?.value ?? null
    return isContainer(value) && Object.hasOwn(value, name)
  }
  let firstSide: number | undefined
  return ({ records }) => {
    const side = records.findIndex(has)
    const value = read(records[Math.max(0, side)])
    if (side < 0) return value
    firstSide ??= side
    if (
      firstSide !== side ||
      records.some((other, index) => index > side && has(other) && keyOf(read(other)) !== keyOf(value))
    )
      report(value)
    return value
  }
}

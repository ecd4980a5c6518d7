/** Produces a hint for a query that may have a misspelled field name. */
import { ownFields } from './paths.ts'
import type { FieldUse } from './warnings.ts'
import { isContainer, type Value } from '../values/value.ts'

/** Lists the fields that never had a value, and the fields of the last record. Returns undefined if there are none. */
export function missingFieldsText(fields: ReadonlyMap<string, FieldUse>, last: Value): string | undefined {
  const unknown = [...fields].flatMap(([name, { isRead, hasValue }]) => (isRead && !hasValue ? [name] : []))
  if (unknown.length === 0) return undefined
  const quoted = unknown.map((name) => `"${name}"`).join(' or ')
  const own = unknown.find((name) => name !== 'message' && ownFields.has(`_${name}`))
  if (own !== undefined) return `no record has a value for ${quoted}. Did you mean the built-in column _${own}?`
  if (unknown.some((name) => /^current_(timestamp|date)$/i.test(name)))
    return `no record has a value for ${quoted}. For the current time, use now().`
  const names = isContainer(last) ? Object.keys(last).join(', ') : ''
  const others = names === '' ? 'The last record has no fields' : `The last record has the fields ${names}`
  return `no record has a value for ${quoted}. ${others}. String literals need single quotes.`
}

/** Typed values, and their JSON form. */
import { ExactNumber, type Numeric, parseExact } from './numbers.ts'
import { type NumberRule, parseJson } from './json.ts'
import { holdsDigits } from './scalars.ts'

/** A JSON value, an exact number or a time. A missing field is null, never undefined. */
export type Value = null | boolean | Numeric | string | Date | readonly Value[] | { readonly [name: string]: Value }

/** Whether a value is an object or an array. */
export function isContainer(value: Value): value is readonly Value[] | { readonly [name: string]: Value } {
  return typeof value === 'object' && value !== null && !(value instanceof Date || value instanceof ExactNumber)
}

/** Whether a value is a double or an ExactNumber. */
export function isNumeric(value: Value): value is Numeric {
  return typeof value === 'number' || value instanceof ExactNumber
}

/** Formats a value as JSON. NaN and the infinities become strings, as they are in decoded records. */
export function jsonText(value: Value): string {
  const text = JSON.stringify(value)
  if (!text.includes('null')) return text
  return JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'number' && !Number.isFinite(part) ? String(part) : part,
  )
}

const longInteger = /^-?\d{16,}$/

/** Represents integers of 16 or more digits, and other numbers that a double would change, as ExactNumbers. */
export const longNumbers: NumberRule = (literal) =>
  !longInteger.test(literal) && holdsDigits('double', literal) ? undefined : (parseExact(literal) ?? literal)

/** Like `longNumbers`, but keeps an integer as its digits, which equal the same integer in a JSON string. */
export const quotedIntegers: NumberRule = (literal) => (longInteger.test(literal) ? literal : longNumbers(literal))

/** Parses text as JSON, or returns the text if it is not valid JSON. */
export function jsonOrText(text: string, rule = quotedIntegers): Value {
  if (!/^\s*[[{"\d\-tfn]/.test(text)) return text
  try {
    // This also removes a byte order mark.
    return parseJson(text.trimStart(), rule) as Value
  } catch {
    return text
  }
}

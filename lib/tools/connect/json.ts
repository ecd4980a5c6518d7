/**
 * Parses and formats JSON without rounding. An integer that a number cannot hold becomes a bigint, and any other such
 * number becomes an ExactNumber.
 */
import { randomUUID } from 'node:crypto'
import { JsonNumber } from '../../schema/json.ts'

/** The prefix of strings that stand for number literals. It is random, so that no data can contain it. */
const mark = randomUUID()
const marked = new RegExp(`"${mark}([^"]+)"`, 'g')

/** A number that is kept as its JSON literal. */
export class ExactNumber extends JsonNumber {
  toJSON(): string {
    return mark + this.text
  }

  override toString(): string {
    return this.text
  }
}

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/g
/** Integers up to 9,007,199,254,740,991 are exact, so timestamps in microseconds take the fast path. */
const mayBeInexact = /(?:^|[:,[\s])-?(?:9\d{15}|\d[\d.]{16}|[\d.]+[eE][+-]?\d{2})/

/** Returns the significant digits of a decimal number and the exponent of the last one, or undefined for other text. */
export function significand(text: string): { readonly digits: string; readonly exponent: number } | undefined {
  const [, whole, fraction = '', exponent = '0'] = /^[+-]?(\d+)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? []
  if (whole === undefined) return undefined
  const all = (whole + fraction).replace(/^0+/, '')
  let end = all.length
  while (all[end - 1] === '0') end--
  return { digits: all.slice(0, end), exponent: end === 0 ? 0 : Number(exponent) - fraction.length + all.length - end }
}

/** Returns whether a decimal number has the same digits after a conversion to a double and back. */
export function fitsDouble(text: string): boolean {
  const printed = String(Number(text))
  return printed === text || significand(printed)?.digits === significand(text)?.digits
}

const isInteger = (text: string): boolean => /^-?\d+$/.test(text)

/** Parses JSON. Throws SyntaxError. */
export function parseJson(text: string): unknown {
  const rounded: unknown = JSON.parse(text)
  if (!mayBeInexact.test(text)) return rounded
  const exact = text.replace(token, (part) =>
    part[0] === '"' || (isInteger(part) ? Number.isSafeInteger(Number(part)) : fitsDouble(part))
      ? part
      : `"${mark}${part}"`,
  )
  return exact.length === text.length ? rounded : unmark(JSON.parse(exact))
}

function unmark(value: unknown): unknown {
  if (typeof value === 'string' && value.startsWith(mark)) {
    const literal = value.slice(mark.length)
    return isInteger(literal) ? BigInt(literal) : new ExactNumber(literal)
  }
  if (typeof value !== 'object' || value === null) return value
  const members = value as Record<string, unknown>
  for (const key of Object.keys(members)) members[key] = unmark(members[key])
  return members
}

/** Formats a JSON value that may contain bigints and ExactNumbers. */
export function formatJson(value: unknown): string {
  let text: string
  try {
    text = JSON.stringify(value)
  } catch {
    text = JSON.stringify(value, (_, member: unknown) => (typeof member === 'bigint' ? `${mark}${member}` : member))
  }
  return value !== undefined && text.includes(mark) ? text.replace(marked, '$1') : text
}

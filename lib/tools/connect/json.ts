/**
 * Parses and formats JSON without rounding. An integer that a number cannot hold becomes a bigint, and any other such
 * number becomes an ExactNumber.
 */
import { JsonNumber } from '../../schema/json.ts'

/** A number that is kept as its JSON literal. */
export class ExactNumber extends JsonNumber {
  /** Throws as a bigint does, because only `formatJson` can write the literal. */
  toJSON(): never {
    throw new TypeError('JSON.stringify cannot write an exact number.')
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
    part[0] === '"' || (isInteger(part) ? Number.isSafeInteger(Number(part)) : fitsDouble(part)) ? part : `"${part}"`,
  )
  return exact.length === text.length ? rounded : withLiterals(rounded, JSON.parse(exact))
}

/** Replaces each number in `rounded` that is a string at the same place in `quoted`. */
function withLiterals(rounded: unknown, quoted: unknown): unknown {
  if (typeof rounded === 'number' && typeof quoted === 'string')
    return isInteger(quoted) ? BigInt(quoted) : new ExactNumber(quoted)
  if (typeof rounded !== 'object' || rounded === null) return rounded
  const members = rounded as Record<string, unknown>
  for (const key of Object.keys(members)) members[key] = withLiterals(members[key], (quoted as typeof members)[key])
  return members
}

/** Formats a JSON value that may contain bigints and ExactNumbers. */
export function formatJson(value: unknown): string {
  try {
    return JSON.stringify(value)
  } catch {
    return formatExactly(value)
  }
}

function formatExactly(value: unknown): string {
  if (typeof value === 'bigint' || value instanceof ExactNumber) return value.toString()
  if (typeof value !== 'object' || value === null || value instanceof Date || Buffer.isBuffer(value))
    return JSON.stringify(value ?? null)
  if (Array.isArray(value)) return `[${value.map(formatExactly).join()}]`
  const members = Object.entries(value).filter(([, member]) => member !== undefined)
  return `{${members.map(([key, member]) => `${JSON.stringify(key)}:${formatExactly(member)}`).join()}}`
}

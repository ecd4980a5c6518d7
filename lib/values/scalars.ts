/** Converts floats, bytes and text without changing their value. */
import { parseDecimal, rescale } from './decimal.ts'

/** Returns the shortest decimal that identifies a float, so that 0.1 is not shown as 0.10000000149011612. */
export function shortestFloat(value: number): number {
  for (let precision = 6; precision < 10 && value !== 0; precision++) {
    const candidate = Number(value.toPrecision(precision))
    if (Math.fround(candidate) === value) return candidate
  }
  return value
}

/**
 * Whether a float or a double preserves all digits of a number's text. A float holds 19.99, because the nearest float
 * is 19.99 to four digits. It does not hold 16777217, because the nearest float is 16777216.
 */
export function holdsDigits(kind: 'float' | 'double', text: string): boolean {
  const stored = kind === 'float' ? Math.fround(Number(text)) : Number(text)
  if (String(stored) === text) return true
  const given = parseDecimal(text)
  if (given === undefined || !Number.isFinite(stored)) return false
  const digits = String(given.unscaled).replace(/^-|0+$/g, '').length
  if (digits === 0) return true
  return [String(stored), stored.toPrecision(Math.min(digits, 100))].some((printed) => {
    const decimal = parseDecimal(printed)
    return decimal !== undefined && rescale(decimal, given.scale) === given.unscaled
  })
}

/** Whether a value is the text by which JSON represents NaN or an infinity. */
export function isSpecialFloat(value: unknown): value is 'NaN' | 'Infinity' | '-Infinity' {
  return value === 'NaN' || value === 'Infinity' || value === '-Infinity'
}

/** Decodes base64 in either alphabet, with or without padding. Returns undefined if any bits would be dropped. */
export function parseBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64')
  const canonical = bytes.toString('base64')
  const standard = text.replaceAll('-', '+').replaceAll('_', '/')
  return standard === canonical || standard === canonical.replace(/==?$/, '') ? bytes : undefined
}

/** Whether text has a UTF-8 encoding, which half of a surrogate pair does not have. */
export function isUnicode(text: string): boolean {
  return !/\p{Cs}/u.test(text)
}

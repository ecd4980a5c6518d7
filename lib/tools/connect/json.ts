/** Parses and formats JSON without losing integer precision. Integers that a number cannot hold become bigints. */

const longInteger = /("(?:[^"\\]|\\.)*")|(?<![\d.eE])-?\d{16,}(?![\d.eE])/g
/** Integers up to 9,007,199,254,740,991 are exact, so timestamps in microseconds take the fast path. */
const mayBeInexact = /9\d{15}|[1-9]\d{16}/
const marked = /^\0(-?\d+)$/

/** Parses JSON. Throws SyntaxError. */
export function parseJson(text: string): unknown {
  if (!mayBeInexact.test(text)) return JSON.parse(text)
  const exact = text.replace(longInteger, (part, quoted?: string) => quoted ?? `"\\u0000${part}"`)
  return JSON.parse(exact, (_, value: unknown) => {
    const integer = typeof value === 'string' ? marked.exec(value)?.[1] : undefined
    if (integer === undefined) return value
    return Number.isSafeInteger(Number(integer)) ? Number(integer) : BigInt(integer)
  })
}

/** Formats a JSON value that may contain bigints. */
export function formatJson(value: unknown): string {
  try {
    return JSON.stringify(value)
  } catch {
    const text = JSON.stringify(value, (_, member: unknown) => (typeof member === 'bigint' ? `\0${member}` : member))
    return text.replace(/"\\u0000(-?\d+)"/g, '$1')
  }
}

/**
 * Parses and formats the JSON of records. All tools use this parser, and differ only in the rule by which they
 * represent a number that a double may not hold.
 */
import { fitsDouble } from './decimal.ts'

/** A JSON number with its exact text. */
export class JsonNumber {
  /** The number as it is written in JSON. */
  readonly text: string

  constructor(text: string) {
    this.text = text
  }

  /** Identifies the instances of all copies of this class. `samsa stream run` and its program each have a copy. */
  get [Symbol.toStringTag](): string {
    return 'JsonNumber'
  }

  /** Throws as a bigint does, because `JSON.stringify` cannot write the text without quotes. */
  toJSON(): never {
    throw new TypeError('JSON.stringify cannot write an exact number.')
  }

  /** Returns the nearest double. */
  valueOf(): number {
    return Number(this.text)
  }

  /** Returns the exact text. */
  toString(): string {
    return this.text
  }
}

/** Whether a value of an application is a JsonNumber. */
export function isJsonNumber(value: unknown): value is JsonNumber {
  return (value as Partial<JsonNumber> | null | undefined)?.[Symbol.toStringTag] === 'JsonNumber'
}

/** Returns the value for the text of a long number, or undefined to use the nearest double. */
export type NumberRule = (literal: string) => unknown

/** Represents an integer that a double cannot hold as a bigint, and any other such number as a JsonNumber. */
export const exactNumbers: NumberRule = (literal) => {
  if (/^-?\d+$/.test(literal)) return Number.isSafeInteger(Number(literal)) ? undefined : BigInt(literal)
  return fitsDouble(literal) ? undefined : new JsonNumber(literal)
}

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/g
/**
 * A double holds every number of up to 15 digits whose exponent has up to two digits. V8 scans five times as fast for
 * the repeated class as for a quantifier.
 */
const mayBeLong = new RegExp(`${'[\\d.]'.repeat(16)}|\\d[eE][-+\\d]\\d\\d`)
/** Finds long numbers faster than `token` does, but can also match inside strings. */
const candidate = /(?<![^:,[\s])-?(?=[\d.]{16}|[\d.]+[eE][+-]?\d{3})\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g

/** Parses JSON. `rule` must have no side effects. Throws SyntaxError. */
export function parseJson(text: string, rule = exactNumbers, onReplace?: (literal: string) => void): unknown {
  const rounded: unknown = JSON.parse(text)
  if (!mayBeLong.test(text) || text.match(candidate)?.some((part) => rule(part) !== undefined) !== true) return rounded
  const restore = (value: unknown, quoted: unknown): unknown => {
    if (typeof value === 'number' && typeof quoted === 'string') {
      const replacement = rule(quoted)
      if (replacement !== undefined) onReplace?.(quoted)
      return replacement ?? value
    }
    if (typeof value !== 'object' || value === null) return value
    const members = value as Record<string, unknown>
    for (const key of Object.keys(members)) members[key] = restore(members[key], (quoted as typeof members)[key])
    return members
  }
  const quoted = text.replace(token, (part) => (part[0] !== '"' && mayBeLong.test(part) ? `"${part}"` : part))
  return restore(rounded, JSON.parse(quoted))
}

/** Formats a value as `JSON.stringify` does, and also writes bigints and JsonNumbers. Throws TypeError. */
export function formatJson(value: unknown, replacer?: (name: string, value: unknown) => unknown): string {
  try {
    return JSON.stringify(value, replacer)
  } catch (error) {
    const format = (name: string, given: unknown, enclosing: readonly unknown[]): string | undefined => {
      if (typeof given === 'bigint' || isJsonNumber(given)) return given.toString()
      if (enclosing.includes(given)) throw error
      const part = replacer === undefined ? jsonFormOf(given) : replacer(name, jsonFormOf(given))
      if (typeof part !== 'object' || part === null) return JSON.stringify(part)
      const path = [...enclosing, given]
      if (Array.isArray(part)) return `[${Array.from(part, (item) => format(name, item, path) ?? 'null').join()}]`
      const members = Object.entries(part).flatMap(([key, member]) => {
        const text = format(key, member, path)
        return text === undefined ? [] : `${JSON.stringify(key)}:${text}`
      })
      return `{${members.join()}}`
    }
    return format('', value, []) ?? 'null'
  }
}

/** Returns the result of a value's `toJSON` method, or the value itself if it has none. */
export function jsonFormOf(value: unknown): unknown {
  const holder = value as { readonly toJSON?: () => unknown } | null | undefined
  return typeof holder?.toJSON === 'function' ? holder.toJSON() : value
}

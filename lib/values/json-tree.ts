/**
 * The JSON model of schemas and their encoders. It keeps the text of all numbers and the order of keys, both of which
 * `JSON.parse` can change. The lossless-json package is not used, because it also reorders numeric keys, and rejects
 * the comments that Avro allows.
 */
import { exactNumbers, isJsonNumber, jsonFormOf, JsonNumber } from './json.ts'

/** The maximum nesting of JSON arrays and objects, of Protobuf declarations, and of decoded values. */
export const maxNesting = 200

/** The text of a Buffer or a Date, with its origin, by which an Avro union selects its branch. */
export class TypedText {
  readonly kind: 'bytes' | 'time'
  readonly text: string

  constructor(kind: TypedText['kind'], text: string) {
    this.kind = kind
    this.text = text
  }

  toJSON(): string {
    return this.text
  }
}

export type JsonObject = ReadonlyMap<string, Json>
export type Json = null | boolean | string | JsonNumber | TypedText | readonly Json[] | JsonObject

/** Whether a value is a JSON object. */
export function isObject(value: Json | undefined): value is JsonObject {
  return value instanceof Map
}

/** Whether a value is a JSON array. */
export function isArray(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value)
}

const literal = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const constants = new Map<string, Json>([
  ['true', true],
  ['false', false],
  ['null', null],
])

const comment = /\/\/.*|\/\*[^]*?\*\//y

interface JsonOptions {
  /** Whether comments in the style of C count as whitespace, as they do for Avro's Java library. */
  readonly allowsComments?: boolean
  readonly maxValues?: number
}

class JsonParser {
  readonly #text: string
  readonly #allowsComments: boolean
  #at: number
  #valuesLeft: number

  constructor(text: string, { allowsComments = false, maxValues = Infinity }: JsonOptions) {
    this.#text = text
    this.#allowsComments = allowsComments
    this.#valuesLeft = maxValues
    this.#at = text.startsWith('\uFEFF') ? 1 : 0
  }

  document(): Json {
    const value = this.#value(0)
    if (this.#peek() !== '') throw this.#unexpected()
    return value
  }

  #value(depth: number): Json {
    if (this.#valuesLeft-- === 0) throw new SyntaxError('it has too many values')
    const first = this.#peek()
    if (first === '"') return this.#string()
    if (first === '[' || first === '{') {
      if (depth >= maxNesting) throw new SyntaxError(`it is nested more than ${maxNesting} levels deep`)
      this.#at++
      return first === '[' ? this.#array(depth + 1) : this.#object(depth + 1)
    }
    literal.lastIndex = this.#at
    const text = literal.exec(this.#text)?.[0]
    if (text === undefined) throw this.#unexpected()
    this.#at += text.length
    const constant = constants.get(text)
    return constant === undefined ? new JsonNumber(text) : constant
  }

  #array(depth: number): Json {
    const items: Json[] = []
    if (this.#skip(']')) return items
    do items.push(this.#value(depth))
    while (this.#skip(','))
    if (!this.#skip(']')) throw this.#unexpected()
    return items
  }

  #object(depth: number): Json {
    const members = new Map<string, Json>()
    if (this.#skip('}')) return members
    do {
      if (this.#peek() !== '"') throw this.#unexpected()
      const key = this.#string()
      if (!this.#skip(':')) throw this.#unexpected()
      members.set(key, this.#value(depth))
    } while (this.#skip(','))
    if (!this.#skip('}')) throw this.#unexpected()
    return members
  }

  #string(): string {
    const start = this.#at
    let isPlain = true
    for (let at = start + 1; at < this.#text.length; at++) {
      const code = this.#text.charCodeAt(at)
      if (code === 0x22) {
        this.#at = at + 1
        return isPlain ? this.#text.slice(start + 1, at) : this.#unescaped(start)
      }
      if (code === 0x5c || code < 0x20) isPlain = false
      if (code === 0x5c) at++
    }
    throw new SyntaxError(`the string at position ${start} has no closing quote`)
  }

  #unescaped(start: number): string {
    try {
      return JSON.parse(this.#text.slice(start, this.#at)) as string
    } catch {
      throw new SyntaxError(`the string at position ${start} has a control character or an invalid escape`)
    }
  }

  /** Skips whitespace, and returns the next character. */
  #peek(): string {
    for (; ; this.#at++) {
      const next = this.#text.charAt(this.#at)
      if (next === '/' && this.#allowsComments) {
        comment.lastIndex = this.#at
        if (!comment.test(this.#text)) return next
        this.#at = comment.lastIndex - 1
      } else if (next !== ' ' && next !== '\n' && next !== '\t' && next !== '\r') return next
    }
  }

  #skip(expected: string): boolean {
    if (this.#peek() !== expected) return false
    this.#at++
    return true
  }

  #unexpected(): SyntaxError {
    const next = this.#peek()
    return new SyntaxError(
      next === '' ? 'it ends too early' : `unexpected ${JSON.stringify(next)} at position ${this.#at}`,
    )
  }
}

/** Parses JSON. Throws SyntaxError, whose message is a clause such as "it ends too early". */
export function parseExactJson(text: string, options: JsonOptions = {}): Json {
  return new JsonParser(text, options).document()
}

/** Formats JSON without whitespace, or with indentation if `lineBreak` is a newline. */
export function formatExactJson(value: Json, lineBreak = ''): string {
  if (value instanceof JsonNumber) return value.text
  if (!isArray(value) && !isObject(value)) return JSON.stringify(value)
  const [inner, colon] = lineBreak === '' ? ['', ':'] : [`${lineBreak}  `, ': ']
  const parts = isArray(value)
    ? value.map((item) => formatExactJson(item, inner))
    : Array.from(value, ([key, member]) => JSON.stringify(key) + colon + formatExactJson(member, inner))
  const body = parts.length === 0 ? '' : inner + parts.join(`,${inner}`) + lineBreak
  return isArray(value) ? `[${body}]` : `{${body}}`
}

/** Returns a value in which the keys of all objects are sorted. */
export function withSortedKeys(value: Json): Json {
  if (isArray(value)) return value.map(withSortedKeys)
  if (!isObject(value)) return value
  return new Map([...value.keys()].sort().map((key) => [key, withSortedKeys(value.get(key) ?? null)]))
}

/** Formats a value for an error message, shortened if it is long. */
export function quoteJson(value: Json): string {
  const text = formatExactJson(value)
  return text.length > 60 ? `${text.slice(0, 59)}…` : text
}

/** Converts a JavaScript value. It calls `toJSON` and omits undefined members, as JSON does. Throws TypeError. */
export function jsonOfValue(given: unknown, depth = 0): Json {
  if (isJsonNumber(given)) return new JsonNumber(given.text)
  if (given instanceof Date) return new TypedText('time', given.toISOString())
  if (given instanceof Uint8Array) return new TypedText('bytes', Buffer.from(given).toString('base64'))
  const value = typeof given === 'object' ? jsonFormOf(given) : given
  if (depth > maxNesting) throw new TypeError(`The value is nested more than ${maxNesting} levels deep.`)
  if (value === null || value === undefined) return null
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (Object.is(value, -0)) return new JsonNumber('-0')
  if (typeof value === 'bigint') return new JsonNumber(String(value))
  if (typeof value === 'number') return Number.isFinite(value) ? new JsonNumber(String(value)) : String(value)
  if (typeof value !== 'object') throw new TypeError(`A ${typeof value} cannot be encoded.`)
  if (Array.isArray(value)) return value.map((item) => jsonOfValue(item, depth + 1))
  const entries: [unknown, unknown][] = value instanceof Map ? [...value] : Object.entries(value)
  const defined = entries.filter(([, member]) => member !== undefined)
  return new Map(defined.map(([key, member]) => [String(key), jsonOfValue(member, depth + 1)]))
}

/** Converts JSON to a JavaScript value. Numbers follow the rule `exactNumbers`. */
export function valueOfJson(value: Json): unknown {
  if (value instanceof JsonNumber) return exactNumbers(value.text) ?? Number(value.text)
  if (isArray(value)) return value.map(valueOfJson)
  return isObject(value) ? Object.fromEntries(Array.from(value, ([key, member]) => [key, valueOfJson(member)])) : value
}

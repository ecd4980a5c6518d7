/**
 * Serializes values for state stores and repartition topics, so that they are read back unchanged.
 *
 * A value that JSON can represent is stored as plain JSON. Any other value is stored as "!" followed by JSON in which
 * every array starts with a type name, such as `!["Set",1,["bigint","2"]]`. JSON never starts with "!", so the two
 * formats cannot be confused.
 */
import type { Codec } from '../../../client/api/codecs.ts'
import type { StateValue } from './types.ts'
import { formatJson, isJsonNumber, JsonNumber } from '../../../values/json.ts'

const marker = '!'
/** A value that is nested more deeply than this is assumed to contain itself. */
const maxDepth = 500

type Fields = Readonly<Record<string, unknown>>

/** Serializes a value. Throws TypeError for a value that would not be read back unchanged. */
export function serializeState(value: unknown): string {
  if (value === undefined) throw new TypeError('The value undefined cannot be stored in state or repartitioned.')
  return isJson(value, 0) ? JSON.stringify(value) : marker + JSON.stringify(withTypes(value, []))
}

/** Parses a value that `serializeState` serialized. */
export function parseState(value: StateValue): unknown {
  const text = typeof value === 'string' ? value : bufferOf(value).toString()
  return text.startsWith(marker) ? withoutTypes(JSON.parse(text.slice(marker.length))) : JSON.parse(text)
}

/** The default codec of repartition topics. */
export const stateCodec: Codec<unknown> = { encode: (value) => Buffer.from(serializeState(value)), decode: parseState }

/** Formats a value as JSON for people and other programs. Sets and maps become arrays, and special numbers strings. */
export function readableJson(value: unknown): string {
  const text = formatJson(value, (_, member: unknown) => {
    if (typeof member === 'bigint' || (typeof member === 'number' && !Number.isFinite(member))) return String(member)
    const type = typeof member === 'object' && member !== null ? classOf(member) : undefined
    return type === 'Set' || type === 'Map' ? [...(member as Iterable<unknown>)] : member
  }) as string | undefined
  return text ?? 'null'
}

/** Converts a serialized value to JSON, as `readableJson` does. */
export function readableState(value: StateValue): StateValue {
  const hasTypes = typeof value === 'string' ? value.startsWith(marker) : value[0] === marker.charCodeAt(0)
  return hasTypes ? readableJson(parseState(value)) : value
}

/** Converts a state value to the Buffer that codecs expect. */
export function bufferOf(value: StateValue): Buffer {
  if (Buffer.isBuffer(value)) return value
  return typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.buffer, value.byteOffset, value.length)
}

/** Returns the class name of an object. Names are compared because Jest runs tests with its own built-in classes. */
function classOf(value: object): string {
  const prototype = Object.getPrototypeOf(value) as { readonly constructor?: { readonly name: string } } | null
  if (prototype === Object.prototype) return 'Object'
  if (prototype === null) return 'Dictionary'
  const name = Object.hasOwn(prototype, 'constructor') ? (prototype.constructor?.name ?? '') : ''
  // Check the built-in type tag too, because libraries may define their own classes with names such as Map.
  const tag = name === 'Buffer' ? 'Uint8Array' : name
  return Object.prototype.toString.call(value) === `[object ${tag}]` ? name : `class ${name}`
}

/** Returns whether JSON preserves a value. A property that is undefined is omitted, but still reads as undefined. */
function isJson(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean'
  if (value === null) return true
  if (depth > maxDepth) return false
  if (Array.isArray(value)) {
    for (const element of value) if (!isJson(element, depth + 1)) return false
    return true
  }
  if (classOf(value) !== 'Object') return false
  for (const name in value) {
    const member = (value as Fields)[name]
    if (member !== undefined && !isJson(member, depth + 1)) return false
  }
  return true
}

/** Converts a value to the format with type names. `path` locates the value for error messages. */
function withTypes(value: unknown, path: readonly (string | number)[]): unknown {
  if (path.length > maxDepth) throw unsupported('A circular structure', [])
  if (typeof value === 'number') return isJson(value, 0) ? value : ['number', value === 0 ? '-0' : String(value)]
  if (typeof value === 'bigint') return ['bigint', String(value)]
  if (isJsonNumber(value)) return ['JsonNumber', value.text]
  if (value === undefined) return ['undefined']
  if (typeof value === 'function' || typeof value === 'symbol') throw unsupported(`A ${typeof value}`, path)
  if (typeof value !== 'object' || value === null) return value
  const type = Array.isArray(value) ? 'Array' : classOf(value)
  switch (type) {
    case 'Array':
    case 'Set':
    case 'Map':
      return [type, ...Array.from(value as Iterable<unknown>, (element, index) => withTypes(element, [...path, index]))]
    case 'Object':
    case 'Dictionary': {
      const fields = mapFields(value, (member, name) => withTypes(member, [...path, name]))
      return type === 'Object' ? fields : [type, fields]
    }
    case 'Date':
      return [type, withTypes((value as Date).getTime(), path)]
    case 'Buffer':
    case 'Uint8Array':
      return [type, bufferOf(value as Uint8Array).toString('base64')]
    default:
      throw unsupported(`An instance of ${type.replace('class ', '') || 'an unnamed class'}`, path)
  }
}

function withoutTypes(stored: unknown): unknown {
  if (typeof stored !== 'object' || stored === null) return stored
  if (!Array.isArray(stored)) return mapFields(stored, withoutTypes)
  const [type, ...content] = stored as readonly unknown[]
  const members = content.map(withoutTypes)
  const [first] = members
  switch (type) {
    case 'Array':
      return members
    case 'Set':
      return new Set(members)
    case 'Map':
      return new Map(members as [unknown, unknown][])
    case 'Dictionary':
      return Object.setPrototypeOf(first, null)
    case 'Date':
      return new Date(first as number)
    case 'Buffer':
      return Buffer.from(first as string, 'base64')
    case 'Uint8Array':
      return new Uint8Array(Buffer.from(first as string, 'base64'))
    case 'number':
      return Number(first)
    case 'bigint':
      return BigInt(first as string)
    case 'JsonNumber':
      return new JsonNumber(first as string)
    case 'undefined':
      return undefined
    default:
      throw new TypeError(
        `The state contains the type ${JSON.stringify(type)}, which this version of Samsa cannot read.`,
      )
  }
}

function mapFields(object: object, change: (member: unknown, name: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(object).map(([name, member]) => [name, change(member, name)]))
}

function unsupported(subject: string, path: readonly (string | number)[]): TypeError {
  const place = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${part}`)).join('')
  return new TypeError(
    `${subject}${place && ` at "${place.replace(/^\./, '')}"`} cannot be stored in state or repartitioned, because it would not be read back unchanged. ` +
      'Use JSON values, Set, Map, Date, bigint or Buffer.',
  )
}

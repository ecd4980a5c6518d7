/**
 * The header that carries the types which a converter drops, such as the unit of a timestamp. Its JSON mirrors the key
 * and the value, and lists only the fields that need it: `{"value":{"born":"timestamp:ms","prices":["decimal:2"]}}`.
 */
import { BoundedCache } from '../../schema/bounded-cache.ts'
import { decimalName, fromJson, logicalTypes, perSchema } from './schema-json.ts'
import { isFields } from './transforms/definition.ts'
import type { Data, Part, Schema } from './types.ts'

/** The name of the header. */
export const typeHeader = '__samsa.types'

/** The logical types that a converter's output lacks. `all` includes decimals, which are then written in base64. */
export type DroppedTypes = 'none' | 'debezium' | 'times' | 'all'

type Hint = string | readonly [Hint] | { readonly [field: string]: Hint }

const bitsName = 'io.debezium.data.Bits'
/** Each time hint with its Debezium type, which keeps the value a number, and the equivalent type of Connect. */
const times = [
  ['date:days', 'io.debezium.time.Date', logicalTypes.date.name],
  ['time:ms', 'io.debezium.time.Time', logicalTypes.time.name],
  ['time:us', 'io.debezium.time.MicroTime'],
  ['timestamp:ms', 'io.debezium.time.Timestamp', logicalTypes.timestamp.name],
  ['timestamp:us', 'io.debezium.time.MicroTimestamp'],
] as const
const maxCachedBytes = 1_000_000

function hintOf({ name = '', fields, items, parameters, encoding }: Schema, dropped: DroppedTypes): Hint | undefined {
  if (fields !== undefined) {
    const hints = fields.map((field) => [field.field, hintOf(field, dropped)]).filter(([, hint]) => hint !== undefined)
    return hints.length === 0 ? undefined : (Object.fromEntries(hints) as Hint)
  }
  const element = items && hintOf(items, dropped)
  if (element !== undefined) return [element]
  if (encoding !== undefined) return `bytes:${encoding}`
  if (dropped === 'none' || (dropped === 'debezium' && !name.startsWith('io.debezium.'))) return undefined
  if (name === bitsName) return `bits:${parameters?.['length']}`
  if (name === decimalName) return dropped === 'all' ? `decimal:${parameters?.['scale'] ?? 0}` : undefined
  return times.find(([, own, other]) => name === own || name === other)?.[0]
}

/** Returns a function that builds the header's value, or returns undefined if a record needs no header. */
export function typeWriter(keys: DroppedTypes, values: DroppedTypes): (key: Part, value: Part) => Buffer | undefined {
  const none: Schema = { type: 'string' }
  const headers = perSchema((value) =>
    perSchema((key) => {
      const text = JSON.stringify({ key: hintOf(key, keys), value: hintOf(value, values) })
      return { bytes: text === '{}' ? undefined : Buffer.from(text) }
    }),
  )
  return (key, value) => headers(value.schema ?? none)(key.schema ?? none).bytes
}

/** A hint in usable form. `decode` is undefined if the data stays as it is. */
interface Typing {
  readonly schema: Schema
  readonly decode?: ((data: Data) => Data) | undefined
}

function typingOf(hint: Hint, base: Schema | undefined): Typing {
  if (typeof hint === 'string') return scalarTyping(hint)
  if (Array.isArray(hint)) {
    const { schema: items, decode } = typingOf(hint[0] as Hint, base?.items)
    const decodeAll = (data: Data): Data => (Array.isArray(data) ? data.map(decodeAll) : (decode?.(data) ?? data))
    return { schema: { type: 'array', items }, decode: decode && decodeAll }
  }
  const members = new Map(
    Object.entries(hint).map(([name, own]) => [
      name,
      typingOf(
        own,
        base?.fields?.find(({ field }) => field === name),
      ),
    ]),
  )
  const decoded = [...members].filter(([, { decode }]) => decode !== undefined)
  const decode = (data: Data): Data => {
    if (!isFields(data)) return data
    const copy = { ...data }
    for (const [name, member] of decoded) if (name in copy) copy[name] = member.decode?.(copy[name] ?? null) ?? null
    return copy
  }
  const schema: Schema =
    base?.fields === undefined
      ? {
          type: 'struct',
          isPartial: true,
          fields: Array.from(members, ([field, member]) => ({ ...member.schema, field })),
        }
      : { ...base, fields: base.fields.map((field) => ({ ...field, ...members.get(field.field)?.schema })) }
  return { schema, decode: decoded.length === 0 ? undefined : decode }
}

function scalarTyping(hint: string): Typing {
  const name = times.find(([own]) => own === hint)?.[1]
  if (name !== undefined) return { schema: { type: 'int64', name } }
  const [kind, size = ''] = hint.split(':')
  if (kind === 'bytes' && Buffer.isEncoding(size)) return { schema: { type: 'string', encoding: size } }
  if (!/^(decimal|bits):-?\d{1,8}$/.test(hint) || (kind === 'decimal' && Math.abs(Number(size)) > 1000))
    throw new TypeError(`The header ${typeHeader} has the unknown type "${hint}".`)
  const schema: Schema =
    kind === 'bits'
      ? { type: 'bytes', name: bitsName, parameters: { length: size } }
      : { type: 'bytes', name: decimalName, parameters: { scale: size } }
  return { schema, decode: (data) => (typeof data === 'string' ? fromJson(data, schema) : data) }
}

function partTyper(hint: Hint | undefined): (part: Part) => Part {
  if (hint === undefined) return (part) => part
  const schemaless = typingOf(hint, undefined)
  const typings = perSchema((base) => typingOf(hint, base))
  return (part) => {
    // Another converter than the source's may have read an object as text or bytes.
    if (typeof hint !== 'string' && (typeof part.data === 'string' || Buffer.isBuffer(part.data))) return part
    const { schema, decode } = part.schema === undefined ? schemaless : typings(part.schema)
    return { data: decode === undefined ? part.data : decode(part.data), schema }
  }
}

/** Returns a function that adds the types of a header to a key and a value. It throws if the header is malformed. */
export function typeReader(): (header: Buffer, key: Part, value: Part) => readonly [key: Part, value: Part] {
  const cache = new BoundedCache<string, Record<'key' | 'value', (part: Part) => Part>>(maxCachedBytes)
  let previous = ''
  let typers: ReturnType<typeof cache.get>
  return (header, key, value) => {
    const text = header.toString()
    if (text !== previous) typers = cache.get((previous = text))
    if (typers === undefined) {
      const hints = JSON.parse(text) as { readonly key?: Hint; readonly value?: Hint }
      cache.set(text, (typers = { key: partTyper(hints.key), value: partTyper(hints.value) }), text.length)
    }
    return [typers.key(key), typers.value(value)]
  }
}

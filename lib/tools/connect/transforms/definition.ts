/** The definition of a single message transform (SMT), and helpers for changing the fields of keys and values. */
import type { ConfigValues } from '../../../config/define.ts'
import { JsonNumber } from '../../../values/json.ts'
import { perSchema } from '../schema-json.ts'
import type { ConnectRecord, Data, Field, Part, Schema, Settings } from '../types.ts'

/** The part of a record that a transform changes, selected by the `$Key` or `$Value` suffix of its class. */
export type Side = 'key' | 'value'

/** Returns the transformed record, or undefined to drop it. Throws if the record cannot be transformed. */
export type Transform = <R extends ConnectRecord>(record: R) => R | undefined

/** A transform or predicate with its settings. */
export interface Definition<T, S extends Settings = Settings> {
  readonly settings: S
  /** Creates an instance. Throws ConfigError. */
  make(config: ConfigValues<S>, side: Side, warn: (text: string) => void): T
}

/** Defines a transform of whole records. */
export function defineTransform<const S extends Settings>(
  settings: S,
  make: Definition<Transform, S>['make'],
): Definition<Transform, S> {
  return { settings, make }
}

/** Defines a transform of the key or the value, which skips nulls. Returned entries are converted back to an object. */
export function defineForPart<const S extends Settings>(
  settings: S,
  make: (config: ConfigValues<S>) => (part: Part, record: ConnectRecord) => Part | readonly Entry[],
): Definition<Transform, S> {
  return defineTransform(settings, (config, side) => {
    const change = make(config)
    const toObject = objectMaker()
    return (record) => {
      const part = record[side]
      if (part.data === null) return record
      const changed = change(part, record)
      return { ...record, [side]: 'data' in changed ? changed : toObject(part.schema, changed) }
    }
  })
}

/** A struct, or a JSON object. */
export type Fields = Readonly<Record<string, Data>>

/** Returns whether data is a struct or a JSON object. */
export function isFields(data: Data | undefined): data is Fields {
  return (
    typeof data === 'object' &&
    data !== null &&
    !Array.isArray(data) &&
    !((data as object) instanceof JsonNumber) &&
    !Buffer.isBuffer(data) &&
    !((data as object) instanceof Date)
  )
}

/** Returns the fields of a key or value. Throws TypeError if it is not an object. */
export function fieldsOf({ data }: Part): Fields {
  if (isFields(data)) return data
  throw new TypeError(`Expected an object with fields, but got ${data === null ? 'null' : `a ${typeof data}`}.`)
}

/** Field schemas keyed by field name. */
export type FieldSchemas = Readonly<Record<string, Schema | undefined>>

const noSchemas: FieldSchemas = {}
const schemasByName = perSchema(({ fields = [] }): FieldSchemas =>
  Object.fromEntries(fields.map(({ field, ...schema }): [string, Schema] => [field, schema])),
)

/** Returns the schemas of a struct's fields. */
export function fieldSchemas(schema: Schema | undefined): FieldSchemas {
  return schema === undefined ? noSchemas : schemasByName(schema)
}

/** A field of an object. */
export type Entry = readonly [name: string, data: Data, schema?: Schema | undefined]

/** Returns the fields of a key or value as entries. Throws TypeError if it is not an object. */
export function entriesOf(part: Part): readonly Entry[] {
  const schemas = fieldSchemas(part.schema)
  return Object.entries(fieldsOf(part)).map(([name, data]) => [name, data, schemas[name]])
}

/** Returns the entry with this name, or an entry with null data if there is none. */
export function entryOf(entries: readonly Entry[], name: string): Entry {
  return entries.find(([field]) => field === name) ?? [name, null]
}

/** Adds entries, or replaces existing entries with the same names. */
export function withEntries(entries: readonly Entry[], added: readonly Entry[]): readonly Entry[] {
  return [...entries.filter(([name]) => added.every(([field]) => field !== name)), ...added]
}

const maxShapes = 1000

/** Returns a function that builds an object from entries. The result has a schema if the original part had one. */
export function objectMaker(): (before: Schema | undefined, entries: readonly Entry[]) => Part {
  // Records with the same fields share their schema.
  const schemasByNames = perSchema(() => new Map<string, Schema>())
  return (before, entries) => {
    const data = Object.fromEntries(entries.map(([name, value]) => [name, value]))
    if (before === undefined) return { data }
    const cache = schemasByNames(before)
    const names = entries.map(([name]) => name).join('\0')
    let schema = cache.get(names)
    if (schema === undefined) {
      const typed = entries.filter(([, , own]) => own !== undefined || before.isPartial !== true)
      const fields = typed.map(([field, value, own]): Field => ({ ...(own ?? inferredSchema(value)), field }))
      if (cache.size >= maxShapes) cache.clear()
      cache.set(names, (schema = { ...before, type: 'struct', fields }))
    }
    return { data, schema }
  }
}

function inferredSchema(data: Data): Schema {
  const type = typeof data
  return { type: type === 'number' ? 'double' : type === 'boolean' ? 'boolean' : 'string', optional: true }
}

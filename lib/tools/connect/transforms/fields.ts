/** Kafka Connect's transforms of keys and values. */
import { JsonNumber } from '../../../values/json.ts'
import { dayMs } from '../../../values/times.ts'
import { logicalTypes, perSchema } from '../schema-json.ts'
import {
  ConfigError,
  type ConnectRecord,
  type Data,
  type Part,
  type Schema,
  type SchemaType,
  setting,
} from '../types.ts'
import { dateFormat } from '../../../values/date-format.ts'
import { defineForPart, entriesOf, type Entry, fieldSchemas, fieldsOf, isFields, withEntries } from './definition.ts'

const optional = (type: SchemaType): Schema => ({ type, optional: true })
const casts: ReadonlyMap<string, Schema> = new Map([
  ...(['int8', 'int16', 'int32', 'int64', 'boolean', 'string'] as const).map((type) => [type, optional(type)] as const),
  ['float32', optional('float')],
  ['float64', optional('double')],
])

/** Parses list items of the form `a:b` into a map. */
function pairs(name: string, members: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    members.map((member) => {
      const colon = member.lastIndexOf(':')
      if (colon <= 0) throw new ConfigError(`${name}: "${member}" must have the form NAME:VALUE.`)
      return [member.slice(0, colon), member.slice(colon + 1)]
    }),
  )
}

function castTo(data: Data, to: string): Data {
  if (data === null) return null
  if (data instanceof JsonNumber)
    return castTo(
      to === 'string'
        ? data.text
        : to.startsWith('int') && !/e/i.test(data.text)
          ? BigInt(data.text.replace(/\..*/, ''))
          : Number(data.text),
      to,
    )
  const time = data instanceof Date ? (to === 'string' ? data.toISOString() : data.getTime()) : data
  const plain = Buffer.isBuffer(time) ? time.toString('base64') : time
  if (typeof plain === 'object') throw new TypeError(`Cannot cast an object or an array to ${to}.`)
  if (to === 'string') return String(plain)
  if (to === 'boolean') return typeof plain === 'string' ? plain.toLowerCase() === 'true' : Boolean(plain)
  const number = typeof plain === 'string' && plain.trim() === '' ? NaN : Number(plain)
  const bits = Number(/^int(\d+)$/.exec(to)?.[1] ?? 0)
  if (Number.isNaN(number) || (bits > 0 && typeof plain === 'string' && !/^[+-]?\d+$/.test(plain)))
    throw new TypeError(`"${plain}" is not a valid ${to}.`)
  if (bits === 0) return to === 'float32' ? Math.fround(number) : number
  const exact = BigInt(typeof plain === 'number' ? Math.trunc(plain) : plain)
  const fitting = BigInt.asIntN(bits, exact)
  if (typeof plain === 'string' && fitting !== exact) throw new TypeError(`${plain} is out of range for ${to}.`)
  return Number.isSafeInteger(Number(fitting)) ? Number(fitting) : fitting
}

function masked(data: Data, replacement: string | null): Data {
  if (typeof data === 'string') return replacement ?? ''
  if (typeof data === 'number' || typeof data === 'bigint' || data instanceof JsonNumber)
    return castTo(replacement ?? 0, 'float64')
  if (typeof data === 'boolean') return false
  if (data === null || data instanceof Date) return data && new Date(0)
  return Buffer.isBuffer(data) ? Buffer.alloc(0) : Array.isArray(data) ? [] : {}
}

const fieldFor = (what: string) => setting('string', null, `The name of the field to insert for ${what}.`)
const insertField = defineForPart(
  {
    'topic.field': fieldFor("the record's topic"),
    'partition.field': fieldFor("the record's partition"),
    'offset.field': fieldFor("the record's offset"),
    'timestamp.field': fieldFor("the record's timestamp"),
    'static.field': fieldFor('static.value'),
    'static.value': setting('string', null, 'The value of the static field.'),
  },
  (config) => {
    const { 'static.value': text } = config
    const timestamp = { ...logicalTypes.timestamp, optional: true }
    const all: readonly (readonly [string | null, Schema, (record: ConnectRecord) => Data | undefined])[] = [
      [config['topic.field'], optional('string'), ({ topic }) => topic],
      [config['partition.field'], optional('int32'), ({ partition }) => partition],
      [config['offset.field'], optional('int64'), (record) => ('offset' in record ? (record.offset as number) : null)],
      [config['timestamp.field'], timestamp, ({ timestamp: ms }) => ms],
      [config['static.field'], optional('string'), () => text],
    ]
    const configured = all.filter(([name]) => name !== null)
    if (configured.length === 0) throw new ConfigError('No field insertion configured')
    return (part, record) => {
      const added = configured.map(([name, schema, read]): Entry => {
        const data = read(record) ?? null
        const isTime = schema === timestamp && part.schema !== undefined && data !== null
        return [(name ?? '').replace(/[!?]$/, ''), isTime ? new Date(Number(data)) : data, schema]
      })
      return withEntries(entriesOf(part), added)
    }
  },
)

const perMs = { seconds: 0.001, milliseconds: 1, microseconds: 1000, nanoseconds: 1_000_000 }
const timestampTypes = {
  string: optional('string'),
  unix: optional('int64'),
  Date: { ...logicalTypes.date, optional: true },
  Time: { ...logicalTypes.time, optional: true },
  Timestamp: { ...logicalTypes.timestamp, optional: true },
}

const timestampConverter = defineForPart(
  {
    field: setting('string', '', 'The field to convert. By default, the whole key or value is converted.'),
    'target.type': setting('string', undefined, 'The type to convert to.', { oneOf: Object.keys(timestampTypes) }),
    format: setting('string', '', "The format of strings, such as yyyy-MM-dd'T'HH:mm:ss."),
    'unix.precision': setting('string', 'milliseconds', 'The unit of numeric timestamps.', {
      oneOf: Object.keys(perMs),
    }),
  },
  ({ field, 'target.type': type, format: pattern, 'unix.precision': precision }) => {
    if (type === 'string' && pattern === '') throw new ConfigError('target.type=string needs a format.')
    const format = dateFormat(pattern, (message) => new ConfigError(message))
    const factor = perMs[precision as keyof typeof perMs]
    const convert = (data: Data, { schema }: Part): Data => {
      if (data === null) return null
      const date =
        data instanceof Date ? data : typeof data === 'string' ? format.parse(data) : new Date(Number(data) / factor)
      if (Number.isNaN(date.getTime())) throw new TypeError(`This ${typeof data} is not a valid time.`)
      if (type === 'string') return format.format(date)
      if (type === 'unix') return Math.floor(date.getTime() * factor)
      const day = Math.floor(date.getTime() / dayMs) * dayMs
      // Without a schema, only a Date preserves the unit.
      if (type === 'Time') return schema === undefined ? new Date(date.getTime() - day) : date.getTime() - day
      return type === 'Date' ? new Date(day) : date
    }
    const schema = timestampTypes[type as keyof typeof timestampTypes]
    return (part) =>
      field === ''
        ? { data: convert(part.data, part), schema: part.schema && schema }
        : entriesOf(part).map((entry) => (entry[0] === field ? [field, convert(entry[1], part), schema] : entry))
  },
)

/** The transforms of keys and values, keyed by simple class name. */
export const fieldTransforms = {
  Cast: defineForPart(
    { spec: setting('list', undefined, 'The casts as FIELD:TYPE,…, or a single type for the whole key or value.') },
    ({ spec }) => {
      const [whole] = spec.length === 1 && !spec[0]?.includes(':') ? spec : []
      const types = pairs('spec', whole === undefined ? spec : [])
      const unknown = [whole ?? 'string', ...types.values()].find((type) => !casts.has(type))
      if (unknown !== undefined)
        throw new ConfigError(`spec: "${unknown}" is not one of ${[...casts.keys()].join(', ')}.`)
      if (whole !== undefined)
        return ({ data, schema }) => ({ data: castTo(data, whole), schema: schema && casts.get(whole) })
      return (part) =>
        entriesOf(part).map((entry) => {
          const type = types.get(entry[0])
          return type === undefined ? entry : [entry[0], castTo(entry[1], type), casts.get(type)]
        })
    },
  ),

  ExtractField: defineForPart(
    {
      field: setting('string', undefined, 'The field that replaces the whole key or value.'),
      'field.syntax.version': setting('string', 'V1', 'Syntax of "field". V2 accepts paths such as customer.id.', {
        oneOf: ['V1', 'V2'],
      }),
    },
    ({ field, 'field.syntax.version': version }) => {
      const names = Array.from(field.matchAll(/`([^`]*)`|[^.]+/g), ([text, quoted]) => quoted ?? text)
      const inside = (part: Part, name: string): Part =>
        part.data === null ? part : { data: fieldsOf(part)[name] ?? null, schema: fieldSchemas(part.schema)[name] }
      return (part) => (version === 'V1' ? [field] : names).reduce(inside, part)
    },
  ),

  Flatten: defineForPart(
    { delimiter: setting('string', '.', 'The delimiter between the names of nested fields.') },
    ({ delimiter }) => {
      const flat = (part: Part, prefix: string): readonly Entry[] =>
        entriesOf(part).flatMap(([name, data, schema]): readonly Entry[] =>
          isFields(data) ? flat({ data, schema }, prefix + name + delimiter) : [[prefix + name, data, schema]],
        )
      return (part) => flat(part, '')
    },
  ),

  HoistField: defineForPart(
    { field: setting('string', undefined, 'The name of the field that wraps the key or value.') },
    ({ field }) => {
      const hoisted = perSchema((schema): Schema => ({ type: 'struct', fields: [{ ...schema, field }] }))
      return ({ data, schema }) => ({ data: { [field]: data }, schema: schema && hoisted(schema) })
    },
  ),

  InsertField: insertField,

  MaskField: defineForPart(
    {
      fields: setting('list', undefined, 'The fields to mask.'),
      replacement: setting('string', null, 'The value to use instead of 0 or an empty string.'),
    },
    ({ fields, replacement }) =>
      (part) =>
        entriesOf(part).map(([name, data, schema]) => [
          name,
          fields.includes(name) ? masked(data, replacement) : data,
          schema,
        ]),
  ),

  ReplaceField: defineForPart(
    {
      exclude: setting('list', '', 'The fields to drop.', { aliases: ['blacklist'] }),
      include: setting('list', '', 'The only fields to keep.', { aliases: ['whitelist'] }),
      renames: setting('list', '', 'The fields to rename, as OLD:NEW,…'),
    },
    ({ exclude, include, renames }) => {
      const names = pairs('renames', renames)
      return (part) =>
        entriesOf(part)
          .filter(([name]) => !exclude.includes(name) && (include.length === 0 || include.includes(name)))
          .map(([name, data, schema]) => [names.get(name) ?? name, data, schema])
    },
  ),

  TimestampConverter: timestampConverter,
}

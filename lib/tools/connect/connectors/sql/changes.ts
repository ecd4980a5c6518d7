/** Converts sink records to row changes. */
import type { ConfigValues } from '../../../../config/define.ts'
import { fieldSchemas, fieldsOf, isFields } from '../../transforms/definition.ts'
import type { Data, Part, SinkRecord } from '../../types.ts'
import type { sqlSettings } from './settings.ts'

/** Values keyed by column name. */
export type Cells = ReadonlyMap<string, Part>

/** The row change that a record represents. */
export interface Change {
  readonly key: Cells
  /** The record's own key as the only key column, if `key` comes from the key header instead. */
  readonly canonicalKey?: Cells | undefined
  /** The new row including its key columns, or undefined to delete the row. */
  readonly row: Cells | undefined
}

const coordinates = ['__connect_topic', '__connect_partition', '__connect_offset']

/** Converts a record. Returns undefined if it changes nothing, and throws if it cannot be mapped to a row. */
export function toChange(
  record: SinkRecord,
  config: ConfigValues<typeof sqlSettings>,
  warn: (text: string) => void,
): Change | undefined {
  const { data } = record.value
  if (isFields(data) && data['op'] === 't' && 'source' in data && data['after'] === null)
    return void warn(
      `the source of ${record.topic} was truncated, but the sink keeps its rows until "samsa connect snapshot --replace"`,
    )
  const state = newState(record.value)
  if (state.data === null && !config['delete.enabled'])
    return void warn(`deletes in ${record.topic} are ignored, because delete.enabled is false`)
  const key = keyOf(record, state, config['pk.mode'], config['pk.fields'])
  const { data: own } = record.key
  const isNamed = config['pk.mode'] === 'record_key' && isUsable(record.namedKey, config['pk.fields'])
  const canonicalKey =
    isNamed && key.size === 1 && own !== null && !isFields(own) ? scalarKey(record.key, [...key.keys()]) : undefined
  if (state.data === null) return { key, canonicalKey, row: undefined }
  const chosen = config['fields.whitelist']
  const others = (chosen.length === 0 ? Object.keys(fieldsOf(state)) : chosen).filter((name) => !key.has(name))
  return { key, canonicalKey, row: cellsOf(state, others, key) }
}

/** Returns the record's value, or the `after` field if the value is a Debezium change event. */
function newState(value: Part): Part {
  const { data, schema } = value
  if (!isFields(data) || !('op' in data && 'source' in data && 'after' in data)) return value
  return { data: data['after'] ?? null, schema: fieldSchemas(schema)['after'] }
}

function keyOf(record: SinkRecord, state: Part, mode: string, names: readonly string[]): Cells {
  const fields = names.length === 0 ? undefined : names
  switch (mode) {
    case 'kafka': {
      const { topic, partition, offset } = record
      return new Map(
        [topic, partition, offset].map((data, index) => [names[index] ?? coordinates[index] ?? '', { data }]),
      )
    }
    case 'record_key': {
      if (isUsable(record.namedKey, names)) return cellsOf(record.namedKey, fields)
      return isFields(record.key.data) ? cellsOf(record.key, fields) : scalarKey(record.key, names)
    }
    case 'record_value':
      return cellsOf(state, fields)
    default:
      return new Map()
  }
}

function scalarKey({ data, schema }: Part, names: readonly string[]): Cells {
  if (data === null) throw new TypeError('The record has no key.')
  const [name] = names
  if (name === undefined || names.length > 1)
    throw new TypeError('The key is not an object: set pk.fields to the name of its column.')
  // Mark a string key as a string, so that it is not mistaken for base64.
  return new Map([[name, { data, schema: schema ?? (typeof data === 'string' ? { type: 'string' } : undefined) }]])
}

/**
 * Whether named key columns fit `pk.fields`. A single null is stored as the key's text, which a primary key accepts.
 */
function isUsable(namedKey: Part | undefined, names: readonly string[]): namedKey is Part {
  const columns = namedKey?.data
  if (!isFields(columns)) return false
  const values = Object.values(columns)
  const isComplete = names.length === 0 || (names.length === values.length && names.every((name) => name in columns))
  return isComplete && (values.length > 1 || values[0] !== null || names.length === 0)
}

/** Returns the named fields, or all fields by default, after the cells of `first`. Throws if a field is missing. */
function cellsOf(part: Part, names?: readonly string[], first?: Cells): Cells {
  const fields = fieldsOf(part)
  const schemas = fieldSchemas(part.schema)
  const cells = new Map<string, Part>()
  first?.forEach((cell, name) => cells.set(name, cell))
  for (const name of names ?? Object.keys(fields)) {
    const data: Data | undefined = fields[name]
    if (data === undefined) throw new TypeError(`The record has no field ${name}.`)
    cells.set(name, { data, schema: schemas[name] })
  }
  return cells
}

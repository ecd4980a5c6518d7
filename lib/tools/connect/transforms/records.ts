/** Transforms of whole records: topics, headers, keys, and Debezium's change events. */
import { isDeepStrictEqual } from 'node:util'
import { ConfigError, type ConnectRecord, type Data, type Header, setting } from '../types.ts'
import { dateFormat } from '../../../values/date-format.ts'
import {
  defineTransform,
  entriesOf,
  type Entry,
  entryOf,
  fieldSchemas,
  isFields,
  objectMaker,
  withEntries,
} from './definition.ts'

/** Compiles a regular expression that must match a whole string, like Java's `matches`. Throws ConfigError. */
export function wholeMatch(name: string, pattern: string, flags = ''): RegExp {
  try {
    return new RegExp(`^(?:${pattern})$`, flags)
  } catch (error) {
    throw new ConfigError(`${name}: ${(error as Error).message}`)
  }
}

/** Returns a function that replaces matching names, with Java's syntax for groups. Throws ConfigError. */
export function topicRouter(key: string, regex: string, replacement: string): (name: string) => string {
  const pattern = wholeMatch(key, regex)
  const target = replacement.replace(/\$\{(\w+)\}/g, '$$<$1>').replaceAll('$0', '$$&')
  return (name) => name.replace(pattern, target)
}

const headerFrom = defineTransform(
  {
    fields: setting('list', undefined, 'The fields to copy or move.'),
    headers: setting('list', undefined, 'The header names, in the same order as the fields.'),
    operation: setting('string', undefined, 'Whether the fields are copied or moved to the headers.', {
      oneOf: ['move', 'copy'],
    }),
  },
  ({ fields, headers, operation }, side) => {
    if (fields.length !== headers.length)
      throw new ConfigError('fields and headers must have the same number of entries.')
    const toObject = objectMaker()
    return (record) => {
      const entries = entriesOf(record[side])
      const added = fields.map((name, index): Header => {
        const [, data, schema] = entryOf(entries, name)
        return { key: headers[index] ?? name, data, schema }
      })
      const rest = entries.filter(([name]) => !fields.includes(name))
      const changed = operation === 'move' ? { ...record, [side]: toObject(record[side].schema, rest) } : record
      return { ...changed, headers: [...(record.headers ?? []), ...added] }
    }
  },
)

const timestampRouter = defineTransform(
  {
    'topic.format': setting('string', '${topic}-${timestamp}', 'The format of the new topic name.'),
    'timestamp.format': setting('string', 'yyyyMMdd', 'The format of the timestamp in the topic name.'),
  },
  ({ 'topic.format': target, 'timestamp.format': pattern }) => {
    const { format } = dateFormat(pattern, (message) => new ConfigError(message))
    return (record) => {
      if (record.timestamp === undefined) throw new TypeError('The record has no timestamp.')
      const time = format(new Date(record.timestamp))
      return { ...record, topic: target.replaceAll('${topic}', record.topic).replaceAll('${timestamp}', time) }
    }
  },
)

/**
 * Returns a reader for change event metadata, such as `op`, `table`, `source.ts_ms`, or `op:operation` to rename it.
 */
function metadataReader(names: readonly string[], prefix: string): (event: Data) => readonly Entry[] {
  const selectors = names.map((name) => {
    const [path = '', target = path.replaceAll('.', '_')] = name.split(':')
    return { name: prefix + target, path: path.split('.') }
  })
  const lookUp = (data: Data, path: readonly string[]): Data =>
    path.reduce<Data>((current, name) => (isFields(current) ? (current[name] ?? null) : null), data)
  return (event) => selectors.map(({ name, path }) => [name, lookUp(event, path) ?? lookUp(event, ['source', ...path])])
}

const extractNewRecordState = defineTransform(
  {
    'delete.tombstone.handling.mode': setting('string', 'tombstone', 'How delete events and tombstones are handled.', {
      oneOf: ['drop', 'tombstone', 'rewrite', 'rewrite-with-tombstone', 'delete-to-tombstone'],
    }),
    'drop.tombstones': setting(
      'boolean',
      null,
      'Whether to drop tombstones. Older Debezium versions use this setting.',
    ),
    'delete.handling.mode': setting(
      'string',
      null,
      'How delete events are handled. Older Debezium versions use this setting.',
      { oneOf: ['drop', 'none', 'rewrite'] },
    ),
    'add.fields': setting('list', '', 'The metadata to add as fields, such as op,table,source.ts_ms.'),
    'add.fields.prefix': setting('string', '__', 'The prefix of the added fields.'),
    'add.headers': setting('list', '', 'The metadata to add as headers.'),
    'add.headers.prefix': setting('string', '__', 'The prefix of the added headers.'),
  },
  (config, _, warn) => {
    const { 'drop.tombstones': drops, 'delete.handling.mode': earlier } = config
    const mode = config['delete.tombstone.handling.mode']
    const isEarlier = drops !== null || earlier !== null
    const keepsTombstones = isEarlier ? drops === false : mode === 'tombstone' || mode === 'rewrite-with-tombstone'
    const rewrites = isEarlier ? earlier === 'rewrite' : mode.startsWith('rewrite')
    const nullsDeletions = isEarlier ? earlier === 'none' : mode === 'delete-to-tombstone' || mode === 'tombstone'
    const readFields = metadataReader(config['add.fields'], config['add.fields.prefix'])
    const readHeaders = metadataReader(config['add.headers'], config['add.headers.prefix'])
    const toObject = objectMaker()
    /** The previous record if it was a delete that has become a tombstone, so that a second one is redundant. */
    let converted: ConnectRecord | undefined
    return (record) => {
      const { data: event, schema } = record.value
      const isRedundant = converted?.topic === record.topic && isDeepStrictEqual(converted.key.data, record.key.data)
      converted = undefined
      if (event === null) return keepsTombstones && !isRedundant ? record : undefined
      if (!isFields(event) || !('op' in event) || !('after' in event || 'before' in event)) return record
      if (event['op'] === 't')
        return void warn(
          `ExtractNewRecordState drops the truncate event of ${record.topic}, so copies keep their rows unless the table was replaced afterwards`,
        )
      const isDeleted = event['op'] === 'd'
      if (isDeleted && !rewrites && !nullsDeletions) return undefined
      const headers = readHeaders(event).map(([key, data]): Header => ({ key, data }))
      const changed = { ...record, headers: [...(record.headers ?? []), ...headers] }
      if (isDeleted && nullsDeletions && !isEarlier) converted = record
      if (isDeleted && nullsDeletions) return { ...changed, value: { data: null } }
      const side = isDeleted ? 'before' : 'after'
      const row = { data: event[side] ?? null, schema: fieldSchemas(schema)[side] }
      const mark: readonly Entry[] = rewrites ? [['__deleted', String(isDeleted)]] : []
      const added = [...readFields(event), ...mark]
      const hasAll = added.length === 0 && isFields(row.data)
      return { ...changed, value: hasAll ? row : toObject(row.schema, withEntries(entriesOf(row), added)) }
    }
  },
)

/** The transforms of whole records, keyed by simple class name. */
export const recordTransforms = {
  DropHeaders: defineTransform(
    { headers: setting('list', undefined, 'The headers to drop.') },
    ({ headers: dropped }) =>
      (record) => ({ ...record, headers: (record.headers ?? []).filter(({ key }) => !dropped.includes(key)) }),
  ),

  Filter: defineTransform({}, () => () => undefined),

  HeaderFrom: headerFrom,

  InsertHeader: defineTransform(
    {
      header: setting('string', undefined, 'The name of the header.'),
      'value.literal': setting('string', undefined, 'The value of the header.'),
    },
    ({ header: key, 'value.literal': data }) =>
      (record) => ({ ...record, headers: [...(record.headers ?? []), { key, data }] }),
  ),

  RegexRouter: defineTransform(
    {
      regex: setting('string', undefined, 'A regular expression that must match the whole topic name.'),
      replacement: setting('string', undefined, 'The new topic name. $1 refers to the first capture group.'),
    },
    ({ regex, replacement }) => {
      const route = topicRouter('regex', regex, replacement)
      return (record) => ({ ...record, topic: route(record.topic) })
    },
  ),

  TimestampRouter: timestampRouter,

  ValueToKey: defineTransform(
    { fields: setting('list', undefined, 'The fields of the value that form the key.') },
    ({ fields }) => {
      const toObject = objectMaker()
      return (record) => {
        const entries = entriesOf(record.value)
        const chosen = fields.map((name) => entryOf(entries, name))
        return { ...record, key: toObject(record.value.schema, chosen) }
      }
    },
  ),

  ExtractNewRecordState: extractNewRecordState,
}

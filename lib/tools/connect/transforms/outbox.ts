/** Debezium's outbox event router, which turns each row that is inserted into an outbox table into a message. */
import type { ConfigValues } from '../../../config/define.ts'
import { plainText } from '../schema-json.ts'
import { ConfigError, type Part, type Schema, setting } from '../types.ts'
import { defineTransform, fieldSchemas, fieldsOf, isFields } from './definition.ts'
import { expandPayload } from './json-payload.ts'
import { topicRouter } from './records.ts'
import { parseTime } from '../../../common/time-text.ts'

const settings = {
  'table.field.event.id': setting('string', 'id', 'The column for the header "id".'),
  'table.field.event.key': setting('string', 'aggregateid', 'The column for the record key.', {
    aliases: ['table.field.event.payload.id'],
  }),
  'table.field.event.payload': setting('string', 'payload', 'The column for the record value.'),
  'table.field.event.timestamp': setting('string', null, 'The column for the record timestamp.'),
  'table.field.event.schema.version': setting('string', null, "The column for the version of the envelope's schema."),
  'table.fields.additional.placement': setting(
    'list',
    '',
    'More columns, each as COLUMN:header|envelope|partition[:ALIAS].',
  ),
  'table.fields.additional.error.on.missing': setting('boolean', 'true', 'Whether those columns must exist.'),
  'table.expand.json.payload': setting(
    'boolean',
    'false',
    'Whether a JSON payload is parsed instead of being sent as a string.',
  ),
  'table.json.payload.null.behavior': setting(
    'string',
    'ignore',
    'Whether a parsed payload omits or keeps its null fields.',
    { oneOf: ['ignore', 'optional_bytes'] },
  ),
  'table.op.invalid.behavior': setting('string', 'warn', 'How an update is handled. fatal makes it a bad record.', {
    oneOf: ['warn', 'error', 'fatal'],
    aliases: ['debezium.op.invalid.behavior'],
  }),
  'route.by.field': setting('string', 'aggregatetype', 'The column that selects the topic.'),
  'route.topic.regex': setting('string', '(?<routedByValue>.*)', 'A regular expression for the value of that column.'),
  'route.topic.replacement': setting('string', 'outbox.event.${routedByValue}', 'The topic name.'),
  'route.tombstone.on.empty.payload': setting(
    'boolean',
    'false',
    'Whether a null or empty payload becomes a tombstone.',
  ),
} as const

type Config = ConfigValues<typeof settings>

/** The transform `io.debezium.transforms.outbox.EventRouter`. */
export const eventRouter = defineTransform(settings, (config, _, warn) => {
  const route = topicRouter('route.topic.regex', config['route.topic.regex'], config['route.topic.replacement'])
  const placements = config['table.fields.additional.placement'].map(parsePlacement)
  return (record) => {
    const { data: event, schema } = record.value
    if (event === null) return undefined
    if (!isFields(event) || !('op' in event && 'after' in event)) return record
    if (event['op'] === 'u') {
      const problem = `An outbox row of ${record.topic} was updated, but only inserts become events`
      if (config['table.op.invalid.behavior'] === 'fatal') throw new TypeError(`${problem}.`)
      warn(problem)
    }
    if (event['op'] !== 'c' && event['op'] !== 'r') return undefined
    const row = fieldsOf({ data: event['after'] ?? null })
    const schemas = fieldSchemas(fieldSchemas(schema)['after'])
    const column = (key: keyof Config, name = String(config[key])): Part => {
      if (row[name] !== undefined) return { data: row[name], schema: schemas[name] }
      throw new TypeError(
        `${record.topic} has no column "${name}". Set "${key}", or apply EventRouter only to the outbox table.`,
      )
    }
    const placed = (place: string) =>
      placements
        .filter(
          (entry) => entry.place === place && (config['table.fields.additional.error.on.missing'] || entry.name in row),
        )
        .map(({ name, alias }) => ({ key: alias, ...column('table.fields.additional.placement', name) }))
    const { data: routedBy } = column('route.by.field')
    if (routedBy === null)
      throw new TypeError(`Column "${config['route.by.field']}" is null, so the event has no topic.`)
    const topic = route(plainText(routedBy))
    if (!/^[\w.-]{1,249}$/.test(topic)) throw new TypeError(`"${topic}" is not a valid topic name.`)
    const payload = column('table.field.event.payload')
    const isTombstone = config['route.tombstone.on.empty.payload'] && (payload.data ?? '') === ''
    const version = config['table.field.event.schema.version'] && column('table.field.event.schema.version').data
    const name = `${record.topic}.${plainText(routedBy)}.Value`
    const members = [{ key: 'payload', ...expanded(payload, config, warn) }, ...placed('envelope')] as const
    const time = config['table.field.event.timestamp'] ? timestampOf(column('table.field.event.timestamp')) : undefined
    const partition = placed('partition')[0]?.data ?? null
    if (partition !== null && !/^\d+$/.test(plainText(partition)))
      throw new TypeError(`"${plainText(partition)}" is not a partition number.`)
    return {
      ...record,
      topic,
      key: column('table.field.event.key'),
      value: isTombstone
        ? { data: null }
        : envelope(members, { name, ...(typeof version === 'number' && { version }) }),
      headers: [...(record.headers ?? []), { key: 'id', ...column('table.field.event.id') }, ...placed('header')],
      timestamp: time ?? (typeof event['ts_ms'] === 'number' ? event['ts_ms'] : record.timestamp),
      ...(partition !== null && { partition: Number(partition) }),
    }
  }
})

function parsePlacement(entry: string) {
  const [name = '', place = '', alias = name] = entry.split(':')
  if (/^(header|envelope|partition)$/i.test(place)) return { name, place: place.toLowerCase(), alias }
  throw new ConfigError(
    `table.fields.additional.placement: "${entry}" must have the form COLUMN:header|envelope|partition[:ALIAS].`,
  )
}

function expanded(payload: Part, config: Config, warn: (text: string) => void): Part {
  if (!config['table.expand.json.payload'] || typeof payload.data !== 'string') return payload
  try {
    return expandPayload(payload.data, config['table.field.event.payload'], config['table.json.payload.null.behavior'])
  } catch {
    warn('An outbox payload is not valid JSON, and was sent as a string')
    return payload
  }
}

type Member = Part & { readonly key: string }

/** Wraps the payload if other columns accompany it. */
function envelope(members: readonly [Member, ...Member[]], identity: Pick<Schema, 'name' | 'version'>): Part {
  if (members.length === 1) return { data: members[0].data, schema: members[0].schema }
  const fields = members.flatMap(({ key, schema }) => (schema === undefined ? [] : { ...schema, field: key }))
  const data = Object.fromEntries(members.map((member) => [member.key, member.data]))
  return { data, schema: fields.length < members.length ? undefined : { type: 'struct', fields, ...identity } }
}

/** Converts a column to milliseconds since the Unix epoch, which is also the unit of a plain number. */
function timestampOf({ data, schema }: Part): number | undefined {
  if (data === null) return undefined
  const perMs = schema?.name?.endsWith('MicroTimestamp') ? 1e3 : schema?.name?.endsWith('NanoTimestamp') ? 1e6 : 1
  const ms = typeof data === 'string' ? textTime(data) : Math.floor(Number(data) / perMs)
  if (Number.isSafeInteger(ms) && ms >= 0) return ms
  throw new TypeError(`"${plainText(data)}" is not a valid record timestamp.`)
}

/** Parses ISO 8601, and the other forms that JavaScript accepts. Text without a zone is in UTC. */
function textTime(text: string): number {
  return (
    parseTime(text, NaN) ??
    Date.parse(/(?:\dZ|UTC?|GMT|[ECMP][SD]T|:\d\d ?[+-]\d{4})\b/.test(text) ? text : `${text} UTC`)
  )
}

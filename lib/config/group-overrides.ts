/**
 * Per-group configs (KIP-848, KIP-932, KIP-1071). Most of them override the broker config `group.NAME`. The broker's
 * `min` and `max` configs define their allowed range: new values are validated against it, and existing values are
 * clamped if the range changes.
 */
import {
  type ConfigDefinition,
  type ConfigType,
  type ConfigValues,
  define,
  invalidValue,
  parseValue,
} from './define.ts'
import type { BrokerConfig } from './resolve.ts'

type Texts = ReadonlyMap<string, string>

const scope = 'cluster-wide'
const int = (text: string, doc: string, min = 1): ConfigDefinition<'int', string> =>
  define('int', text, doc, { min, scope })

/** The group configs that override a broker config within its bounds. */
const boundedConfigs = {
  'consumer.assignment.interval.ms': int('1000', 'Minimum time between partition assignment updates for the group.', 0),
  'consumer.heartbeat.interval.ms': int('5000', 'Heartbeat interval for members of the group.'),
  'consumer.session.timeout.ms': int('45000', 'Time without a heartbeat after which a member is removed.'),
  'share.assignment.interval.ms': int(
    '1000',
    'Minimum time between partition assignment updates for the share group.',
    0,
  ),
  'share.delivery.count.limit': int('5', 'Number of failed attempts after which the share group gives up on a record.'),
  'share.heartbeat.interval.ms': int('5000', 'Heartbeat interval for members of the share group.'),
  'share.partition.max.record.locks': int(
    '2000',
    'Maximum distance between the oldest unfinished record of a partition and the newest delivered record; a fetch of whole batches can exceed it.',
  ),
  'share.record.lock.duration.ms': int('30000', 'How long a delivered record stays locked for its consumer.'),
  'share.session.timeout.ms': int(
    '45000',
    'Time without a heartbeat after which a member of the share group is removed.',
  ),
  'streams.assignment.interval.ms': int(
    '1000',
    'Minimum time between task assignment updates for the streams group.',
    0,
  ),
  'streams.heartbeat.interval.ms': int('5000', 'Heartbeat interval for members of the streams group.'),
  'streams.session.timeout.ms': int(
    '45000',
    'Time without a heartbeat after which a member of the streams group is removed.',
  ),
} as const

/** The group configs that have no such pair of bounds. */
const ownConfigs = {
  'errors.deadletterqueue.copy.record.enable': define(
    'boolean',
    'true',
    "Whether dead letters include the key, value and headers of the record. Kafka's default is false.",
    { scope },
  ),
  'errors.deadletterqueue.topic.name': define(
    'string',
    '',
    'Topic for the records that the share group rejects or fails to process. If it is empty, they are only counted.',
    { scope },
  ),
  'share.auto.offset.reset': define(
    'string',
    'latest',
    'Where a new share group starts: `earliest`, `latest`, or an ISO 8601 age such as `by_duration:PT1H`.',
    { scope },
  ),
  'share.isolation.level': define(
    'string',
    'read_uncommitted',
    'Whether the share group receives the records of open and aborted transactions.',
    { scope, oneOf: ['read_uncommitted', 'read_committed'] },
  ),
  'share.renew.acknowledge.enable': define(
    'boolean',
    'true',
    'Whether members of the share group may renew their locks.',
    { scope },
  ),
  'streams.assignor.name': define('string', 'sticky', 'Task assignor of the streams group.', {
    scope,
    oneOf: ['sticky'],
  }),
  'streams.initial.rebalance.delay.ms': int('3000', 'How long an empty streams group waits for more members.', 0),
  'streams.num.standby.replicas': int('0', 'Number of standby replicas for each stateful task.', 0),
  'streams.rack.aware.assignment.tags': define(
    'list',
    '',
    'Client tags in which the active task and its standbys should differ.',
    { scope },
  ),
} as const

/** All group configs. */
export const groupOverrides = { ...boundedConfigs, ...ownConfigs } as const satisfies Readonly<
  Record<string, ConfigDefinition<ConfigType>>
>

/** The name of a group config. */
export type GroupOverride = keyof typeof groupOverrides

type BoundedConfig = keyof typeof boundedConfigs

/** The name of the broker config with the lower or upper bound: `group.share.min.X` for `share.X`. */
type BoundOf<Name, Side extends string> = Name extends `${infer Type}.${infer Rest}`
  ? `group.${Type}.${Side}.${Rest}`
  : never

/** Whether this group config exists. */
export function isGroupOverride(name: string): name is GroupOverride {
  return Object.hasOwn(groupOverrides, name)
}

function isBounded(name: string): name is BoundedConfig {
  return Object.hasOwn(boundedConfigs, name)
}

function boundOf<Side extends 'min' | 'max'>(name: BoundedConfig, side: Side): BoundOf<BoundedConfig, Side> {
  return `group.${name.replace('.', `.${side}.`)}` as BoundOf<BoundedConfig, Side>
}

/** Returns the group's override, clamped to the broker's limits, or the broker's value if there is no override. */
export function groupValue(name: BoundedConfig, overrides: Texts | undefined, broker: BrokerConfig): number {
  const text = overrides?.get(name)
  const parsed = text === undefined ? undefined : parseValue(groupOverrides[name], text)
  if (parsed === undefined || parsed.problem !== undefined) return broker[`group.${name}`]
  return Math.min(Math.max(Number(parsed.value), broker[boundOf(name, 'min')]), broker[boundOf(name, 'max')])
}

/** Returns the value of a group config without bounds, or its own default. */
export function ownGroupValue<Name extends keyof typeof ownConfigs>(
  name: Name,
  overrides: Texts | undefined,
): ConfigValues<typeof ownConfigs>[Name] {
  const definition: ConfigDefinition<ConfigType, string> = ownConfigs[name]
  const parsed = parseValue(definition, overrides?.get(name) ?? definition.default)
  if (parsed.problem !== undefined) return ownGroupValue(name, undefined)
  return parsed.value as ConfigValues<typeof ownConfigs>[Name]
}

/** Parses `share.auto.offset.reset`. A number is an age in milliseconds. Returns undefined if the value is invalid. */
export function parseOffsetReset(text: string): 'earliest' | 'latest' | number | undefined {
  if (text === 'earliest' || text === 'latest') return text
  const match = /^by_duration:P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i.exec(text)
  if (match === null) return undefined
  const [, days = '0', hours = '0', minutes = '0', seconds = '0'] = match
  return Math.round((((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000)
}

/** Validates the configs of a group and returns the first error, with Kafka's message. */
export function groupConfigProblem(texts: Texts, broker: BrokerConfig): string | undefined {
  for (const [name, text] of texts) {
    const problem = valueProblem(name, text, broker)
    if (problem !== undefined) return problem
  }
  for (const type of ['consumer', 'share', 'streams'] as const) {
    const [session, interval] = [`${type}.session.timeout.ms`, `${type}.heartbeat.interval.ms`] as const
    if (!texts.has(session) && !texts.has(interval)) continue
    if (groupValue(session, texts, broker) <= groupValue(interval, texts, broker))
      return `${session} must be greater than ${interval}`
  }
  return undefined
}

function valueProblem(name: string, text: string, broker: BrokerConfig): string | undefined {
  if (!isGroupOverride(name)) return `Unknown group config name: ${name}`
  const parsed = parseValue(groupOverrides[name], text)
  if (parsed.problem !== undefined) return invalidValue(name, text, parsed.problem)
  if (name === 'share.auto.offset.reset' && parseOffsetReset(text.trim()) === undefined)
    return invalidValue(name, text, 'Value must be earliest, latest, or a duration such as by_duration:PT1H')
  if (name === 'errors.deadletterqueue.topic.name' && text.trim().startsWith('__'))
    return invalidValue(name, text, 'The name of a dead-letter topic must not start with two underscores')
  if (name === 'streams.num.standby.replicas' && Number(parsed.value) > broker['group.streams.max.standby.replicas'])
    return `${name} must be less than or equal to group.streams.max.standby.replicas`
  if (!isBounded(name)) return undefined
  const [lowest, highest] = [boundOf(name, 'min'), boundOf(name, 'max')]
  if (Number(parsed.value) < broker[lowest]) return `${name} must be greater than or equal to ${lowest}`
  return Number(parsed.value) > broker[highest] ? `${name} must be less than or equal to ${highest}` : undefined
}

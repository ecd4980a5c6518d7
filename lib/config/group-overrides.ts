/**
 * Per-group configs (KIP-848), which override the broker configs of the same name. The broker's `min` and `max` configs
 * define the allowed range: new values are validated against it, and existing values are clamped if the range changes.
 */
import { type ConfigDefinition, define, invalidValue, parseValue } from './define.ts'
import type { BrokerConfig } from './resolve.ts'

type Texts = ReadonlyMap<string, string>

/** All group configs. Share groups and streams groups are not supported. */
export const groupOverrides = {
  'consumer.assignment.interval.ms': define(
    'int',
    '1000',
    'Minimum time between partition assignment updates for the group.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'consumer.heartbeat.interval.ms': define('int', '5000', 'Heartbeat interval for members of the group.', {
    min: 1,
    scope: 'cluster-wide',
  }),
  'consumer.session.timeout.ms': define('int', '45000', 'Time without a heartbeat after which a member is removed.', {
    min: 1,
    scope: 'cluster-wide',
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>

/** The name of a group config. */
export type GroupOverride = keyof typeof groupOverrides

/** Whether this group config exists. */
export function isGroupOverride(name: string): name is GroupOverride {
  return Object.hasOwn(groupOverrides, name)
}

const bounds = {
  'consumer.assignment.interval.ms': [
    'group.consumer.min.assignment.interval.ms',
    'group.consumer.max.assignment.interval.ms',
  ],
  'consumer.heartbeat.interval.ms': [
    'group.consumer.min.heartbeat.interval.ms',
    'group.consumer.max.heartbeat.interval.ms',
  ],
  'consumer.session.timeout.ms': ['group.consumer.min.session.timeout.ms', 'group.consumer.max.session.timeout.ms'],
} as const satisfies Readonly<Record<GroupOverride, readonly [keyof BrokerConfig, keyof BrokerConfig]>>

/** Returns the group's override, clamped to the broker's limits, or the broker's value if there is no override. */
export function groupValue(name: GroupOverride, overrides: Texts | undefined, broker: BrokerConfig): number {
  const text = overrides?.get(name)
  const parsed = text === undefined ? undefined : parseValue(groupOverrides[name], text)
  if (parsed === undefined || parsed.problem !== undefined) return broker[`group.${name}`]
  const [least, most] = bounds[name]
  return Math.min(Math.max(Number(parsed.value), broker[least]), broker[most])
}

/** Validates the configs of a group and returns the first error, with Kafka's message. */
export function groupConfigProblem(texts: Texts, broker: BrokerConfig): string | undefined {
  for (const [name, text] of texts) {
    if (!isGroupOverride(name)) return `Unknown group config name: ${name}`
    const parsed = parseValue(groupOverrides[name], text)
    if (parsed.problem !== undefined) return invalidValue(name, text, parsed.problem)
    const [least, most] = bounds[name]
    const value = Number(parsed.value)
    if (value < broker[least]) return `${name} must be greater than or equal to ${least}`
    if (value > broker[most]) return `${name} must be less than or equal to ${most}`
  }
  const session = groupValue('consumer.session.timeout.ms', texts, broker)
  const interval = groupValue('consumer.heartbeat.interval.ms', texts, broker)
  return session > interval
    ? undefined
    : 'consumer.session.timeout.ms must be greater than consumer.heartbeat.interval.ms'
}

/**
 * The rules for the dead-letter topics of share groups. Brokers write dead letters without checking ACLs, so the prefix
 * and the topic's own opt-in keep the owner of a group from writing to arbitrary topics.
 */
import { topicNameProblem } from '../common/topic-names.ts'
import { invalidValue } from './define.ts'
import { type BrokerLayers, type ConfigTexts, effectiveBrokerConfig, topicConfig } from './effective.ts'
import { ownGroupValue } from './group-overrides.ts'
import type { BrokerConfig } from './resolve.ts'

/** The group config that names the dead-letter topic. */
const deadLetterTopicConfig = 'errors.deadletterqueue.topic.name'
/** The topic config that allows dead letters. */
export const deadLetterOptInConfig = 'errors.deadletterqueue.group.enable'
const prefixConfig = 'errors.deadletterqueue.topic.name.prefix'
const creationConfig = 'errors.deadletterqueue.auto.create.topics.enable'

/** The parts of the cluster metadata that the rules need. */
interface Metadata {
  readonly topicsByName: ReadonlyMap<string, unknown>
  readonly configs: ReadonlyMap<string, ConfigTexts>
}

/** Returns why a topic may not receive dead letters, or undefined if it may. */
export function deadLetterTopicProblem(name: string, metadata: Metadata, broker: BrokerConfig): string | undefined {
  const invalid = topicNameProblem(name)
  if (invalid !== undefined) return invalid
  const prefix = broker[prefixConfig]
  if (!name.startsWith(prefix)) return `The name of a dead-letter topic must start with "${prefix}" (${prefixConfig})`
  if (!metadata.topicsByName.has(name))
    return broker[creationConfig]
      ? undefined
      : `The topic "${name}" does not exist. Create it with the config ${deadLetterOptInConfig}=true`
  if (metadata.configs.get(`topic/${name}`)?.get(deadLetterOptInConfig)?.trim().toLowerCase() === 'true')
    return undefined
  return `The topic "${name}" does not accept dead letters. Allow them with "samsa config set topic ${name} ${deadLetterOptInConfig}=true"`
}

/** Validates the dead-letter topic of a group if the change from `before` to `after` sets it. */
export function newDeadLetterTopicProblem(
  after: ConfigTexts,
  before: ConfigTexts,
  metadata: Metadata,
  layers: BrokerLayers,
): string | undefined {
  const name = ownGroupValue(deadLetterTopicConfig, after)
  if (name === '' || name === ownGroupValue(deadLetterTopicConfig, before)) return undefined
  const isCompacted = topicConfig(metadata.configs.get(`topic/${name}`), layers)['cleanup.policy'].includes('compact')
  const problem =
    deadLetterTopicProblem(name, metadata, effectiveBrokerConfig(layers)) ??
    (isCompacted
      ? `The topic "${name}" needs cleanup.policy=delete, because compaction removes dead letters`
      : undefined)
  return problem && invalidValue(deadLetterTopicConfig, name, problem)
}

/**
 * Whether a topic that is created automatically gets `errors.deadletterqueue.group.enable=true`. It does not matter
 * whose request causes the creation, because any group could have had the broker create the same topic.
 */
export function isCreatedForDeadLetters(name: string, { configs }: Metadata, broker: BrokerConfig): boolean {
  const prefix = broker[prefixConfig]
  if (!broker[creationConfig] || !name.startsWith(prefix)) return false
  if (prefix !== '') return true
  return [...configs].some(
    ([key, own]) => key.startsWith('group/') && ownGroupValue(deadLetterTopicConfig, own) === name,
  )
}

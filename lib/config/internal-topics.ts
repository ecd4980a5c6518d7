/**
 * The internal topics that the cluster creates itself, and the rules for their replication factor:
 *
 * - The target is the broker config for the topic. If that is not set, the target is 3, as in Kafka, or the number of
 *   brokers if there are fewer.
 * - The topic is created only once enough brokers are registered. Until then, clients must retry.
 * - An existing topic with fewer replicas gets more as soon as enough brokers are alive. This happens if an earlier
 *   release created the topic, or if the config or the number of brokers has increased.
 * - A reassignment that changes the replication factor turns this off by setting `samsa.raise.replicas=false`, until an
 *   operator sets it back to true. Replicas are never removed.
 */
import { type BrokerConfig, explicit } from './resolve.ts'
import { minSegmentBytes } from '../common/sizes.ts'

/** The configs that apply to each topic. */
const settings = {
  __consumer_offsets: {
    replicas: 'offsets.topic.replication.factor',
    partitions: 'offsets.topic.num.partitions',
    segmentBytes: 'offsets.topic.segment.bytes',
  },
  __transaction_state: {
    replicas: 'transaction.state.log.replication.factor',
    partitions: 'transaction.state.log.num.partitions',
    segmentBytes: 'transaction.state.log.segment.bytes',
  },
  __share_group_state: {
    replicas: 'share.coordinator.state.topic.replication.factor',
    partitions: 'share.coordinator.state.topic.num.partitions',
    segmentBytes: 'share.coordinator.state.topic.segment.bytes',
  },
} as const

/** A topic that the cluster creates itself. */
export type ManagedTopic = keyof typeof settings

/** The names of all topics that the cluster creates itself. */
export const managedTopics = Object.keys(settings) as readonly ManagedTopic[]

/** Whether the cluster creates this topic itself. */
export function isManagedTopic(name: string): name is ManagedTopic {
  return Object.hasOwn(settings, name)
}

/** Whether the topic is internal: clients may neither write to it nor delete its records. */
export function isInternalTopic(name: string): boolean {
  return isManagedTopic(name)
}

/** The broker config that sets the number of replicas. */
export function replicasSetting(name: ManagedTopic): (typeof settings)[ManagedTopic]['replicas'] {
  return settings[name].replicas
}

/**
 * Returns the target replication factor. `value` is the config's value, and `isSet` is true if it was set explicitly.
 */
export function targetReplicationFactor(value: number, isSet: boolean, brokers: number): number {
  return isSet ? value : Math.max(1, Math.min(value, brokers))
}

/** Returns the target replication factor according to a broker's config. */
export function replicasOf(name: ManagedTopic, config: BrokerConfig, brokers: number): number {
  const setting = replicasSetting(name)
  return targetReplicationFactor(config[setting], config[explicit].has(setting), brokers)
}

/** The partition count and configs of a new topic. */
interface InitialSettings {
  readonly partitions: number
  readonly configs: readonly { readonly name: string; readonly value: string }[]
}

/** Returns the partition count and configs for creating the topic, according to a broker's config. */
export function initialSettings(name: ManagedTopic, config: BrokerConfig): InitialSettings {
  const { partitions, segmentBytes } = settings[name]
  const configs = {
    'cleanup.policy': 'compact',
    // Kafka allows a smaller value in the broker config than in the topic config.
    'segment.bytes': String(Math.max(minSegmentBytes, config[segmentBytes])),
    ...ownConfigs(name, config),
  }
  return {
    partitions: config[partitions],
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  }
}

function ownConfigs(name: ManagedTopic, config: BrokerConfig): Readonly<Record<string, string>> {
  switch (name) {
    case '__consumer_offsets':
      return { 'compression.type': 'producer' }
    case '__transaction_state':
    case '__share_group_state':
      return {
        'compression.type': 'uncompressed',
        'unclean.leader.election.enable': 'false',
        // If there are fewer replicas than the configured minimum, all replicas must be in sync.
        'min.insync.replicas': String(
          config[
            name === '__transaction_state' ? 'transaction.state.log.min.isr' : 'share.coordinator.state.topic.min.isr'
          ],
        ),
      }
  }
}

/** Updates leaders and ISRs when the state of a broker changes, like Kafka's generateLeaderAndIsrUpdates. */
import { type NodeId, partitionKey, type TopicPartition } from '../../common/ids.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { PartitionChangeRecord } from '../metadata/records.ts'
import { type ChangedBroker, leaderRules, type LeaderRules } from './leader-rules.ts'
import { type Cause, hasChanges, type LostReplica, partitionChange, type PartitionTarget } from './partition-change.ts'
import type { Steps } from '../../common/steps.ts'

/** A broker state change. */
export interface BrokerUpdate {
  readonly image: MetadataImage
  readonly config: BrokerConfig
  /** The new state of the broker. */
  readonly changed: ChangedBroker
  readonly cause: Cause
  /** Set if the broker has returned without all its data. */
  readonly isLost?: Pick<LostReplica, 'isWiped'> | undefined
}

/**
 * Returns the changes to the partitions of a broker. A fenced broker leaves every ISR and loses its leaderships. A
 * broker that is shutting down or has a full disk hands over its leaderships where possible. A broker that has returned
 * becomes the leader of its leaderless partitions.
 */
export function* leaderAndIsrUpdates({
  image,
  config,
  changed,
  cause,
  isLost,
}: BrokerUpdate): Steps<PartitionChangeRecord[]> {
  const { id } = changed
  const target: PartitionTarget = isLost === undefined ? {} : { lost: { id, ...isLost } }
  return yield* changes(
    image,
    leaderRules(image, config, changed),
    ({ replicas }) => replicas.includes(id),
    target,
    cause,
  )
}

/**
 * Yields the changes that let a broker lead its single-replica partitions again, after it has restarted with their
 * original data directory. Partitions that it has led from another directory in the meantime are skipped.
 */
export function* returnedReplicas(
  image: MetadataImage,
  config: BrokerConfig,
  id: NodeId,
  returned: readonly TopicPartition[],
): Generator<PartitionChangeRecord> {
  const rules = leaderRules(image, config, { id, state: 'fenced' })
  for (const { topicId, partition: index } of new Map(returned.map((one) => [partitionKey(one), one])).values()) {
    const topic = image.topicsById.get(topicId)
    const partition = topic?.partitions[index]
    if (topic === undefined || partition?.replicas.join() !== String(id)) continue
    if (partition.isr.length + partition.elr.length + partition.lastKnownElr.length > 0) continue
    const unchanged = partitionChange(rules, topic, partition, {}, { reason: 'brokerRegistered', because: id })
    yield rules.hasElr ? { ...unchanged, lastKnownElr: [id] } : { ...unchanged, isr: [id] }
  }
}

/** Returns the leader and ISR updates that the previous controller did not finish. */
export function* unfinishedUpdates(image: MetadataImage, config: BrokerConfig): Steps<PartitionChangeRecord[]> {
  const rules = leaderRules(image, config)
  // A failover waits for this scan, so it skips the partitions that are led and fully in sync on active brokers.
  const mayChange = ({ leader, replicas, isr, lastKnownElr }: PartitionImage): boolean =>
    leader === -1 ||
    rules.isInMaintenance(leader) ||
    isr.length < replicas.length ||
    lastKnownElr.length > 0 ||
    isr.some((id) => rules.brokerState(id) !== 'active')
  return yield* changes(image, rules, mayChange, {}, { reason: undefined })
}

function* changes(
  image: MetadataImage,
  rules: LeaderRules,
  concerns: (partition: PartitionImage) => boolean,
  target: PartitionTarget,
  cause: Cause,
): Steps<PartitionChangeRecord[]> {
  const records: PartitionChangeRecord[] = []
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      if (!concerns(partition)) continue
      const change = partitionChange(rules, topic, partition, target, cause)
      if (hasChanges(change)) records.push(change)
      yield
    }
  }
  return records
}

/**
 * Returns the ISR of a new partition. All replicas are empty, so it includes every replica that may lead. An empty ISR
 * leaves the partition without a leader.
 */
export function initialIsr({ brokerState: stateOf }: LeaderRules, replicas: readonly NodeId[]): readonly NodeId[] {
  const fit = replicas.filter((id) => stateOf(id) === 'active')
  return fit.length > 0 ? fit : replicas.filter((id) => stateOf(id) === 'diskFull')
}

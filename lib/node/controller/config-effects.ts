/**
 * The partition changes that result from config changes. If a lower min.insync.replicas makes the ISR large enough, the
 * high watermark advances again, so the replicas in the ELR may no longer have all acknowledged records, and the ELR
 * must be cleared. Enabling unclean.leader.election.enable may give a partition a leader. A broker that enters
 * maintenance mode hands over its leaderships.
 */
import { maintenanceConfig } from '../../common/maintenance.ts'
import type { MetadataImage, TopicImage } from '../metadata/image.ts'
import type { ConfigRecord, PartitionChangeRecord } from '../metadata/records.ts'
import { replay } from '../metadata/replay.ts'
import type { DecisionInputs } from './decision.ts'
import { rulesWithVerdicts } from './leader-rules.ts'
import { hasChanges, partitionChange } from './partition-change.ts'
import type { Steps } from '../../common/steps.ts'

/**
 * The partition changes to write before and after the config records. This order remains safe no matter how the records
 * are split across log entries.
 */
export interface ConfigEffects {
  readonly before: readonly PartitionChangeRecord[]
  readonly after: readonly PartitionChangeRecord[]
}

const concerned: ReadonlySet<string> = new Set([
  'min.insync.replicas',
  'unclean.leader.election.enable',
  maintenanceConfig,
])

/** Returns the partition changes that result from `configs`. */
export function* partitionChangesForConfigs(
  image: MetadataImage,
  configs: readonly ConfigRecord[],
  inputs: DecisionInputs,
): Steps<ConfigEffects> {
  const effective = configs.filter(({ name }) => concerned.has(name))
  const [before, after]: [PartitionChangeRecord[], PartitionChangeRecord[]] = [[], []]
  if (effective.length === 0) return { before, after }
  const rules = rulesWithVerdicts(replay(image, [{ epoch: image.epoch, records: effective }]).image, inputs)
  for (const topic of topicsOf(image, effective)) {
    for (const partition of topic.partitions) {
      // Without a leader nothing is acknowledged, so the ELR stays valid regardless of the config.
      const hasLeader = partition.leader !== -1
      const mustHandOver = rules.isInMaintenance(partition.leader)
      if (hasLeader && partition.elr.length === 0 && !mustHandOver) continue
      // Earlier releases cannot read a new reason, so `because` distinguishes maintenance mode from other configs.
      const cause = { reason: 'configChanged', ...(mustHandOver ? { because: partition.leader } : {}) } as const
      const change = partitionChange(rules, topic, partition, {}, cause)
      if (hasChanges(change)) (hasLeader ? before : after).push(change)
      yield
    }
  }
  return { before, after }
}

function topicsOf(image: MetadataImage, configs: readonly ConfigRecord[]): Iterable<TopicImage> {
  if (configs.some(({ resourceType }) => resourceType === 'broker')) return image.topicsById.values()
  const names = new Set(configs.map(({ resourceName }) => resourceName))
  return [...names].flatMap((name) => image.topicsByName.get(name) ?? [])
}

/**
 * Moves leadership back to the preferred (first) replicas, for example after a broker restart. A broker is out of
 * balance if other brokers lead more than `leader.imbalance.per.broker.percentage` of the partitions that it should
 * lead.
 */
import type { NodeId } from '../../common/ids.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { PartitionChangeRecord } from '../metadata/records.ts'
import { hasComplaint } from './broker-verdicts.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import { leaderRules } from './leader-rules.ts'
import { partitionChange } from './partition-change.ts'
import type { ControllerResponses } from './requests.ts'
import type { Steps } from '../../common/steps.ts'

/** The maximum number of elections per round, as in Kafka. Each election forces clients to look up the new leader. */
export const maxElections = 1000

/** Elects the preferred replicas of imbalanced brokers, provided that those replicas are active and in sync. */
export function* balanceLeaders(
  image: MetadataImage,
  { config, verdictsOf, demoted = [], isCorrupt }: DecisionInputs,
): Steps<Decision<ControllerResponses['balanceLeaders']>> {
  const records: PartitionChangeRecord[] = []
  const allowed = config['leader.imbalance.per.broker.percentage'] / 100
  const shares = sharesOf(image)
  const rules = leaderRules(image, config)
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      const first = preferred(partition)
      const share = shares.get(first)
      if (
        share === undefined ||
        partition.leader === first ||
        partition.leader === -1 ||
        share.elsewhere <= allowed * share.total
      )
        continue
      if (!partition.isr.includes(first) || rules.brokerState(first) !== 'active') continue
      if (rules.isInMaintenance(first) || demoted.includes(first) || hasComplaint(verdictsOf?.(first), partition.isr))
        continue
      if (isCorrupt?.(first, topic.topicId, partition.partition) === true) continue
      if (records.length === maxElections) return { records, atomic: false, response: {} }
      records.push(partitionChange(rules, topic, partition, { leader: first }, { reason: 'balancing', because: first }))
      yield
    }
  }
  return { records, atomic: false, response: {} }
}

const preferred = ({ replicas }: PartitionImage): NodeId => replicas[0] ?? -1

interface Share {
  /**
   * `total` counts the partitions that prefer this broker as leader. `elsewhere` counts how many of them it does not
   * lead.
   */
  total: number
  elsewhere: number
}

function sharesOf(image: MetadataImage): ReadonlyMap<NodeId, Share> {
  const shares = new Map<NodeId, Share>()
  for (const { partitions } of image.topicsById.values()) {
    for (const partition of partitions) {
      const first = preferred(partition)
      const share = shares.get(first) ?? { total: 0, elsewhere: 0 }
      share.total++
      if (partition.leader !== first) share.elsewhere++
      shares.set(first, share)
    }
  }
  return shares
}

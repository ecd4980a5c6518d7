/**
 * Elects the replica with the best log for partitions that have no replica known to be complete. The controller waits
 * for the logs of all replicas, because any of them may have the most records. It waits for the live replicas only if
 * the last leader is back with its own disk, or if the topic allows unclean elections.
 */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { canLead } from './broker-state.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import { leaderRules, type LeaderRules } from './leader-rules.ts'
import { rankByLog } from './log-comparison.ts'
import type { PartitionReports } from './log-reports.ts'
import { partitionChange, type PartitionTarget } from './partition-change.ts'

/** How long replicas that are down get to return, if the last leader is back. Nodes rarely start at the same moment. */
const absentReplicaWaitMs: Millis = 5000
/** How long a live replica gets to report its log. Brokers of earlier releases never do. */
const reportWaitMs: Millis = 5000

/** Elects leaders wherever enough logs are known. */
export function electBestReplicas(image: MetadataImage, { config, reportsOf }: DecisionInputs): Decision<object> {
  const rules = leaderRules(image, config)
  const records: MetadataRecord[] = []
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      if (!needsComparison(rules, topic.name, partition)) continue
      const reports = reportsOf(image, { topicId: topic.topicId, partition: partition.partition })
      const best = bestReplica(image, rules, topic, partition, reports)
      if (best !== undefined)
        records.push(partitionChange(rules, topic, partition, { best }, { reason: 'logsCompared', because: best.id }))
    }
  }
  return { records, atomic: false, response: {} }
}

/** Whether any partition is waiting for a comparison of logs. */
export function isComparisonPending(image: MetadataImage, config: DecisionInputs['config']): boolean {
  const rules = leaderRules(image, config)
  for (const { name, partitions } of image.topicsById.values())
    if (partitions.some((partition) => needsComparison(rules, name, partition))) return true
  return false
}

/** Whether a partition without a leader has several live replicas, of which one has not reported its log yet. */
export function areReportsMissing(
  image: MetadataImage,
  { config, reportsOf }: Omit<DecisionInputs, 'random' | 'session'>,
): boolean {
  const rules = leaderRules(image, config)
  for (const { topicId, partitions } of image.topicsById.values()) {
    for (const partition of partitions) {
      const live = partition.leader === -1 ? liveReplicas(rules, partition) : []
      if (live.length < 2) continue
      const { logOf, waitedMs } = reportsOf(image, { topicId, partition: partition.partition })
      if (waitedMs < reportWaitMs && live.some((id) => logOf(id) === undefined)) return true
    }
  }
  return false
}

/** The live replicas of a partition, the one with the best log first. The last leader wins among equal logs. */
export function rankLiveReplicas(
  rules: LeaderRules,
  partition: PartitionImage,
  { logOf }: PartitionReports,
): readonly NodeId[] {
  const { lastKnownElr, addingReplicas } = partition
  const order = (id: NodeId): number => (lastKnownElr.includes(id) ? 0 : addingReplicas.includes(id) ? 2 : 1)
  const live = [...liveReplicas(rules, partition)].sort((a, b) => order(a) - order(b))
  return rankByLog(live.map((id) => ({ id, log: logOf(id) })))
}

/** The replicas that are able to lead. */
function liveReplicas(rules: LeaderRules, { replicas }: PartitionImage): readonly NodeId[] {
  return replicas.filter((id) => canLead(rules.brokerState(id)))
}

function needsComparison(rules: LeaderRules, topic: string, partition: PartitionImage): boolean {
  const { leader, isr, elr, replicas } = partition
  // An only replica that has lost its disk waits for an operator, who may still have that disk.
  if (leader !== -1 || replicas.length === 1 || liveReplicas(rules, partition).length === 0) return false
  return isr.length + elr.length === 0 || rules.isUnclean(topic)
}

function bestReplica(
  image: MetadataImage,
  rules: LeaderRules,
  { name }: TopicImage,
  partition: PartitionImage,
  reports: PartitionReports,
): PartitionTarget['best'] {
  const { replicas, isr, elr, lastKnownElr, addingReplicas } = partition
  const { waitedMs, logOf } = reports
  const live = rankLiveReplicas(rules, partition, reports)
  if (live.length > 1 && live.some((id) => logOf(id) === undefined) && waitedMs < reportWaitMs) return undefined
  // A replica that is being added may be empty, so it leads without an operator only in a comparison with the others.
  const [id] = live
  if (id === undefined || live.every((replica) => addingReplicas.includes(replica))) return undefined
  const hasAll = replicas.every((replica) => live.includes(replica) || !image.brokers.has(replica))
  const hasLastLeader = lastKnownElr.some((replica) => live.includes(replica)) && waitedMs >= absentReplicaWaitMs
  if (isr.length + elr.length === 0 && (hasAll || hasLastLeader)) return { id, election: 'lastKnown' }
  return rules.isUnclean(name) ? { id, election: 'unclean' } : undefined
}

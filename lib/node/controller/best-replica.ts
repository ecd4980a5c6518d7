/**
 * Elects the replica with the best log when no replica of a partition is known to be complete. The controller
 * normally waits for log reports from all replicas, because any replica may have the most records. It limits the
 * comparison to the live replicas only if the last leader has returned with its original disk, or if the topic allows
 * unclean elections.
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
import type { Steps } from '../../common/steps.ts'

/** How long to wait for offline replicas after the last leader has returned. Nodes rarely start at the same moment. */
const absentReplicaWaitMs: Millis = 5000
/** How long to wait for a live replica to report its log. Brokers of earlier releases never send a report. */
const reportWaitMs: Millis = 5000

/** Elects a leader for each partition for which enough replicas have reported their logs. */
export function* electBestReplicas(
  image: MetadataImage,
  { config, reportsOf }: DecisionInputs,
): Steps<Decision<object>> {
  const rules = leaderRules(image, config)
  const records: MetadataRecord[] = []
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      if (!needsComparison(rules, topic.name, partition)) continue
      const reports = reportsOf(image, { topicId: topic.topicId, partition: partition.partition })
      const best = bestReplica(image, rules, topic, partition, reports)
      if (best !== undefined)
        records.push(partitionChange(rules, topic, partition, { best }, { reason: 'logsCompared', because: best.id }))
      yield
    }
  }
  return { records, atomic: false, response: {} }
}

/** Whether any partition is waiting for a log comparison. */
export function isComparisonPending(image: MetadataImage, config: DecisionInputs['config']): boolean {
  const rules = leaderRules(image, config)
  for (const { name, partitions } of image.topicsById.values())
    if (partitions.some((partition) => needsComparison(rules, name, partition))) return true
  return false
}

/** Whether any leaderless partition with several live replicas is still waiting for the log report of one of them. */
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

/** Returns the live replicas of a partition, sorted by their logs, best first. The last leader wins a tie. */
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
  // If the only replica of a partition has lost its disk, wait for an operator, who may be able to restore the disk.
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
  // A replica that is being added may be empty, so it is elected automatically only if its log was compared with an
  // original replica's log.
  const [id] = live
  if (id === undefined || live.every((replica) => addingReplicas.includes(replica))) return undefined
  const hasAll = replicas.every((replica) => live.includes(replica) || !image.brokers.has(replica))
  const hasLastLeader = lastKnownElr.some((replica) => live.includes(replica)) && waitedMs >= absentReplicaWaitMs
  if (isr.length + elr.length === 0 && (hasAll || hasLastLeader)) return { id, election: 'lastKnown' }
  return rules.isUnclean(name) ? { id, election: 'unclean' } : undefined
}

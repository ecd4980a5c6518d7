/** Combines the diagnosis of a group's application with the cluster's. It does no I/O and reads no clock. */
import type { Problem } from '../../common/health/problem.ts'
import type { Millis, Timestamp } from '../../common/ids.ts'
import type { GroupLag, PartitionLag } from '../admin/lag.ts'
import { partitionKey } from '../topic-partition.ts'
import type { ClusterEvidence } from './cluster-observer.ts'
import {
  type ClusterVerdict,
  clusterVerdicts,
  currentMs,
  hasUnread,
  nodeProblemVerdicts,
  withClusterVerdicts,
} from './cluster-rules.ts'
import { progressOf } from './commit-rhythm.ts'
import { diagnoseGroup, findingOf, mostSevereFirst } from './diagnose-group.ts'
import type { Finding } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { denialVerdict, deniesGroup, refusalVerdict } from './rules/waiting.ts'
import { diagnoseShareGroup } from './share-group.ts'

/** All observations about a group. */
export interface ObservedGroup {
  readonly at: Timestamp
  readonly lag: GroupLag
  readonly known: ClusterEvidence
  /** The last snapshot. It is undefined for a share group, which is not watched. */
  readonly evidence: GroupEvidence | undefined
}

/** A fetch that was already waiting when its client was denied can end this much later. */
const pendingFetchMs: Millis = 5000

/** Returns the findings, most important first. `problems` are those that `samsa status` reports. */
export function findingsOf(observed: ObservedGroup, problems: readonly Problem[]): readonly Finding[] {
  const { lag, known, evidence } = observed
  const { groupId } = lag.group
  const own = evidence === undefined ? diagnoseShareGroup(lag) : diagnoseGroup(evidence).findings
  const denial = evidence === undefined ? deniedWorkers(observed) : undefined
  const verdicts = [
    ...clusterVerdicts(groupId, known, lag, idleMsOf(observed)),
    ...(denial === undefined ? [] : [denial]),
  ]
  const isHealthy = [...verdicts, ...own].every(({ health }) => health === 'healthy')
  const ofNodes = isHealthy ? [] : nodeProblemVerdicts(groupId, known, problems)
  const all = [...withClusterVerdicts(own, [...verdicts, ...ofNodes])]
  if (!isHealthy && all.every(({ cause }) => cause !== 'not allowed')) all.push(...otherDenial(observed))
  const isTroubled = all.some(({ health }) => health === 'unhealthy')
  return all.filter(({ cause }) => !isTroubled || cause !== 'none').sort(mostSevereFirst)
}

/** Returns whether the cluster blocks all partitions of the group, so that watching it would reveal nothing more. */
export function isBlockedByCluster(observed: ObservedGroup): boolean {
  const { lag, known } = observed
  return clusterVerdicts(lag.group.groupId, known, lag, idleMsOf(observed)).some(({ health, explains = [] }) => {
    if (health !== 'unhealthy') return false
    if (explains === 'all') return true
    const explained = new Set(explains.map(partitionKey))
    return explained.size > 0 && lag.partitions.every((partition) => explained.has(partitionKey(partition)))
  })
}

/**
 * Adds the partitions that only a snapshot has. The lag omits a partition without a member and without a committed
 * offset, so it has none at all between the restarts of a consumer that fails before its first commit.
 */
export function withPartitionsOf(evidence: GroupEvidence, lag: GroupLag): GroupLag {
  const listed = new Set(lag.partitions.map(partitionKey))
  const others = evidence.partitions
    .filter((partition) => partition.committed === null && !listed.has(partitionKey(partition)))
    .map(({ topic, partition, start, end }): PartitionLag => {
      return { topic, partition, start, end, committed: null, lag: null, member: undefined }
    })
  return { ...lag, partitions: [...lag.partitions, ...others] }
}

/** Returns the time since the group was last seen to make progress. */
function idleMsOf({ lag, evidence }: ObservedGroup): Millis {
  if (evidence !== undefined)
    return (
      evidence.at -
      progressOf(evidence).reduce((latest, { movedAt = -Infinity }) => Math.max(latest, movedAt), -Infinity)
    )
  // Leaders remember an accepted record for minutes, so a worker must also hold records or still fetch them.
  return lag.partitions.reduce(
    (least, { activity }) =>
      !activity || activity.slowestAcceptedMs < 0
        ? least
        : Math.min(least, activity.inProgress > 0 ? 0 : activity.fetchedAgoMs),
    Infinity,
  )
}

/** Returns the verdict for a share group that an ACL has just denied, and that has not fetched records since. */
function deniedWorkers({ at, lag, known }: ObservedGroup): ClusterVerdict | undefined {
  const topics = new Set(lag.partitions.map(({ topic }) => topic))
  const refusal = known.clients?.refusals.find(
    (denial) => at - denial.at < currentMs && deniesGroup(denial, lag.group, topics),
  )
  if (refusal === undefined) return undefined
  const affected = lag.partitions.filter(
    ({ topic }) => refusal.resourceType !== 'topic' || topic === refusal.resourceName,
  )
  // Another user's denials may repeat forever, so without the users it is enough that the workers still fetch.
  const since = Math.min(refusal.at + pendingFetchMs, known.clients?.lacksUsers ? at - pendingFetchMs : Infinity)
  const hasRecovered = affected.some(
    ({ activity }) => activity && activity.fetchedAgoMs >= 0 && at - activity.fetchedAgoMs > since,
  )
  const verdict = hasRecovered ? undefined : refusalVerdict(`A client of ${lag.group.groupId}`, at, refusal)
  return verdict && { ...verdict, explains: affected }
}

/** Returns the finding for a denied write or transaction, which can stop an application that also consumes. */
function otherDenial(observed: ObservedGroup): readonly Finding[] {
  const { at, lag, known } = observed
  if (idleMsOf(observed) <= currentMs || !lag.partitions.some(hasUnread)) return []
  const denial = known.clients?.refusals.find((one) => at - one.at < currentMs && one.resourceType !== 'group')
  const verdict = denial && denialVerdict(`A client that may belong to ${lag.group.groupId}`, at, denial)
  return verdict === undefined ? [] : [findingOf({ ...verdict, health: 'uncertain' })]
}

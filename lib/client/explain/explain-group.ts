/** Diagnoses why a consumer group is stuck, on any Kafka cluster, by watching it until the evidence is conclusive. */
import type { Millis } from '../../common/ids.ts'
import { delay } from '../../io/delay.ts'
import { type GroupLag, groupLag } from '../admin/lag.ts'
import { unreadPositions, UnreadTimes } from '../admin/unread-times.ts'
import { Cluster } from '../cluster.ts'
import { isTransient, ResponseError } from '../errors.ts'
import { type ClusterEvidence, observeCluster, problemsOfNodes } from './cluster-observer.ts'
import { clusterVerdicts, nodeProblemVerdicts, withClusterVerdicts } from './cluster-rules.ts'
import { progressOf } from './commit-rhythm.ts'
import { diagnoseGroup, findingOf } from './diagnose-group.ts'
import type { Finding } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { GroupObserver } from './group-observer.ts'
import { nextProgress, rateFindings, rateGroup, type Rating } from './group-status.ts'
import { deniesGroup, refusalVerdict } from './rules/waiting.ts'
import { diagnoseShareGroup } from './share-group.ts'

/** The longest time for which a group is watched. It exceeds the commit interval of Kafka Streams, 30 seconds. */
export const maxWatchMs: Millis = 40_000
const snapshotIntervalMs: Millis = 3000
const recentDenialMs: Millis = 30_000

/**
 * Returns the findings for a group, most important first. If the first snapshot is not conclusive, calls `onWatch` and
 * watches the group. Throws ResponseError, such as GROUP_ID_NOT_FOUND, and ClientError.
 */
export async function explainGroup(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
  onWatch: () => void = () => undefined,
): Promise<readonly Finding[]> {
  let lag: GroupLag
  try {
    lag = await groupLag(cluster, groupId, timeoutMs)
  } catch (error) {
    return explainUndescribedGroup(cluster, groupId, error)
  }
  let known = await observeCluster(cluster, groupId, lag)
  let findings: readonly Finding[]
  let idleMs = Infinity
  if (lag.group.type === 'share') {
    findings = [...deniedMembers(cluster, lag, known), ...diagnoseShareGroup(lag)]
    if (lag.partitions.some(({ activity }) => (activity?.slowestAcceptedMs ?? -1) >= 0)) idleMs = 0
  } else {
    // Watching cannot change a cause that the cluster already knows.
    const current = lag
    const isBlocked = (evidence: GroupEvidence): boolean =>
      clusterVerdicts(groupId, known, current, idleMsOf(evidence)).some(
        ({ health, explains }) => health === 'unhealthy' && explains === 'all',
      )
    const evidence = await watchGroup(cluster, groupId, timeoutMs, onWatch, isBlocked)
    if (evidence.at > evidence.watchedSince) {
      lag = await groupLag(cluster, groupId, timeoutMs)
      known = await observeCluster(cluster, groupId, lag)
    }
    findings = diagnoseGroup(evidence).findings
    idleMs = idleMsOf(evidence)
  }
  const verdicts = clusterVerdicts(groupId, known, lag, idleMs)
  const isHealthy = [...verdicts, ...findings].every(({ health }) => health === 'healthy')
  const problems = isHealthy ? [] : await problemsOfNodes(cluster, known)
  const all = withClusterVerdicts(findings, [...verdicts, ...nodeProblemVerdicts(groupId, problems)])
  return all.some(({ health }) => health === 'unhealthy') ? all.filter(({ cause }) => cause !== 'none') : all
}

/** Returns the time since a committed offset of the group last advanced. */
function idleMsOf(evidence: GroupEvidence): Millis {
  return (
    evidence.at - progressOf(evidence).reduce((latest, { movedAt = -Infinity }) => Math.max(latest, movedAt), -Infinity)
  )
}

/** Returns the finding for a share group whose members an ACL has just denied. */
function deniedMembers(cluster: Cluster, lag: GroupLag, { clients }: ClusterEvidence): readonly Finding[] {
  const { groupId } = lag.group
  const topics = new Set(lag.partitions.map(({ topic }) => topic))
  const now = cluster.deps.clock.now()
  const refusal = clients?.refusals.find((one) => now - one.at < recentDenialMs && deniesGroup(one, lag.group, topics))
  const verdict = refusalVerdict(`A client of ${groupId}`, now, refusal)
  return verdict === undefined ? [] : [findingOf(verdict)]
}

/** Like `explainGroup`, but also returns the status of the group. */
export async function assessGroup(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
  onWatch?: () => void,
): Promise<Rating & { readonly findings: readonly Finding[] }> {
  const findings = await explainGroup(cluster, groupId, timeoutMs, onWatch)
  // A group whose clients are denied access may not exist, and then has no lag to read.
  const problem = rateFindings(findings)
  if (problem !== undefined) return { ...problem, findings }
  const lag = await groupLag(cluster, groupId, timeoutMs)
  const times = new UnreadTimes(() => new Cluster(cluster.options, cluster.deps))
  await times.find(unreadPositions(lag.partitions))
  const now = cluster.deps.clock.now()
  const rating = rateGroup(lag, nextProgress(undefined, lag, now), times.lagMsOf(lag.partitions, now), now, findings)
  return { ...rating, findings }
}

/** Takes snapshots of a group until its diagnosis is final or `maxWatchMs` has passed, and returns the last one. */
export async function watchGroup(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
  onWatch: () => void,
  isExplained: (evidence: GroupEvidence) => boolean = () => false,
): Promise<GroupEvidence> {
  const { clock } = cluster.deps
  const observer = new GroupObserver(cluster, groupId, timeoutMs)
  const deadline = clock.monotonic() + maxWatchMs
  for (let snapshots = 1; ; snapshots++) {
    const evidence = await observer.snapshot()
    const remainingMs = deadline - clock.monotonic()
    if (remainingMs <= 0 || !diagnoseGroup(evidence).isProvisional || isExplained(evidence)) return evidence
    if (snapshots === 1) onWatch()
    await delay(clock, Math.min(snapshotIntervalMs, remainingMs))
  }
}

/** Explains a group whose clients are rejected, or whose coordinator is down. Rethrows `error` in any other case. */
async function explainUndescribedGroup(cluster: Cluster, groupId: string, error: unknown): Promise<readonly Finding[]> {
  const isMissing = error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND'
  if (!isMissing && !isTransient(error)) throw error
  const known = await observeCluster(cluster, groupId, undefined)
  const denial = refusalVerdict(
    `${groupId} does not exist, and a client`,
    cluster.deps.clock.now(),
    known.clients?.refusals[0],
  )
  const verdicts = [
    ...(isMissing && denial !== undefined ? [denial] : []),
    ...clusterVerdicts(groupId, known, undefined, Infinity),
  ]
  // A name that is merely misspelled must stay an error.
  const relevant = verdicts.filter(({ cause }) => (cause === 'coordinator unavailable') !== isMissing)
  if (relevant.length === 0) throw error
  return relevant.map(findingOf)
}

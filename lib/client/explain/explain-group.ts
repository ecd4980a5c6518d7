/** Diagnoses why a consumer group is stuck, on any Kafka cluster, by watching it until the evidence is conclusive. */
import type { Millis } from '../../common/ids.ts'
import { delay } from '../../io/delay.ts'
import { denialsBeforeJoin } from '../admin/clients.ts'
import { type GroupLag, groupLag } from '../admin/lag.ts'
import { unreadPositions, UnreadTimes } from '../admin/unread-times.ts'
import { Cluster } from '../cluster.ts'
import { isTransient, ResponseError } from '../errors.ts'
import type { DeniedRequest } from './client-activity.ts'
import { clusterProblems, observeCluster } from './cluster-observer.ts'
import { clusterVerdicts } from './cluster-rules.ts'
import { diagnoseGroup, findingOf } from './diagnose-group.ts'
import type { Finding } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { GroupObserver } from './group-observer.ts'
import { nextProgress, rateFindings, rateGroup, type Rating } from './group-status.ts'
import { findingsOf, isBlockedByCluster, type ObservedGroup, withPartitionsOf } from './observed-group.ts'
import { optional } from './partition-observer.ts'
import { refusalVerdict } from './rules/waiting.ts'

/** The longest time for which a group is watched. It exceeds the commit interval of Kafka Streams, 30 seconds. */
export const maxWatchMs: Millis = 40_000
const snapshotIntervalMs: Millis = 3000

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
  const observe = async (current: GroupLag, evidence?: GroupEvidence): Promise<ObservedGroup> => {
    const whole = evidence === undefined ? current : withPartitionsOf(evidence, current)
    const known = await observeCluster(cluster, groupId, whole)
    return { at: cluster.deps.clock.now(), lag: whole, known, evidence }
  }
  let observed: ObservedGroup | undefined
  let evidence: GroupEvidence | undefined
  if (lag.group.type !== 'share') {
    const isBlocked = async (snapshot: GroupEvidence): Promise<boolean> => {
      observed ??= await observe(lag, snapshot)
      return isBlockedByCluster({ ...observed, evidence: snapshot })
    }
    evidence = await watchGroup(cluster, groupId, timeoutMs, onWatch, isBlocked)
    if (evidence.at > evidence.watchedSince)
      observed = await observe(await groupLag(cluster, groupId, timeoutMs), evidence)
  }
  observed ??= await observe(lag, evidence)
  // The health of the whole cluster is expensive to collect, and a healthy group does not need it.
  const findings = findingsOf(observed, [])
  return findings.every(({ health }) => health === 'healthy')
    ? findings
    : findingsOf(observed, await clusterProblems(cluster))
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
  isExplained?: (evidence: GroupEvidence) => Promise<boolean>,
): Promise<GroupEvidence> {
  const { clock } = cluster.deps
  const observer = new GroupObserver(cluster, groupId, timeoutMs)
  const deadline = clock.monotonic() + maxWatchMs
  for (let snapshots = 1; ; snapshots++) {
    const evidence = await observer.snapshot()
    const remainingMs = deadline - clock.monotonic()
    if (remainingMs <= 0 || !diagnoseGroup(evidence).isProvisional || (await isExplained?.(evidence)) === true)
      return evidence
    if (snapshots === 1) onWatch()
    await delay(clock, Math.min(snapshotIntervalMs, remainingMs))
  }
}

/** Explains a group whose clients are rejected, or whose coordinator is down. Rethrows `error` in any other case. */
async function explainUndescribedGroup(cluster: Cluster, groupId: string, error: unknown): Promise<readonly Finding[]> {
  const isMissing = error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND'
  if (!isMissing && !isTransient(error)) throw error
  const known = await observeCluster(cluster, groupId, undefined)
  const ofCluster = clusterVerdicts(groupId, known, undefined, Infinity)
  // A denied topic is linked to the group only by its client, so a rejection that names the group takes precedence.
  const isRejected = ofCluster.some(({ cause }) => cause === 'requests rejected')
  const refusal = isMissing
    ? (known.clients?.refusals[0] ?? (isRejected ? undefined : await deniedTopic(cluster, groupId)))
    : undefined
  const denial = refusalVerdict(`${groupId} does not exist, and a client`, cluster.deps.clock.now(), refusal)
  const verdicts = [...(denial === undefined ? [] : [denial]), ...ofCluster]
  // A name that is merely misspelled must stay an error.
  const relevant = verdicts.filter(({ cause }) => (cause === 'coordinator unavailable') !== isMissing)
  if (relevant.length === 0) throw error
  return relevant.map(findingOf)
}

/** Returns the latest denial that has kept a consumer from joining the group. */
async function deniedTopic(cluster: Cluster, groupId: string): Promise<DeniedRequest | undefined> {
  const [denial] = (await optional(denialsBeforeJoin(cluster, groupId))) ?? []
  if (denial === undefined) return undefined
  return { ...denial, clientHost: denial.host, operation: denial.detail, at: cluster.deps.clock.now() - denial.agoMs }
}

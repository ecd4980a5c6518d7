/** Diagnoses why a consumer group is stuck, on any Kafka cluster, by watching it until the evidence is conclusive. */
import type { Millis } from '../../common/ids.ts'
import { delay } from '../../io/delay.ts'
import { describeGroup } from '../admin/groups.ts'
import { groupLag } from '../admin/lag.ts'
import { unreadPositions, UnreadTimes } from '../admin/unread-times.ts'
import { Cluster } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import { clientActivity } from './client-activity.ts'
import { diagnoseGroup, findingOf } from './diagnose-group.ts'
import type { Finding } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { GroupObserver } from './group-observer.ts'
import { nextProgress, rateFindings, rateGroup, type Rating } from './group-status.ts'
import { refusalVerdict } from './rules/waiting.ts'
import { diagnoseShareGroup } from './share-group.ts'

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
  try {
    const group = await describeGroup(cluster, groupId, timeoutMs)
    if (group.type === 'share') return diagnoseShareGroup(await groupLag(cluster, groupId, timeoutMs))
    return diagnoseGroup(await watchGroup(cluster, groupId, timeoutMs, onWatch)).findings
  } catch (error) {
    return [await explainMissingGroup(cluster, groupId, error)]
  }
}

/** Like `explainGroup`, but also returns the status of the group. */
export async function assessGroup(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
  onWatch?: () => void,
): Promise<Rating & { readonly findings: readonly Finding[] }> {
  const diagnosis = await explainGroup(cluster, groupId, timeoutMs, onWatch)
  // A group whose clients are denied access may not exist, and then has no lag to read.
  const problem = rateFindings(diagnosis)
  if (problem !== undefined) return { ...problem, findings: diagnosis }
  const lag = await groupLag(cluster, groupId, timeoutMs)
  // `rateGroup` rates a share group from `lag`, so derive the findings from `lag` too, or the two could disagree.
  const findings = lag.group.type === 'share' ? diagnoseShareGroup(lag) : diagnosis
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
): Promise<GroupEvidence> {
  const { clock } = cluster.deps
  const observer = new GroupObserver(cluster, groupId, timeoutMs)
  const deadline = clock.monotonic() + maxWatchMs
  for (let snapshots = 1; ; snapshots++) {
    const evidence = await observer.snapshot()
    const remainingMs = deadline - clock.monotonic()
    if (remainingMs <= 0 || !diagnoseGroup(evidence).isProvisional) return evidence
    if (snapshots === 1) onWatch()
    await delay(clock, Math.min(snapshotIntervalMs, remainingMs))
  }
}

/** Explains a group that does not exist because ACLs denied its clients. Rethrows `error` in any other case. */
async function explainMissingGroup(cluster: Cluster, groupId: string, error: unknown): Promise<Finding> {
  const isMissing = error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND'
  const clients = isMissing ? await clientActivity(cluster, groupId, undefined) : undefined
  const who = `${groupId} does not exist, and a client`
  const verdict = refusalVerdict(who, cluster.deps.clock.now(), clients?.refusals[0])
  if (verdict === undefined) throw error
  return findingOf(verdict)
}

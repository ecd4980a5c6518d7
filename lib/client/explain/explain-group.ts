/** Diagnoses why a consumer group is stuck, on any Kafka cluster, by gathering evidence and applying rules to it. */
import type { Millis } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import { committedOffsets } from '../admin/group-offsets.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { partitionKey } from '../topic-partition.ts'
import { clientActivity } from './client-activity.ts'
import { type Finding, formatPartitions, type Stalled, stalledPartitions } from './finding.ts'
import { gatherEvidence, type GroupEvidence } from './group-evidence.ts'
import { rules, symptoms } from './rules/all.ts'
import type { Case } from './rules/rule.ts'
import { startedAtEndHint } from './rules/start.ts'
import { refusalFinding } from './rules/waiting.ts'

/** How long to watch a group for commits. It exceeds the default auto-commit interval of 5 seconds. */
export const watchMs: Millis = 6000

/**
 * Returns the findings for a group, most important first, or a single finding with cause `none`. If the group appears
 * to be stuck, calls `onWatch` and then watches it for a few seconds to confirm. Throws ResponseError, such as
 * GROUP_ID_NOT_FOUND, and ClientError.
 */
export async function explainGroup(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
  onWatch: () => void = () => undefined,
): Promise<readonly Finding[]> {
  let evidence: GroupEvidence
  try {
    evidence = await gatherEvidence(cluster, groupId, timeoutMs)
  } catch (error) {
    return [await explainMissingGroup(cluster, groupId, error)]
  }
  const stalled = stalledPartitions(evidence)
  if (stalled.length === 0 || evidence.group.members.length === 0 || evidence.areOffsetsHeld)
    return findingsOf(evidence, stalled)
  onWatch()
  await new Promise<void>((resolve) => void cluster.deps.clock.after(watchMs, resolve))
  const now = await committedOffsets(new GroupCoordinator(cluster, groupId), timeoutMs)
  const offsets = new Map(now.map((commit) => [partitionKey(commit), commit.offset]))
  const stillStalled = stalled.filter(
    ({ partition }) => (offsets.get(partitionKey(partition)) ?? null) === partition.committed,
  )
  return findingsOf(evidence, stillStalled)
}

/** Explains a group that does not exist because ACLs denied its clients. Rethrows `error` in any other case. */
async function explainMissingGroup(cluster: Cluster, groupId: string, error: unknown): Promise<Finding> {
  const isMissing = error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND'
  const clients = isMissing ? await clientActivity(cluster, groupId, undefined) : undefined
  const who = `${groupId} does not exist, and a client`
  const finding = refusalFinding(who, cluster.deps.clock.now(), clients?.refusals[0])
  if (finding === undefined) throw error
  return finding
}

/** Applies the rules in order. Each rule sees only the stalled partitions that earlier rules have not explained. */
export function findingsOf(evidence: GroupEvidence, stalled: readonly Stalled[]): readonly Finding[] {
  const findings: Finding[] = []
  const explained = new Set<string>()
  for (const rule of rules) {
    const unexplained = stalled.filter(({ partition }) => !explained.has(partitionKey(partition)))
    const group: Case = { ...evidence, name: evidence.group.groupId, stalled: unexplained, explained }
    const finding = rule(group)
    if (finding === undefined || (findings.length > 0 && symptoms.has(finding.cause))) continue
    findings.push(finding)
    for (const partition of finding.partitions) explained.add(partitionKey(partition))
  }
  return findings.length > 0 ? findings : [nothingFound(evidence, stalled)]
}

function nothingFound(evidence: GroupEvidence, stalled: readonly Stalled[]): Finding {
  const { group, partitions } = evidence
  const { groupId } = group
  const none = { cause: 'none', remedies: [], partitions: [] } as const
  if (stalled.length > 0) {
    const stuck = stalled.map(({ partition }) => partition)
    const checked = 'members, commits, transactions, leaders, quotas and the next records'
    return {
      ...none,
      sentences: [`${groupId} is stuck on ${formatPartitions(stuck)}, but no cause was found.`, `Checked: ${checked}.`],
    }
  }
  const lagging = partitions.filter(({ unread }) => unread.length > 0)
  const healthy = `${groupId} is healthy: `
  return {
    ...none,
    sentences: [
      partitions.length === 0
        ? `${groupId} has no members and has not consumed any records yet.`
        : lagging.length === 0
          ? `${healthy}it has consumed all records in its ${plural(partitions.length, 'partition')}.`
          : `${healthy}it is processing recent records in ${formatPartitions(lagging)}.`,
      ...startedAtEndHint(evidence),
    ],
  }
}

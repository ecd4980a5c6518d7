/** Diagnoses the cluster's part in the trouble of a group, before any guess about its application. Performs no I/O. */
import { type ClientRejection, reasonOf, rejectionText } from '../../common/client-rejections.ts'
import type { Problem } from '../../common/health/problem.ts'
import type { Millis } from '../../common/ids.ts'
import { problemsOf } from '../../common/partition-problems.ts'
import { duration, plural } from '../../common/quantities.ts'
import type { GroupLag, PartitionLag } from '../admin/lag.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { ClientName } from './client-activity.ts'
import type { ClusterEvidence, KnownPartition } from './cluster-observer.ts'
import { findingOf, mostSevereFirst } from './diagnose-group.ts'
import { type Cause, type Finding, formatClient, formatPartitions, type Remedy } from './finding.ts'
import type { Verdict } from './rules/rule.ts'

/** A verdict, and the partitions in which it explains why an application seems to have stopped. */
export interface ClusterVerdict extends Verdict {
  readonly explains?: readonly NamedPartition[] | 'all'
}

/** The findings that describe only how a blocked application looks from the outside. */
const symptoms: ReadonlySet<Cause> = new Set([
  'member does not commit',
  'partition not fetched',
  'records are retried',
  'dead member',
  'handler stuck',
  'undetermined',
  'no members',
])

/** A client retries within seconds, so an older rejection no longer blocks a group that has members. */
export const currentMs: Millis = 30_000
/** Kafka Streams commits every 30 seconds, so only a longer pause shows that a rejection blocks a member. */
const overdueMs: Millis = 35_000
/** The APIs without which a member cannot make progress. */
const memberApis =
  /^(Fetch|ListOffsets|Metadata|FindCoordinator|Offset(Commit|Fetch|ForLeaderEpoch)|(Join|Sync)Group|.*Heartbeat|Share.*)$/
const statusRemedy: Remedy = { purpose: 'To see the problems of the cluster', command: 'samsa status' }

/** `lag` is undefined for a group that could not be described, and `idleMs` is the time since its last progress. */
export function clusterVerdicts(
  name: string,
  evidence: ClusterEvidence,
  lag: GroupLag | undefined,
  idleMs: Millis,
): readonly ClusterVerdict[] {
  const hasMembers = (lag?.group.members.length ?? 0) > 0
  const rejections = (evidence.clients?.rejections ?? []).filter(
    ({ agoMs, resourceType }) => agoMs < currentMs || (!hasMembers && resourceType === 'group' && agoMs < idleMs),
  )
  return [
    unavailableCoordinator(name, evidence),
    unreadableRecords(name, evidence, rejections, lag, idleMs),
    lag?.group.type === 'share' ? leaderlessPartitions(evidence.partitions) : undefined,
    starvedPartitions(name, evidence.partitions),
    rejectedRequests(name, rejections, lag, idleMs),
  ].flatMap((verdict) => verdict ?? [])
}

/** Without a committed offset, the lag is unknown, and any record may be unread. */
export const hasUnread = ({ lag, start, end }: PartitionLag): boolean =>
  lag === null ? end === null || end !== start : lag > 0

const isBelowMinimum = (partition: KnownPartition): boolean =>
  partition.leader >= 0 && problemsOf(partition, partition.minInsyncReplicas).underMinIsr

function replicaFacts(partition: KnownPartition): Pick<Verdict, 'observations' | 'remedies'> {
  const { leader, isr, minInsyncReplicas } = partition
  const name = formatPartitions([partition])
  const state =
    leader < 0
      ? 'no leader'
      : `${plural(isr.length, 'replica')} in sync, and min.insync.replicas is ${minInsyncReplicas}`
  return {
    observations: [`${name} has ${state}.`],
    remedies: [{ purpose: 'To see why', command: `samsa explain ${name}` }],
  }
}

function unavailableCoordinator(name: string, { coordinators }: ClusterEvidence): ClusterVerdict | undefined {
  const failed = coordinators.filter((partition) => partition.leader < 0 || isBelowMinimum(partition))
  const [first] = failed
  if (first === undefined) return undefined
  // The state of a share group is spread over the partitions of its topic.
  const isCertain =
    first.topic === '__consumer_offsets' ||
    failed.length === coordinators.filter(({ topic }) => topic === first.topic).length
  return {
    cause: 'coordinator unavailable',
    health: isCertain ? 'unhealthy' : 'uncertain',
    sentences: [
      `${name} ${isCertain ? 'cannot' : 'may be unable to'} store its progress, because ${formatPartitions([first])} accepts no writes.`,
    ],
    ...replicaFacts(first),
    ...(isCertain && { explains: 'all' }),
  }
}

/** Only share groups need this rule. For the others, `noLeader` finds these partitions in their snapshots. */
function leaderlessPartitions(all: readonly KnownPartition[]): ClusterVerdict | undefined {
  const partitions = all.filter(({ leader }) => leader < 0)
  const [first] = partitions
  if (first === undefined) return undefined
  const sentences = [`${formatPartitions(partitions)} cannot be read without a leader.`]
  return {
    cause: 'no leader',
    health: 'unhealthy',
    sentences,
    ...replicaFacts(first),
    partitions,
    explains: partitions,
  }
}

/** Returns the verdict for the partitions whose high watermark cannot advance. */
export function starvedPartitions(name: string, all: readonly KnownPartition[]): ClusterVerdict | undefined {
  const partitions = all.filter(isBelowMinimum)
  const [first] = partitions
  if (first === undefined) return undefined
  return {
    cause: 'too few replicas in sync',
    health: 'unhealthy',
    sentences: [
      `${name} receives no new records from ${formatPartitions(partitions)}, which ${partitions.length === 1 ? 'is' : 'are'} below min.insync.replicas.`,
      'Writes with acks=all are rejected, and records that were acknowledged with acks=1 are held back, so the lag does not count them.',
    ],
    ...replicaFacts(first),
    partitions,
  }
}

function unreadableRecords(
  name: string,
  { unreadable }: ClusterEvidence,
  rejections: readonly ClientRejection[],
  lag: GroupLag | undefined,
  idleMs: Millis,
): ClusterVerdict | undefined {
  const failed = rejections.filter(
    ({ reason, api, count }) => reason === 'KAFKA_STORAGE_ERROR' && api.endsWith('Fetch') && count > 2,
  )
  const partitions =
    unreadable.length > 0
      ? unreadable
      : (lag?.partitions ?? []).filter(
          (partition) => hasUnread(partition) && failed.some(({ resourceName }) => resourceName === partition.topic),
        )
  const [first] = partitions
  if (first === undefined) return undefined
  // The log may have been repaired, and another application may have the same client id.
  const isCertain =
    unreadable.length > 0 || failed.some(({ agoMs, firstAgoMs }) => idleMs > Math.max(agoMs, firstAgoMs - overdueMs))
  return {
    cause: 'unreadable records',
    health: isCertain ? 'unhealthy' : 'uncertain',
    sentences: [
      `${name} ${isCertain ? 'is' : 'may be'} blocked by the cluster: the next records of ${unreadable.length > 0 ? formatPartitions(partitions) : `topic "${first.topic}"`} are corrupt, or their disk cannot be read.`,
    ],
    observations: [
      ...unreadable
        .slice(0, 3)
        .map((one) => `A fetch of offset ${one.offset} of ${formatPartitions([one])} fails with ${one.error}.`),
      ...failed.slice(0, 1).map(observeRejection),
    ],
    remedies: [
      statusRemedy,
      { purpose: 'To find the corrupt offsets', command: `samsa storage verify ${first.topic}` },
    ],
    partitions,
    explains: partitions,
  }
}

function rejectedRequests(
  name: string,
  all: readonly ClientRejection[],
  lag: GroupLag | undefined,
  idleMs: Millis,
): ClusterVerdict | undefined {
  const topics = new Set(lag?.partitions.map(({ topic }) => topic))
  const isOwn = ({ resourceType, resourceName }: ClientRejection): boolean =>
    resourceType === 'group' && resourceName === name
  const hasBacklog = lag?.partitions.some(hasUnread) ?? true
  // Other applications on the host may have the same client id, so the rejections must have ended the progress.
  const endedProgress = (firstAgoMs: Millis): boolean =>
    hasBacklog && idleMs > firstAgoMs && (idleMs === Infinity || idleMs - firstAgoMs < 2 * overdueMs)
  const isOfMember = ({ api, resourceType, resourceName, count, firstAgoMs }: ClientRejection): boolean =>
    count > 1 &&
    endedProgress(firstAgoMs) &&
    memberApis.test(api) &&
    (resourceType === '' || (resourceType === 'topic' && topics.has(resourceName)))
  const members = lag?.group.members ?? []
  // A group that has members outlives a single mistake of another client.
  const repeated = all.filter(({ count }) => count > 1 || members.length === 0)
  const candidates = repeated.filter(({ reason }) => reasonOf(reason).isSymptom !== true)
  const isSender = (member: ClientName | undefined, { clientId, host }: ClientRejection): boolean =>
    member?.clientId === clientId && member.clientHost.replace('/', '') === host
  // A client that cannot join has no partitions, even if a member has the same client id.
  const hindersMember = (one: ClientRejection): boolean =>
    (isOwn(one) || isOfMember(one)) &&
    (one.reason === 'unsupportedVersion' || !/JoinGroup|Heartbeat/.test(one.api)) &&
    members.some((member) => isSender(member, one))
  const ofMember = candidates.find(hindersMember)
  const rejection = ofMember ?? candidates.find(isOwn) ?? candidates.find(isOfMember)
  // A failed write or authentication can stop an application that also consumes. No other rule covers the topics that
  // it writes to, so a problem of the cluster counts there too.
  const mayStop = (one: ClientRejection): boolean =>
    one.resourceType !== 'group' && (one.api === 'Produce' || candidates.includes(one))
  const other = hasBacklog && idleMs > currentMs ? repeated.find(mayStop) : undefined
  const shown = rejection ?? other
  if (shown === undefined) return undefined
  const isOverdue = ofMember !== undefined && hasBacklog && idleMs > overdueMs
  const isBlocked = rejection !== undefined && idleMs > rejection.firstAgoMs && (isOverdue || members.length === 0)
  const isAlone = members.every((member) => isSender(member, shown))
  const hindered = lag?.partitions.filter(({ member }) => isBlocked && isSender(member, shown)) ?? []
  return {
    cause: 'requests rejected',
    health: isBlocked ? 'unhealthy' : 'uncertain',
    sentences: [
      `The brokers reject ${shown.api === '' ? 'connections' : `${shown.api} requests`} of ${rejection === undefined ? 'a client that may belong to' : 'a client of'} ${name}: ${reasonOf(shown.reason).text}.`,
      reasonOf(shown.reason).remedy,
    ],
    observations: [observeRejection(shown)],
    remedies: [{ purpose: 'To see all rejected requests', command: 'samsa clients --rejected' }],
    ...((isBlocked || ofMember !== undefined) && { explains: isBlocked && isAlone ? 'all' : hindered }),
  }
}

function observeRejection(rejection: ClientRejection): string {
  const client = formatClient({ clientId: rejection.clientId, clientHost: rejection.host })
  return `From ${client}, ${rejectionText(rejection)}, last ${duration(rejection.agoMs)} ago.`
}

/**
 * The groups that each kind of problem can affect: all groups, or those that the problem's nodes serve. `partitions`
 * marks the kinds that other rules find in the group's own partitions, and `none` those that concern only the observer.
 */
export const problemReach: Readonly<Record<Problem['kind'], 'all' | 'nodes' | 'partitions' | 'none'>> = {
  noController: 'all',
  mixedBootstrap: 'none',
  clusterMismatch: 'nodes',
  fork: 'nodes',
  dead: 'nodes',
  unresponsive: 'nodes',
  diskFull: 'nodes',
  missingFiles: 'nodes',
  corruptLogs: 'nodes',
  readErrors: 'nodes',
  fenced: 'nodes',
  slowNode: 'nodes',
  badLink: 'nodes',
  injectedFault: 'nodes',
  offline: 'partitions',
  underMinIsr: 'partitions',
  underReplicated: 'partitions',
  unobserved: 'none',
}

/** Returns the verdict for the problems of the nodes that serve a group. They may or may not be what holds it up. */
export function nodeProblemVerdicts(
  name: string,
  { partitions, coordinators }: ClusterEvidence,
  all: readonly Problem[],
): readonly ClusterVerdict[] {
  const leaders = new Set([...partitions, ...coordinators].map(({ leader }) => leader))
  const problems = all.filter(
    ({ kind, nodes }) =>
      problemReach[kind] === 'all' || (problemReach[kind] === 'nodes' && nodes.some((id) => leaders.has(id))),
  )
  if (problems.length === 0) return []
  return [
    {
      cause: 'node problem',
      health: 'uncertain',
      sentences: [`The cluster has ${plural(problems.length, 'problem')} that can affect ${name}.`],
      observations: problems.slice(0, 5).map(({ message }) => message),
      remedies: [statusRemedy],
    },
  ]
}

/** Puts the cluster's verdicts before the findings about the application, and drops the findings that they explain. */
export function withClusterVerdicts(
  findings: readonly Finding[],
  verdicts: readonly ClusterVerdict[],
): readonly Finding[] {
  if (verdicts.length === 0) return findings
  const explainsAll = verdicts.some(({ explains }) => explains === 'all')
  const explained = new Set(
    verdicts.flatMap(({ explains = [] }) => (explains === 'all' ? [] : explains.map(partitionKey))),
  )
  // A connection that the broker has closed is no sign that its member has died.
  const closesConnections = verdicts.some(
    ({ cause, explains }) => cause === 'requests rejected' && explains !== undefined,
  )
  const isExplained = ({ cause, partitions }: Finding): boolean =>
    (cause === 'dead member' && closesConnections) ||
    (symptoms.has(cause) &&
      (explainsAll || (partitions.length > 0 && partitions.every((one) => explained.has(partitionKey(one))))))
  const others = findings.filter((finding) => !isExplained(finding))
  return [...verdicts.map(findingOf), ...others].sort(mostSevereFirst)
}

/** Rules for members that are blocked by something outside the group: a transaction, a leader, an ACL or a topic. */
import { shellWord } from '../../../common/shell-word.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { nearest } from '../../../common/nearest.ts'
import type { AclOperation } from '../../../common/acls.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { describeDenial, withUser } from '../../acl-denials.ts'
import type { TransactionInfo } from '../../admin/transactions.ts'
import type { GroupDescription } from '../../admin/groups.ts'
import type { ClientName, DeniedRequest } from '../client-activity.ts'
import { duration } from '../../../common/quantities.ts'
import { formatClient, formatPartitions, formatTime, formatTimes, type Remedy } from '../finding.ts'
import { type NamedPartition, partitionKey } from '../../topic-partition.ts'
import { type Case, inspectRemedy, isEmpty, observeWait, partitionsOf, type Rule, type Verdict, where } from './rule.ts'

/** Transactions that have been open for less than this are normal and are not reported. */
const minReportedAgeMs: Millis = 10_000
/** The default transaction timeout. A transaction that is younger than this may still complete normally. */
const defaultTimeoutMs: Millis = 60_000

function transactionName({ transactionalId, producerId }: TransactionInfo): string {
  return transactionalId === null
    ? `a hanging transaction of producer ${producerId}`
    : `transaction "${transactionalId}"`
}

/** Returns the parts of a verdict that describe a blocking transaction. */
function aboutTransaction({ at }: Case, transaction: TransactionInfo): Omit<Verdict, 'cause' | 'sentences'> {
  const { since, timeoutMs, partitions, producerId, transactionalId } = transaction
  const lastWrite = Math.max(...partitions.map(({ lastTimestamp }) => lastTimestamp))
  const mayComplete =
    at - (since ?? 0) < defaultTimeoutMs || (transactionalId !== null && at - lastWrite < defaultTimeoutMs / 2)
  const facts = {
    health: mayComplete ? 'uncertain' : 'unhealthy',
    isProvisional: mayComplete,
    observations: [
      `The transaction has been open since ${formatTime(since ?? at, at)}${since === null || timeoutMs === null ? '' : `, and times out at ${formatTime(since + timeoutMs, at)}`}.`,
      ...(lastWrite > 0
        ? [`Its latest write to the affected partitions has the timestamp ${formatTime(lastWrite, at)}.`]
        : []),
    ],
  } as const
  // Only a hanging transaction is certain never to commit, so aborting it discards nothing that could become visible.
  const abort: Remedy = {
    purpose: 'To abort it, which discards its records',
    command: `samsa transaction abort --producer ${producerId}`,
  }
  if (transactionalId === null) return { ...facts, remedies: [abort] }
  return {
    ...facts,
    possibleCauses: [
      'The producer is running, and its transactions are long or it is blocked. Check its process and its log.',
      'The producer has died. Restarting it with the same transactional.id aborts the transaction immediately.',
    ],
    remedies: [{ purpose: 'To see the open transactions', command: 'samsa transaction list' }],
  }
}

/** Detects pending transactional offset commits, which block OffsetFetch until the transaction completes. */
export const heldOffsets: Rule = (group) => {
  const { at, watchedSince, history, transactions } = group
  if (!group.areOffsetsHeld) return undefined
  const pending = history?.pendingCommits.find((commit) => at - commit.at > minReportedAgeMs)
  if (pending === undefined && (history !== null || at - watchedSince < minReportedAgeMs)) return undefined
  const transaction = transactions.find(({ producerId }) => producerId === pending?.producerId)
  const details =
    transaction === undefined
      ? ({
          health: 'uncertain',
          observations: ['The coordinator reported pending offset commits each time it was queried.'],
          remedies: [{ purpose: 'To find it', command: 'samsa transaction list' }],
        } as const)
      : aboutTransaction(group, transaction)
  return {
    ...details,
    cause: 'offsets held by a transaction',
    sentences: [
      `${group.name} cannot advance: ${transaction === undefined ? 'a transaction' : transactionName(transaction)} has pending offset commits for it and is still open.`,
      'Consumers that are assigned these partitions cannot fetch their offsets until the transaction completes.',
    ],
    partitions: partitionsOf(group.open.filter(({ state }) => state !== 'onTime')),
  }
}

/** Detects a transactional application whose transactions, and the offset commits in them, keep being aborted. */
export const abortedTransactions: Rule = (group) => {
  const [first] = group.stuck
  const aborts = group.history?.aborts.filter((at) => at > (first?.since ?? Infinity)) ?? []
  if (first === undefined || aborts.length < 2) return undefined
  return {
    cause: 'transactions abort',
    health: 'unhealthy',
    sentences: [
      `${group.name} is stuck on ${where(group.stuck)}: the transactions that contain its offset commits keep being aborted.`,
    ],
    observations: [
      ...observeWait(group, group.stuck),
      `Since then, such a transaction was aborted ${formatTimes(aborts.length)}, most recently at ${formatTime(aborts.at(-1) ?? 0, group.at)}.`,
    ],
    possibleCauses: [
      'The application aborts after an error and retries. Its log shows the error.',
      'The transactions exceed transaction.timeout.ms, or another instance with the same transactional.id fences the producer. In that case, its log reports that it was fenced.',
    ],
    remedies: [inspectRemedy(first.partition)],
    partitions: partitionsOf(group.stuck),
  }
}

/** Detects partitions that have no leader, or whose leader does not respond. */
export const noLeader: Rule = ({ partitions }) => {
  const leaderless = partitions.filter(({ leader }) => leader < 0)
  const affected = [
    ...leaderless,
    ...partitions.filter(({ leader, start, end }) => leader >= 0 && (start === null || end === null)),
  ]
  const [first] = affected
  if (first === undefined) return undefined
  const isOffline = leaderless.length > 0
  return {
    cause: isOffline ? 'no leader' : 'undetermined',
    health: isOffline ? 'unhealthy' : 'uncertain',
    sentences: [
      isOffline
        ? `${formatPartitions(leaderless)} cannot be read without a leader.`
        : `The lag of ${formatPartitions(affected)} is unknown.`,
    ],
    observations: [
      `${formatPartitions([first])} ${isOffline ? 'has no leader' : `is led by node ${first.leader}, which did not return its offsets`}.`,
    ],
    remedies: [{ purpose: 'To see why', command: `samsa explain ${first.topic}/${first.partition}` }],
    partitions: affected,
  }
}

/** Detects an ACL denial for the group or one of its topics that is more recent than the last commit. */
export const notAllowed: Rule = ({ name, group, at, clients, partitions, missingTopics }) => {
  const topics = new Set([...partitions.map(({ topic }) => topic), ...missingTopics])
  const committed = Math.max(0, ...partitions.map(({ commits }) => commits.at(-1)?.at ?? 0))
  const refusal = clients?.refusals.find((denial) => denial.at > committed && deniesGroup(denial, group, topics))
  const verdict = refusalVerdict(`A client of ${name}`, at, refusal)
  const isAffected = ({ topic }: NamedPartition): boolean =>
    refusal?.resourceType !== 'topic' || topic === refusal.resourceName
  return verdict === undefined ? undefined : { ...verdict, partitions: partitions.filter(isAffected) }
}

/**
 * Whether a denial keeps a group from consuming. Other clients, such as a lag monitor, may name the group, and other
 * applications may have the client id of its members.
 */
export function deniesGroup(denial: DeniedRequest, group: GroupDescription, topics: ReadonlySet<string>): boolean {
  const { operation, resourceType, resourceName, clientId, clientHost } = denial
  const isSender = (member: ClientName): boolean => member.clientId === clientId && member.clientHost === clientHost
  return (
    (operation === 'read' || operation === 'describe') &&
    (resourceType === 'topic' ? topics.has(resourceName) : resourceName === group.groupId) &&
    (group.members.length === 0 || group.members.some(isSender))
  )
}

const errors: Readonly<Record<string, ErrorName>> = {
  topic: 'TOPIC_AUTHORIZATION_FAILED',
  group: 'GROUP_AUTHORIZATION_FAILED',
  transactionalId: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  cluster: 'CLUSTER_AUTHORIZATION_FAILED',
}

/** Like `denialVerdict`, for a consumer. */
export function refusalVerdict(who: string, now: Timestamp, refusal: DeniedRequest | undefined): Verdict | undefined {
  if (refusal === undefined) return undefined
  // Suggest Read instead of Describe: consumers need Read anyway, and it implies Describe.
  return denialVerdict(who, now, refusal.operation === 'describe' ? { ...refusal, operation: 'read' } : refusal)
}

/** Describes the permission that a client is missing, and the command that grants it. */
export function denialVerdict(who: string, now: Timestamp, refusal: DeniedRequest): Verdict | undefined {
  const { principal, operation, resourceType, resourceName } = refusal
  const about = { [resourceType]: resourceName, operation: operation as AclOperation }
  const denial = describeDenial(errors[resourceType] ?? 'NONE', about)
  if (denial === undefined) return undefined
  const user = principal.slice(principal.indexOf(':') + 1)
  return {
    cause: 'not allowed',
    health: 'unhealthy',
    sentences: [`${who} is missing a permission: ${withUser(denial.text, user)}`],
    observations: [`${formatClient(refusal)} was last denied ${duration(now - refusal.at)} ago.`],
    remedies: denial.command === undefined ? [] : [{ purpose: 'To allow it', command: withUser(denial.command, user) }],
  }
}

/** Detects a subscription to a topic that does not exist. */
export const noSuchTopic: Rule = ({ name, missingTopics, topicNames }) => {
  const [first] = missingTopics
  if (first === undefined) return undefined
  const guess = nearest(first, topicNames)
  const names = enumeration(missingTopics.map((topic) => `"${topic}"`))
  return {
    cause: 'no such topic',
    health: 'unhealthy',
    sentences: [
      `${name} subscribes to ${names}, which ${missingTopics.length === 1 ? 'does' : 'do'} not exist.${guess === undefined ? '' : ` Did you mean "${guess}"?`}`,
    ],
    observations: [`The cluster lists no topic "${first}" for this user.`],
    remedies: [{ purpose: 'To create it', command: `samsa topic create ${shellWord(first)}` }],
  }
}

/** Detects members whose topics have never had a record, as happens when a misspelled name creates a topic. */
export const nothingToRead: Rule = (group) => {
  const { name, partitions, topicNames } = group
  if (isEmpty(group) || partitions.some(({ end }) => end !== 0)) return undefined
  const { state, protocolType } = group.group
  const topics = [...new Set(partitions.map(({ topic }) => topic))]
  const [first] = topics
  const guess =
    first === undefined
      ? undefined
      : nearest(
          first,
          topicNames.filter((topic) => !topics.includes(topic)),
          2,
        )
  const facts = { cause: 'undetermined', health: 'uncertain', isProvisional: state !== 'Stable' } as const
  if (protocolType !== 'consumer' && protocolType !== 'streams')
    return {
      ...facts,
      sentences: [`${name} is not a group of consumers, so it has no lag to explain.`],
      observations: [`Its protocol type is "${protocolType}".`],
    }
  return {
    ...facts,
    sentences: [`${name} has nothing to consume.`],
    observations: [
      first === undefined
        ? `The group is in the state ${state}, and no member has been assigned a partition.`
        : `No record has ever been written to ${enumeration(topics.map((topic) => `"${topic}"`))}.`,
      ...(guess === undefined ? [] : [`There is a topic with a similar name, "${guess}".`]),
    ],
    possibleCauses: [
      'The producers have not written anything yet. In that case, the group is healthy.',
      'The consumers and the producers use different topics, because a name or a pattern is misspelled. Compare their configurations.',
    ],
  }
}

/** Detects consumers that wait at the last stable offset for a long-running transaction. */
export const openTransaction: Rule = (group) => {
  // A group that has committed beyond the last stable offset reads uncommitted records, so no transaction blocks it.
  const waiting = partitionsOf(group.open).filter(
    ({ unread, committed, lastStable, end }) =>
      unread === null && lastStable !== null && end !== null && lastStable < end && (committed ?? 0) <= lastStable,
  )
  const holds = (info: TransactionInfo, place: NamedPartition): boolean =>
    info.partitions.some((partition) => partitionKey(partition) === partitionKey(place))
  const transaction = group.transactions.find(
    (info) => group.at - (info.since ?? group.at) > minReportedAgeMs && waiting.some((place) => holds(info, place)),
  )
  if (transaction === undefined) return undefined
  const affected = waiting.filter((place) => holds(transaction, place))
  const details = aboutTransaction(group, transaction)
  return {
    ...details,
    cause: 'open transaction',
    sentences: [
      `${group.name} is blocked in ${formatPartitions(affected)} by ${transactionName(transaction)}, which is still open.`,
      'Consumers with isolation.level=read_committed receive later records only after the transaction completes.',
    ],
    observations: [
      ...affected
        .slice(0, 1)
        .map(
          (first) =>
            `The group has consumed ${formatPartitions([first])} up to the last stable offset, ${first.lastStable}, and the partition ends at ${first.end}.`,
        ),
      ...details.observations,
    ],
    partitions: affected,
  }
}

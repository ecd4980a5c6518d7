/** Rules for members that are blocked by something outside the group: a transaction, a leader, an ACL or a topic. */
import { enumeration } from '../../../common/enumeration.ts'
import { nearest } from '../../../common/nearest.ts'
import type { AclOperation } from '../../../common/acls.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { Timestamp } from '../../../common/ids.ts'
import { describeDenial, withUser } from '../../acl-denials.ts'
import type { TransactionInfo } from '../../admin/transactions.ts'
import type { DeniedRequest } from '../client-activity.ts'
import { duration } from '../../../common/quantities.ts'
import { type Finding, type Remedy, formatClient, formatPartitions, formatTime } from '../finding.ts'
import { type NamedPartition, partitionKey } from '../../topic-partition.ts'
import { type Rule, minReportedAgeMs, since } from './rule.ts'

function transactionName({ transactionalId, producerId }: TransactionInfo): string {
  return transactionalId === null
    ? `a hanging transaction of producer ${producerId}`
    : `transaction "${transactionalId}"`
}

function abortRemedy({ transactionalId, producerId }: TransactionInfo): Remedy {
  return {
    purpose: 'To abort it',
    command: `samsa transaction abort ${transactionalId ?? `--producer ${producerId}`}`,
  }
}

const offsetsTopic = '__consumer_offsets'

/** Detects pending transactional offset commits, which block OffsetFetch until the transaction completes. */
export const heldOffsets: Rule = (group) => {
  if (!group.areOffsetsHeld) return undefined
  const inOffsets = group.transactions.filter(({ partitions }) =>
    partitions.some(({ topic, partition }) => topic === offsetsTopic && partition === group.offsetsPartition),
  )
  const [transaction] = inOffsets
  if (transaction === undefined)
    return {
      cause: 'offsets held by a transaction',
      sentences: [`${group.name} cannot fetch its offsets: an open transaction has pending commits for the group.`],
      remedies: [{ purpose: 'To find it', command: 'samsa transaction list' }],
      partitions: group.partitions,
    }
  if (group.at - (transaction.since ?? 0) < minReportedAgeMs) return undefined
  const { timeoutMs, since: begun } = transaction
  const ends = timeoutMs === null || begun === null ? undefined : formatTime(begun + timeoutMs, group.at)
  return {
    cause: 'offsets held by a transaction',
    sentences: [
      `${group.name} cannot fetch its offsets: ${transactionName(transaction)} has been open ${since(group, begun ?? 0)} with pending commits.`,
      `New members must wait until it completes${ends === undefined ? '' : ` or times out at ${ends}`}.`,
    ],
    remedies: inOffsets.map(abortRemedy),
    partitions: group.partitions,
  }
}

/** Detects partitions that have no leader. */
export const noLeader: Rule = ({ partitions }) => {
  const leaderless = partitions.filter(({ leader }) => leader < 0)
  const [first] = leaderless
  if (first === undefined) return undefined
  return {
    cause: 'no leader',
    sentences: [
      `${formatPartitions(leaderless)} ${leaderless.length === 1 ? 'has no leader, so it' : 'have no leader, so they'} cannot be read.`,
    ],
    remedies: [{ purpose: 'To see why', command: `samsa explain ${first.topic}/${first.partition}` }],
    partitions: leaderless,
  }
}

/** Detects an ACL denial for the group or one of its topics that is more recent than the last commit. */
export const notAllowed: Rule = ({ name, at, clients, partitions, missingTopics, log }) => {
  const topics = new Set([...partitions.map(({ topic }) => topic), ...missingTopics])
  const committed = Math.max(0, ...[...(log?.commits.values() ?? [])].map((commits) => commits.at(-1)?.at ?? 0))
  const refusal = clients?.refusals.find(
    ({ resourceType, resourceName, at: refusedAt }) =>
      refusedAt > committed && (resourceType === 'topic' ? topics.has(resourceName) : resourceName === name),
  )
  return refusalFinding(`A client of ${name}`, at, refusal)
}

const errors: Readonly<Record<string, ErrorName>> = {
  topic: 'TOPIC_AUTHORIZATION_FAILED',
  group: 'GROUP_AUTHORIZATION_FAILED',
  transactionalId: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  cluster: 'CLUSTER_AUTHORIZATION_FAILED',
}

/** Describes the permission that a client is missing, and the command that grants it. */
export function refusalFinding(who: string, now: Timestamp, refusal: DeniedRequest | undefined): Finding | undefined {
  if (refusal === undefined) return undefined
  const { principal, operation, resourceType, resourceName } = refusal
  // Suggest Read instead of Describe: consumers need Read anyway, and it implies Describe.
  const needed = operation === 'describe' ? 'read' : (operation as AclOperation)
  const about = { [resourceType]: resourceName, operation: needed }
  const denial = describeDenial(errors[resourceType] ?? 'NONE', about)
  if (denial === undefined) return undefined
  const user = principal.slice(principal.indexOf(':') + 1)
  return {
    cause: 'not allowed',
    sentences: [
      `${who} is missing a permission: ${withUser(denial.text, user)}`,
      `${formatClient(refusal)} was last denied ${duration(now - refusal.at)} ago.`,
    ],
    remedies: [{ purpose: 'To allow it', command: withUser(denial.command, user) }],
    partitions: [],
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
    sentences: [
      `${name} subscribes to ${names}, which ${missingTopics.length === 1 ? 'does' : 'do'} not exist.${guess === undefined ? '' : ` Did you mean "${guess}"?`}`,
    ],
    remedies: [{ purpose: 'To create it', command: `samsa topic create ${first}` }],
    partitions: [],
  }
}

/** Detects read-committed consumers that are blocked at the last stable offset by a long-running transaction. */
export const openTransaction: Rule = (group) => {
  const waiting = group.partitions.filter(
    ({ committed, lastStable, end }) =>
      committed !== null && lastStable !== null && end !== null && committed >= lastStable && lastStable < end,
  )
  const holds = (info: TransactionInfo, place: NamedPartition): boolean =>
    info.partitions.some((partition) => partitionKey(partition) === partitionKey(place))
  const long = group.transactions.filter(
    (info) => group.at - (info.since ?? group.at) > minReportedAgeMs && waiting.some((place) => holds(info, place)),
  )
  const [transaction] = long
  if (transaction === undefined) return undefined
  const places = waiting.filter((place) => long.some((info) => holds(info, place)))
  return {
    cause: 'open transaction',
    sentences: [
      `${group.name} has consumed all committed records in ${formatPartitions(places)} and is blocked by ${transactionName(transaction)}, which has been open ${since(group, transaction.since ?? 0)}.`,
      'Consumers with isolation.level=read_committed receive later records only after the transaction completes.',
    ],
    remedies: long.map(abortRemedy),
    partitions: places,
  }
}

/** Rules for members that crash, hang, or have no partitions. */
import type { Timestamp } from '../../../common/ids.ts'
import { enumeration } from '../../../common/enumeration.ts'
import type { ClientName } from '../client-activity.ts'
import type { PartitionEvidence } from '../group-evidence.ts'
import { unusualRecord } from '../unusual-record.ts'
import { duration } from '../../../common/quantities.ts'
import { type Stalled, formatClient, formatPartitions, formatTime } from '../finding.ts'
import { partitionKey } from '../../topic-partition.ts'
import { type Case, type Rule, since, earliestStall, partitionsOf, inspectRemedy, minEnded } from './rule.ts'

/** A former member that owned a stalled partition. */
interface Ended extends ClientName {
  readonly from: Timestamp
  readonly to: Timestamp
  readonly rebalanceTimeoutMs: number | undefined
  readonly how: string | undefined
  readonly reason: string | null
}

/** The default commit interval plus some slack. */
const usualCommitMs = 6000

/**
 * Returns the partition's owners that were removed since it stalled. Samsa's nodes also report how each membership
 * ended, which the offsets topic does not record.
 */
function endedMembers({ log, clients }: Case, { partition, since: begun }: Stalled): readonly Ended[] {
  const key = partitionKey(partition)
  const lives = (log?.lives ?? []).filter(({ partitions }) => partitions.includes(key))
  const endedById = new Map(clients?.ended.map((ended) => [ended.memberId, ended]))
  const ended = lives.flatMap((life): Ended[] => {
    const { clientId, clientHost, rebalanceTimeoutMs, from } = life
    const end = endedById.get(life.memberId)
    const to = end?.at ?? life.to
    if (to === null || to <= begun) return []
    return [{ clientId, clientHost, rebalanceTimeoutMs, from, to, how: end?.how, reason: end?.reason ?? null }]
  })
  return ended
}

/** Returns whether a member was removed because it did not poll or send a heartbeat in time. */
function wasTooSlow({ from, to, rebalanceTimeoutMs, how, reason }: Ended, begun: Timestamp): boolean {
  if (reason !== null && /poll timeout|max\.poll/i.test(reason)) return true
  if (how === 'expired') return true
  if (rebalanceTimeoutMs === undefined || to - from < 0.95 * rebalanceTimeoutMs) return false
  // Clients leave after max.poll.interval.ms, which is also their rebalance timeout. Allow some slack, because the last
  // commit can be later than the last poll.
  const idleMs = to - Math.max(from, begun)
  return Math.abs(idleMs - rebalanceTimeoutMs) < Math.max(usualCommitMs, 0.1 * rebalanceTimeoutMs)
}

/** Detects members that exceed max.poll.interval.ms, or miss heartbeats while they are busy. */
export const handlerTooSlow: Rule = (group) => {
  for (const stalled of group.stalled) {
    const slow = endedMembers(group, stalled).filter((member) => wasTooSlow(member, stalled.since))
    const last = slow.at(-1)
    if (last === undefined) continue
    const { partition } = stalled
    const limit = last.rebalanceTimeoutMs
    const times = slow.length === 1 ? 'once' : slow.length === 2 ? 'twice' : `${slow.length} times`
    const tookLong =
      last.how === 'expired'
        ? `it missed its heartbeats because the application was busy`
        : `it did not poll within ${limit === undefined ? 'max.poll.interval.ms' : `${duration(limit)} (max.poll.interval.ms)`}`
    return {
      cause: 'handler too slow',
      sentences: [
        `${group.name} has been stuck on ${formatPartitions([partition])} ${since(group, stalled.since)}: its handler is too slow.`,
        `${formatClient(last)} was removed from the group ${times}: ${tookLong}. Its uncommitted records are processed again each time.`,
        'Reduce max.poll.records, or increase the timeout in the consumer.',
      ],
      remedies: [inspectRemedy(partition)],
      partitions: partitionsOf(group.stalled),
    }
  }
  return undefined
}

/** A member with a shorter lifetime than this is unlikely to have been stopped by a deployment. */
const shortLifeMs = 60_000
const recentMs = 600_000

/**
 * Returns the members that exited without getting past the same records. If the partition is progressing slowly rather
 * than stalled, returns its recent short-lived members.
 */
function endedWithoutProgress(
  group: Case,
  partition: PartitionEvidence,
  stalled: Stalled | undefined,
): readonly Ended[] {
  if (stalled !== undefined) return endedMembers(group, stalled)
  const since = Math.max(partition.unread[0]?.timestamp ?? Infinity, group.at - recentMs)
  return endedMembers(group, { partition, since }).filter(({ from, to }) => to - from < shortLifeMs)
}

/** Detects a poison pill: every member that is assigned the partition soon exits, with little or no progress. */
export const poisonPill: Rule = (group) => {
  for (const partition of group.partitions) {
    const stalled = group.stalled.find((candidate) => candidate.partition === partition)
    const ended = endedWithoutProgress(group, partition, stalled)
    const last = ended.at(-1)
    const unusual = unusualRecord(partition.before, partition.unread)
    if (last === undefined || ended.length < (unusual === undefined ? minEnded : minEnded - 1)) continue
    const begun = stalled?.since ?? ended[0]?.from ?? 0
    if (ended.filter((member) => wasTooSlow(member, begun)).length > ended.length / 2) continue
    const [first] = partition.unread
    const position = partition.committed ?? first?.offset ?? 0
    const offset = unusual?.record.offset ?? position
    const lived = median(ended.map(({ from, to }) => to - from))
    const place = formatPartitions([partition])
    return {
      cause: 'a record ends its members',
      sentences: [
        stalled === undefined
          ? `${group.name} is barely progressing on ${place}: its consumers keep exiting shortly after offset ${position}.`
          : `${group.name} has been stuck on ${place} ${since(group, begun)}: every consumer that resumes at offset ${position} exits there.`,
        `This has happened ${ended.length} times, most recently to ${formatClient(last)}, each time after about ${duration(lived)}.`,
        ...(unusual === undefined
          ? []
          : [
              `${offset === first?.offset ? 'That record' : `The record at offset ${offset}`} differs from the preceding records: ${unusual.difference}.`,
            ]),
      ],
      remedies: [
        inspectRemedy(partition, offset),
        {
          purpose: 'To skip it, stop the consumers and run',
          command: `samsa group reset ${group.name} --topic ${partition.topic}:${partition.partition} --to-offset ${offset + 1} --execute`,
        },
      ],
      partitions: [partition, ...partitionsOf(group.stalled).filter((other) => other.member === partition.member)],
    }
  }
  return undefined
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0
}

/** Detects a group that has unconsumed records but no members. */
export const noMembers: Rule = (group) => {
  const { name, group: described, stalled, log, clients, partitions } = group
  if (described.members.length > 0 || described.state !== 'Empty') return undefined
  const lagging = partitions.filter(({ unread }) => unread.length > 0)
  if (lagging.length === 0) return undefined
  const life = log?.lives.at(-1)
  const end = clients?.ended.at(-1)
  const last = end ?? life
  const ended = end?.at ?? life?.to ?? null
  const how =
    end === undefined
      ? 'exited'
      : end.how === 'left'
        ? `left${end.reason === null ? '' : ` (${end.reason})`}`
        : 'lost its connection'
  return {
    cause: 'no members',
    sentences: [
      `${name} has no members, so its records are not read.`,
      ...(last === undefined || ended === null
        ? []
        : [`Its last member, ${formatClient(last)}, ${how} at ${formatTime(ended, group.at)}.`]),
      `There are unconsumed records in ${formatPartitions(lagging)}. Start the application to resume.`,
    ],
    remedies: [],
    partitions: partitionsOf(stalled),
  }
}

const rebalancing = new Set(['PreparingRebalance', 'CompletingRebalance', 'Reconciling', 'Assigning'])

/** Detects a member that has died but whose session has not expired yet. */
export const deadMember: Rule = (group) => {
  const { name, group: described, clients, stalled, at } = group
  const ids = new Set(described.members.map(({ memberId }) => memberId))
  const dead = (clients?.ended ?? []).filter(({ memberId, how }) => how === 'disconnected' && ids.has(memberId))
  const [first] = dead
  if (first === undefined) return undefined
  return {
    cause: 'dead member',
    sentences: [
      `${name} is waiting for a dead member: ${formatClient(first)} lost its connection ${duration(at - first.at)} ago without leaving the group.`,
      'Its partitions will be reassigned when its session expires (session.timeout.ms, 45 s by default).',
      'To avoid this delay, close the consumer when the application shuts down.',
    ],
    remedies: [{ purpose: 'To see its members', command: `samsa group members ${name}` }],
    partitions: rebalancing.has(described.state)
      ? partitionsOf(stalled)
      : partitionsOf(stalled).filter(({ member }) => dead.some(({ memberId }) => memberId === member?.memberId)),
  }
}

const frequentMs = 300_000

const manyRebalances = 6

/** Detects frequent rebalances caused by one client that repeatedly joins and leaves. */
export const rebalances: Rule = (group) => {
  const { name, at, log, stalled } = group
  const recent = (log?.rebalances ?? []).filter((time) => time > at - frequentMs)
  const state = group.group.state
  if (recent.length < manyRebalances) return undefined
  const lives = (log?.lives ?? []).filter(({ from }) => from > at - frequentMs)
  const byClient = new Map<string, number>()
  for (const life of lives) byClient.set(formatClient(life), (byClient.get(formatClient(life)) ?? 0) + 1)
  const [worst] = [...byClient].sort(([, a], [, b]) => b - a)
  // If there is only one client, its rebalances do not disrupt any other client.
  if (worst === undefined || worst[1] < minEnded || byClient.size < 2) return undefined
  return {
    cause: 'rebalances',
    sentences: [
      `${name} is rebalancing repeatedly, ${recent.length} times in ${duration(at - (recent[0] ?? at))}, because ${worst[0]} keeps joining and leaving.`,
      `It has joined ${worst[1]} times. Each time, the other members pause while the partitions are reassigned.`,
      'Keep that client running, or move it to a separate group.',
    ],
    remedies: [{ purpose: 'To see its members', command: `samsa group members ${name}` }],
    partitions: rebalancing.has(state) || stalled.length > 0 ? partitionsOf(stalled) : [],
  }
}

/** Detects partitions without an owner, because no member subscribes to the topic or the assignor omitted them. */
export const unassigned: Rule = ({ name, group, stalled }) => {
  if (group.members.length === 0 || rebalancing.has(group.state)) return undefined
  const subscribed = new Set(group.members.flatMap(({ subscribedTopics }) => subscribedTopics))
  const ownerless = partitionsOf(stalled).filter(({ member }) => member === undefined)
  const [first] = ownerless
  if (first === undefined) return undefined
  return {
    cause: 'partition without a member',
    sentences: [
      subscribed.has(first.topic)
        ? `No member of ${name} is assigned ${formatPartitions(ownerless)}, although the group subscribes to that topic.`
        : `No member of ${name} subscribes to ${first.topic} any more. The members subscribe to ${enumeration([...subscribed].sort()) || 'nothing'}.`,
    ],
    remedies: [{ purpose: 'To see the members and their partitions', command: `samsa group members ${name}` }],
    partitions: ownerless,
  }
}

const silentMs = 10_000

/** Detects a partition that has an owner but whose committed offset does not advance. */
export const memberDoesNotCommit: Rule = (group) => {
  const { name, at, clients, stalled } = group
  const own = stalled.filter(({ partition }) => partition.member !== undefined)
  const [first] = own
  const member = first?.partition.member
  if (first === undefined || member === undefined) return undefined
  const { partition } = first
  const places = own.filter((entry) => entry.partition.member?.memberId === member.memberId)
  const fetched = clients?.fetches
    .filter((fetch) => formatClient(fetch) === formatClient(member))
    .map((fetch) => fetch.at)
  const lastFetch = fetched === undefined || fetched.length === 0 ? undefined : Math.max(...fetched)
  const activity =
    fetched === undefined
      ? 'Either its handler is hung or slow, or it has died and its session has not expired yet (session.timeout.ms).'
      : lastFetch === undefined
        ? 'It is sending heartbeats but is not fetching: the consumer is paused, or the application is hung.'
        : at - lastFetch > silentMs
          ? `It is sending heartbeats, but its last fetch was ${duration(at - lastFetch)} ago: its handler is hung, or is still processing those records.`
          : 'It is still fetching, so its handler is hung, slow or retrying a failure, or the application does not commit its offsets.'
  // Also check the previous record, because some clients commit a record as soon as they deliver it.
  const unusual = unusualRecord(partition.before.slice(0, -1), [
    ...partition.before.slice(-1),
    ...partition.unread.slice(0, 1),
  ])
  return {
    cause: 'member does not commit',
    sentences: [
      `${name} is stuck: it has been at a standstill in ${formatPartitions(partitionsOf(places))} ${since(group, earliestStall(places))}. ${places.length === 1 ? 'The partition is' : 'The partitions are'} assigned to ${formatClient(member)}, which commits nothing.`,
      activity,
      ...(unusual === undefined
        ? []
        : [`The record at offset ${unusual.record.offset} differs from the preceding records: ${unusual.difference}.`]),
    ],
    remedies: [inspectRemedy(partition, unusual?.record.offset)],
    partitions: partitionsOf(places),
  }
}

/** Detects members that are idle because the group has more members than partitions. */
export const idleMembers: Rule = ({ name, group, partitions }) => {
  if (group.state !== 'Stable') return undefined
  const idle = group.members.filter(({ assignment }) =>
    assignment.every((assigned) => assigned.partitions.length === 0),
  )
  if (idle.length === 0 || partitions.length === 0 || group.members.length <= partitions.length) return undefined
  const [topic] = partitions
  return {
    cause: 'more members than partitions',
    sentences: [
      `${idle.length} of ${name}'s ${group.members.length} members are idle: there ${partitions.length === 1 ? 'is only 1 partition' : `are only ${partitions.length} partitions`}.`,
    ],
    remedies: [
      {
        purpose: 'To add partitions (this changes the partition of existing keys)',
        command: `samsa topic alter ${topic?.topic} --partitions ${group.members.length}`,
      },
    ],
    partitions: [],
  }
}

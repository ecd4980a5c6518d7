/** Relates each partition to the member that consumes it, and to that member's fetches and other partitions. */
import type { Millis, Timestamp } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import type { GroupMember } from '../admin/groups.ts'
import { partitionKey } from '../topic-partition.ts'
import type { FetchPosition } from './client-activity.ts'
import type { Progress } from './commit-rhythm.ts'
import { formatClient } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { hasBacklog } from './lag-trend.ts'

/** The fetches of a partition's owner, as Samsa's nodes have recorded them. */
export interface OwnerFetches {
  /** The time of the owner's latest fetch, from any partition. */
  readonly lastAt: Timestamp
  readonly position: FetchPosition
  /** Whether the owner keeps moving back to the same offset of the partition. */
  readonly isSeekingBack: boolean
}

/** The progress of a partition, and the member that it is assigned to. */
export interface Assigned extends Progress {
  readonly owner: GroupMember | undefined
  /**
   * The owner's fetches. A Fetch request names no group, only a client id, so they are unknown if several connections
   * with the owner's client id and host have fetched the partition.
   */
  readonly fetches: OwnerFetches | undefined
  /** Whether the commit is overdue only because the same consumer is working on the backlog of other partitions. */
  readonly isQueued: boolean
}

/** A consumer that has not rewound its position for this long is assumed to have stopped retrying. */
const maxBackoffMs: Millis = 35_000
const minTurnMs: Millis = 15_000

/** Adds the owner to the progress of each partition. */
export function withOwners(evidence: GroupEvidence, progress: readonly Progress[]): readonly Assigned[] {
  const { group, history } = evidence
  const owners = ownersOf(evidence)
  const fetches = fetchesOf(evidence, owners)
  const ownerOf = ({ partition }: Progress): GroupMember | undefined => owners.get(partitionKey(partition))
  const isEmpty = group.members.length === 0
  // If the group is a scheduled job between two runs, partitions that advanced in its last runs count as active.
  const lastRunsAt = (isEmpty ? history?.lives.at(-2)?.from : undefined) ?? Infinity
  const backlogs = new Map<GroupMember | undefined, Timestamp[]>()
  for (const entry of progress) {
    const isWorkedOn = entry.state === 'onTime' || (entry.movedAt ?? 0) > lastRunsAt
    if (isWorkedOn && hasBacklog(entry.partition) && (isEmpty || ownerOf(entry) !== undefined))
      addTo(backlogs, ownerOf(entry), entry.partition.unread?.timestamp ?? 0)
  }
  return progress.map((entry) => {
    const own = fetches.get(partitionKey(entry.partition))
    const { unusual, unread } = entry.partition
    const isSuspect =
      own?.isSeekingBack === true || (unusual?.isMalformed === true && unusual.offset === unread?.offset)
    // A consumer processes its partitions in turn. If it has reached much newer records in its other partitions, it has
    // skipped this partition's turn.
    const isNextInTurn = (timestamp: Timestamp): boolean =>
      timestamp - entry.since <= Math.max(minTurnMs, 3 * (entry.intervalMs ?? 0), 2 * (evidence.at - timestamp))
    const isQueued = entry.state !== 'onTime' && !isSuspect && (backlogs.get(ownerOf(entry)) ?? []).some(isNextInTurn)
    return { ...entry, owner: ownerOf(entry), fetches: own, isQueued }
  })
}

/** Returns the owners by partition key. */
function ownersOf({ group, history }: GroupEvidence): ReadonlyMap<string, GroupMember> {
  const owners = new Map<string, GroupMember>()
  const lives = new Map(history?.lives.map((life) => [life.memberId, life]))
  for (const member of group.members) {
    // A classic group describes no assignments during a rebalance, but its history has the previous ones.
    if (group.type === 'classic' && group.state !== 'Stable')
      for (const key of lives.get(member.memberId)?.partitions ?? []) owners.set(key, member)
    // A member ignores the partitions of a topic that it does not subscribe to.
    const isSubscribed = (topic: string): boolean =>
      group.type !== 'classic' || member.subscribedTopics.length === 0 || member.subscribedTopics.includes(topic)
    for (const { topic, partitions } of member.assignment)
      if (isSubscribed(topic))
        for (const partition of partitions) owners.set(partitionKey({ topic, partition }), member)
  }
  return owners
}

/** Returns the fetches of the owners by partition key. */
function fetchesOf(
  { clients }: GroupEvidence,
  owners: ReadonlyMap<string, GroupMember>,
): ReadonlyMap<string, OwnerFetches> {
  const positions = new Map<string, FetchPosition[]>()
  const lastFetches = new Map<GroupMember, Timestamp>()
  for (const fetch of clients?.fetches ?? [])
    for (const position of fetch.positions) {
      const owner = owners.get(partitionKey(position))
      if (owner === undefined || formatClient(owner) !== formatClient(fetch)) continue
      addTo(positions, partitionKey(position), position)
      lastFetches.set(owner, Math.max(fetch.at, lastFetches.get(owner) ?? 0))
    }
  const fetches = new Map<string, OwnerFetches>()
  for (const [key, owner] of owners) {
    const [position, another] = positions.get(key) ?? []
    // A missing position proves nothing, because the partition's leader may not have responded or may be too old.
    if (position === undefined || another !== undefined || position.latestOffset < 0) continue
    const isSeekingBack = position.rewinds > 2 && position.rewoundAgoMs < maxBackoffMs
    fetches.set(key, { lastAt: lastFetches.get(owner) ?? 0, position, isSeekingBack })
  }
  return fetches
}

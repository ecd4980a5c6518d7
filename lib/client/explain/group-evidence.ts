/** Gathers the evidence for diagnosing a group, using standard Kafka requests wherever possible. */
import type { Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { partitionOfKey } from '../../common/partition-of-key.ts'
import { listQuotas, type EntityQuotas } from '../admin/quotas.ts'
import { committedOffsets, unstablePartitions } from '../admin/group-offsets.ts'
import { describeGroup, type GroupDescription, type GroupMember } from '../admin/groups.ts'
import { earliestTimestamp, type Isolation, latestTimestamp, listOffsets } from '../admin/offsets.ts'
import { isOpenTransaction, listTransactions, type TransactionInfo } from '../admin/transactions.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { readRanges } from '../consumer/ranges.ts'
import { ResponseError, ClientError } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { type ClientActivity, clientActivity } from './client-activity.ts'
import { type GroupLog, readGroupLog } from './group-log.ts'

/** A partition that the group subscribes to or has a committed offset for. */
export interface PartitionEvidence extends NamedPartition {
  /** The id of the leader, or -1 if there is none. */
  readonly leader: NodeId
  /** The log start offset. It is null, like `end` and `lastStable`, if the leader does not respond. */
  readonly start: Offset | null
  readonly end: Offset | null
  /** The last stable offset, at which read-committed consumers stop. */
  readonly lastStable: Offset | null
  /** The committed offset, or null if there is none. */
  readonly committed: Offset | null
  readonly member: GroupMember | undefined
  /**
   * A sample of the next records that the group will consume, from the log start if it has no committed offset. Empty
   * if the group has no lag.
   */
  readonly unread: readonly ConsumedRecord[]
  /** A sample of the records that precede the group's position. */
  readonly before: readonly ConsumedRecord[]
  /** Number of records produced in the last minute, or null if it is unknown. */
  readonly producedPerMinute: number | null
}

/** A snapshot of a group and its partitions. */
export interface GroupEvidence {
  readonly at: Timestamp
  readonly group: GroupDescription
  readonly partitions: readonly PartitionEvidence[]
  /** Topics that members subscribe to, but that do not exist. */
  readonly missingTopics: readonly string[]
  readonly topicNames: readonly string[]
  /** Whether an open transaction has pending offset commits for the group. */
  readonly areOffsetsHeld: boolean
  /** The partition of `__consumer_offsets` that stores the group. */
  readonly offsetsPartition: number
  readonly transactions: readonly TransactionInfo[]
  /** The group's history, or undefined if `__consumer_offsets` cannot be read. */
  readonly log: GroupLog | undefined
  readonly quotas: readonly EntityQuotas[]
  /** Recent client activity, or undefined if the cluster is not a Samsa cluster. */
  readonly clients: ClientActivity | undefined
}

/** Number of records to sample per partition, on each side of the group's position. */
const sampleSize = 200
/** Maximum number of partitions to sample, in order of descending lag. */
const maxSampled = 8
const sampleTimeoutMs: Millis = 3000
const offsetsTopic = '__consumer_offsets'

/** Takes a snapshot of a group. Throws ResponseError, such as GROUP_ID_NOT_FOUND, and ClientError. */
export async function gatherEvidence(cluster: Cluster, groupId: string, timeoutMs: Millis): Promise<GroupEvidence> {
  const coordinator = new GroupCoordinator(cluster, groupId)
  const group = await describeGroup(cluster, groupId, timeoutMs)
  const committed = await committedOffsets(coordinator, timeoutMs)
  const now = cluster.deps.clock.now()
  const { topics } = await cluster.metadata(null)
  const topicsByName = new Map(topics.map((topic) => [topic.name, topic]))
  const subscribed = new Set(group.members.flatMap(({ subscribedTopics }) => subscribedTopics))
  const offsets = new Map(committed.map((commit) => [partitionKey(commit), commit.offset]))
  const names = new Map(topics.map(({ id, name }) => [id, name]))
  const log = await optional(readGroupLog(cluster, groupId, names, timeoutMs))
  const places = groupPartitions(group, [...committed, ...(log?.places ?? [])], subscribed, topicsByName)
  const led = places.filter(({ leader }) => leader >= 0)
  const [starts, ends, stable, minuteAgo, transactions, quotas, held, clients] = await Promise.all([
    offsetsAt(cluster, led, earliestTimestamp, timeoutMs),
    offsetsAt(cluster, led, latestTimestamp, timeoutMs),
    offsetsAt(cluster, led, latestTimestamp, timeoutMs, 'readCommitted'),
    offsetsAt(cluster, led, now - 60_000, timeoutMs),
    optional(listTransactions(cluster, timeoutMs, [...new Set(places.map(({ topic }) => topic)), offsetsTopic])),
    optional(listQuotas(cluster, timeoutMs)),
    unstablePartitions(coordinator, places, timeoutMs),
    clientActivity(cluster, groupId, group),
  ])
  const partitions = places.map((place): PartitionEvidence => {
    const key = partitionKey(place)
    const end = ends.get(key) ?? null
    const then = minuteAgo.get(key)
    return {
      ...place,
      start: starts.get(key) ?? null,
      end,
      lastStable: stable.get(key) ?? null,
      committed: offsets.get(key) ?? null,
      unread: [],
      before: [],
      producedPerMinute: end === null || then === undefined ? null : then < 0 ? 0 : end - then,
    }
  })
  return {
    at: now,
    group,
    partitions: await addSamples(cluster, partitions),
    missingTopics: [...subscribed].filter((name) => !topicsByName.has(name)).sort(),
    topicNames: topics.filter(({ internal }) => !internal).map(({ name }) => name),
    areOffsetsHeld: held.length > 0,
    offsetsPartition: partitionOfKey(groupId, topicsByName.get(offsetsTopic)?.partitions.length ?? 1),
    transactions: (transactions ?? []).filter(isOpenTransaction),
    log,
    quotas: quotas ?? [],
    clients,
  }
}

type GroupPartition = Pick<PartitionEvidence, 'topic' | 'partition' | 'leader' | 'member'>

function groupPartitions(
  { members }: GroupDescription,
  committed: readonly NamedPartition[],
  subscribed: ReadonlySet<string>,
  topicsByName: ReadonlyMap<string, TopicInfo>,
): readonly GroupPartition[] {
  const readers = new Map<string, GroupMember>()
  for (const member of members)
    for (const { topic, partitions } of member.assignment)
      for (const partition of partitions) readers.set(partitionKey({ topic, partition }), member)
  const hasOffset = new Set(committed.map(partitionKey))
  const read = new Set([...subscribed, ...committed.map(({ topic }) => topic)])
  return [...read].sort().flatMap((topic) =>
    (topicsByName.get(topic)?.partitions ?? []).flatMap(({ partition, leader }) => {
      const key = partitionKey({ topic, partition })
      if (!subscribed.has(topic) && !hasOffset.has(key)) return []
      return [{ topic, partition, leader, member: readers.get(key) }]
    }),
  )
}

/** Looks up offsets by timestamp, omitting partitions whose leader does not respond. */
async function offsetsAt(
  cluster: Cluster,
  places: readonly GroupPartition[],
  timestamp: Timestamp,
  timeoutMs: Millis,
  isolation: Isolation = 'readUncommitted',
): Promise<ReadonlyMap<string, Offset>> {
  const byLeader = new Map<NodeId, GroupPartition[]>()
  for (const place of places) addTo(byLeader, place.leader, place)
  const results = await Promise.all(
    Array.from(byLeader.values(), async (ledPartitions) => {
      const queries = ledPartitions.map(({ topic, partition }) => ({ topic, partition, timestamp }))
      return (await optional(listOffsets(cluster, queries, Math.min(timeoutMs, sampleTimeoutMs), isolation))) ?? []
    }),
  )
  return new Map(results.flat().map((result) => [partitionKey(result), result.offset]))
}

/** Resolves to undefined if the request is rejected or the cluster does not respond. */
async function optional<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof ResponseError || error instanceof ClientError) return undefined
    throw error
  }
}

/** Adds sample records around the group's position to the partitions with the highest lag. */
async function addSamples(
  cluster: Cluster,
  partitions: readonly PartitionEvidence[],
): Promise<readonly PartitionEvidence[]> {
  const lagging = partitions
    // Without a committed offset, a member may be reading from the log start.
    .filter(({ committed, start, end }) => end !== null && (committed ?? start ?? end) < end)
    .sort((a, b) => unreadOffsets(b) - unreadOffsets(a))
    .slice(0, maxSampled)
  const samples = new Map(
    await Promise.all(
      lagging.map(async (partition) => [partitionKey(partition), await sample(cluster, partition)] as const),
    ),
  )
  return partitions.map((partition) => ({ ...partition, ...samples.get(partitionKey(partition)) }))
}

function unreadOffsets({ committed, end }: PartitionEvidence): number {
  return (end ?? 0) - (committed ?? 0)
}

async function sample(
  cluster: Cluster,
  { topic, partition, start, committed, lastStable }: PartitionEvidence,
): Promise<Pick<PartitionEvidence, 'unread' | 'before'>> {
  const position = Math.max(committed ?? 0, start ?? 0)
  const range = {
    topic,
    partition,
    from: Math.max(start ?? 0, position - sampleSize),
    // Control records also occupy offsets, so this range may contain no visible records.
    to: lastStable ?? position,
  }
  const [unread, before]: [ConsumedRecord[], ConsumedRecord[]] = [[], []]
  const enough = new AbortController()
  const timer = cluster.deps.clock.after(sampleTimeoutMs, () => enough.abort())
  try {
    for await (const { records } of readRanges(cluster, [range], false, enough.signal)) {
      for (const record of records) (record.offset < position ? before : unread).push(record)
      if (unread.length >= sampleSize) break
    }
  } catch (error) {
    if (!(error instanceof ResponseError || error instanceof ClientError)) throw error
  } finally {
    timer.cancel()
  }
  return { unread: unread.slice(0, sampleSize), before: before.slice(-sampleSize) }
}

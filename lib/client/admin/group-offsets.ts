/** Fetches, commits and deletes the offsets of groups. All functions throw ResponseError and ClientError. */
import { errorName, type ErrorName } from '../../common/errors.ts'
import { type LeaderEpoch, type Millis, type NodeId, type Offset, type TopicId, zeroUuid } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { forEachStep, mapSteps } from '../../common/steps.ts'
import { completeInSlices } from '../../io/shared-loop.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { offsetCommit as offsetCommitApi } from '../../protocol/schemas/08-offset-commit.ts'
import { offsetFetch as offsetFetchApi } from '../../protocol/schemas/09-offset-fetch.ts'
import { offsetDelete as offsetDeleteApi } from '../../protocol/schemas/47-offset-delete.ts'
import type { Cluster } from '../cluster.ts'
import { type GroupCoordinator, groupErrorOf } from '../group-coordinator.ts'
import { type ResponseError, responseError, isTransient } from '../errors.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'
import { earliestTimestamp, latestTimestamp, offsetsOfLeader, type OffsetQuery, type Isolation } from './offsets.ts'

/** Later versions of OffsetCommit and OffsetFetch have topic ids instead of names. */
const offsetsByName = 9

/** An offset to commit, which is the offset of the next record to read. */
export interface NewOffset extends NamedPartition {
  readonly offset: Offset
  /** Leader epoch of the previous record, or -1 if it is unknown. */
  readonly leaderEpoch?: LeaderEpoch
  /** The id of the topic that was read. If it is omitted, the offset is committed by topic name. */
  readonly topicId?: TopicId
  readonly metadata?: string
}

export interface CommittedOffset extends NamedPartition {
  readonly offset: Offset
  /** Leader epoch of the previous record, or -1 if it is unknown. */
  readonly leaderEpoch: LeaderEpoch
  readonly metadata: string
}

/** Identifies the member that commits or fetches offsets. */
export interface Membership {
  readonly memberId: string
  readonly instanceId: string | null
  /** Generation in a classic group, member epoch in a consumer group. */
  readonly epoch: number
}

/** The result for one partition. */
export interface PartitionOutcome extends NamedPartition {
  readonly error: ResponseError | undefined
}

/** The membership to use in requests that do not come from a group member. */
export const noMember: Membership = { memberId: '', instanceId: null, epoch: -1 }

/**
 * Returns the committed offsets of the given partitions, or of all partitions if null. Partitions without an offset are
 * omitted. If an open transaction has pending commits for them, this retries until the timeout and then throws
 * UNSTABLE_OFFSET_COMMIT.
 */
export async function fetchOffsets(
  coordinator: GroupCoordinator,
  partitions: readonly NamedPartition[] | null,
  timeoutMs: Millis,
  member?: Membership,
): Promise<readonly CommittedOffset[]> {
  const { offsets } = await requestOffsets(coordinator, { partitions, member, requireStable: true }, timeoutMs)
  return offsets.flatMap(({ errorCode, ...entry }) => (entry.offset < 0 ? [] : [entry]))
}

/** Returns all committed offsets of a group for monitoring, without waiting for pending transactional commits. */
export async function committedOffsets(
  coordinator: GroupCoordinator,
  timeoutMs: Millis,
): Promise<readonly CommittedOffset[]> {
  return (await viewOffsets(coordinator, timeoutMs)).committed
}

/** The committed offsets of a group that the user may see. */
export interface OffsetsView {
  readonly committed: readonly CommittedOffset[]
  /** The number of further topics with offsets. Apache Kafka and earlier releases do not count them. */
  readonly hiddenTopics: number
}

/** Like `committedOffsets`, but also counts the hidden topics. */
export async function viewOffsets(coordinator: GroupCoordinator, timeoutMs: Millis): Promise<OffsetsView> {
  const { offsets, hiddenTopics } = await requestOffsets(
    coordinator,
    { partitions: null, requireStable: false },
    timeoutMs,
  )
  return { committed: offsets.flatMap(({ errorCode, ...entry }) => (entry.offset < 0 ? [] : [entry])), hiddenTopics }
}

/**
 * Returns the partitions with pending transactional commits. Members cannot start reading them until those transactions
 * complete.
 */
export async function unstablePartitions(
  coordinator: GroupCoordinator,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
): Promise<readonly NamedPartition[]> {
  const ignores = [unstable]
  const { offsets } = await requestOffsets(coordinator, { partitions, requireStable: true, ignores }, timeoutMs)
  return offsets.flatMap(({ topic, partition, errorCode }) =>
    errorName(errorCode) === unstable ? [{ topic, partition }] : [],
  )
}

const unstable: ErrorName = 'UNSTABLE_OFFSET_COMMIT'

interface OffsetFetchOptions {
  /** The partitions to fetch, or null for all partitions with a committed offset. */
  readonly partitions: readonly NamedPartition[] | null
  readonly member?: Membership | undefined
  readonly requireStable: boolean
  /** Partition-level errors that should not fail the whole request. */
  readonly ignores?: readonly ErrorName[]
}

async function requestOffsets(
  coordinator: GroupCoordinator,
  { partitions, member, requireStable, ignores = [] }: OffsetFetchOptions,
  timeoutMs: Millis,
): Promise<{ readonly offsets: ReturnType<typeof fetchedOffsets>; readonly hiddenTopics: number }> {
  const { groupId } = coordinator
  const topics =
    partitions === null
      ? null
      : Array.from(groupByTopic(partitions), ([name, ofTopic]) => ({
          name,
          partitionIndexes: ofTopic.map(({ partition }) => partition),
        }))
  const identity = member === undefined ? {} : { memberId: member.memberId, memberEpoch: member.epoch }
  const ignored: ReadonlySet<ErrorName> = new Set([...ignores, 'NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
  const response = await coordinator.requestWithRetry(
    {
      api: offsetFetchApi,
      input: {
        groupId,
        topics,
        groups: [{ groupId, topics, ...identity }],
        requireStable,
        includeHidden: topics === null,
      },
      maxVersion: offsetsByName,
      // Other partition-level errors fail the request: the coordinator is loading, or a transaction is pending.
      errorOf: ({ errorCode, groups, topics: plain }) => {
        const errors = [
          { code: errorCode },
          ...groups.map((group) => ({ code: group.errorCode })),
          ...[...plain, ...groups.flatMap((group) => group.topics)].flatMap(({ name: topic, partitions: ofTopic }) =>
            ofTopic.map(({ errorCode: code }) => ({ code, refused: { topic } })),
          ),
        ]
        return errors.find(({ code }) => !ignored.has(errorName(code))) ?? { code: 0 }
      },
    },
    timeoutMs,
  )
  const [group] = response.groups
  return {
    offsets: fetchedOffsets([...response.topics, ...(group?.topics ?? [])]),
    hiddenTopics: group?.hiddenTopics ?? 0,
  }
}

type FetchedTopics = ResponseOf<typeof offsetFetchApi>['topics']

/** Flattens the partitions of an OffsetFetch response. The offset is -1 if nothing is committed. */
export function fetchedOffsets(
  topics: readonly Pick<FetchedTopics[number], 'name' | 'partitions'>[],
): readonly (CommittedOffset & { readonly errorCode: number })[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, committedOffset, committedLeaderEpoch, metadata, errorCode }) => ({
      topic: name,
      partition: partitionIndex,
      offset: committedOffset,
      leaderEpoch: committedLeaderEpoch,
      metadata: metadata ?? '',
      errorCode,
    })),
  )
}

/**
 * Commits offsets and returns an outcome for each partition. Without a membership, the commit fails with
 * UNKNOWN_MEMBER_ID if the group has members.
 */
export async function commitOffsets(
  coordinator: GroupCoordinator,
  offsets: readonly NewOffset[],
  timeoutMs: Millis,
  member: Membership = noMember,
): Promise<readonly PartitionOutcome[]> {
  // A request identifies either all topics by id or all topics by name, so a mix needs two requests.
  const hasId = ({ topicId = zeroUuid }: NewOffset): boolean => topicId !== zeroUuid
  const withIds = offsets.filter(hasId)
  const byName = offsets.filter((offset) => !hasId(offset))
  if (byName.length > 0 && withIds.length > 0) {
    const commit = (subset: readonly NewOffset[]) => commitOffsets(coordinator, subset, timeoutMs, member)
    return (await Promise.all([commit(byName), commit(withIds)])).flat()
  }
  const { memberId, instanceId, epoch } = member
  const ids = new Map(offsets.map(({ topic, topicId = zeroUuid }) => [topicId, topic]))
  // Group by id as well as by name, because a recreated topic has two ids.
  const byId = new Map<string, NewOffset[]>()
  for (const offset of offsets) addTo(byId, `${offset.topicId ?? ''} ${offset.topic}`, offset)
  const topics = Array.from(byId.values(), (ofTopic) => ({
    name: ofTopic[0]?.topic ?? '',
    topicId: ofTopic[0]?.topicId ?? zeroUuid,
    partitions: ofTopic.map(({ partition, offset, leaderEpoch, metadata }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch ?? -1,
      committedMetadata: metadata ?? '',
    })),
  }))
  const reply = await coordinator.requestWithRetry(
    {
      api: offsetCommitApi,
      input: {
        groupId: coordinator.groupId,
        generationIdOrMemberEpoch: epoch,
        memberId,
        groupInstanceId: instanceId,
        topics,
      },
      ...(withIds.length === 0 ? { maxVersion: offsetsByName } : {}),
      errorOf: (response) => ({
        code: groupErrorOf(response.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))),
      }),
    },
    timeoutMs,
  )
  return reply.topics.flatMap(({ name, topicId, partitions }) =>
    partitions.map((result) => outcomeOf(name === '' ? (ids.get(topicId) ?? '') : name, result)),
  )
}

/**
 * Deletes committed offsets. Throws GROUP_ID_NOT_FOUND and NON_EMPTY_GROUP. A partition's outcome is
 * GROUP_SUBSCRIBED_TO_TOPIC if the group subscribes to its topic.
 */
export async function deleteOffsets(
  coordinator: GroupCoordinator,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
): Promise<readonly PartitionOutcome[]> {
  const topics = Array.from(groupByTopic(partitions), ([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition })),
  }))
  const response = await coordinator.requestWithRetry(
    {
      api: offsetDeleteApi,
      input: { groupId: coordinator.groupId, topics },
      errorOf: ({ errorCode }) => ({ code: errorCode }),
    },
    timeoutMs,
  )
  return response.topics.flatMap(({ name, partitions: results }) => results.map((one) => outcomeOf(name, one)))
}

function outcomeOf(
  topic: string,
  { partitionIndex, errorCode }: { readonly partitionIndex: number; readonly errorCode: number },
): PartitionOutcome {
  return {
    topic,
    partition: partitionIndex,
    error: errorCode === 0 ? undefined : responseError(errorCode, '', '', { topic, operation: 'read' }),
  }
}

/** The log start and end offsets of a partition. Both are null if the leader does not respond. */
export interface PartitionBounds extends NamedPartition {
  readonly start: Offset | null
  readonly end: Offset | null
}

/**
 * Returns the bounds of each partition, in order. They are null if the partition has no leader or the leader does not
 * respond within `timeoutMs`. With `readCommitted`, the end is the last stable offset.
 */
export async function partitionBounds(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
  isolation: Isolation = 'readUncommitted',
): Promise<readonly PartitionBounds[]> {
  const { deps } = cluster
  const byLeader = new Map<NodeId, NamedPartition[]>()
  const names = [...new Set(partitions.map(({ topic }) => topic))]
  const { topics } = names.length === 0 ? { topics: [] } : await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const leaders = new Map(
    topics.map(({ name, partitions: infos }) => [
      name,
      new Map(infos.map(({ partition, leader }) => [partition, leader])),
    ]),
  )
  for (const entry of partitions) {
    const leader = leaders.get(entry.topic)?.get(entry.partition) ?? -1
    if (leader >= 0) addTo(byLeader, leader, entry)
  }
  const listAll = async (timestamp: number): Promise<ReadonlyMap<string, Offset>> => {
    const answers = await Promise.all(
      Array.from(byLeader.values(), async (led) => {
        const queries: OffsetQuery[] = led.map(({ topic, partition }) => ({ topic, partition, timestamp }))
        try {
          return await offsetsOfLeader(cluster, queries, timeoutMs, isolation)
        } catch (error) {
          if (!isTransient(error)) throw error
          return []
        }
      }),
    )
    const offsets = new Map<string, Offset>()
    await completeInSlices(
      deps,
      forEachStep(answers.flat(), (result) => offsets.set(partitionKey(result), result.offset)),
    )
    return offsets
  }
  const [starts, ends] = await Promise.all([listAll(earliestTimestamp), listAll(latestTimestamp)])
  return completeInSlices(
    deps,
    mapSteps(partitions, ({ topic, partition }) => {
      const key = partitionKey({ topic, partition })
      return { topic, partition, start: starts.get(key) ?? null, end: ends.get(key) ?? null }
    }),
  )
}

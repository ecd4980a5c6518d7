/** Reads, resets and deletes the offsets of share groups. All functions throw ResponseError and ClientError. */
import type { AclOperation } from '../../common/acls.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { DeliveryActivity, UnacceptedCounts } from '../../common/share-groups.ts'
import { describeShareGroupOffsets } from '../../protocol/schemas/90-describe-share-group-offsets.ts'
import { alterShareGroupOffsets } from '../../protocol/schemas/91-alter-share-group-offsets.ts'
import { deleteShareGroupOffsets } from '../../protocol/schemas/92-delete-share-group-offsets.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import type { Subject } from '../subject.ts'
import { groupByTopic, type NamedPartition } from '../topic-partition.ts'
import type { NewOffset } from './group-offsets.ts'

/** The progress of a share group in one partition. */
export interface ShareOffsets extends NamedPartition {
  /** The first offset that the group has not finished, or null if the group has not stored one yet. */
  readonly startOffset: Offset | null
  /** The number of offsets that the group has not finished, or null if it is unknown. */
  readonly lag: number | null
  /** The counts of records that were not accepted, or null if the cluster does not track them (Kafka does not). */
  readonly unaccepted: UnacceptedCounts | null
  /** The state of the deliveries, or null if the leader has not reported it (Kafka does not). */
  readonly activity: DeliveryActivity | null
}

interface ErrorFields {
  readonly errorCode: number
  readonly errorMessage: string | null
  /** The permission that is missing if the error is an ACL denial. */
  readonly refused?: Subject
}

/** Returns the progress in every partition in which the group has state. An unknown group has none. */
export async function describeShareOffsets(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
): Promise<readonly ShareOffsets[]> {
  return (await viewShareOffsets(cluster, groupId, timeoutMs)).shared
}

/** Like `describeShareOffsets`, but also counts the group's topics that ACLs hide. */
export async function viewShareOffsets(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
): Promise<{ readonly shared: readonly ShareOffsets[]; readonly hiddenTopics: number }> {
  const { groups } = await new GroupCoordinator(cluster, groupId).requestWithRetry(
    {
      api: describeShareGroupOffsets,
      input: { groups: [{ groupId, topics: null }], includeCounts: true },
      errorOf: ({ groups: all }) =>
        firstError(
          all.flatMap((group) => [
            { ...group, refused: { operation: 'describe' } },
            ...partitionErrors(group.topics, 'describe'),
          ]),
        ),
    },
    timeoutMs,
  )
  const shared = (groups[0]?.topics ?? []).flatMap(({ topicName: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, startOffset, lag, deadLettered, discarded, expired, activity }) => ({
      topic,
      partition,
      startOffset: startOffset < 0 ? null : startOffset,
      lag: lag < 0 ? null : lag,
      unaccepted: deadLettered < 0 ? null : { deadLettered, discarded, expired },
      activity: activity[0] ?? null,
    })),
  )
  return { shared, hiddenTopics: groups[0]?.hiddenTopics ?? 0 }
}

/** Sets the start offsets of an empty group and resets its delivery counts. A missing group is created. */
export async function alterShareOffsets(
  cluster: Cluster,
  groupId: string,
  offsets: readonly NewOffset[],
  timeoutMs: Millis,
): Promise<void> {
  const topics = Array.from(groupByTopic(offsets), ([topicName, ofTopic]) => ({
    topicName,
    partitions: ofTopic.map(({ partition, offset }) => ({ partitionIndex: partition, startOffset: offset })),
  }))
  await new GroupCoordinator(cluster, groupId).requestWithRetry(
    {
      api: alterShareGroupOffsets,
      input: { groupId, topics },
      errorOf: (response) => firstError([response, ...partitionErrors(response.responses, 'read')]),
    },
    timeoutMs,
  )
}

/** Deletes a group's progress in all partitions of the given topics. The group must have no members. */
export async function deleteShareOffsets(
  cluster: Cluster,
  groupId: string,
  topics: readonly string[],
  timeoutMs: Millis,
): Promise<void> {
  await new GroupCoordinator(cluster, groupId).requestWithRetry(
    {
      api: deleteShareGroupOffsets,
      input: { groupId, topics: topics.map((topicName) => ({ topicName })) },
      errorOf: (response) =>
        firstError([
          { ...response, refused: { operation: 'delete' } },
          ...partitionErrors(
            response.responses.map((topic) => ({ ...topic, partitions: [topic] })),
            'read',
          ),
        ]),
    },
    timeoutMs,
  )
}

/** Adds up the counts of several partitions. Returns null if none has counts. */
export function totalUnaccepted(
  partitions: readonly { readonly unaccepted?: UnacceptedCounts | null }[],
): UnacceptedCounts | null {
  const counts = partitions.flatMap(({ unaccepted }) => unaccepted ?? [])
  const sum = (name: keyof UnacceptedCounts): number => counts.reduce((total, entry) => total + entry[name], 0)
  return counts.length === 0
    ? null
    : { deadLettered: sum('deadLettered'), discarded: sum('discarded'), expired: sum('expired') }
}

/** Adds up the records that are being processed or wait for their dead letters. Returns null if that is unknown. */
export function totalInFlight(
  partitions: readonly { readonly activity?: DeliveryActivity | null }[],
): Pick<DeliveryActivity, 'inProgress' | 'awaitingDeadLetter'> | null {
  const activities = partitions.flatMap(({ activity }) => activity ?? [])
  const sum = (name: 'inProgress' | 'awaitingDeadLetter'): number =>
    activities.reduce((total, entry) => total + entry[name], 0)
  return activities.length === 0
    ? null
    : { inProgress: sum('inProgress'), awaitingDeadLetter: sum('awaitingDeadLetter') }
}

function partitionErrors(
  topics: readonly { readonly topicName: string; readonly partitions: readonly ErrorFields[] }[],
  operation: AclOperation,
): readonly ErrorFields[] {
  return topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.map(({ errorCode, errorMessage }) => ({ errorCode, errorMessage, refused: { topic, operation } })),
  )
}

function firstError(results: readonly ErrorFields[]) {
  const failed = results.find(({ errorCode }) => errorCode !== 0)
  return { code: failed?.errorCode ?? 0, message: failed?.errorMessage ?? null, refused: failed?.refused ?? {} }
}

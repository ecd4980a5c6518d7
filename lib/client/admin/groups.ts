/** Lists, describes and deletes groups. All functions throw ResponseError and ClientError. */
import type { Millis, NamedPartitions, NodeId } from '../../common/ids.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { describeGroups as describeGroupsApi } from '../../protocol/schemas/15-describe-groups.ts'
import { listGroups as listGroupsApi } from '../../protocol/schemas/16-list-groups.ts'
import { deleteGroups as deleteGroupsApi } from '../../protocol/schemas/42-delete-groups.ts'
import { consumerGroupDescribe } from '../../protocol/schemas/69-consumer-group-describe.ts'
import { shareGroupDescribe } from '../../protocol/schemas/77-share-group-describe.ts'
import { streamsGroupDescribe } from '../../protocol/schemas/89-streams-group-describe.ts'
import {
  type MemberTasks,
  type StreamsGroup,
  tasksOf,
  type TopologyTopic,
  topologyTopics,
} from './streams-description.ts'
import type { Outcome } from './changes.ts'
import type { Cluster } from '../cluster.ts'
import { readAssignment, readSubscription } from '../../protocol/consumer-protocol.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { ResponseError, checkCode, ClientError, shouldRetry, withOperation } from '../errors.ts'

/** Maximum number of groups to process concurrently. */
const maxParallel = 16

/** An entry in the group list. */
export interface ListedGroup {
  readonly groupId: string
  /** `consumer` for consumer groups, or an empty string for a group that only has committed offsets. */
  readonly protocolType: string
  /** The group state, such as Stable, Empty or Reconciling. Brokers older than Kafka 2.6 return an empty string. */
  readonly state: string
  /** The group type: `classic`, `consumer`, `share`, or another type that the cluster supports. */
  readonly type: string
  readonly coordinator: NodeId
}

/** Queries every broker for the groups that it coordinates, and returns them sorted by id. */
export async function listGroups(cluster: Cluster, timeoutMs: Millis): Promise<readonly ListedGroup[]> {
  const groupsByBroker = await cluster.retry(timeoutMs, async () => {
    const { brokers } = await cluster.metadata([])
    return Promise.all(
      brokers.map(async ({ id }) => {
        const connection = await cluster.broker(id)
        const { errorCode, groups } = await connection.request(listGroupsApi, { statesFilter: [], typesFilter: [] })
        checkCode(errorCode, connection.address)
        return groups.map(({ groupId, protocolType, groupState, groupType }): ListedGroup => ({
          groupId,
          protocolType,
          state: groupState,
          type: groupType === '' ? 'classic' : groupType.toLowerCase(),
          coordinator: id,
        }))
      }),
    )
  })
  // While a coordinator moves, two brokers may list the same group.
  return [...new Map(groupsByBroker.flat().map((group) => [group.groupId, group])).values()].sort((a, b) =>
    a.groupId < b.groupId ? -1 : 1,
  )
}

/** A member with its assignment. A member of a streams group also has tasks. */
export interface GroupMember extends Partial<MemberTasks> {
  readonly memberId: string
  readonly instanceId: string | null
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  /** The member epoch, or null in a classic group. */
  readonly memberEpoch: number | null
  readonly protocol: GroupDescription['type']
  readonly subscribedTopics: readonly string[]
  readonly subscribedRegex: string | null
  readonly assignment: readonly NamedPartitions[]
  /** The target assignment, or null in a classic or share group. */
  readonly target: readonly NamedPartitions[] | null
}

/** A group and its members. */
export interface GroupDescription {
  readonly groupId: string
  readonly type: 'classic' | 'consumer' | 'share' | 'streams'
  readonly state: string
  readonly protocolType: string
  /** The partition assignor, or an empty string if the group has not selected one yet. */
  readonly assignor: string
  /** The group epoch, or null for a classic group. */
  readonly groupEpoch: number | null
  readonly assignmentEpoch: number | null
  readonly coordinator: NodeId
  readonly members: readonly GroupMember[]
  /** Set only for a streams group. */
  readonly topologyTopics?: readonly TopologyTopic[]
}

/** Describes groups of all types. The outcome of an unknown group is GROUP_ID_NOT_FOUND. */
export async function describeGroups(
  cluster: Cluster,
  groupIds: readonly string[],
  timeoutMs: Millis,
): Promise<readonly Outcome<GroupDescription>[]> {
  return eachGroup(groupIds, (groupId) => cluster.retry(timeoutMs, () => describeOnce(cluster, groupId), shouldRetry))
}

/** Describes one group. Throws GROUP_ID_NOT_FOUND if it does not exist. */
export async function describeGroup(cluster: Cluster, groupId: string, timeoutMs: Millis): Promise<GroupDescription> {
  return cluster.retry(timeoutMs, () => describeOnce(cluster, groupId), shouldRetry)
}

/** Each type of group has its own API, which reports groups of other types as not found. */
async function describeOnce(cluster: Cluster, groupId: string): Promise<GroupDescription> {
  const coordinator = new GroupCoordinator(cluster, groupId)
  try {
    return await describeConsumerOrClassic(coordinator)
  } catch (error) {
    if (!isOtherType(error)) throw withOperation('describe', error)
    for (const [api, describe] of [
      [shareGroupDescribe, describeShare],
      [streamsGroupDescribe, describeStreams],
    ] as const) {
      try {
        if ((await coordinator.connection()).supports(api)) return await describe(coordinator, cluster)
      } catch (otherError) {
        if (!isOtherType(otherError)) throw otherError
      }
    }
    throw withOperation('describe', error)
  }
}

/** UNSUPPORTED_VERSION means that the cluster has not enabled the feature for this type of group. */
function isOtherType(error: unknown): boolean {
  return (
    error instanceof ResponseError && (error.error === 'GROUP_ID_NOT_FOUND' || error.error === 'UNSUPPORTED_VERSION')
  )
}

async function describeShare(coordinator: GroupCoordinator): Promise<GroupDescription> {
  const nodeId = await coordinator.nodeId()
  const { groups } = await coordinator.request({
    api: shareGroupDescribe,
    input: { groupIds: [coordinator.groupId], includeAuthorizedOperations: false },
    errorOf: (response) => failureOf(response.groups[0]),
  })
  const { groupId, groupState, assignorName, groupEpoch, assignmentEpoch, members } = groups[0] as ShareGroup
  return {
    groupId,
    type: 'share',
    state: groupState,
    protocolType: 'share',
    assignor: assignorName,
    groupEpoch,
    assignmentEpoch,
    coordinator: nodeId,
    members: members.map(({ subscribedTopicNames, assignment, ...member }) => ({
      ...member,
      instanceId: null,
      protocol: 'share',
      subscribedTopics: subscribedTopicNames,
      subscribedRegex: null,
      assignment: assignment.topicPartitions.map(({ topicName, partitions }) => ({ topic: topicName, partitions })),
      target: null,
    })),
  }
}

async function describeStreams(coordinator: GroupCoordinator, cluster: Cluster): Promise<GroupDescription> {
  const nodeId = await coordinator.nodeId()
  const { groups } = await coordinator.request({
    api: streamsGroupDescribe,
    input: { groupIds: [coordinator.groupId], includeAuthorizedOperations: false },
    errorOf: (response) => failureOf(response.groups[0]),
  })
  const group = groups[0] as StreamsGroup
  const topics = await topologyTopics(cluster, group)
  const subscribedTopics = topics.filter(({ role }) => role !== 'changelog').map(({ topic }) => topic)
  return {
    groupId: group.groupId,
    type: 'streams',
    state: group.groupState,
    protocolType: 'streams',
    assignor: group.assignorName ?? '',
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    coordinator: nodeId,
    topologyTopics: topics,
    members: group.members.map((member) => {
      const { memberId, instanceId, rackId, clientId, clientHost, memberEpoch } = member
      const identity = { memberId, instanceId, rackId, clientId, clientHost, memberEpoch }
      return {
        ...identity,
        protocol: 'streams',
        subscribedTopics,
        subscribedRegex: null,
        ...tasksOf(group, member, topics),
      }
    }),
  }
}

async function describeConsumerOrClassic(coordinator: GroupCoordinator): Promise<GroupDescription> {
  const { groupId } = coordinator
  const connection = await coordinator.connection()
  const nodeId = await coordinator.nodeId()
  if (connection.supports(consumerGroupDescribe)) {
    try {
      const { groups } = await coordinator.request({
        api: consumerGroupDescribe,
        input: { groupIds: [groupId], includeAuthorizedOperations: false },
        errorOf: (response) => failureOf(response.groups[0]),
      })
      return consumerDescription(groups[0] as ConsumerGroup, nodeId)
    } catch (error) {
      if (!isOtherType(error)) throw error
    }
  }
  const { groups } = await coordinator.request({
    api: describeGroupsApi,
    input: { groups: [groupId] },
    errorOf: (response) => failureOf(response.groups[0]),
  })
  const group = groups[0] as ClassicGroup
  if (group.groupState === 'Dead')
    throw new ResponseError('GROUP_ID_NOT_FOUND', connection.address, `Group "${groupId}" does not exist.`)
  return classicDescription(group, nodeId)
}

function failureOf(group: { readonly errorCode: number; readonly errorMessage: string | null } | undefined) {
  if (group === undefined) throw new ClientError('corrupt', 'The coordinator did not return the requested group.')
  return { code: group.errorCode, message: group.errorMessage }
}

type ConsumerGroup = ResponseOf<typeof consumerGroupDescribe>['groups'][number]
type ShareGroup = ResponseOf<typeof shareGroupDescribe>['groups'][number]
type ClassicGroup = ResponseOf<typeof describeGroupsApi>['groups'][number]

/** Converts a group from a ConsumerGroupDescribe response. */
export function consumerDescription(group: ConsumerGroup, coordinator: NodeId): GroupDescription {
  const toPartitions = ({
    topicPartitions,
  }: ConsumerGroup['members'][number]['assignment']): readonly NamedPartitions[] =>
    topicPartitions.map(({ topicName, partitions }) => ({ topic: topicName, partitions }))
  return {
    groupId: group.groupId,
    type: 'consumer',
    state: group.groupState,
    protocolType: 'consumer',
    assignor: group.assignorName,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    coordinator,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberEpoch: member.memberEpoch,
      protocol: member.memberType === 0 ? 'classic' : 'consumer',
      subscribedTopics: member.subscribedTopicNames,
      subscribedRegex: member.subscribedTopicRegex === '' ? null : member.subscribedTopicRegex,
      assignment: toPartitions(member.assignment),
      target: toPartitions(member.targetAssignment),
    })),
  }
}

/** Converts a group from a DescribeGroups response. */
export function classicDescription(group: ClassicGroup, coordinator: NodeId): GroupDescription {
  const isConsumers = group.protocolType === 'consumer'
  return {
    groupId: group.groupId,
    type: 'classic',
    state: group.groupState,
    protocolType: group.protocolType,
    assignor: group.protocolData,
    groupEpoch: null,
    assignmentEpoch: null,
    coordinator,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      rackId: null,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberEpoch: null,
      protocol: 'classic',
      subscribedTopics: isConsumers ? (readSubscription(member.memberMetadata)?.topics ?? []) : [],
      subscribedRegex: null,
      assignment: isConsumers ? (readAssignment(member.memberAssignment) ?? []) : [],
      target: null,
    })),
  }
}

/**
 * Deletes groups and their offsets. The outcome is NON_EMPTY_GROUP for a group with members, and GROUP_ID_NOT_FOUND for
 * an unknown group.
 */
export async function deleteGroups(
  cluster: Cluster,
  groupIds: readonly string[],
  timeoutMs: Millis,
): Promise<readonly Outcome<null>[]> {
  return eachGroup(groupIds, async (groupId) => {
    const coordinator = new GroupCoordinator(cluster, groupId)
    let mayBeDone = false
    await cluster.retry(timeoutMs, async () => {
      try {
        await coordinator.request({
          api: deleteGroupsApi,
          input: { groupsNames: [groupId] },
          errorOf: ({ results }) => ({ code: results[0]?.errorCode ?? -1 }),
        })
      } catch (error) {
        // The group was probably deleted by an earlier attempt whose response was lost.
        if (mayBeDone && error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND') return
        if (error instanceof ClientError && (error.kind === 'closed' || error.kind === 'timeout')) mayBeDone = true
        throw withOperation('delete', error)
      }
    })
    return null
  })
}

/** Runs a function for each group with bounded concurrency. A ResponseError becomes that group's outcome. */
export async function eachGroup<T>(
  groupIds: readonly string[],
  run: (groupId: string) => Promise<T>,
): Promise<readonly Outcome<T>[]> {
  const outcomes: Outcome<T>[] = []
  for (let start = 0; start < groupIds.length; start += maxParallel) {
    outcomes.push(
      ...(await Promise.all(groupIds.slice(start, start + maxParallel).map((groupId) => outcomeOf(groupId, run)))),
    )
  }
  return outcomes
}

async function outcomeOf<T>(name: string, run: (groupId: string) => Promise<T>): Promise<Outcome<T>> {
  try {
    return { name, result: await run(name) }
  } catch (error) {
    if (error instanceof ResponseError) return { name, error }
    throw error
  }
}

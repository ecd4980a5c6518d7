/** Handles ConsumerGroupHeartbeat from members that join or stay in a group. Leaving is handled in leave.ts. */
import { isSameProtocols } from '../classic/protocols.ts'
import { isSameList } from '../../../../common/lists.ts'
import { assert } from '../../../../common/assert.ts'
import { ApiError } from '../../../../common/errors.ts'
import type { ClassicGroup } from '../classic/group.ts'
import type { Caller, ConsumerGroupHeartbeatResponse, ConsumerGroupHeartbeatRequest } from '../requests.ts'
import type { ConsumerMember } from '../records.ts'
import type { Token } from '../../shard.ts'
import type { Operation } from '../operation.ts'
import { reconcileMember } from './reconcile-member.ts'
import { type PartitionSet, partitionSet, isSameSet } from '../reconciliation/partition-set.ts'
import { ConsumerGroup } from './group.ts'
import { leave } from './leave.ts'
import { checkEpoch, replaceStaticMember, requireMember, unreleasedInstance } from '../reconciliation/members.ts'
import { restartSession } from './remove-members.ts'
import { supportedAssignors } from './target.ts'
import { assignorOf } from './target.ts'
import { endClassicGroup, mayUpgrade, needsUserData, upgrade } from './upgrade.ts'
import { validateHeartbeat } from './validate-heartbeat.ts'

/** A consumer group, or a classic group that a heartbeat may convert. */
type Group = ClassicGroup | ConsumerGroup

/** Handles a heartbeat. A joining member creates the group if necessary, or converts a classic group. */
export function heartbeatConsumerGroup(
  op: Operation,
  request: ConsumerGroupHeartbeatRequest,
  caller: Caller,
  token: Token,
): void {
  try {
    validateHeartbeat(request, supportedAssignors(op.settingsOf(request.groupId)))
    op.reply(token, request.memberEpoch < 0 ? leave(op, request) : heartbeat(op, request, caller), 'committed')
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    op.reply(token, heartbeatError(error), 'committed')
  }
}

function heartbeatError({ error, message }: ApiError): ConsumerGroupHeartbeatResponse {
  return { error, errorMessage: message, memberId: null, memberEpoch: 0, heartbeatIntervalMs: 0, assignment: undefined }
}

/**
 * Processes the heartbeat of a member that is not leaving.
 * @throws {ApiError} GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
 * FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID or INVALID_REGULAR_EXPRESSION.
 */
function heartbeat(
  op: Operation,
  request: ConsumerGroupHeartbeatRequest,
  caller: Caller,
): ConsumerGroupHeartbeatResponse {
  const { groupId } = request
  const existingGroup = findGroup(op, request)
  const memberId = request.memberId === '' ? caller.randomId : request.memberId
  const owned = request.topicPartitions === null ? undefined : partitionSet(request.topicPartitions)
  // All errors are thrown here, before anything changes.
  checkRegex(op, existingGroup, request)
  checkSize(op, existingGroup, memberId)
  const replaced = checkMember(existingGroup, request, memberId, owned)
  const group = toConsumerGroup(op, existingGroup, groupId)
  group.mayDescribe = caller.mayDescribe
  if (replaced !== undefined) replaceStaticMember(op, group, replaced, memberId)

  const hasChanged = updateMember(op, group, memberId, request, caller)
  const before = group.currentOf(memberId).assigned
  reconcileMember(op, group, memberId, hasChanged, owned)
  restartSession(op, group, memberId)
  const { memberEpoch, assigned } = group.currentOf(memberId)
  const isFull =
    request.rebalanceTimeoutMs !== -1 &&
    owned !== undefined &&
    (request.subscribedTopicNames ?? request.subscribedTopicRegex) !== null
  return {
    error: 'NONE',
    errorMessage: null,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: op.settingsOf(groupId).consumerHeartbeatIntervalMs,
    // The assignment is sent when the member joins, when the member sends all fields (it may have lost its state), and
    // when the assignment changes.
    assignment: request.memberEpoch === 0 || isFull || !isSameSet(before, assigned) ? assigned : undefined,
  }
}

/** Returns the consumer group, or a classic group that can be converted, or undefined if a new group is needed. */
function findGroup(op: Operation, request: ConsumerGroupHeartbeatRequest): Group | undefined {
  const { groupId } = request
  const group = op.groups.get(groupId)
  if (group?.kind === 'consumer') return group
  const isJoin = request.memberEpoch === 0
  if (!group) {
    if (!isJoin) throw new ApiError('GROUP_ID_NOT_FOUND', `Consumer group ${groupId} not found.`)
    return undefined
  }
  if (!isJoin || group.kind !== 'classic' || (group.state !== 'Empty' && !mayUpgrade(op, group)))
    throw new ApiError('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a consumer group.`)
  if (!needsUserData(op, group)) return group
  throw new ApiError(
    'GROUP_ID_NOT_FOUND',
    `Group ${groupId} cannot switch to the consumer protocol, because its members use a custom assignor with user data, as Kafka Streams does. Use another group id, or stop those members first.`,
  )
}

function toConsumerGroup(op: Operation, existingGroup: Group | undefined, groupId: string): ConsumerGroup {
  if (existingGroup?.kind === 'consumer') return existingGroup
  if (existingGroup && existingGroup.state !== 'Empty') upgrade(op, existingGroup)
  else {
    if (existingGroup) {
      endClassicGroup(op, existingGroup)
      for (const record of existingGroup.tombstones()) op.apply(record)
    }
    op.groups.put(new ConsumerGroup(groupId))
  }
  const group = op.groups.get(groupId)
  assert(group?.kind === 'consumer', `group ${groupId} must be a consumer group at this point`)
  for (const memberId of group.members.keys()) restartSession(op, group, memberId)
  return group
}

function checkRegex(op: Operation, group: Group | undefined, request: ConsumerGroupHeartbeatRequest): void {
  const regex = request.subscribedTopicRegex
  if (regex === null || regex === '' || (group?.kind === 'consumer' && group.regexes.has(regex))) return
  const matched = op.deps.matchTopics(regex, [])
  if (!('error' in matched)) return
  throw new ApiError(
    'INVALID_REGULAR_EXPRESSION',
    `SubscribedTopicRegex \`${regex}\` is not a valid regular expression: ${matched.error}.`,
  )
}

function checkSize(op: Operation, group: Group | undefined, memberId: string): void {
  const { consumerMaxSize } = op.settingsOf(group?.groupId ?? '')
  if (!group || group.members.size < consumerMaxSize || group.members.has(memberId)) return
  throw new ApiError(
    'GROUP_MAX_SIZE_REACHED',
    `The consumer group has reached its maximum capacity of ${consumerMaxSize} members.`,
  )
}

/** Checks the member's id and epoch. Returns the static member that it replaces, if there is one. */
function checkMember(
  existingGroup: Group | undefined,
  request: ConsumerGroupHeartbeatRequest,
  memberId: string,
  owned: PartitionSet | undefined,
): string | undefined {
  const { memberEpoch, instanceId } = request
  const isJoin = memberEpoch === 0
  const holder = instanceId === null ? undefined : existingGroup?.staticMemberId(instanceId)
  if (isJoin && instanceId !== null) {
    if (holder === undefined || existingGroup === undefined) return undefined
    const isReleased =
      existingGroup.kind === 'classic' ||
      existingGroup.members.get(holder)?.classic !== null ||
      existingGroup.currentOf(holder).memberEpoch < 0
    if (isReleased) return holder
    if (holder === memberId) return undefined // a retry: the response to its first attempt was lost
    throw unreleasedInstance(memberId, instanceId, holder)
  }
  if (isJoin || existingGroup?.kind !== 'consumer') return undefined
  requireMember(existingGroup, memberId, instanceId)
  checkEpoch(existingGroup, memberId, memberEpoch, owned)
  return undefined
}

function updateMember(
  op: Operation,
  group: ConsumerGroup,
  memberId: string,
  request: ConsumerGroupHeartbeatRequest,
  caller: Caller,
): boolean {
  const previous = group.members.get(memberId)
  const names = request.subscribedTopicNames
  const regex = request.subscribedTopicRegex
  const next: ConsumerMember = {
    instanceId: request.instanceId ?? previous?.instanceId ?? null,
    rackId: request.rackId ?? previous?.rackId ?? null,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames: names === null ? (previous?.subscribedTopicNames ?? []) : [...new Set(names)].sort(),
    subscribedTopicRegex: regex === null ? (previous?.subscribedTopicRegex ?? null) : regex === '' ? null : regex,
    rebalanceTimeoutMs:
      request.rebalanceTimeoutMs === -1 ? (previous?.rebalanceTimeoutMs ?? -1) : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? previous?.serverAssignor ?? null,
    classic: null,
  }
  return storeMember(op, group, memberId, next)
}

/** Stores a member if it has changed. Returns whether its subscription or the group's assignor has changed. */
export function storeMember(op: Operation, group: ConsumerGroup, memberId: string, next: ConsumerMember): boolean {
  const previous = group.members.get(memberId)
  if (previous && isSameMember(previous, next)) return false
  const settings = op.settingsOf(group.groupId)
  const hasNewVote = previous !== undefined && previous.serverAssignor !== next.serverAssignor
  const formerAssignor = hasNewVote ? assignorOf(group, settings) : undefined
  op.apply({ kind: 'consumerMember', groupId: group.groupId, memberId, value: next })
  return (
    !previous ||
    (hasNewVote && formerAssignor !== assignorOf(group, settings)) ||
    previous.subscribedTopicRegex !== next.subscribedTopicRegex ||
    !isSameList(previous.subscribedTopicNames, next.subscribedTopicNames)
  )
}

function isSameMember(a: ConsumerMember, b: ConsumerMember): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.subscribedTopicRegex === b.subscribedTopicRegex &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    a.serverAssignor === b.serverAssignor &&
    isSameList(a.subscribedTopicNames, b.subscribedTopicNames) &&
    isSameClassic(a.classic, b.classic)
  )
}

function isSameClassic(a: ConsumerMember['classic'], b: ConsumerMember['classic']): boolean {
  if (!a || !b) return a === b
  return a.sessionTimeoutMs === b.sessionTimeoutMs && isSameProtocols(a.supportedProtocols, b.supportedProtocols)
}

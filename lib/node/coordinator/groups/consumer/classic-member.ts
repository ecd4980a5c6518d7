/**
 * Members of a consumer group that still use the classic protocol, during an online migration. JoinGroup acts as a
 * heartbeat that reports the owned partitions; it returns the member epoch as generation. SyncGroup returns the
 * assignment. Heartbeat asks the member to rejoin when there is something to reconcile. No request waits for other
 * members.
 */
import { noBytes } from '../classic/protocols.ts'
import { unreachable } from '../../../../common/assert.ts'
import { ApiError, type ErrorName } from '../../../../common/errors.ts'
import { joinClassicGroup } from '../classic/join.ts'
import { consumerProtocolType } from '../classic/group.ts'
import { joinError, syncError } from '../classic/rebalance.ts'
import {
  type Caller,
  type HeartbeatRequest,
  type JoinGroupRequest,
  type JoinGroupResponse,
  type LeaveGroupRequest,
  type LeaveGroupResponse,
  type ErrorResponse,
  type SyncGroupRequest,
  type SyncGroupResponse,
  newMemberId,
} from '../requests.ts'
import type { ConsumerMember } from '../records.ts'
import type { Subscription } from '../../../../protocol/consumer-protocol.ts'
import type { Token } from '../../shard.ts'
import type { Operation } from '../operation.ts'
import { reconcileMember } from './reconcile-member.ts'
import { difference } from '../reconciliation/partition-set.ts'
import { mayDowngrade, writeAssignment } from './downgrade.ts'
import { maybeBumpEpoch } from './group-epoch.ts'
import type { ConsumerGroup } from './group.ts'
import { storeMember } from './heartbeat.ts'
import { requireMember, replaceStaticMember } from '../reconciliation/members.ts'
import { cancelTimer, startTimer } from '../reconciliation/member-timers.ts'
import { refreshRegexes } from './regexes.ts'
import { removeMembers, restartSession } from './remove-members.ts'
import { canAssignNow } from './target.ts'
import { readPartitions } from './upgrade.ts'

type ClassicConsumerMember = ConsumerMember & { readonly classic: NonNullable<ConsumerMember['classic']> }

/** Handles a classic-protocol request to a consumer group. */
export function handleClassicMemberRequest(
  op: Operation,
  group: ConsumerGroup,
  request: JoinGroupRequest | SyncGroupRequest | HeartbeatRequest | LeaveGroupRequest,
  caller: Caller,
  token: Token,
): void {
  switch (request.kind) {
    case 'joinGroup':
      return joinAsClassic(op, group, request, caller, token)
    case 'syncGroup':
      return op.reply(token, syncAsClassic(op, group, request), 'committed')
    case 'heartbeat':
      return op.reply(token, heartbeatAsClassic(op, group, request), 'committed')
    case 'leaveGroup':
      return op.reply(token, leaveAsClassic(op, group, request), 'committed')
    default:
      return unreachable(request)
  }
}

/** Handles JoinGroup for a non-empty consumer group. An empty one is converted to a classic group instead. */
function joinAsClassic(
  op: Operation,
  group: ConsumerGroup,
  request: JoinGroupRequest,
  caller: Caller,
  token: Token,
): void {
  const lastConsumer = lastConsumerReplacedBy(op, group, request)
  if (lastConsumer !== undefined) {
    removeMembers(op, group, [lastConsumer])
    return joinClassicGroup(op, op.groups.get(request.groupId), request, caller, token)
  }
  try {
    op.reply(token, join(op, group, request, caller), 'committed')
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    op.reply(token, joinError(error.error, request.memberId), 'committed')
  }
}

/**
 * Returns the static member that this join replaces, if it is the last member that uses the consumer protocol. Without
 * that member, the group becomes classic or empty.
 */
function lastConsumerReplacedBy(op: Operation, group: ConsumerGroup, request: JoinGroupRequest): string | undefined {
  const { groupInstanceId, memberId, protocolType } = request
  if (groupInstanceId === null || memberId !== '' || protocolType !== consumerProtocolType) return undefined
  if (op.settingsOf(group.groupId).consumerMigrationPolicy === 'disabled') return undefined
  const holder = group.staticMemberId(groupInstanceId)
  if (holder === undefined || group.members.get(holder)?.classic) return undefined
  return group.members.size === 1 || mayDowngrade(op, group, holder) ? holder : undefined
}

function join(op: Operation, group: ConsumerGroup, request: JoinGroupRequest, caller: Caller): JoinGroupResponse {
  const { groupId, groupInstanceId, sessionTimeoutMs, protocols } = request
  const { minSessionTimeoutMs, maxSessionTimeoutMs, consumerMaxSize, consumerMigrationPolicy } = op.settingsOf(groupId)
  if (sessionTimeoutMs < minSessionTimeoutMs || sessionTimeoutMs > maxSessionTimeoutMs)
    throw new ApiError('INVALID_SESSION_TIMEOUT')
  const isNew = request.memberId === ''
  const holder = isNew && groupInstanceId !== null ? group.staticMemberId(groupInstanceId) : undefined
  if (isNew && holder === undefined && group.members.size >= consumerMaxSize)
    throw new ApiError('GROUP_MAX_SIZE_REACHED')
  // The classic members of a group that is already mixed must still be able to rejoin.
  const isClassicMember = !isNew || (holder !== undefined && group.members.get(holder)?.classic !== null)
  if (consumerMigrationPolicy === 'disabled' && !isClassicMember) throw new ApiError('INCONSISTENT_GROUP_PROTOCOL')
  const subscription = checkProtocols(op, group, request)
  if (!isNew) requireMember(group, request.memberId, groupInstanceId)
  const memberId = isNew ? newMemberId(caller, groupInstanceId) : request.memberId
  if (holder !== undefined) replaceStaticMember(op, group, holder, memberId)

  const existing = group.members.get(memberId)
  const hasChanged = storeMember(op, group, memberId, {
    instanceId: groupInstanceId ?? existing?.instanceId ?? null,
    rackId: subscription.rackId ?? existing?.rackId ?? null,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames: [...new Set(subscription.topics)].sort(),
    subscribedTopicRegex: null,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    serverAssignor: null,
    classic: { sessionTimeoutMs, supportedProtocols: protocols },
  })
  reconcileMember(op, group, memberId, hasChanged, readPartitions(op, subscription.ownedPartitions))
  cancelTimer(op, group, memberId, 'join')
  restartSession(op, group, memberId)
  startTimeout(op, group, memberId, 'sync')
  return {
    error: 'NONE',
    generationId: group.currentOf(memberId).memberEpoch,
    protocolType: consumerProtocolType,
    protocolName: protocols[0]?.name ?? null,
    leader: '', // the coordinator computes the assignment, so there is no leader
    skipAssignment: false,
    memberId,
    members: [],
  }
}

/**
 * Parses the member's subscription. Throws INCONSISTENT_GROUP_PROTOCOL unless the member is a consumer and shares an
 * assignor with the other classic members.
 */
function checkProtocols(op: Operation, group: ConsumerGroup, request: JoinGroupRequest): Subscription {
  const [first] = request.protocols
  let common = new Set(request.protocols.map((protocol) => protocol.name))
  for (const [memberId, { classic }] of group.members) {
    if (classic && memberId !== request.memberId)
      common = new Set(classic.supportedProtocols.map((protocol) => protocol.name).filter((name) => common.has(name)))
  }
  const isConsumer = request.protocolType === consumerProtocolType && common.size > 0
  const subscription = first && isConsumer ? op.deps.protocol.readSubscription(first.metadata) : undefined
  if (!subscription) throw new ApiError('INCONSISTENT_GROUP_PROTOCOL')
  return subscription
}

function syncAsClassic(op: Operation, group: ConsumerGroup, request: SyncGroupRequest): SyncGroupResponse {
  const { memberId, protocolType, protocolName } = request
  const member = classicMember(group, memberId, request.groupInstanceId)
  if (typeof member === 'string') return syncError(member)
  const [protocol] = member.classic.supportedProtocols
  if (request.generationId !== group.currentOf(memberId).memberEpoch) return syncError('ILLEGAL_GENERATION')
  if (
    (protocolType !== null && protocolType !== consumerProtocolType) ||
    (protocolName !== null && protocolName !== protocol?.name)
  ) {
    return syncError('INCONSISTENT_GROUP_PROTOCOL')
  }
  if (isBehind(op, group, memberId)) {
    startTimeout(op, group, memberId, 'join')
    return syncError('REBALANCE_IN_PROGRESS')
  }
  cancelTimer(op, group, memberId, 'sync')
  restartSession(op, group, memberId)
  const { assigned } = group.currentOf(memberId)
  return {
    error: 'NONE',
    protocolType: consumerProtocolType,
    protocolName: protocol?.name ?? null,
    assignment: writeAssignment(op, assigned, protocol?.metadata ?? noBytes),
  }
}

/** Returns REBALANCE_IN_PROGRESS if the member has to revoke partitions or can get new ones. */
function heartbeatAsClassic(op: Operation, group: ConsumerGroup, request: HeartbeatRequest): ErrorResponse {
  const { memberId } = request
  const member = classicMember(group, memberId, request.groupInstanceId)
  if (typeof member === 'string') return { error: member }
  const { memberEpoch, state } = group.currentOf(memberId)
  if (request.generationId !== memberEpoch) return { error: 'ILLEGAL_GENERATION' }
  restartSession(op, group, memberId)
  // Unlike a classic group, a consumer group has no leader that detects topic changes, so the coordinator checks for
  // them.
  maybeBumpEpoch(op, group, refreshRegexes(op, group))
  const mustRejoin =
    isBehind(op, group, memberId) ||
    state === 'unrevokedPartitions' ||
    (state === 'unreleasedPartitions' && isReleased(group, memberId))
  if (!mustRejoin) return { error: 'NONE' }
  startTimeout(op, group, memberId, 'join')
  return { error: 'REBALANCE_IN_PROGRESS' }
}

/**
 * Handles LeaveGroup. Administrators can remove members of either protocol, and static members by instance id alone.
 */
function leaveAsClassic(op: Operation, group: ConsumerGroup, request: LeaveGroupRequest): LeaveGroupResponse {
  const leaving = new Set<string>()
  const members = request.members.map(({ memberId, groupInstanceId }): LeaveGroupResponse['members'][number] => {
    const holder = groupInstanceId === null ? undefined : group.staticMemberId(groupInstanceId)
    const leavingId = memberId === '' ? (holder ?? '') : memberId
    const member = findMember(group, leavingId, groupInstanceId)
    if (typeof member === 'string') return { memberId, groupInstanceId, error: member }
    leaving.add(leavingId)
    return { memberId, groupInstanceId, error: 'NONE' }
  })
  if (leaving.size > 0) removeMembers(op, group, [...leaving])
  return { error: 'NONE', members }
}

/** Returns the classic member that a request identifies, or an error. */
function classicMember(
  group: ConsumerGroup,
  memberId: string,
  groupInstanceId: string | null,
): ClassicConsumerMember | ErrorName {
  const member = findMember(group, memberId, groupInstanceId)
  if (typeof member === 'string') return member
  return member.classic ? { ...member, classic: member.classic } : 'UNKNOWN_MEMBER_ID'
}

/** Returns the member that a request identifies, or an error. */
function findMember(
  group: ConsumerGroup,
  memberId: string,
  groupInstanceId: string | null,
): ConsumerMember | ErrorName {
  try {
    return requireMember(group, memberId, groupInstanceId)
  } catch (error) {
    if (error instanceof ApiError) return error.error
    throw error
  }
}

/** Whether JoinGroup would advance the member's epoch. A member that is revoking partitions rejoins anyway. */
function isBehind(op: Operation, group: ConsumerGroup, memberId: string): boolean {
  const { memberEpoch, state } = group.currentOf(memberId)
  if (state === 'unrevokedPartitions') return false
  return memberEpoch < (canAssignNow(op, group) ? group.epoch : group.targetEpoch)
}

/** Whether no other member owns any of the member's missing partitions. */
function isReleased(group: ConsumerGroup, memberId: string): boolean {
  const missing = difference(group.targetOf(memberId), group.currentOf(memberId).assigned)
  return missing.every(({ topicId, partitions }) =>
    partitions.every((partition) => group.isFreeFor(memberId, topicId, partition)),
  )
}

/** Removes the member unless it rejoins, or sends SyncGroup, within its rebalance timeout. */
function startTimeout(op: Operation, group: ConsumerGroup, memberId: string, name: 'join' | 'sync'): void {
  if (name === 'join' && group.timers.get(memberId)?.join) return
  startTimer(op, group, memberId, name, group.members.get(memberId)?.rebalanceTimeoutMs ?? 0, (later) =>
    removeMembers(later, group, [memberId]),
  )
}

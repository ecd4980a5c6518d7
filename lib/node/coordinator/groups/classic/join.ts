/**
 * Handles JoinGroup for a classic group. The request comes from a new member, a pending member that has just received
 * its id (KIP-394), a member that rejoins, or a static member that has restarted (KIP-345).
 */
import { type Caller, type JoinGroupRequest, type JoinGroupResponse, newMemberId } from '../requests.ts'
import type { Group } from '../registry.ts'
import type { Token } from '../../shard.ts'
import type { Operation } from '../operation.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import { ClassicGroup, type ClassicMember } from './group.ts'
import { isSameProtocols, noBytes, selectProtocol, supportsProtocols } from './protocols.ts'
import {
  addPendingMember,
  joinError,
  joinResponse,
  maybeCompleteJoin,
  newMemberJoinTimeoutMs,
  removeMember,
  removePendingMember,
  restartSession,
  syncError,
  triggerRebalance,
} from './rebalance.ts'
import { groupMetadataRecord, subscribedTopicsOf } from './group-record.ts'

/** Joins a member to a classic group, which is created, or converted from an empty consumer or streams group. */
export function joinClassicGroup(
  op: Operation,
  existing: Group | undefined,
  request: JoinGroupRequest,
  caller: Caller,
  token: Token,
): void {
  const { groupId, memberId, sessionTimeoutMs } = request
  const fail = (error: ErrorName, id: string): void => op.reply(token, joinError(error, id), 'now')
  if (groupId === '') return fail('INVALID_GROUP_ID', '')
  const settings = op.settingsOf(groupId)
  if (sessionTimeoutMs < settings.minSessionTimeoutMs || sessionTimeoutMs > settings.maxSessionTimeoutMs)
    return fail('INVALID_SESSION_TIMEOUT', '')
  if (existing?.kind === 'share' || (existing?.kind === 'streams' && !existing.isEmpty))
    return fail('INCONSISTENT_GROUP_PROTOCOL', memberId)
  if (existing?.kind !== 'classic' && memberId !== '') return fail('UNKNOWN_MEMBER_ID', memberId)
  const group = existing?.kind === 'classic' ? existing : new ClassicGroup(groupId)
  if (!acceptsMember(group, memberId, settings.maxSize)) {
    rejectMember(op, group, memberId)
    return fail('GROUP_MAX_SIZE_REACHED', '')
  }
  if (!supportsProtocols(group, request.protocolType, request.protocols))
    return fail('INCONSISTENT_GROUP_PROTOCOL', memberId)
  if (memberId === '') joinNewMember(op, group, request, caller, token)
  else rejoin(op, group, request, caller, token)
}

function register(op: Operation, group: ClassicGroup): void {
  const existing = op.groups.get(group.groupId)
  if (existing === group) return
  for (const record of existing?.tombstones() ?? []) op.apply(record)
  op.groups.put(group)
}

/**
 * Enforces group.max.size. During a rebalance only members that have rejoined count, so that the last members to rejoin
 * are rejected if the limit was lowered.
 */
function acceptsMember(group: ClassicGroup, memberId: string, maxSize: number): boolean {
  switch (group.state) {
    case 'Empty':
      return true
    case 'PreparingRebalance':
      return group.members.get(memberId)?.awaitingJoin !== undefined || group.awaitingJoinCount < maxSize
    case 'CompletingRebalance':
    case 'Stable':
      return group.members.has(memberId) || group.members.size < maxSize
  }
}

function rejectMember(op: Operation, group: ClassicGroup, memberId: string): void {
  const member = group.members.get(memberId)
  if (member) removeMember(op, group, member)
  removePendingMember(op, group, memberId)
  maybeCompleteJoin(op, group)
}

function joinNewMember(
  op: Operation,
  group: ClassicGroup,
  request: JoinGroupRequest,
  caller: Caller,
  token: Token,
): void {
  const { groupInstanceId } = request
  register(op, group)
  const memberId = newMemberId(caller, groupInstanceId)
  if (groupInstanceId === null && request.requiresKnownMemberId) {
    addPendingMember(op, group, memberId, request.sessionTimeoutMs)
    return op.reply(token, joinError('MEMBER_ID_REQUIRED', memberId), 'now')
  }
  const old = groupInstanceId === null ? undefined : group.members.get(group.staticMemberId(groupInstanceId) ?? '')
  if (old) replaceStaticMember(op, group, old, memberId, request, token)
  else addMember(op, group, memberId, request, caller, token)
}

function rejoin(op: Operation, group: ClassicGroup, request: JoinGroupRequest, caller: Caller, token: Token): void {
  const { memberId, groupInstanceId } = request
  const respond = (joinedGroup: JoinGroupResponse): void => op.reply(token, joinedGroup, 'now')
  if (group.pendingMembers.has(memberId)) {
    // Static members are never pending.
    if (groupInstanceId !== null) return respond(joinError('UNKNOWN_SERVER_ERROR', memberId))
    return addMember(op, group, memberId, request, caller, token)
  }
  const error = group.checkMember(memberId, groupInstanceId)
  const member = group.members.get(memberId)
  if (error !== 'NONE' || !member) return respond(joinError(error, memberId))
  const isChanged = !isSameProtocols(member.protocols, request.protocols)
  // The member has already joined this generation with the same protocols, so it must have missed the response.
  if (group.state === 'CompletingRebalance' && !isChanged) return respond(joinResponse(group, memberId))
  // A rejoining leader always starts a rebalance, because topics may have changed. Such changes do not appear in the
  // member metadata.
  if (group.state === 'Stable' && !isChanged && group.leader !== memberId) return respond(joinResponse(group, memberId))
  if (group.state === 'Empty') return respond(joinError('UNKNOWN_MEMBER_ID', memberId))
  updateMember(op, group, member, request, token)
  triggerRebalance(op, group)
}

function addMember(
  op: Operation,
  group: ClassicGroup,
  memberId: string,
  request: JoinGroupRequest,
  caller: Caller,
  token: Token,
): void {
  removePendingMember(op, group, memberId)
  const member: ClassicMember = {
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocols: request.protocols,
    assignment: noBytes,
    awaitingJoin: token,
    awaitingSync: undefined,
    isNew: true,
    session: undefined,
  }
  group.add(member, request.protocolType)
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.hasNewMember = true
  restartSession(op, group, member, newMemberJoinTimeoutMs)
  triggerRebalance(op, group)
}

function updateMember(
  op: Operation,
  group: ClassicGroup,
  member: ClassicMember,
  request: JoinGroupRequest,
  token: Token,
): void {
  group.update(member, request.protocols)
  member.rebalanceTimeoutMs = request.rebalanceTimeoutMs
  member.sessionTimeoutMs = request.sessionTimeoutMs
  // An earlier JoinGroup of the same member is still pending. It is superseded, so it fails.
  if (member.awaitingJoin !== undefined)
    op.reply(member.awaitingJoin, joinError('REBALANCE_IN_PROGRESS', member.memberId), 'now')
  group.startAwaitingJoin(member, token)
}

/** Replaces a static member that has restarted, and fences the old one. */
function replaceStaticMember(
  op: Operation,
  group: ClassicGroup,
  old: ClassicMember,
  memberId: string,
  request: JoinGroupRequest,
  token: Token,
): void {
  const oldLeader = group.leader ?? ''
  op.timers.cancel(old.session)
  if (old.awaitingJoin !== undefined) op.reply(old.awaitingJoin, joinError('FENCED_INSTANCE_ID', old.memberId), 'now')
  if (old.awaitingSync !== undefined) op.reply(old.awaitingSync, syncError('FENCED_INSTANCE_ID'), 'now')
  const member = group.replaceStaticMember(old, memberId)
  updateMember(op, group, member, request, token)
  restartSession(op, group, member, member.sessionTimeoutMs)
  // The leader may be assigning partitions to the old id, so only a stable group can skip the rebalance. The group must
  // also still select the same protocol.
  if (group.state !== 'Stable' || selectProtocol(group) !== group.protocolName) return triggerRebalance(op, group)
  // New metadata may make the group's record too large. In that case, start a rebalance, in which the assignment is
  // rejected for all members.
  const record = groupMetadataRecord(group)
  if (!op.hasRoomFor([record])) return triggerRebalance(op, group)
  group.stopAwaitingJoin(member)
  group.subscribedTopics = subscribedTopicsOf(group, op.deps.protocol)
  op.append(record)
  op.reply(token, staticMemberResponse(group, memberId, oldLeader, request.supportsSkippingAssignment), 'committed')
}

/**
 * Builds the response for a static member that keeps its assignment. A leader receives the member list and is
 * instructed to skip its assignor (KIP-814). An older client would run the assignor anyway, so the response does not
 * identify it as the leader.
 */
function staticMemberResponse(
  group: ClassicGroup,
  memberId: string,
  oldLeader: string,
  supportsSkipping: boolean,
): JoinGroupResponse {
  const response = joinResponse(group, memberId)
  return supportsSkipping
    ? { ...response, skipAssignment: group.leader === memberId }
    : { ...response, leader: oldLeader, members: [] }
}

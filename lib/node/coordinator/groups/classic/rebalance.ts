/**
 * Rebalances and member sessions of a classic group. A rebalance starts with `prepareRebalance`. The join phase ends
 * with `completeJoin`, when all members have joined or the rebalance timeout expires. The leader's assignment then
 * makes the group Stable (sync.ts).
 */
import { assert } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis } from '../../../../common/ids.ts'
import { markReached } from '../../../../common/mark.ts'
import type { JoinGroupResponse, SyncGroupResponse } from '../requests.ts'
import type { Operation } from '../operation.ts'
import type { ClassicGroup, ClassicMember } from './group.ts'
import { groupMetadataRecord, metadataOf, subscribedTopicsOf } from './group-record.ts'
import { noBytes, selectProtocol } from './protocols.ts'

/** Session timeout of a new member during its first rebalance, in which it sends no heartbeats. */
export const newMemberJoinTimeoutMs = 300_000

/** The response to a JoinGroup that failed. */
export function joinError(error: ErrorName, memberId: string): JoinGroupResponse {
  return {
    error,
    generationId: -1,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    memberId,
    members: [],
  }
}

/** The response to a member that has joined the current generation. Only the leader receives the member list. */
export function joinResponse(group: ClassicGroup, memberId: string): JoinGroupResponse {
  const isLeader = group.leader === memberId
  return {
    error: 'NONE',
    generationId: group.generation,
    protocolType: group.protocolType ?? null,
    protocolName: group.protocolName ?? null,
    leader: group.leader ?? '',
    skipAssignment: false,
    memberId,
    members: isLeader
      ? Array.from(group.members.values(), (member) => ({
          memberId: member.memberId,
          groupInstanceId: member.groupInstanceId,
          metadata: metadataOf(member, group.protocolName),
        }))
      : [],
  }
}

/** The response to a SyncGroup that failed. */
export function syncError(error: ErrorName): SyncGroupResponse {
  return { error, protocolType: null, protocolName: null, assignment: noBytes }
}

/**
 * Starts a rebalance, or completes the current one if all members have joined. Heartbeat responses notify the members.
 */
export function triggerRebalance(op: Operation, group: ClassicGroup): void {
  if (group.state === 'PreparingRebalance') maybeCompleteJoin(op, group)
  else prepareRebalance(op, group)
}

/**
 * Starts the join phase. An empty group waits for the initial delay, and any other group waits for its members to
 * rejoin.
 */
function prepareRebalance(op: Operation, group: ClassicGroup): void {
  if (group.state === 'CompletingRebalance') resetAssignments(op, group, 'REBALANCE_IN_PROGRESS')
  op.timers.cancel(group.syncTimer)
  const isInitial = group.state === 'Empty'
  group.rebalanceStartedMs ??= op.now.monotonicMs
  group.transitionTo('PreparingRebalance', op.now.wallMs)
  if (isInitial) {
    const delayMs = op.settingsOf(group.groupId).initialRebalanceDelayMs
    group.hasNewMember = false
    extendInitialDelay(op, group, delayMs, Math.max(group.rebalanceTimeoutMs - delayMs, 0))
  } else if (group.hasAllJoined) {
    completeJoin(op, group)
  } else {
    completeJoinAfter(op, group, group.rebalanceTimeoutMs)
  }
}

/**
 * Waits for group.initial.rebalance.delay.ms, and extends the wait while new members join, up to the rebalance timeout.
 */
function extendInitialDelay(op: Operation, group: ClassicGroup, delayMs: Millis, remainingMs: Millis): void {
  op.timers.cancel(group.joinTimer)
  group.joinTimer = op.timers.start(op.now.monotonicMs + delayMs, (later) => {
    if (!isRegistered(later, group)) return
    if (!group.hasNewMember || remainingMs === 0) return completeJoin(later, group)
    group.hasNewMember = false
    const nextMs = Math.min(later.settingsOf(group.groupId).initialRebalanceDelayMs, remainingMs)
    extendInitialDelay(later, group, nextMs, Math.max(remainingMs - nextMs, 0))
  })
}

function completeJoinAfter(op: Operation, group: ClassicGroup, delayMs: Millis): void {
  op.timers.cancel(group.joinTimer)
  group.joinTimer = op.timers.start(op.now.monotonicMs + delayMs, (later) => {
    if (isRegistered(later, group)) completeJoin(later, group)
  })
}

/**
 * Completes the join phase if all members have joined. A previously empty group always waits for its full initial
 * delay.
 */
export function maybeCompleteJoin(op: Operation, group: ClassicGroup): void {
  if (group.state === 'PreparingRebalance' && group.previousState !== 'Empty' && group.hasAllJoined)
    completeJoin(op, group)
}

/** Starts the next generation. Dynamic members that have not rejoined are removed. */
function completeJoin(op: Operation, group: ClassicGroup): void {
  if (group.state !== 'PreparingRebalance') return
  op.timers.cancel(group.joinTimer)
  for (const member of [...group.members.values()]) {
    if (member.awaitingJoin === undefined && member.groupInstanceId === null) removeMember(op, group, member)
  }
  if (group.members.size > 0 && !electLeader(group)) {
    // Only static members are left, and none has rejoined to become leader. Wait until one rejoins or their sessions
    // expire.
    completeJoinAfter(op, group, group.rebalanceTimeoutMs)
    return
  }
  group.generation++
  group.pendingSync.clear()
  group.protocolName = selectProtocol(group)
  group.subscribedTopics = subscribedTopicsOf(group, op.deps.protocol)
  if (group.members.size === 0) {
    group.transitionTo('Empty', op.now.wallMs)
    op.append(groupMetadataRecord(group))
    return reportFinishedRebalance(op, group)
  }
  markReached('a classic group starts a generation')
  group.transitionTo('CompletingRebalance', op.now.wallMs)
  for (const member of group.members.values()) {
    const token = group.stopAwaitingJoin(member)
    if (token !== undefined) op.reply(token, joinResponse(group, member.memberId), 'now')
    member.isNew = false
    restartSession(op, group, member, member.sessionTimeoutMs)
    group.pendingSync.add(member.memberId)
  }
  assert(group.awaitingJoinCount === 0, 'a new generation must answer every pending JoinGroup')
  scheduleSyncTimeout(op, group)
}

/** Reports that the group has become Stable or Empty. */
export function reportFinishedRebalance(op: Operation, group: ClassicGroup): void {
  const { groupId, generation, members, rebalanceStartedMs = op.now.monotonicMs } = group
  group.rebalanceStartedMs = undefined
  op.events.push({ groupId, epoch: generation, members: members.size, ms: op.now.monotonicMs - rebalanceStartedMs })
}

/** Keeps the leader if it has rejoined, or else chooses a member that has. Returns false if no member has rejoined. */
function electLeader(group: ClassicGroup): boolean {
  const hasJoined = (memberId: string | undefined): boolean =>
    memberId !== undefined && group.members.get(memberId)?.awaitingJoin !== undefined
  if (hasJoined(group.leader)) return true
  for (const memberId of group.members.keys()) {
    if (!hasJoined(memberId)) continue
    group.leader = memberId
    return true
  }
  return false
}

/** Members that do not send SyncGroup within the rebalance timeout are removed, and another rebalance starts. */
function scheduleSyncTimeout(op: Operation, group: ClassicGroup): void {
  const { generation } = group
  op.timers.cancel(group.syncTimer)
  group.syncTimer = op.timers.start(op.now.monotonicMs + group.rebalanceTimeoutMs, (later) => {
    if (!isRegistered(later, group) || group.generation !== generation || group.pendingSync.size === 0) return
    if (group.state === 'PreparingRebalance' || group.state === 'Empty') return
    for (const memberId of [...group.pendingSync]) {
      const member = group.members.get(memberId)
      if (member) removeMember(later, group, member)
    }
    prepareRebalance(later, group)
  })
}

/** Records that a member has sent SyncGroup. */
export function removePendingSync(op: Operation, group: ClassicGroup, memberId: string): void {
  group.pendingSync.delete(memberId)
  if (group.pendingSync.size === 0) op.timers.cancel(group.syncTimer)
}

/** Rejects an assignment that is too large to store. Waiting members get an error, and another rebalance starts. */
export function rejectAssignment(op: Operation, group: ClassicGroup): void {
  resetAssignments(op, group, 'UNKNOWN_SERVER_ERROR')
  triggerRebalance(op, group)
}

/** Discards all assignments. Pending SyncGroup requests fail with `error`. On REBALANCE_IN_PROGRESS, members rejoin. */
function resetAssignments(op: Operation, group: ClassicGroup, error: ErrorName): void {
  for (const member of group.members.values()) {
    member.assignment = noBytes
    if (member.awaitingSync === undefined) continue
    op.reply(member.awaitingSync, syncError(error), 'now')
    member.awaitingSync = undefined
    restartSession(op, group, member, member.sessionTimeoutMs)
  }
}

/** Starts or extends the session of a member. */
export function restartSession(op: Operation, group: ClassicGroup, member: ClassicMember, timeoutMs: Millis): void {
  member.session = op.timers.move(member.session, op.now.monotonicMs + timeoutMs, (later) => {
    if (isRegistered(later, group) && group.members.get(member.memberId) === member) expireMember(later, group, member)
  })
}

/**
 * Removes a member whose session has expired. A member with a pending request is still connected, so it is kept unless
 * it is new.
 */
function expireMember(op: Operation, group: ClassicGroup, member: ClassicMember): void {
  if (!member.isNew && (member.awaitingJoin !== undefined || member.awaitingSync !== undefined)) return
  removeMember(op, group, member)
  triggerRebalance(op, group)
}

/**
 * Adds a pending member, which must join within its session timeout. Until then, the rebalance does not complete early.
 */
export function addPendingMember(op: Operation, group: ClassicGroup, memberId: string, sessionTimeoutMs: Millis): void {
  const timer = op.timers.start(op.now.monotonicMs + sessionTimeoutMs, (later) => {
    if (!isRegistered(later, group) || group.pendingMembers.get(memberId) !== timer) return
    group.pendingMembers.delete(memberId)
    maybeCompleteJoin(later, group)
    deleteIfUnused(later, group)
  })
  group.pendingMembers.set(memberId, timer)
}

/**
 * Deletes a group that has no members and no stored state. Any client can create pending members in any group, so such
 * a group is deleted with its last pending member. Kafka keeps it until the next cleanup.
 */
export function deleteIfUnused(op: Operation, group: ClassicGroup): void {
  const isStored = group.protocolType !== undefined || !op.offsets.isEmpty(group.groupId)
  if (group.isEmpty && !isStored && isRegistered(op, group)) op.groups.delete(group.groupId)
}

/** Removes a pending member, which has joined or timed out. */
export function removePendingMember(op: Operation, group: ClassicGroup, memberId: string): void {
  op.timers.cancel(group.pendingMembers.get(memberId))
  group.pendingMembers.delete(memberId)
}

/** Removes a member, with its session and pending requests. The caller starts a rebalance if needed. */
export function removeMember(
  op: Operation,
  group: ClassicGroup,
  member: ClassicMember,
  error: ErrorName = 'UNKNOWN_MEMBER_ID',
): void {
  op.timers.cancel(member.session)
  const token = group.stopAwaitingJoin(member)
  if (token !== undefined) op.reply(token, joinError(error, member.memberId), 'now')
  if (member.awaitingSync !== undefined) op.reply(member.awaitingSync, syncError(error), 'now')
  member.awaitingSync = undefined
  group.remove(member.memberId)
}

/** Starts the sessions of a group that was loaded, or converted from a consumer group. */
export function classicGroupLoaded(op: Operation, group: ClassicGroup): void {
  for (const member of group.members.values()) restartSession(op, group, member, member.sessionTimeoutMs)
  const hasNoLeader = group.members.size > 0 && group.leader === undefined
  if (hasNoLeader || group.members.size > op.settingsOf(group.groupId).maxSize) triggerRebalance(op, group)
}

function isRegistered(op: Operation, group: ClassicGroup): boolean {
  return op.groups.get(group.groupId) === group
}

/** Handles ShareGroupHeartbeat. */
import { ApiError } from '../../../../common/errors.ts'
import type { TopicId } from '../../../../common/ids.ts'
import { isSameList } from '../../../../common/lists.ts'
import { filterPartitions, isSameSet, noPartitions } from '../reconciliation/partition-set.ts'
import { partitionCounts } from '../consumer/target.ts'
import { checkLengths } from '../consumer/validate-heartbeat.ts'
import type { Operation } from '../operation.ts'
import type { ShareMember } from '../records.ts'
import type { Caller } from '../requests.ts'
import { assignShares } from './assignor.ts'
import type { ShareGroup, ShareTarget } from './group.ts'
import { getOrCreateShareGroup, pendingCreation, refreshEpoch, removeMember } from './membership.ts'
import { requireShareGroup, restartSession } from './membership.ts'
import type { ShareHeartbeatRequest, ShareHeartbeatResponse } from './requests.ts'

const joiningEpoch = 0
const leavingEpoch = -1

/** The fields of a heartbeat response that carries no assignment. */
export const emptyHeartbeat: ShareHeartbeatResponse = {
  error: 'NONE',
  errorMessage: null,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  assignment: undefined,
  creation: undefined,
}

/**
 * Handles a heartbeat. A joining member creates the group if necessary.
 * @throws {ApiError} INVALID_REQUEST, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID or
 * FENCED_MEMBER_EPOCH, before anything has changed.
 */
export function heartbeatShareGroup(
  op: Operation,
  request: ShareHeartbeatRequest,
  caller: Caller,
): ShareHeartbeatResponse {
  const { groupId, memberId, memberEpoch } = request
  validate(request)
  const group = memberEpoch === joiningEpoch ? getOrCreateShareGroup(op, groupId) : requireShareGroup(op, groupId)
  checkMember(op, group, request)
  if (memberEpoch === leavingEpoch) {
    removeMember(op, group, memberId)
    return { ...emptyHeartbeat, memberEpoch }
  }
  // The share state may have been deleted while the group was empty, so check it again when the first member joins.
  if (group.isEmpty) group.stateCreation = 'unknown'
  const hasNewSubscription = updateMember(op, group, request, caller)
  refreshEpoch(op, group, hasNewSubscription ? 'members' : 'unknown')
  const creation = pendingCreation(op, group)
  const before = group.assignmentOf(memberId)
  updateAssignment(op, group, memberId, hasNewSubscription)
  restartSession(op, group, memberId)
  const current = group.assignmentOf(memberId)
  // A member that sends its subscription may have missed the previous response, so send its assignment again.
  const isSent = request.subscribedTopicNames !== null || !isSameSet(before.assigned, current.assigned)
  return {
    ...emptyHeartbeat,
    memberEpoch: current.memberEpoch,
    heartbeatIntervalMs: op.settingsOf(groupId).shareHeartbeatIntervalMs,
    assignment: isSent ? current.assigned : undefined,
    creation,
  }
}

function validate(request: ShareHeartbeatRequest): void {
  const invalid = (message: string): ApiError => new ApiError('INVALID_REQUEST', message)
  if (request.groupId === '') throw invalid("GroupId can't be empty.")
  if (request.rackId === '') throw invalid("RackId can't be empty.")
  if (request.memberEpoch < leavingEpoch) throw invalid('MemberEpoch is invalid.')
  if (request.memberEpoch === joiningEpoch && (request.subscribedTopicNames ?? []).length === 0)
    throw invalid('SubscribedTopicNames must be set in first request.')
  checkLengths(request)
}

function checkMember(
  op: Operation,
  group: ShareGroup,
  { groupId, memberId, memberEpoch }: ShareHeartbeatRequest,
): void {
  if (!group.members.has(memberId)) {
    if (memberEpoch !== joiningEpoch)
      throw new ApiError('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${groupId}.`)
    const { shareMaxSize } = op.settingsOf(groupId)
    if (group.members.size < shareMaxSize) return
    throw new ApiError(
      'GROUP_MAX_SIZE_REACHED',
      `The share group has reached its maximum capacity of ${shareMaxSize} members (group.share.max.size).`,
    )
  }
  const known = group.assignmentOf(memberId)
  // The previous epoch is accepted because the response with the current epoch may have been lost.
  if ([joiningEpoch, leavingEpoch, known.memberEpoch, known.previousMemberEpoch].includes(memberEpoch)) return
  throw new ApiError(
    'FENCED_MEMBER_EPOCH',
    `The member has epoch ${memberEpoch}, but the group coordinator expects ${known.memberEpoch}. The member must rejoin.`,
  )
}

/** Stores the member if it has changed. Returns whether it is new or has changed its subscription. */
function updateMember(op: Operation, group: ShareGroup, request: ShareHeartbeatRequest, caller: Caller): boolean {
  const { groupId, memberId, subscribedTopicNames: names } = request
  const previous = group.members.get(memberId)
  const next: ShareMember = {
    rackId: request.rackId ?? previous?.rackId ?? null,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames: names === null ? (previous?.subscribedTopicNames ?? []) : [...new Set(names)].sort(),
  }
  const isNew = previous === undefined || !isSameList(previous.subscribedTopicNames, next.subscribedTopicNames)
  if (isNew || (['rackId', 'clientId', 'clientHost'] as const).some((field) => previous[field] !== next[field]))
    op.apply({ kind: 'shareMember', groupId, memberId, value: next })
  return isNew
}

/** Moves a member to the target assignment. A new subscription does not wait for `share.assignment.interval.ms`. */
function updateAssignment(op: Operation, group: ShareGroup, memberId: string, hasNewSubscription: boolean): void {
  const { groupId } = group
  let { target } = group
  const intervalMs = hasNewSubscription ? 0 : op.settingsOf(groupId).shareAssignmentIntervalMs
  if (target === undefined || (target.epoch < group.epoch && op.now.monotonicMs - target.computedMs >= intervalMs))
    target = group.target = computeTarget(op, group)
  const current = group.assignmentOf(memberId)
  const exists = (topicId: TopicId): boolean => op.topics.topicName(topicId) !== undefined
  const assigned = filterPartitions(target.byMember.get(memberId) ?? noPartitions, exists)
  if (current.memberEpoch === target.epoch && isSameSet(current.assigned, assigned)) return
  const previousMemberEpoch = current.memberEpoch === target.epoch ? current.previousMemberEpoch : current.memberEpoch
  const value = { memberEpoch: target.epoch, previousMemberEpoch, assigned }
  op.apply({ kind: 'shareAssignment', groupId, memberId, value })
}

function computeTarget(op: Operation, group: ShareGroup): ShareTarget {
  const members = Array.from(group.members, ([memberId, { subscribedTopicNames }]) => ({
    memberId,
    instanceId: null,
    topics: new Set(subscribedTopicNames.flatMap((name) => op.topics.topicId(name) ?? [])),
    target: group.target?.byMember.get(memberId) ?? group.assignmentOf(memberId).assigned,
  }))
  const byMember = assignShares({ members, partitionCount: partitionCounts(op) })
  return { epoch: group.epoch, computedMs: op.now.monotonicMs, byMember }
}

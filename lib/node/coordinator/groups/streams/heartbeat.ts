/** Handles StreamsGroupHeartbeat, with which a stream thread joins a group, stays in it and leaves it. */
import { ApiError } from '../../../../common/errors.ts'
import { taskName } from '../../../../common/streams-groups.ts'
import { endClassicGroup } from '../consumer/upgrade.ts'
import type { Operation } from '../operation.ts'
import { firstEpoch } from '../reconciliation/epochs.ts'
import { awayEpoch } from '../reconciliation/group.ts'
import {
  advanceMember,
  checkEpoch,
  markAway,
  replaceStaticMember,
  requireMember,
  unreleasedInstance,
} from '../reconciliation/members.ts'
import {
  filterPartitions,
  isSameSet,
  isSubset,
  noPartitions,
  type PartitionSet,
} from '../reconciliation/partition-set.ts'
import type { CoordinatorRecord, StreamsMember, Topology } from '../records.ts'
import type { Caller, StreamsHeartbeatRequest, StreamsHeartbeatResponse } from '../requests.ts'
import type { StreamsGroup } from './group.ts'
import {
  refreshEpoch,
  refreshTarget,
  removeMember,
  requireStreamsGroup,
  resolve,
  restartSession,
} from './membership.ts'
import { heartbeatResponse } from './response.ts'
import { subtopologyOf, taskLists, taskSet } from './tasks.ts'
import { isSameTopology, validateStreamsHeartbeat } from './validate.ts'

/** Returns the response. Throws ApiError before it has changed anything. */
export function heartbeatStreamsGroup(
  op: Operation,
  request: StreamsHeartbeatRequest,
  caller: Caller,
): StreamsHeartbeatResponse {
  validateStreamsHeartbeat(request)
  const { groupId, memberId, memberEpoch, topology, activeTasks, standbyTasks, warmupTasks } = request
  if (memberEpoch < 0) return leave(op, request)
  const owned =
    activeTasks && standbyTasks && warmupTasks ? taskSet({ activeTasks, standbyTasks, warmupTasks }) : undefined
  checkRoom(op, request, caller)
  if (topology === null) checkMember(op, request, owned)
  else join(op, request, topology)
  const group = requireStreamsGroup(op, groupId)
  if (request.shutdownApplication) group.shutdownRequestedBy ??= memberId
  refreshEpoch(op, group, updateMember(op, group, request, caller))
  rememberOffsets(op, group, request)
  refreshTarget(op, group)
  const before = group.currentOf(memberId)
  const input = {
    target: group.targetOf(memberId),
    hasNewSubscription: false,
    owned,
    isFree: group.availableTo(memberId),
  }
  advanceMember(op, group, memberId, input, (later) => removeMember(later, group, memberId))
  restartSession(op, group, memberId)
  const { assigned } = group.currentOf(memberId)
  // A member reports its tasks after it has missed a response. Unless it is up to date in every respect, it may still
  // be working towards an earlier assignment.
  const isKnown =
    owned === undefined
      ? isSameSet(before.assigned, assigned)
      : before === group.currentOf(memberId) && memberEpoch === before.memberEpoch && isSameSet(owned, assigned)
  return { ...heartbeatResponse(op, group, request), ...(isKnown ? {} : taskLists(assigned)) }
}

function leave(op: Operation, request: StreamsHeartbeatRequest): StreamsHeartbeatResponse {
  const { groupId, memberId, memberEpoch, instanceId } = request
  const group = requireStreamsGroup(op, groupId)
  requireMember(group, memberId, instanceId)
  if (request.shutdownApplication) group.shutdownRequestedBy ??= memberId
  if (memberEpoch === awayEpoch) markAway(op, group, memberId)
  else removeMember(op, group, memberId)
  return { error: 'NONE', memberEpoch, status: [], missingTopics: [] }
}

/** Records that do not fit into the log would make the coordinator reload all its groups. */
function checkRoom(op: Operation, request: StreamsHeartbeatRequest, caller: Caller): void {
  const { groupId, memberId, topology, clientTags } = request
  if (topology === null && clientTags === null) return
  const records: readonly CoordinatorRecord[] = [
    { kind: 'streamsTopology', groupId, value: topology },
    { kind: 'streamsMember', groupId, memberId, value: memberOf(request, caller, undefined) },
  ]
  if (!op.hasRoomFor(records))
    throw new ApiError('INVALID_REQUEST', 'The topology and the tags exceed max.message.bytes of __consumer_offsets.')
}

function checkMember(op: Operation, request: StreamsHeartbeatRequest, owned: PartitionSet | undefined): void {
  const { groupId, memberId, memberEpoch, instanceId, processId } = request
  const group = requireStreamsGroup(op, groupId)
  const member = requireMember(group, memberId, instanceId)
  checkEpoch(group, memberId, memberEpoch, owned)
  if (processId !== null && processId !== member.processId)
    throw new ApiError('INVALID_REQUEST', 'ProcessId can change only when joining.')
  const { problem } = resolve(op, group)
  // While topics are changing, a member may still own tasks that no longer exist.
  if (owned === undefined || problem !== undefined || group.stateName !== 'Stable') return
  const exists = taskExistence(op, group)
  const unknown = filterPartitions(owned, (key, partition) => !exists(subtopologyOf(key), partition))
  if (!isSubset(unknown, group.currentOf(memberId).assigned))
    throw new ApiError('INVALID_REQUEST', 'The member reports a task that the topology does not have.')
}

function taskExistence(op: Operation, group: StreamsGroup): (subtopologyId: string, partition: number) => boolean {
  const counts = new Map(resolve(op, group).subtopologies?.map((part) => [part.subtopologyId, part.taskCount]))
  return (subtopologyId, partition) => partition >= 0 && partition < (counts.get(subtopologyId) ?? 0)
}

/** Creates the group or converts an empty classic group if necessary, and hands over the tasks of a static member. */
function join(op: Operation, { groupId, memberId, instanceId }: StreamsHeartbeatRequest, topology: Topology): void {
  const existing = op.groups.get(groupId)
  if (existing === undefined || (existing.kind === 'classic' && existing.state === 'Empty')) {
    if (existing !== undefined) endClassicGroup(op, existing)
    for (const record of existing?.tombstones() ?? []) op.apply(record)
    op.apply({ kind: 'streamsTopology', groupId, value: topology })
    op.apply({ kind: 'streamsTargetEpoch', groupId, value: { assignmentEpoch: firstEpoch, assignmentTimestamp: 0 } })
  }
  const group = requireStreamsGroup(op, groupId)
  const { maxSize, initialRebalanceDelayMs } = op.settingsOf(groupId).streams
  if (
    topology.epoch > group.topology.epoch ||
    (topology.epoch === group.topology.epoch && !isSameTopology(topology, group.topology))
  )
    throw new ApiError(
      'INVALID_REQUEST',
      `Group ${groupId} has another topology, which cannot be updated. Use a new application.id.`,
    )
  const holder = instanceId === null ? undefined : group.staticMemberId(instanceId)
  if (holder !== undefined && instanceId !== null) {
    if (group.currentOf(holder).memberEpoch === awayEpoch) replaceStaticMember(op, group, holder, memberId)
    else if (holder !== memberId) throw unreleasedInstance(memberId, instanceId, holder)
  } else if (group.members.size >= maxSize && !group.members.has(memberId))
    throw new ApiError('GROUP_MAX_SIZE_REACHED', `The streams group has reached its limit of ${maxSize} members.`)
  if (group.isEmpty) group.delayedUntilMs = op.now.monotonicMs + initialRebalanceDelayMs
}

function memberOf(
  request: StreamsHeartbeatRequest,
  caller: Caller,
  previous: StreamsMember | undefined,
): StreamsMember {
  return {
    instanceId: request.instanceId ?? previous?.instanceId ?? null,
    rackId: request.rackId ?? previous?.rackId ?? null,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    rebalanceTimeoutMs:
      request.rebalanceTimeoutMs === -1 ? (previous?.rebalanceTimeoutMs ?? -1) : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? previous?.topologyEpoch ?? -1,
    processId: request.processId ?? previous?.processId ?? '',
    userEndpoint: request.userEndpoint ?? previous?.userEndpoint ?? null,
    clientTags: request.clientTags ?? previous?.clientTags ?? [],
  }
}

/** Stores the member if it has changed, and returns whether that change needs a new assignment. */
function updateMember(
  op: Operation,
  group: StreamsGroup,
  request: StreamsHeartbeatRequest,
  caller: Caller,
): 'members' | 'unknown' {
  const { groupId, memberId, memberEpoch } = request
  const previous = group.members.get(memberId)
  const member = memberOf(request, caller, memberEpoch === 0 ? undefined : previous)
  const differs = (field: keyof StreamsMember): boolean =>
    member[field] !== previous?.[field] && JSON.stringify(member[field]) !== JSON.stringify(previous?.[field])
  if (!(Object.keys(member) as (keyof StreamsMember)[]).some(differs)) return 'unknown'
  op.apply(group.memberRecord(memberId, member))
  if (previous !== undefined && differs('processId')) {
    // The member is joining, so it owns nothing yet. Its new process may already hold some of its former tasks.
    const current = group.currentOf(memberId)
    const assigned = filterPartitions(current.assigned, group.availableTo(memberId))
    const value = { ...current, state: 'unreleasedPartitions', assigned, pendingRevocation: noPartitions } as const
    op.apply({ kind: 'streamsAssignment', groupId, memberId, value })
  }
  return (['processId', 'rackId', 'userEndpoint', 'clientTags', 'topologyEpoch'] as const).some(differs)
    ? 'members'
    : 'unknown'
}

/** Keeps at most one offset for each task of the topology, which bounds the memory. */
function rememberOffsets(op: Operation, group: StreamsGroup, request: StreamsHeartbeatRequest): void {
  if (request.taskOffsets === null && request.taskEndOffsets === null) return
  const exists = taskExistence(op, group)
  const latest = (list: 'taskOffsets' | 'taskEndOffsets'): NonNullable<StreamsHeartbeatRequest['taskOffsets']> => {
    const offsets = request[list] ?? group.reportedOffsets.get(request.memberId)?.[list] ?? []
    const known = offsets.filter(({ subtopologyId, partition }) => exists(subtopologyId, partition))
    return [...new Map(known.map((entry) => [taskName(entry.subtopologyId, entry.partition), entry])).values()]
  }
  group.reportedOffsets.set(request.memberId, {
    taskOffsets: latest('taskOffsets'),
    taskEndOffsets: latest('taskEndOffsets'),
  })
}

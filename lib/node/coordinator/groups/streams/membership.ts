/** Keeps the epoch, the sessions and the target assignment of a streams group in line with its members and topics. */
import { ApiError } from '../../../../common/errors.ts'
import { taskName } from '../../../../common/streams-groups.ts'
import type { Operation, ShardState } from '../operation.ts'
import {
  bumpEpoch,
  hashText,
  isAssignmentDue,
  metadataHash,
  reportFinishedRebalance,
  startOffsetRetention,
  storeTargets,
} from '../reconciliation/epochs.ts'
import { extendSession, watchRevocation } from '../reconciliation/member-timers.ts'
import { deleteMember } from '../reconciliation/members.ts'
import type { StreamsGroupRecord } from '../records.ts'
import { assignTasks } from './assignor.ts'
import { StreamsGroup } from './group.ts'
import { resolveTopology, topicsOf } from './topology.ts'

/** Applies a record. After compaction, any record of a group may come first, so each of them can create the group. */
export function replayStreamsRecord({ groups }: ShardState, record: StreamsGroupRecord): void {
  const existing = groups.get(record.groupId)
  if (existing?.kind !== 'streams' && record.value === null) return
  const group = existing?.kind === 'streams' ? existing : new StreamsGroup(record.groupId)
  group.replay(record)
  if (record.kind === 'streamsGroup' && record.value === null) groups.delete(record.groupId)
  else groups.put(group)
}

/** Starts the members' timers after the log has been replayed. */
export function streamsGroupLoaded(op: Operation, group: StreamsGroup): void {
  if (!group.isEmpty) resolve(op, group)
  for (const memberId of group.members.keys()) {
    restartSession(op, group, memberId)
    watchRevocation(op, group, memberId, (later) => removeMember(later, group, memberId))
  }
}

/** Returns a streams group. Throws ApiError GROUP_ID_NOT_FOUND if it does not exist or has another type. */
export function requireStreamsGroup(op: Operation, groupId: string): StreamsGroup {
  const group = op.groups.get(groupId)
  if (group?.kind === 'streams') return group
  const message = group === undefined ? `Group ${groupId} not found.` : `Group ${groupId} is not a streams group.`
  throw new ApiError('GROUP_ID_NOT_FOUND', message)
}

/** Returns the group's topology as resolved for the current topics. */
export function resolve({ topics }: Operation, group: StreamsGroup): NonNullable<StreamsGroup['resolved']> {
  const { resolved, topology } = group
  if (resolved?.version === topics.version) return resolved
  const hash = metadataHash(topicsOf(topology), topics)
  const result = resolved?.hash === hash ? resolved : resolveTopology(topology, (name) => topics.partitionCount(name))
  return (group.resolved = { ...result, hash, version: topics.version })
}

/** Bumps the group epoch if the members, the topics or the configs of the assignor have changed. */
export function refreshEpoch(op: Operation, group: StreamsGroup, change: 'members' | 'unknown'): void {
  const { standbyReplicas, rackAwareTags } = op.settingsOf(group.groupId).streams
  const hash = hashText(`${resolve(op, group).hash} ${standbyReplicas} ${rackAwareTags.join()}`)
  if (change === 'members' || hash !== group.metadataHash) bumpEpoch(op, group, hash)
}

/** Computes a new target assignment if one is needed and due. While topics are missing or wrong, it has no tasks. */
export function refreshTarget(op: Operation, group: StreamsGroup): void {
  const { assignmentIntervalMs, standbyReplicas, rackAwareTags } = op.settingsOf(group.groupId).streams
  if (group.epoch <= group.targetEpoch || op.now.monotonicMs < group.delayedUntilMs) return
  if (!isAssignmentDue(op, group, assignmentIntervalMs)) return
  const { problem, subtopologies = [] } = resolve(op, group)
  const members = Array.from(group.members, ([memberId, { processId, clientTags }]) => ({
    memberId,
    processId,
    tags: rackAwareTags.map((tag) => clientTags.find(({ key }) => key === tag)?.value),
    target: group.targetOf(memberId),
    storedTasks: (group.reportedOffsets.get(memberId)?.taskOffsets ?? []).map(({ subtopologyId, partition }) =>
      taskName(subtopologyId, partition),
    ),
  }))
  const parts = subtopologies.map((part) => ({ ...part, isStateful: part.stateChangelogTopics.length > 0 }))
  storeTargets(op, group, assignTasks(members, problem === undefined ? parts : [], standbyReplicas))
}

/** Starts a member's session, or extends it after a heartbeat. */
export function restartSession(op: Operation, group: StreamsGroup, memberId: string): void {
  const { sessionTimeoutMs } = op.settingsOf(group.groupId).streams
  extendSession(op, group, memberId, sessionTimeoutMs, (later) => removeMember(later, group, memberId))
}

/** Removes a member that has left, or has exceeded its session timeout or rebalance timeout. */
export function removeMember(op: Operation, group: StreamsGroup, memberId: string): void {
  deleteMember(op, group, memberId)
  refreshEpoch(op, group, 'members')
  reportFinishedRebalance(op, group)
  if (!group.isEmpty) return
  group.shutdownRequestedBy = undefined
  startOffsetRetention(op, group, op.settingsOf(group.groupId).streams.assignmentIntervalMs)
}

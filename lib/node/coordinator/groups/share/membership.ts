/** Keeps the epoch, the sessions and the partitions of a share group in line with its members and their topics. */
import { ApiError } from '../../../../common/errors.ts'
import { metadataHash } from '../reconciliation/epochs.ts'
import { partitionSet } from '../reconciliation/partition-set.ts'
import type { Operation, ShardState } from '../operation.ts'
import type { ShareGroupRecord } from '../records.ts'
import { ShareGroup } from './group.ts'
import { addedPartitions, partitionsOf, rememberTopics } from './known-topics.ts'
import type { StateCreation } from './requests.ts'

/** Applies a record. After compaction, any record of a group may come first, so each of them can create the group. */
export function replayShareRecord({ groups }: ShardState, record: ShareGroupRecord): void {
  const existing = groups.get(record.groupId)
  if (existing?.kind !== 'share' && record.value === null) return
  const group = existing?.kind === 'share' ? existing : new ShareGroup(record.groupId)
  group.replay(record)
  if (record.kind === 'shareGroup' && record.value === null) groups.delete(record.groupId)
  else groups.put(group)
}

/** Returns a share group. Throws ApiError GROUP_ID_NOT_FOUND if it does not exist or has another type. */
export function requireShareGroup(op: Operation, groupId: string): ShareGroup {
  const group = op.groups.get(groupId)
  if (group?.kind === 'share') return group
  const message = group === undefined ? `Group ${groupId} not found.` : `Group ${groupId} is not a share group.`
  throw new ApiError('GROUP_ID_NOT_FOUND', message)
}

/** Returns a share group, and creates it if the id is unused. Throws ApiError GROUP_ID_NOT_FOUND for another type. */
export function getOrCreateShareGroup(op: Operation, groupId: string): ShareGroup {
  if (op.groups.get(groupId) === undefined)
    op.apply({ kind: 'shareGroup', groupId, value: { epoch: 1, metadataHash: 0n } })
  return requireShareGroup(op, groupId)
}

/** Bumps the group epoch if the members have changed, or if the subscribed topics or their partitions have changed. */
export function refreshEpoch(op: Operation, group: ShareGroup, change: 'members' | 'unknown'): void {
  if (change === 'unknown' && group.hashedVersion === op.topics.version) return
  const hash = metadataHash(group.subscribedTopics, op.topics)
  group.hashedVersion = op.topics.version
  if (hash === group.metadataHash && change === 'unknown') return
  // A subscription to a missing topic does not change the hash, but the group must remember the name.
  if (hash !== group.metadataHash || knowsTooFewTopics(group)) group.stateCreation = 'unknown'
  op.apply({ kind: 'shareGroup', groupId: group.groupId, value: { epoch: group.epoch + 1, metadataHash: hash } })
}

function knowsTooFewTopics({ knownTopics, subscribedTopics }: ShareGroup): boolean {
  return knownTopics.filter(({ topicName }) => subscribedTopics.has(topicName)).length < subscribedTopics.size
}

/** Starts a member's session, or extends it after a heartbeat. */
export function restartSession(op: Operation, group: ShareGroup, memberId: string): void {
  const deadlineMs = op.now.monotonicMs + op.settingsOf(group.groupId).shareSessionTimeoutMs
  const expire = (later: Operation): void => removeMember(later, group, memberId)
  group.sessions.set(memberId, op.timers.move(group.sessions.get(memberId), deadlineMs, expire))
}

/** Removes a member. Its records stay locked until its share sessions end or the locks expire. */
export function removeMember(op: Operation, group: ShareGroup, memberId: string): void {
  const { groupId } = group
  op.timers.cancel(group.sessions.get(memberId))
  group.sessions.delete(memberId)
  op.apply({ kind: 'shareAssignment', groupId, memberId, value: null })
  op.apply({ kind: 'shareMember', groupId, memberId, value: null })
  refreshEpoch(op, group, 'members')
}

/** Returns the state that must be created before members can fetch, or undefined if all of it is known to exist. */
export function pendingCreation(op: Operation, group: ShareGroup): StateCreation | undefined {
  if (group.stateCreation === 'unknown') {
    const subscribed = new Map(Array.from(group.subscribedTopics, (name) => [name, partitionsOf(op, name)]))
    rememberTopics(op, group, subscribed)
    const topics = group.knownTopics.filter(({ topicName }) => subscribed.has(topicName))
    const partitions = partitionSet(topics)
    group.stateCreation = partitions.length === 0 ? 'complete' : { partitions, added: addedPartitions(topics) }
  }
  return group.stateCreation === 'complete' ? undefined : group.stateCreation
}

/**
 * Deletes offsets on OffsetDelete, when their group or topic is deleted, and when they expire (KIP-211). Long work is
 * split into several operations.
 */
import { unreachable } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis, Timestamp } from '../../../../common/ids.ts'
import type { ExpiryBase } from '../group.ts'
import type { Group } from '../registry.ts'
import type { CommittedOffset } from '../records.ts'
import type { OffsetDeleteResponse, OffsetDeleteRequest } from '../requests.ts'
import { StepBudget } from '../../step-budget.ts'
import type { Operation } from '../operation.ts'
import { isOfTopic } from './fetch.ts'
import type { OfGroup } from './partition-map.ts'
import type { PendingByProducer } from './pending.ts'
import { retainMarker } from '../../../../common/retained-offsets.ts'
import { timestampOfAge } from '../../../../common/data-age.ts'
import type { Now } from '../../shard.ts'

/** The number of groups that one operation checks after topics are deleted. */
const maxGroupsPerStep = 2000

/** Handles OffsetDelete. */
export function deleteOffsets(op: Operation, request: OffsetDeleteRequest): OffsetDeleteResponse {
  const { groupId, partitions } = request
  const group = op.groups.get(groupId)
  const error = group ? group.checkOffsetDelete() : 'GROUP_ID_NOT_FOUND'
  if (!group || error !== 'NONE') return { error, errors: partitions.map(() => 'NONE') }
  const errors = partitions.map(({ topic, partition }): ErrorName => {
    if (group.isSubscribedTo(topic)) return 'GROUP_SUBSCRIBED_TO_TOPIC'
    if (op.offsets.has(groupId, topic, partition)) deleteOffset(op, groupId, topic, partition)
    return 'NONE'
  })
  return { error: 'NONE', errors }
}

/** Deletes at most `limit` offsets of a group, including pending ones, and returns how many it deleted. */
export function deleteAllOffsets(op: Operation, groupId: string, limit: number): number {
  const all = (): boolean => true
  const committed = op.offsets.of(groupId)
  const deleted = deleteWhere(op, groupId, committed, committed.keys(), limit, all)
  const pending = op.offsets.pending.of(groupId)
  return deleted + deleteWhere(op, groupId, pending, pending.keys(), limit - deleted, all)
}

/** Deletes at most `limit` expired offsets of a group, and returns the count. If it equals `limit`, more may remain. */
export function expireOffsets(op: Operation, group: Group, limit: number): number {
  const { groupId, expiryBase } = group
  if (expiryBase.kind === 'never' || op.offsets.isEmpty(groupId)) return 0
  const retentionMs = op.settingsOf(groupId).offsetsRetentionMs
  const offsets = op.offsets.of(groupId)
  const topics = Array.from(offsets.keys()).filter((topic) => !group.isSubscribedTo(topic))
  // The marker also applies to a group with members, because a member that is still joining has no subscription yet.
  if (topics.length === 0 || isRetained(offsets)) return 0
  const isExpired = (offset: CommittedOffset, topic: string, partition: number): boolean =>
    hasExpired(offset, expiryBase, retentionMs, op.now) && !op.offsets.pending.has(groupId, topic, partition)
  return deleteWhere(op, groupId, offsets, topics, limit, isExpired)
}

function isRetained(offsets: OfGroup<CommittedOffset>): boolean {
  for (const ofTopic of offsets.values())
    for (const { metadata } of ofTopic.values()) if (metadata.includes(retainMarker)) return true
  return false
}

/**
 * Whether an offset has expired. In an empty group, retention starts when the group became empty or when the offset was
 * committed, whichever is later. Otherwise, an offset that an administrator sets for a stopped group could expire
 * immediately.
 */
function hasExpired(offset: CommittedOffset, base: ExpiryBase, retentionMs: Millis, now: Now): boolean {
  const { commitTimestamp, expireTimestamp } = offset
  const past = (ageMs: Millis): Timestamp => timestampOfAge(now.wallMs, ageMs, now.savedPeriods)
  if (expireTimestamp !== -1) return commitTimestamp <= past(expireTimestamp - commitTimestamp)
  switch (base.kind) {
    case 'never':
      return false
    case 'commit':
      return commitTimestamp <= past(retentionMs)
    case 'emptySince':
      return Math.max(base.timestamp, commitTimestamp) <= past(retentionMs)
    default:
      return unreachable(base)
  }
}

/** Deletes the offsets of deleted topics in all groups, over several operations if there are many. */
export function deleteOffsetsOfTopics(op: Operation, topics: readonly string[]): void {
  deleteFrom(op, new Set(topics), Array.from(op.offsets.groupIds()), 0)
}

function deleteFrom(op: Operation, topics: ReadonlySet<string>, groupIds: readonly string[], from: number): void {
  const end = Math.min(groupIds.length, from + maxGroupsPerStep)
  const budget = new StepBudget()
  for (let index = from; index < end; index++) {
    const groupId = groupIds[index]
    if (groupId === undefined) return
    budget.spend(groupId, deleteDeletedTopics(op, groupId, topics, budget.maxRecords(groupId)))
    if (!budget.isSpent) continue
    op.timers.start(op.now.monotonicMs, (later) => deleteFrom(later, topics, groupIds, index)) // more offsets may remain
    return
  }
  if (end < groupIds.length) op.timers.start(op.now.monotonicMs, (later) => deleteFrom(later, topics, groupIds, end))
}

function deleteDeletedTopics(op: Operation, groupId: string, topics: ReadonlySet<string>, limit: number): number {
  // The name may now belong to a new topic, whose offsets must be kept.
  const isDeleted = (offset: CommittedOffset | undefined, topic: string): boolean =>
    offset !== undefined && (op.topics.topicId(topic) === undefined || !isOfTopic(offset, topic, op.topics))
  // Thousands of topics may be deleted together, while most groups have only a few.
  const candidates = (offsets: OfGroup<unknown>): Iterable<string> =>
    offsets.size < topics.size ? [...offsets.keys()].filter((topic) => topics.has(topic)) : topics
  const [committed, pending] = [op.offsets.of(groupId), op.offsets.pending.of(groupId)]
  const deleted = deleteWhere(op, groupId, committed, candidates(committed), limit, isDeleted)
  const isAnyDeleted = (byProducer: PendingByProducer, topic: string): boolean =>
    Array.from(byProducer.values()).some((offset) => isDeleted(offset, topic))
  return deleted + deleteWhere(op, groupId, pending, candidates(pending), limit - deleted, isAnyDeleted)
}

/** Deletes at most `limit` offsets of a group whose values match, and returns how many. */
function deleteWhere<V>(
  op: Operation,
  groupId: string,
  offsets: OfGroup<V>,
  topics: Iterable<string>,
  limit: number,
  matches: (value: V, topic: string, partition: number) => boolean,
): number {
  let deleted = 0
  for (const topic of topics) {
    for (const [partition, value] of offsets.get(topic) ?? []) {
      if (deleted === limit) return deleted
      if (!matches(value, topic, partition)) continue
      deleteOffset(op, groupId, topic, partition)
      deleted++
    }
  }
  return deleted
}

function deleteOffset(op: Operation, groupId: string, topic: string, partition: number): void {
  op.apply({ kind: 'offsetCommit', groupId, topic, partition, value: null })
}

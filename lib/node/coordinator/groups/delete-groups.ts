/**
 * DeleteGroups, and the periodic deletion of expired offsets and of groups without members and offsets. Long work is
 * split into several operations.
 */
import { markReached } from '../../../common/mark.ts'
import type { DeleteGroupRequest } from './requests.ts'
import type { Token } from '../shard.ts'
import type { Group } from './registry.ts'
import { removePendingMember } from './classic/rebalance.ts'
import { deleteAllOffsets, expireOffsets } from './offsets/delete.ts'
import { StepBudget } from '../step-budget.ts'
import type { Operation } from './operation.ts'

const maxGroupsPerStep = 1000

/** Handles DeleteGroups for one group. Fails with NON_EMPTY_GROUP if a member joins before all offsets are deleted. */
export function deleteGroupAndOffsets(op: Operation, request: DeleteGroupRequest, token: Token): void {
  const group = op.groups.get(request.groupId)
  if (!group) return op.reply(token, { error: 'GROUP_ID_NOT_FOUND' }, 'committed')
  const error = group.checkDelete()
  if (error !== 'NONE') return op.reply(token, { error }, 'committed')
  const limit = new StepBudget().maxRecords(group.groupId)
  if (deleteAllOffsets(op, group.groupId, limit) === limit) {
    op.timers.start(op.now.monotonicMs, (later) => deleteGroupAndOffsets(later, request, token))
    return
  }
  deleteGroup(op, group)
  op.reply(token, { error: 'NONE' }, 'committed')
}

function deleteGroup(op: Operation, group: Group): void {
  if (group.kind === 'classic')
    for (const memberId of [...group.pendingMembers.keys()]) removePendingMember(op, group, memberId)
  for (const record of group.tombstones()) op.apply(record)
  op.groups.delete(group.groupId)
}

/** Schedules the next periodic deletion of expired offsets and unused groups. */
export function scheduleCleanup(op: Operation): void {
  // offsets.retention.check.interval.ms is a broker config with no per-group override, so any group id will do.
  const intervalMs = Math.max(1, op.settingsOf('').offsetsRetentionCheckIntervalMs)
  op.timers.start(op.now.monotonicMs + intervalMs, (later) => cleanUp(later, later.groups.ids(), 0))
}

function cleanUp(op: Operation, ids: readonly string[], from: number): void {
  const budget = new StepBudget()
  for (let index = from; index < ids.length; index++) {
    if (budget.isSpent || index - from >= maxGroupsPerStep) {
      op.timers.start(op.now.monotonicMs, (later) => cleanUp(later, ids, index))
      return
    }
    const group = op.groups.get(ids[index] ?? '')
    // As in Kafka, share groups never expire.
    if (!group || group.kind === 'share') continue
    budget.spend(group.groupId, expireOffsets(op, group, budget.maxRecords(group.groupId)))
    if (budget.isSpent) index-- // the next step continues with this group, which may have more expired offsets
    else if (group.isEmpty && op.offsets.isEmpty(group.groupId)) {
      markReached('a group without members and offsets expires')
      deleteGroup(op, group)
      budget.spend(group.groupId, 1)
    }
  }
  scheduleCleanup(op)
}

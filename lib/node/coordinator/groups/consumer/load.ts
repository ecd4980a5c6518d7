/** Loading of consumer groups from the log. */
import type { ConsumerGroupRecord } from '../records.ts'
import type { Operation, ShardState } from '../operation.ts'
import { ConsumerGroup } from './group.ts'
import { watchRevocation } from '../reconciliation/member-timers.ts'
import { removeMembers, restartSession } from './remove-members.ts'

/**
 * Applies a record. After compaction, any record of a group may come first, so each of them can create the group; only
 * the tombstone of ConsumerGroupMetadata removes it.
 */
export function replayConsumerRecord(state: ShardState, record: ConsumerGroupRecord): void {
  const existing = state.groups.get(record.groupId)
  if (record.value === null) {
    if (existing?.kind !== 'consumer') return
    existing.replay(record)
    if (record.kind === 'consumerGroup') state.groups.delete(record.groupId)
    return
  }
  const group = existing?.kind === 'consumer' ? existing : new ConsumerGroup(record.groupId)
  if (group !== existing) state.groups.put(group)
  group.replay(record)
}

/** Starts the members' timers after the log has been replayed. */
export function consumerGroupLoaded(op: Operation, group: ConsumerGroup): void {
  for (const memberId of group.members.keys()) {
    restartSession(op, group, memberId)
    watchRevocation(op, group, memberId, (later) => removeMembers(later, group, [memberId]))
  }
}

/**
 * Committed offsets by group, topic and partition. They belong to a group id rather than to a group object, because
 * that object may be replaced. Offsets of open transactions are kept in pending.ts.
 */
import type { ProducerId } from '../../../../common/ids.ts'
import type { TransactionOutcome } from '../../../../common/transaction-marker.ts'
import type { CommittedOffset, OffsetCommitRecord } from '../records.ts'
import { type OfGroup, PartitionMap } from './partition-map.ts'
import { PendingOffsets } from './pending.ts'

/** The offsets of a shard. */
export class OffsetStore {
  readonly pending = new PendingOffsets()
  readonly #committed = new PartitionMap<CommittedOffset>()

  /**
   * Applies a record. `producerId` is set if it is from a transactional batch. A tombstone also deletes pending
   * offsets.
   */
  replay(record: OffsetCommitRecord, producerId: ProducerId | undefined): void {
    const { groupId, topic, partition, value } = record
    if (value === null) {
      this.#committed.delete(groupId, topic, partition)
      this.pending.delete(record)
    } else if (producerId === undefined) {
      this.#committed.set(groupId, topic, partition, value)
      this.pending.replace(record)
    } else this.pending.add(producerId, record, value)
  }

  /** Applies a transaction marker. */
  endTransaction(producerId: ProducerId, outcome: TransactionOutcome): void {
    for (const { groupId, topic, partition, value } of this.pending.end(producerId, outcome))
      this.#committed.set(groupId, topic, partition, value)
  }

  /** The committed offset of a partition. */
  get(groupId: string, topic: string, partition: number): CommittedOffset | undefined {
    return this.#committed.get(groupId, topic, partition)
  }

  /** Whether a partition has a committed or a pending offset. */
  has(groupId: string, topic: string, partition: number): boolean {
    return this.get(groupId, topic, partition) !== undefined || this.pending.has(groupId, topic, partition)
  }

  /** All committed offsets of a group. `replay` may change them during iteration. */
  of(groupId: string): OfGroup<CommittedOffset> {
    return this.#committed.of(groupId)
  }

  /** Whether a group has no offsets, not even pending ones. */
  isEmpty(groupId: string): boolean {
    return !this.#committed.has(groupId) && !this.pending.hasGroup(groupId)
  }

  /** Groups with offsets, committed or pending. */
  groupIds(): ReadonlySet<string> {
    return new Set([...this.#committed.groupIds(), ...this.pending.groupIds()])
  }
}

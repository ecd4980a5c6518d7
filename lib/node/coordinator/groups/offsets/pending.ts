/**
 * Offsets committed in open transactions (TxnOffsetCommit). They take effect with the producer's commit marker, unless
 * a later record has replaced them. The later record must win, because compaction might keep only that record.
 */
import type { ProducerId } from '../../../../common/ids.ts'
import type { TransactionOutcome } from '../../../../common/transaction-marker.ts'
import type { CommittedOffset, OffsetCommitRecord } from '../records.ts'
import { type OfGroup, PartitionMap } from './partition-map.ts'

/** A pending offset, or undefined if a later record has replaced it. */
type Pending = CommittedOffset | undefined

/** A partition's pending offsets, keyed by producer, in log order. */
export type PendingByProducer = ReadonlyMap<ProducerId, Pending>

type ByProducer = Map<ProducerId, Pending>

type OffsetKey = Pick<OffsetCommitRecord, 'groupId' | 'topic' | 'partition'>

/** The pending offsets of a shard. */
export class PendingOffsets {
  readonly #byPartition = new PartitionMap<ByProducer>()
  /** The partitions in which each producer may have pending offsets. */
  readonly #keysByProducer = new Map<ProducerId, OffsetKey[]>()

  add(producerId: ProducerId, key: OffsetKey, value: CommittedOffset): void {
    const { groupId, topic, partition } = key
    let byProducer = this.#byPartition.get(groupId, topic, partition)
    if (!byProducer) this.#byPartition.set(groupId, topic, partition, (byProducer = new Map<ProducerId, Pending>()))
    if (!byProducer.delete(producerId)) this.#keysOf(producerId).push({ groupId, topic, partition })
    byProducer.set(producerId, value)
  }

  #keysOf(producerId: ProducerId): OffsetKey[] {
    let keys = this.#keysByProducer.get(producerId)
    if (!keys) this.#keysByProducer.set(producerId, (keys = []))
    return keys
  }

  /** Invalidates the pending offsets of a partition, because a newer offset was committed. */
  replace({ groupId, topic, partition }: OffsetKey): void {
    const byProducer = this.#byPartition.get(groupId, topic, partition)
    for (const producerId of byProducer?.keys() ?? []) byProducer?.set(producerId, undefined)
  }

  /** Deletes the pending offsets of a partition. */
  delete({ groupId, topic, partition }: OffsetKey): void {
    this.#byPartition.delete(groupId, topic, partition)
  }

  /** Ends a producer's transaction. If it committed, returns the offsets that now take effect. */
  end(
    producerId: ProducerId,
    outcome: TransactionOutcome,
  ): readonly (OffsetKey & { readonly value: CommittedOffset })[] {
    const keys = this.#keysByProducer.get(producerId) ?? []
    this.#keysByProducer.delete(producerId)
    return keys.flatMap((key) => {
      const { groupId, topic, partition } = key
      const byProducer = this.#byPartition.get(groupId, topic, partition)
      const value = byProducer?.get(producerId)
      if (byProducer && value && outcome === 'commit') replaceOlder(byProducer, producerId)
      if (byProducer?.delete(producerId) === true && byProducer.size === 0) this.delete(key)
      return value && outcome === 'commit' ? [{ ...key, value }] : []
    })
  }

  has(groupId: string, topic: string, partition: number): boolean {
    return this.#byPartition.get(groupId, topic, partition) !== undefined
  }

  /** Pending offsets of a group. */
  of(groupId: string): OfGroup<PendingByProducer> {
    return this.#byPartition.of(groupId)
  }

  hasGroup(groupId: string): boolean {
    return this.#byPartition.has(groupId)
  }

  groupIds(): Iterable<string> {
    return this.#byPartition.groupIds()
  }
}

function replaceOlder(byProducer: ByProducer, producerId: ProducerId): void {
  for (const olderProducerId of byProducer.keys()) {
    if (olderProducerId === producerId) return
    byProducer.set(olderProducerId, undefined)
  }
}

/** A batch of records to be written to a sink. */
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Offset } from '../../common/ids.ts'
import type { SinkRecord } from './types.ts'

/** An assigned partition. */
export interface OwnedPartition extends NamedPartition {
  /** The leader epoch of the last record that was read. */
  leaderEpoch?: number
  /** The offset at which the next write starts, or -1 until it is known. */
  from: Offset
  /** The group's committed offset, or -1 if there is none. */
  committed: Offset
  /** The end of the last write that a sink has stored, as long as it has also stored an earlier start. */
  unsettled?: Offset | undefined
}

/** The consumed record and the partition that a sink record came from. */
interface Origin {
  readonly consumed: ConsumedRecord
  readonly held: OwnedPartition
}

/** The records of one write. */
export interface Batch {
  /** The records that are neither written nor rejected yet. */
  readonly records: Map<SinkRecord, Origin>
  bytes: number
  /**
   * The number of records consumed, including skipped ones. An empty chunk, such as a transaction marker, counts as
   * one.
   */
  taken: number
  /** For each partition, the offset after the last one that the batch covers. */
  readonly ends: Map<OwnedPartition, Offset>
}

/** Appends a later batch to a batch. */
export function addBatch(batch: Batch, later: Batch): void {
  for (const [record, origin] of later.records) batch.records.set(record, origin)
  for (const [held, end] of later.ends) batch.ends.set(held, end)
}

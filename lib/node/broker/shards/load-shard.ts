/** Loads a shard by replaying its partition, including transaction markers. Records of unknown types are skipped. */
import { releaseAll } from '../../../common/buffer-pool.ts'
import type { Offset } from '../../../common/ids.ts'
import { isControl, isTransactional, partitionLeaderEpoch, producerId } from '../../../common/record-batch.ts'
import { readMarker } from '../../../common/transaction-marker.ts'
import type { Turns } from '../../../io/turns.ts'
import type { CoordinatorShard, ShardTypes } from '../../coordinator/shard.ts'
import { recordsSection } from '../../../protocol/records/batch-reader.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'
import { DecodeError } from '../../../protocol/reader.ts'
import type { PartitionLog, ReadLimits } from '../../../../storage/types.ts'
import type { CoordinatorFormat } from './record-format.ts'
import { generationOf } from '../../../common/generations.ts'

/** A load that can be cancelled. */
export interface Load {
  cancelled: boolean
  /** The recovery generation of the leader epoch in which the shard will serve. */
  readonly generation: number
  /** See `PartitionImage.lossEpoch`. */
  readonly lossEpoch: number | undefined
}

const readBytes = 256 * 1024
const kind = 'loading a coordinator'

/**
 * Replays all records below `endOffset`. Returns early when `load` is cancelled. Rejects with StorageError, CodecError
 * or DecodeError if the log cannot be read.
 */
export async function loadShard<T extends ShardTypes>(
  log: PartitionLog,
  endOffset: Offset,
  shard: CoordinatorShard<T>,
  format: CoordinatorFormat<T>,
  turns: Turns,
  load: Load,
): Promise<void> {
  if (load.generation > 0 || load.lossEpoch !== undefined) shard.markPossibleLoss?.()
  for (let from = log.logStartOffset; from < endOffset && !load.cancelled;) {
    const limits: ReadLimits = { maxBytes: readBytes, endOffset, atLeastOne: true }
    // A new leader has just fetched the newest records, so most of them are cached.
    const slice = log.readCached(from, limits) ?? (await log.read(from, limits))
    try {
      for (const batch of slice.batches) {
        if (isControl(batch)) replayMarker(batch, shard)
        else await replayBatch(batch, from, shard, format, turns, load)
        if (!turns.mayRun(kind)) await turns.next(kind)
        if (load.cancelled) return
      }
    } finally {
      releaseAll(slice.batches)
    }
    // Compaction may have removed the last records below `endOffset`.
    if (slice.batches.length === 0) return
    from = slice.nextOffset
  }
}

function replayMarker<T extends ShardTypes>(batch: Buffer, shard: CoordinatorShard<T>): void {
  const marker = readMarker(batch)
  if (marker !== undefined) shard.endTransaction?.(marker.producerId, marker.outcome)
}

async function replayBatch<T extends ShardTypes>(
  batch: Buffer,
  from: Offset,
  shard: CoordinatorShard<T>,
  format: CoordinatorFormat<T>,
  turns: Turns,
  load: Load,
): Promise<void> {
  const producer = isTransactional(batch) ? producerId(batch) : undefined
  const generation = generationOf(partitionLeaderEpoch(batch))
  const precedesLoss = format.repairsOwnLoss === true && partitionLeaderEpoch(batch) < (load.lossEpoch ?? -1)
  const inheritedFrom = generation < load.generation || precedesLoss ? generation : undefined
  const cursor = new RecordCursor(batch, recordsSection(batch))
  while (cursor.next()) {
    const { key, value, offset } = cursor
    if (offset < from) continue
    const read = format.decode(key, value)
    if (read.kind === 'damaged') throw new DecodeError(`record at offset ${offset} is invalid: ${read.why}`)
    if (read.kind === 'record') shard.replay(read.record, offset, producer, inheritedFrom)
    if (!turns.mayRun(kind)) {
      await turns.next(kind)
      if (load.cancelled) return
    }
  }
}

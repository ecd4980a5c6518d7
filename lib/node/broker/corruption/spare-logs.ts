/**
 * Keeps the readable records of a corrupt log while its replica copies the whole log from the leader again. The
 * leader's copy may turn out to be corrupt too, or be lost halfway. A spare log is a quarantined log, except that it
 * serves the repairs of other replicas, and is deleted once its replica is complete again.
 */
import type { OffsetRange } from '../../../../storage/corruption.ts'
import { type LogStore, type PartitionLog, StorageError } from '../../../../storage/types.ts'
import type { NodeId, Offset } from '../../../common/ids.ts'
import type { PartitionImage } from '../../metadata/image.ts'
import { spareLogId, sparePartitionEpoch } from '../divergence/quarantine.ts'
import { readIntact } from './batch-copies.ts'

/** Copies and flushes the readable batches of a log that no longer changes. Throws StorageError. */
export async function saveSpareLog(logs: LogStore, source: PartitionLog, image: PartitionImage): Promise<PartitionLog> {
  const { topicPartition, logStartOffset, storedEndOffset } = source
  const spare = await logs.open({
    ...topicPartition,
    topicId: spareLogId(topicPartition.topicId, image.partitionEpoch),
  })
  try {
    if (spare.logEndOffset < logStartOffset) await spare.resetTo(logStartOffset)
    spare.setEpochIds(source.epochs.ids)
    for (let offset = spare.logEndOffset; offset < storedEndOffset;) {
      const batches = await readIntact(source, offset, storedEndOffset)
      if (batches?.length === 0) break
      if (batches !== undefined) await spare.append(batches)
      offset = batches === undefined ? await endOfCorruption(logs, source, offset) : spare.logEndOffset
    }
    await logs.flush()
    return spare
  } catch (error) {
    // The source is unchanged, and the copy may have filled the disk.
    await logs.delete(spare.topicPartition)
    throw error
  }
}

/** Returns the offset after the unreadable batches at `offset`. */
async function endOfCorruption(logs: LogStore, source: PartitionLog, offset: Offset): Promise<Offset> {
  // A finding may include readable batches, so the verification limits what is skipped.
  const { faults, endOffset } = await logs.verifyFrom(source.topicPartition, offset)
  const nextRange = (): OffsetRange | undefined => source.corruptRanges.find(({ to }) => to > offset)
  const range = nextRange()
  // Only a gap may precede the range. Otherwise, the read has failed temporarily, and nothing may be skipped.
  const before = range !== undefined && range.from > offset ? await readIntact(source, offset, range.from) : undefined
  if (range === undefined || (before?.length ?? 0) > 0 || nextRange()?.from !== range.from)
    throw new StorageError('corrupt', `the disk has intermittent read errors at offset ${offset}`)
  return Math.min(range.to, faults.find(({ to }) => to > offset)?.to ?? endOffset)
}

/** Whether the sound log of a replica has all committed records of its spare log again. */
export function isSuperseded(spare: PartitionLog, log: PartitionLog, image: PartitionImage, nodeId: NodeId): boolean {
  const savedIn = sparePartitionEpoch(spare.topicPartition.topicId) ?? Infinity
  if (image.partitionEpoch <= savedIn || !image.isr.includes(nodeId)) return false
  const { latest } = spare.epochs
  if (latest === undefined || (image.lossEpoch ?? -1) <= latest) return true
  // An election may have lost committed records, so the log must reach the end of the spare log.
  const own = log.epochs.endOffsetFor(latest, log.storedEndOffset)
  return own?.epoch === latest && own.endOffset >= spare.logEndOffset
}

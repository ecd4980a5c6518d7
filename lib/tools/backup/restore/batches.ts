/** Reads the batches that a restore writes. All functions throw Failure. */
import * as recordBatch from '../../../common/record-batch.ts'
import { splitBatches } from '../../../protocol/records/split.ts'
import { batchBelow } from '../../../protocol/records/truncate.ts'
import { exit, Failure } from '../../common/failure.ts'
import { type ExtentFault, listedFaults, readExtent } from '../extents.ts'
import { type Extent, extentsOf, type SavedPartition } from '../manifest.ts'
import type { RestoredTopic, RestoreSource } from './job.ts'

/** A partition to restore. */
export interface RestoredPartition extends SavedPartition {
  readonly topic: RestoredTopic
  readonly partition: number
}

/** The number of partitions that are read at the same time. */
export const concurrentPartitions = 8

export function partitionsOf(topics: readonly RestoredTopic[]): readonly RestoredPartition[] {
  return topics.flatMap((topic) => topic.partitions.map((saved, partition) => ({ ...saved, topic, partition })))
}

/** Returns the batches of an extent that are within the offsets of the partition, and are not omitted. */
export async function readBatches(source: RestoreSource, saved: RestoredPartition, extent: Extent): Promise<Buffer[]> {
  const bytes = await readExtent(source.store, extent)
  if (typeof bytes === 'string') throw unusableExtent(source, extent, bytes, saved.topic.name)
  return splitBatches(bytes)
    .batches.filter((batch) => recordBatch.nextOffset(batch) > saved.startOffset && !isOmitted(batch, source))
    .flatMap((batch) => batchBelow(batch, saved.endOffset) ?? [])
}

/** Whether a batch belongs to a transaction that a restore to a point in time leaves out. */
export function isOmitted(batch: Buffer, { omittedEpochs }: Pick<RestoreSource, 'omittedEpochs'>): boolean {
  if (omittedEpochs === undefined || !recordBatch.isTransactional(batch)) return false
  return recordBatch.producerEpoch(batch) >= (omittedEpochs.get(recordBatch.producerId(batch)) ?? Infinity)
}

/** Throws if an object is missing or truncated, without reading the objects. */
export async function requireObjects(source: RestoreSource): Promise<void> {
  const faultOf = await listedFaults(source.store)
  for (const topic of source.topics)
    for (const extent of extentsOf({ topics: [topic] })) {
      const fault = faultOf(extent)
      if (fault !== undefined) throw unusableExtent(source, extent, fault, topic.name)
    }
}

function unusableExtent({ store }: RestoreSource, { object }: Extent, fault: ExtentFault, topic: string): Failure {
  return new Failure(exit.failed, `${object} in ${store.location} is ${fault}, so "${topic}" cannot be restored.`, {
    advice:
      '"samsa backup verify" shows which backups and topics are affected. Select others with --backup or --topic.',
  })
}

/** Returns a function like `readBatches` that also reports progress. It is meant for reads before a restore. */
export function inspector(source: RestoreSource): (saved: RestoredPartition, extent: Extent) => Promise<Buffer[]> {
  const tally = { records: 0, bytes: 0, expectedBytes: 0, activity: 'Planning' }
  return async (saved, extent) => {
    const batches = await readBatches(source, saved, extent)
    tally.records += extent.records
    tally.bytes += extent.bytes
    source.progress(tally)
    return batches
  }
}

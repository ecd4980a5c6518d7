/** Rewrites the metadata of a surviving node so that this node becomes the only voter of the quorum. */
import type { NodeId } from '../../common/ids.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { MetadataRecord, MetadataVoter } from '../metadata/records.ts'
import { imageOf } from '../metadata/replay.ts'
import { snapshotRecords } from '../metadata/snapshot.ts'
import { generationSize } from '../../common/generations.ts'
import { producerIdsPerRecovery } from './allocate-producer-ids.ts'
import { complete } from '../../common/steps.ts'

/**
 * The lost voters may have committed changes that the survivor never received. Every counter therefore skips more
 * values than those voters can plausibly have used, so that no value is used twice and the old quorum is fenced.
 */
const gaps = { partitionEpoch: 100_000, producerIds: producerIdsPerRecovery } as const

/**
 * Returns the first epoch and offset of the next recovery generation. The result exceeds every value in `counters` by
 * at least half of `generationSize`.
 */
export function nextGenerationStart(counters: readonly number[]): number {
  return (Math.round(Math.max(...counters) / generationSize) + 1) * generationSize
}

/**
 * Returns the recovered metadata. All brokers are fenced, and no replica is considered complete, because the survivor's
 * ISRs may be out of date. The controller then elects leaders by comparing logs. `start` is the result of
 * `nextGenerationStart`.
 */
export function recoveredImage(image: MetadataImage, voter: MetadataVoter, start: number): MetadataImage {
  const records: MetadataRecord[] = [...snapshotRecords({ ...image, firstIdAfterLoss: undefined })].map((record) => {
    switch (record.type) {
      case 'registerBroker':
        return { ...record, fenced: true, isDiskFull: false, isShuttingDown: false }
      case 'partition':
        return {
          ...record,
          leader: -1,
          leaderEpoch: start,
          partitionEpoch: record.partitionEpoch + gaps.partitionEpoch,
          isr: [],
          elr: [],
          lastKnownElr: lastCompleteReplicas(record),
        }
      default:
        return record
    }
  })
  records.push(
    { type: 'voters', voters: [voter], offset: start - 1 },
    { type: 'producerIds', brokerId: -1, nextProducerId: image.nextProducerId + gaps.producerIds },
  )
  return complete(imageOf(records, start, start))
}

/** Returns the replicas that had all acknowledged records according to the metadata. */
export function lastCompleteReplicas({ isr, elr, lastKnownElr }: PartitionImage): readonly NodeId[] {
  return isr.length + elr.length > 0 ? [...isr, ...elr] : lastKnownElr
}

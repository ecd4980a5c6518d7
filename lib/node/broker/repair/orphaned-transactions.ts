/**
 * Aborts the transactions that were left open before `samsa quorum recover`, and that no coordinator will end. They
 * would block `read_committed` consumers forever.
 */
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { generationOf } from '../../../common/generations.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { maxEpoch } from '../../coordinator/transactions/transaction.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { Partition } from '../partition.ts'
import type { Markers, WriteMarkers } from '../transactions/types.ts'
import { recoveryOffset, type RepairQueries } from './repair-queries.ts'

/** Dependencies of the repair. */
export interface OrphanDeps {
  readonly quorum: { readonly image: MetadataImage }
  readonly replicas: Pick<LocalReplicas, 'all'>
  readonly queries: Pick<RepairQueries, 'coordinatedProducers'>
  readonly writeMarkers: WriteMarkers
  readonly clock: Clock
  readonly logger: Logger
}

const checkMs: Millis = 1000

/** Repairs the partitions that one broker leads. */
export class OrphanedTransactions {
  readonly #deps: OrphanDeps
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: OrphanDeps) {
    this.#deps = deps
  }

  /** Schedules a check, which repeats until nothing is left to abort. Call this whenever partitions have changed. */
  schedule(): void {
    const { quorum, clock } = this.#deps
    if (!this.#isClosed && generationOf(quorum.image.epoch) > 0)
      this.#timer ??= clock.after(checkMs, () => void this.#check())
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #check(): Promise<void> {
    const { replicas, queries, writeMarkers, logger } = this.#deps
    this.#timer = undefined
    const partitions = [...replicas.all()].filter(
      (partition) => partition.isOpening || inheritedOpen(partition).length > 0,
    )
    if (partitions.length === 0) return
    const coordinated = await queries.coordinatedProducers()
    this.schedule()
    if (coordinated === undefined || this.#isClosed) return
    for (const partition of partitions)
      for (const { producerId, producerEpoch, coordinatorEpoch } of inheritedOpen(partition)) {
        if (coordinated.has(producerId)) continue
        void writeMarkers({
          producerId,
          producerEpoch: Math.min(producerEpoch + 1, maxEpoch),
          coordinatorEpoch: Math.max(0, coordinatorEpoch),
          outcome: 'abort',
          transactionVersion: 0,
          partitions: [partition.topicPartition],
        }).then(([written]) => {
          if (written?.error === 'NONE')
            logger.warn({ partition: partition.name, producerId }, 'aborted a transaction from before the recovery')
        })
      }
  }
}

/**
 * Returns the marker to write to a partition. If the partition was restored from an older copy than the coordinator,
 * its open transaction may be older than the transaction that the marker is for. The outcome of the older transaction
 * is unknown, so it is aborted.
 */
export function markerFor(partition: Partition, marker: Markers): Markers {
  const decidedEpoch = marker.producerEpoch - (marker.transactionVersion >= 2 ? 1 : 0)
  const producer = partition.log.producers.get(marker.producerId)
  if (producer === undefined || producer.producerEpoch >= decidedEpoch) return marker
  return isInherited(partition, producer.currentTransactionFirstOffset) ? { ...marker, outcome: 'abort' } : marker
}

function isInherited({ log, leaderEpoch }: Partition, offset: Offset | undefined): boolean {
  return offset !== undefined && offset < recoveryOffset(log, generationOf(leaderEpoch) - 1)
}

/** Returns the producers whose open transactions began before the last quorum recovery, if this replica leads. */
function inheritedOpen(partition: Partition) {
  if (partition.servingError('leader', 'now') !== 'NONE') return []
  const { producers } = partition.log
  if (!isInherited(partition, producers.firstOpenOffset)) return []
  return [...producers.all()].filter((producer) => isInherited(partition, producer.currentTransactionFirstOffset))
}

/**
 * Aborts the open transactions that no coordinator will end, after `samsa quorum recover` or after an election that may
 * have lost a marker or a coordinator's records. They would block `read_committed` consumers forever.
 */
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { generationOf } from '../../../common/generations.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { maxEpoch } from '../../coordinator/transactions/transaction.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { Partition } from '../partition.ts'
import type { Markers, WriteMarkers } from '../transactions/types.ts'
import type { RepairQueries } from './repair-queries.ts'
import { hasLostMarker, inheritedEnd } from './recovery-offset.ts'
import type { ProducerState } from '../../../../storage/state/producer-states.ts'
import { transactionsTopic } from '../transactions/transaction-coordinator.ts'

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
  /**
   * The log ends at the first check since partitions last changed. A coordinator's loss leaves no trace in the other
   * logs, so it can affect any transaction that began below these offsets.
   */
  #horizons = new WeakMap<Partition, Offset>()

  constructor(deps: OrphanDeps) {
    this.#deps = deps
  }

  /** Schedules a check, which repeats until nothing is left to abort. Call this whenever partitions have changed. */
  schedule(): void {
    this.#horizons = new WeakMap()
    if (this.#timer === undefined && this.#mayHaveOrphans()) this.#repeat()
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #repeat(): void {
    if (!this.#isClosed) this.#timer ??= this.#deps.clock.after(checkMs, () => void this.#check())
  }

  #mayHaveOrphans(): boolean {
    const { quorum, replicas } = this.#deps
    if (generationOf(quorum.image.epoch) > 0 || hasCoordinatorLoss(quorum.image)) return true
    for (const { image } of replicas.all()) if (image?.lossEpoch !== undefined) return true
    return false
  }

  /** Returns the producers whose open transactions may have begun before a loss, if this replica leads. */
  #suspects(partition: Partition): readonly ProducerState[] {
    if (partition.replica?.role.kind !== 'leader') return []
    const { producers, logEndOffset } = partition.log
    const horizon = this.#horizons.get(partition) ?? logEndOffset
    this.#horizons.set(partition, horizon)
    if (producers.firstOpenOffset === undefined) return []
    const end = hasCoordinatorLoss(this.#deps.quorum.image) ? horizon : inheritedEnd(partition)
    return [...producers.all()].filter((producer) => (producer.currentTransactionFirstOffset ?? Infinity) < end)
  }

  async #check(): Promise<void> {
    const { replicas, queries, writeMarkers, logger } = this.#deps
    this.#timer = undefined
    // The suspects are chosen first, because the responses say nothing about transactions that begin later.
    const checked = [...replicas.all()]
      .map((partition) => ({ partition, suspects: this.#suspects(partition) }))
      .filter(({ partition, suspects }) => partition.isOpening || suspects.length > 0)
    if (checked.length === 0) return
    const isCoordinated = await queries.coordinatedProducers()
    this.#repeat()
    if (isCoordinated === undefined || this.#isClosed) return
    for (const { partition, suspects } of checked)
      for (const suspect of suspects) {
        const { producerId, producerEpoch, coordinatorEpoch } = suspect
        if (partition.replica?.log.producers.get(producerId) !== suspect) continue
        if (isCoordinated(suspect, partition.topicName, partition.topicPartition.partition)) continue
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
 * Returns the marker to write to a partition. If the partition has lost more of its log than the coordinator has,
 * its open transaction may be older than the transaction that the marker is for. The outcome of the older transaction
 * is unknown, so it is aborted.
 */
export function markerFor(partition: Partition, marker: Markers): Markers {
  const decidedEpoch = marker.producerEpoch - (marker.transactionVersion >= 2 ? 1 : 0)
  return hasLostMarker(partition, marker.producerId, decidedEpoch) ? { ...marker, outcome: 'abort' } : marker
}

function hasCoordinatorLoss({ topicsByName }: MetadataImage): boolean {
  return topicsByName.get(transactionsTopic)?.partitions.some(({ lossEpoch }) => lossEpoch !== undefined) === true
}

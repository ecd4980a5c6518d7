/**
 * Asks the controller to raise the leader epochs of partitions whose local log has a later epoch than the metadata.
 * That happens after the voters were restored from older backups than this node's. The replica stays idle until then,
 * and afterwards the usual comparison of logs decides which records the partition keeps.
 */
import { ApiError } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Timer } from '../../../common/deps.ts'
import type { Partition } from '../partition.ts'
import type { ResignationDeps } from './resignations.ts'

const retryMs: Millis = 200

/** Sends the requests of one broker. */
export class EpochRaises {
  readonly #deps: ResignationDeps
  readonly #partitions = new Set<Partition>()
  #timer: Timer | undefined

  constructor(deps: ResignationDeps) {
    this.#deps = deps
  }

  /** Repeats the request for as long as the partition's replica is ahead of the metadata. */
  add(partition: Partition): void {
    const { clock, logger } = this.#deps
    logger.warn(
      { partition: partition.name, leaderEpoch: partition.leaderEpoch, logEpoch: partition.log.epochs.latest },
      'the log is newer than the metadata, which must have been restored from a backup: raising the leader epoch',
    )
    this.#partitions.add(partition)
    this.#timer ??= clock.after(0, () => void this.#raise())
  }

  close(): void {
    this.#partitions.clear()
    this.#timer?.cancel()
  }

  async #raise(): Promise<void> {
    const { brokerId, brokerEpoch, quorum, clock, logger } = this.#deps
    for (const partition of this.#partitions)
      if (partition.replica?.state.isAhead !== true) this.#partitions.delete(partition)
    const partitions = [...this.#partitions].map(({ topicPartition, log }) => ({
      ...topicPartition,
      leaderEpoch: (log.epochs.latest ?? -1) + 1,
    }))
    try {
      if (partitions.length > 0) await quorum.request({ kind: 'raiseLeaderEpochs', brokerId, brokerEpoch, partitions })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      logger.debug({ err: error }, 'could not ask the controller to raise leader epochs, retrying')
    }
    this.#timer = this.#partitions.size === 0 ? undefined : clock.after(retryMs, () => void this.#raise())
  }
}

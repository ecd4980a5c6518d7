/**
 * Periodically saves changed high watermarks in one write, so that consumers see the same records after a restart. An
 * outdated high watermark is harmless.
 */
import type { Millis, Offset, TopicPartition } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { type LogStore, StorageError } from '../../../../storage/types.ts'

/** A partition whose high watermark is saved. */
export interface PartitionHighWatermark {
  readonly topicPartition: TopicPartition
  readonly highWatermark: Offset
}

/** Dependencies of the high watermark checkpoint. */
export interface HighWatermarkCheckpointDeps {
  readonly logs: LogStore
  readonly clock: Clock
  readonly logger: Logger
}

/** The high watermark checkpoint of a node. It writes only the partitions that have changed. */
export class HighWatermarkCheckpoint {
  readonly #deps: HighWatermarkCheckpointDeps
  readonly #intervalMs: Millis
  #changed = new Set<PartitionHighWatermark>()
  #timer: Timer | undefined
  #saving: Promise<void> = Promise.resolve()
  #closed = false

  /** `intervalMs` is `replica.high.watermark.checkpoint.interval.ms`. */
  constructor(intervalMs: Millis, deps: HighWatermarkCheckpointDeps) {
    this.#intervalMs = intervalMs
    this.#deps = deps
  }

  /** Saves the partition's high watermark with the next checkpoint. */
  schedule(partition: PartitionHighWatermark): void {
    this.#changed.add(partition)
    if (this.#timer !== undefined || this.#closed) return
    this.#timer = this.#deps.clock.after(this.#intervalMs, () => {
      this.#timer = undefined
      this.#saving = this.#saving.then(() => this.#save())
    })
  }

  remove(partition: PartitionHighWatermark): void {
    this.#changed.delete(partition)
  }

  /** Saves the remaining changes. */
  async close(): Promise<void> {
    this.#closed = true
    this.#timer?.cancel()
    await this.#saving
    await this.#save()
  }

  async #save(): Promise<void> {
    if (this.#changed.size === 0) return
    const changed = this.#changed
    this.#changed = new Set()
    try {
      await this.#deps.logs.saveHighWatermarks(
        [...changed].map(({ topicPartition, highWatermark }) => ({ topicPartition, highWatermark })),
      )
    } catch (error) {
      if (!(error instanceof StorageError)) throw error
      this.#deps.logger.debug({ err: error }, 'could not save high watermarks')
      for (const partition of changed) this.schedule(partition)
    }
  }
}

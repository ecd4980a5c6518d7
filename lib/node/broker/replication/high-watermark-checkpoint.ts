/**
 * Periodically saves changed high watermarks, so that consumers see the same records after a restart. An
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

/** Limits the time that building one write takes on the event loop. */
const partitionsPerWrite = 1000

/** The high watermark checkpoint of a node. It writes only the partitions that have changed. */
export class HighWatermarkCheckpoint {
  readonly #deps: HighWatermarkCheckpointDeps
  readonly #intervalMs: Millis
  readonly #changed = new Set<PartitionHighWatermark>()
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
    const changed = [...this.#changed]
    for (let start = 0; start < changed.length; start += partitionsPerWrite) {
      // A partition may have been removed during an earlier write.
      const page = changed.slice(start, start + partitionsPerWrite).filter((entry) => this.#changed.delete(entry))
      try {
        await this.#deps.logs.saveHighWatermarks(
          page.map(({ topicPartition, highWatermark }) => ({ topicPartition, highWatermark })),
        )
      } catch (error) {
        if (!(error instanceof StorageError)) throw error
        this.#deps.logger.debug({ err: error }, 'could not save high watermarks')
        for (const partition of page) this.schedule(partition)
      }
    }
  }
}

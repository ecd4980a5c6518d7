/**
 * Saves the state of the changed logs to the index, so that recovery replays only the journal entries after the last
 * checkpoint. Logs are saved in steps of limited size, so that thousands of logs do not block the event loop.
 */
import { checkpointLog, type LogCheckpoint, logsPerWrite } from '../index/checkpoint.ts'
import { ProducerSnapshots } from '../index/producer-snapshots.ts'
import type { Position } from '../journal/entry.ts'
import type { WriteQueue } from '../journal/write-queue.ts'
import { formatOf, type IndexWriter, type Manifest } from '../leveldb/index-writer.ts'
import type { StoreLimits } from '../limits.ts'
import type { Deleter } from './deleter.ts'
import type { LogState } from './log-state.ts'
import type { StoredLog } from './stored-log.ts'

/** The store components that a checkpoint uses. */
export interface CheckpointerParts {
  readonly queue: WriteQueue
  readonly writer: IndexWriter
  readonly deleter: Deleter
  readonly limits: StoreLimits
  /** See `LogStore.flush`. */
  sync(): Promise<void>
  /** Returns the fields of the manifest that every step saves. */
  counters(): Pick<Manifest, 'nextLog' | 'lostSteps'>
}

/** The logs that a checkpoint has saved. */
export interface Checkpointed {
  readonly changed: readonly StoredLog[]
  readonly dropped: readonly LogState[]
}

/** The size at which a checkpoint step stops adding logs. Encoding this many bytes takes about 20 ms. */
const stepBytes = 96 << 10

/** Writes the checkpoints of a store, one at a time. */
export class Checkpointer {
  readonly #parts: CheckpointerParts
  /** The logs that have changed since they were last saved. */
  readonly dirty = new Set<StoredLog>()
  /** Deleted logs whose record in the index is not updated yet. */
  dropped: LogState[] = []
  /** The journal position up to which the latest checkpoint saves the logs. */
  #target: Position = 0

  constructor(parts: CheckpointerParts) {
    this.#parts = parts
  }

  /** Lowers the target of a checkpoint in progress, because positions from `storedEnd` onward will be reused. */
  rollBack(storedEnd: Position): void {
    this.#target = Math.min(this.#target, storedEnd)
  }

  async run(): Promise<Checkpointed> {
    this.#target = this.#parts.queue.end
    const changed = [...this.dirty]
    this.dirty.clear()
    let dropped: LogState[] = []
    let [prepared, done] = [0, 0]
    try {
      do {
        for (const log of changed.slice(prepared, (prepared = done + logsPerWrite))) {
          await log.trim()
          await this.#packProducers(log.state)
        }
        const step = this.#prepareStep(changed.slice(done, prepared))
        const isLast = done + step.length === changed.length
        // The last step includes the logs that were reset or deleted during this checkpoint, because the records of the
        // earlier steps no longer cover their last entries.
        if (isLast) dropped = this.dropped.splice(0)
        await this.#save(
          [...step, ...dropped.map((state) => this.#prepare(state))],
          isLast ? { applied: this.#target } : {},
        )
        done += step.length
      } while (done < changed.length)
    } catch (error) {
      for (const log of changed.slice(done)) if (!log.state.dropped) this.dirty.add(log)
      this.dropped = [...dropped, ...this.dropped]
      throw error
    }
    for (const { number } of dropped) this.#parts.deleter.add(number)
    this.#parts.deleter.wake()
    return { changed, dropped }
  }

  /**
   * Encodes a log's changed producer states in advance, over several turns of the event loop. Encoding many producers
   * within one checkpoint step would delay requests.
   */
  async #packProducers(state: LogState): Promise<void> {
    const { writer, limits } = this.#parts
    if (!state.producersChanged || state.dropped || formatOf(writer.manifest) === 3) return
    state.snapshots ??= new ProducerSnapshots(state.number)
    const slices = state.snapshots.packAhead(state.producers, limits.chunkProducers)
    while (slices.next().done !== true) await new Promise((resolve) => setImmediate(resolve))
  }

  #prepareStep(logs: readonly StoredLog[]): readonly LogCheckpoint[] {
    const step: LogCheckpoint[] = []
    let bytes = 0
    for (const { state } of logs) {
      const checkpoint = this.#prepare(state)
      step.push(checkpoint)
      for (const write of checkpoint.operations)
        bytes += write.key.length + (write.type === 'put' ? write.value.length : 0)
      if (bytes >= stepBytes) break
    }
    return step
  }

  #prepare(state: LogState): LogCheckpoint {
    const { queue, writer, limits } = this.#parts
    // A rollback may have requeued the markers of deleted logs at lower positions.
    state.applied = Math.min(state.applied, queue.end - 1)
    return checkpointLog(state, formatOf(writer.manifest), limits.chunkProducers)
  }

  /** Commits a step. The journal is synced first, because the index must never be ahead of it. */
  async #save(step: readonly LogCheckpoint[], changes: Partial<Manifest>): Promise<void> {
    const { writer, deleter } = this.#parts
    const counters = this.#parts.counters()
    try {
      await this.#parts.sync()
      const operations = step.flatMap((checkpoint) => checkpoint.operations)
      await writer.commit(operations, (manifest) => ({ ...manifest, ...counters, ...changes }))
    } catch (error) {
      for (const checkpoint of step) checkpoint.failed()
      throw error
    }
    for (const { saved, files } of step) {
      saved()
      for (const file of files) if (file.hasExcess) deleter.add(file)
    }
  }
}

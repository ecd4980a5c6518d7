/**
 * Saves the state of the changed logs to the index, so that recovery replays only the journal entries after the last
 * checkpoint. Logs are saved in steps of limited size, so that thousands of logs do not block the event loop.
 */
import { markReached } from '../../lib/common/mark.ts'
import { checkpointLog, type LogCheckpoint, logsPerWrite } from './log-checkpoint.ts'
import { ProducerSnapshots } from '../index/producer-snapshots.ts'
import type { Position } from '../journal/entry.ts'
import type { WriteQueue } from '../journal/write-queue.ts'
import type { Operation } from '../leveldb/database.ts'
import { formatOf, type IndexWriter, type Manifest } from '../index/index-writer.ts'
import type { StoreLimits } from '../limits.ts'
import type { Deleter } from './deleter.ts'
import type { LogState } from '../log/log-state.ts'
import type { StoredLog } from '../log/stored-log.ts'
import type { Turns } from '../../lib/io/turns.ts'

/** The store components that a checkpoint uses. */
export interface CheckpointerParts {
  readonly queue: WriteQueue
  readonly writer: IndexWriter
  readonly deleter: Deleter
  readonly limits: StoreLimits
  readonly turns: Turns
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

/** The size at which a checkpoint step stops adding logs. */
const stepBytes = 96 << 10

/** The logs that one commit saves. */
interface Step {
  readonly checkpoints: LogCheckpoint[]
  readonly operations: Operation[]
  /** The journal writes that the checkpoints include. They reject if a full disk has rolled them back. */
  readonly stored: Set<Promise<void>>
  bytes: number
}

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
    let done = 0
    try {
      do {
        const step: Step = { checkpoints: [], operations: [], stored: new Set(), bytes: 0 }
        for (const log of changed.slice(done, done + logsPerWrite)) {
          await log.trim()
          await this.#packProducers(log.state)
          await this.#add(step, log.state)
          if (step.bytes >= stepBytes) break
        }
        const end = done + step.checkpoints.length
        // The last step includes the logs that were reset or deleted during this checkpoint, because the records of the
        // earlier steps no longer cover their last entries.
        if (end === changed.length) dropped = this.dropped.splice(0)
        for (const state of dropped) await this.#add(step, state)
        await this.#save(step, end === changed.length ? { applied: this.#target } : {})
        done = end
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
    const { writer, limits, turns } = this.#parts
    if (!state.producersChanged || state.dropped || formatOf(writer.manifest) === 3) return
    state.snapshots ??= new ProducerSnapshots(state.number)
    const slices = state.snapshots.packAhead(state.producers, limits.chunkProducers)
    while (slices.next().done !== true) if (turns.mustYield('checkpoint')) await turns.next('checkpoint')
  }

  /** Adds the current state of a log to a step. The encoding may take several turns of the event loop. */
  async #add(step: Step, state: LogState): Promise<void> {
    const { queue, writer, limits, turns } = this.#parts
    // A rollback may have requeued the markers of deleted logs at lower positions.
    state.applied = Math.min(state.applied, queue.end - 1)
    const checkpoint = checkpointLog(state, formatOf(writer.manifest), limits.chunkProducers)
    step.checkpoints.push(checkpoint)
    step.stored.add(queue.stored())
    for (const write of checkpoint.operations) {
      step.operations.push(write)
      step.bytes += write.key.length + (write.type === 'put' ? write.value.length : 0)
      if (turns.mustYield('checkpoint')) await turns.next('checkpoint')
    }
  }

  /** Commits a step. The journal is synced first, because the index must never be ahead of it. */
  async #save({ checkpoints, operations, stored }: Step, changes: Partial<Manifest>): Promise<void> {
    const { writer, deleter } = this.#parts
    const counters = this.#parts.counters()
    try {
      await Promise.all([...stored, this.#parts.sync()])
      markReached('a checkpoint is committed')
      await writer.commit(operations, (manifest) => ({ ...manifest, ...counters, ...changes }))
    } catch (error) {
      for (const checkpoint of checkpoints) checkpoint.failed()
      throw error
    }
    for (const { saved, files } of checkpoints) {
      saved()
      for (const file of files) if (file.hasExcess) deleter.add(file)
    }
  }
}

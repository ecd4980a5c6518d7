/**
 * Stream records and table rows arrive in separate fetches, so a record can overtake a row that was written before it.
 * To prevent that, each batch is held until the end offsets of its joined tables have been requested.
 */
import type { Offset } from '../../../common/ids.ts'
import type { RecordStream } from '../../../client/consumer/fetched-batches.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { RunningTask } from './running-task.ts'

interface Held {
  readonly task: RunningTask
  readonly batch: RecordStream
}

/** Dependencies of `TableEnds`. */
export interface TableEndsDeps {
  /** Waits a few milliseconds, so that more batches can share one request. */
  pause(): Promise<void>
  /** Requests the end offsets of partitions. */
  endsOf(tables: readonly NamedPartition[]): Promise<readonly (NamedPartition & { readonly offset: Offset })[]>
  /** Receives each batch, in order, once its task knows the end offsets of its tables. */
  release(task: RunningTask, batch: RecordStream): void
  onFailure(error: unknown): void
}

/** Backpressure starts when more than this many batches are held. */
const maxHeld = 100

/**
 * Holds batches back. Only one request is in flight at a time, and it covers all batches held since the previous
 * request.
 */
export class TableEnds {
  readonly #deps: TableEndsDeps
  #held: Held[] = []
  #requesting: Promise<void> | undefined

  constructor(deps: TableEndsDeps) {
    this.#deps = deps
  }

  /** Holds a batch. If a promise is returned, the caller must await it or pause the batch's partition. */
  hold(task: RunningTask, batch: RecordStream): Promise<void> | undefined {
    task.expect(batch)
    this.#held.push({ task, batch })
    this.#requesting ??= this.#requestEnds()
      .catch((error: unknown) => this.#deps.onFailure(error))
      .finally(() => (this.#requesting = undefined))
    return this.isFull ? this.#requesting : undefined
  }

  get isFull(): boolean {
    return this.#held.length > maxHeld
  }

  /** Discards the held batches when the tasks are closed. */
  clear(): void {
    this.#held = []
  }

  async #requestEnds(): Promise<void> {
    while (this.#held.length > 0) {
      await this.#deps.pause()
      const held = this.#held
      this.#held = []
      const readers = new Map(held.flatMap(({ task }) => task.joinedTables.map((table) => [partitionKey(table), task])))
      const tables = [...new Set(held.map(({ task }) => task))].flatMap(({ joinedTables }) => joinedTables)
      for (const end of await this.#deps.endsOf(tables)) readers.get(partitionKey(end))?.reaches(end.topic, end.offset)
      for (const { task, batch } of held) this.#deps.release(task, batch)
    }
  }
}

/** Runs a fetcher's `prepare` option once for each batch, while the batch stays in the buffer. */
import type { FetchedBatch } from './fetched-batches.ts'

/** The batches that are prepared, or are being prepared. */
export class BatchPreparation {
  readonly #prepare: (batch: FetchedBatch) => Promise<unknown>
  readonly #states = new WeakMap<FetchedBatch, Promise<void> | 'done'>()

  constructor(prepare: (batch: FetchedBatch) => Promise<unknown>) {
    this.#prepare = prepare
  }

  isDone(batch: FetchedBatch): boolean {
    return this.#states.get(batch) === 'done'
  }

  /** Prepares a batch, or joins the preparation that is in progress. After a failure, the next call starts again. */
  run(batch: FetchedBatch): Promise<void> {
    const state = this.#states.get(batch)
    if (state !== undefined) return state === 'done' ? Promise.resolve() : state
    const running = this.#prepare(batch).then(
      () => void this.#states.set(batch, 'done'),
      (error: unknown) => {
        this.#states.delete(batch)
        throw error
      },
    )
    this.#states.set(batch, running)
    return running
  }
}

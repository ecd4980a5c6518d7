/** Rolls back state changes when a record fails partway through processing, or when `trial` simulates a crash. */
import { lastBucket, type StateEntry, type StateStore, type StateValue } from './types.ts'

interface Change {
  readonly store: string
  readonly bucket: number
  readonly key: string
  readonly before: StateValue | undefined
}

/** Wraps a state store and keeps an undo log. */
export class ReversibleState implements StateStore {
  readonly #state: StateStore
  readonly #check: StateStore['put'] | undefined
  /** The undo log since `begin`, or undefined if changes are not being recorded. */
  #changes: Change[] | undefined

  /** `check` is called before each `put`, and may reject it by throwing. */
  constructor(state: StateStore, check?: StateStore['put']) {
    this.#check = check
    this.#state = state
  }

  get(store: string, bucket: number, key: string): StateValue | undefined {
    return this.#state.get(store, bucket, key)
  }

  range(store: string, from: number, to: number): readonly StateEntry[] | undefined {
    return this.#state.range(store, from, to)
  }

  /** @throws {RangeError} If the bucket's time is too large to be stored. */
  put(store: string, bucket: number, key: string, value: StateValue): void {
    if (bucket > lastBucket)
      throw new RangeError(`The record's time is too far in the future: ${bucket} ms after 1970.`)
    this.#check?.(store, bucket, key, value)
    this.#changes?.push({ store, bucket, key, before: this.#state.get(store, bucket, key) })
    this.#state.put(store, bucket, key, value)
  }

  delete(store: string, bucket: number, key: string): void {
    this.#changes?.push({ store, bucket, key, before: this.#state.get(store, bucket, key) })
    this.#state.delete(store, bucket, key)
  }

  /** Starts recording changes so that they can be undone. */
  begin(): void {
    this.#changes = []
  }

  /** Keeps the changes since `begin`. */
  end(): void {
    this.#changes = undefined
  }

  /** Undoes the changes since `begin`. */
  undo(): void {
    const changes = this.#changes ?? []
    this.#changes = undefined
    for (const { store, bucket, key, before } of changes.reverse())
      if (before === undefined) this.#state.delete(store, bucket, key)
      else this.#state.put(store, bucket, key, before)
  }
}

/**
 * Checks the sizes of output and changelog records while their input record is processed. A broker would reject them
 * only at the commit, when the failure can no longer be attributed to one record.
 */
import { keySize } from '../../../common/key-text.ts'
import type { OutputRecord, StateStore, StateValue, Store } from './types.ts'

/** The minimum size of a batch with one large record, apart from the record's key, value and headers. */
const batchBytes = 70
/** The bucket number that precedes the key in a changelog. */
const bucketBytes = 6

/** A record does not fit into its topic. */
export class RecordSizeError extends Error {
  override readonly name = 'RecordSizeError'
  readonly remedy: string

  constructor(topic: string, bytes: number, limit: number) {
    const remedy = `Increase max.message.bytes of topic "${topic}", and restart the program.`
    super(`A record of ${bytes} bytes exceeds the limit of ${limit} bytes. ${remedy}`)
    this.remedy = remedy
  }
}

/** The `max.message.bytes` of the topics that a task writes to. Topics whose limit is unknown are not checked. */
export class RecordLimits {
  readonly #limits: ReadonlyMap<string, number>
  readonly #changelogs: ReadonlyMap<string, string>
  /** A key and a value with at most this many characters fit into every topic, so they need not be measured. */
  readonly #safeLength: number

  constructor(limits: ReadonlyMap<string, number>, stores: readonly Store[]) {
    this.#limits = limits
    this.#changelogs = new Map(stores.flatMap(({ name, changelog, isTable }) => (isTable ? [] : [[name, changelog]])))
    this.#safeLength = (Math.min(...limits.values()) - batchBytes - bucketBytes) / 3
  }

  /** Throws RecordSizeError if an output record is too large. */
  checkRecord({ topic, key, value, headers }: OutputRecord): void {
    let length = (key?.length ?? 0) + (value?.length ?? 0)
    for (const header of headers) length += header[0].length + (header[1]?.length ?? 0) + 2
    if (length <= this.#safeLength) return
    const parts = [key, value, ...headers.flat()]
    this.#check(
      topic,
      parts.reduce((sum: number, part) => sum + sizeOf(part), 2 * headers.length),
    )
  }

  /** Throws RecordSizeError if a state entry is too large for its changelog. */
  readonly checkEntry: StateStore['put'] = (store, _, key, value) => {
    if (key.length + value.length <= this.#safeLength) return
    const topic = this.#changelogs.get(store)
    if (topic !== undefined) this.#check(topic, bucketBytes + sizeOf(key) + sizeOf(value))
  }

  #check(topic: string, bytes: number): void {
    const limit = this.#limits.get(topic) ?? Infinity
    if (batchBytes + bytes > limit) throw new RecordSizeError(topic, batchBytes + bytes, limit)
  }
}

function sizeOf(part: StateValue | null): number {
  return typeof part === 'string' ? keySize(part) : (part?.length ?? 0)
}

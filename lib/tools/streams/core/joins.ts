/** Stream-table joins and windowed stream-stream joins. */
import type { Step, StepOf } from './graph.ts'
import { parseState, readableJson, serializeState } from './state-format.ts'
import {
  closeInBatches,
  type Context,
  contextAt,
  type Operator,
  type Receive,
  rowReader,
  type OperatorHost,
} from './steps.ts'
import type { StateStore } from './types.ts'

/** Creates a stream-table join, which looks up the table row for each record's key. */
export function joinStep(
  { from, isLeft, merge }: StepOf<'join'>,
  next: Receive,
  { state, rowsAhead, unmatched }: OperatorHost,
): Operator {
  const table = from[1] as Step
  const read = rowReader(table)
  const ahead = rowsAhead.get(table.name)
  return {
    receive: [
      (value, about) => {
        const { key } = about
        const row = key === null ? undefined : (state.get(table.name, 0, key) ?? ahead?.get(key))
        if (row === undefined) unmatched()
        if (row !== undefined || isLeft) next(merge(value, row === undefined ? undefined : read(row)), about)
      },
      () => undefined,
    ],
  }
}

/** A buffered record that records from the other side of the join may still match. */
interface BufferedRecord {
  readonly time: number
  readonly value: unknown
  isMatched: boolean
}

/** A chunk of the buffered records for one side, key and bucket. */
interface Chunk {
  /** The chunk's sequence number. Full chunks are stored under separate keys that include this number. */
  readonly index: number
  readonly waiting: readonly BufferedRecord[]
}

/** Records are stored in chunks so that appending to a busy key does not rewrite all of the key's records. */
const chunkRecords = 50

/** The join buffer: the records of both sides, indexed by time bucket and key. */
class JoinBuffer {
  readonly #name: string
  readonly #state: StateStore

  constructor(name: string, state: StateStore) {
    this.#name = name
    this.#state = state
  }

  #read(bucket: number, entry: string): Chunk | undefined {
    const row = this.#state.get(this.#name, bucket, entry)
    return row === undefined ? undefined : (parseState(row) as Chunk)
  }

  #store(bucket: number, entry: string, chunk: Chunk): void {
    this.#state.put(this.#name, bucket, entry, serializeState(chunk))
  }

  /** Calls `visit` with each chunk of a key's records, and writes the chunk back if `visit` returns true. */
  visit(bucket: number, side: 0 | 1, key: string, visit: (waiting: readonly BufferedRecord[]) => boolean): void {
    const last = this.#read(bucket, `${side}.${key}`)
    for (let index = 0; last !== undefined && index <= last.index; index++) {
      const entry = index === last.index ? `${side}.${key}` : `${side}${index}.${key}`
      const chunk = index === last.index ? last : this.#read(bucket, entry)
      if (chunk !== undefined && visit(chunk.waiting)) this.#store(bucket, entry, chunk)
    }
  }

  append(bucket: number, side: 0 | 1, key: string, record: BufferedRecord): void {
    const last = this.#read(bucket, `${side}.${key}`) ?? { index: 0, waiting: [] }
    const isFull = last.waiting.length >= chunkRecords
    if (isFull) this.#store(bucket, `${side}${last.index}.${key}`, last)
    const next = isFull ? { index: last.index + 1, waiting: [record] } : { ...last, waiting: [...last.waiting, record] }
    this.#store(bucket, `${side}.${key}`, next)
  }
}

/** The grace period of stream-stream joins: how far a record may lag behind records from other partitions. */
const joinGraceMs = 10_000

/** Returns the maximum delay between a record's event time and the last join result that it can produce. */
export function joinDelay(withinMs: number): number {
  return 2 * withinMs + joinGraceMs
}

/**
 * Creates a stream-stream join. Records are buffered in buckets that span `withinMs`, so all matches of a record are in
 * three adjacent buckets. A bucket is deleted once no new record can match it, and a left join then emits the bucket's
 * unmatched left records.
 */
export function joinWithinStep(
  { name, isLeft, withinMs, merge }: StepOf<'joinWithin'>,
  delayMs: number,
  next: Receive,
  { state, late, unmatched, attempt }: OperatorHost,
): Operator {
  /** Counts an unmatched left record, and emits it if this is a left join. */
  const emitUnmatched = (value: unknown, about: Context): void => {
    unmatched()
    if (isLeft) next(merge(value, undefined), about)
  }
  let closedTo = -Infinity
  /** Bucket numbers start at 1, because bucket 0 is reserved for entries that never expire. */
  const bucketAt = (time: number): number => Math.max(0, Math.floor(time / withinMs)) + 1
  const records = new JoinBuffer(name, state)
  const receive = (side: 0 | 1, value: unknown, about: Context): void => {
    const { key, time } = about
    if (key === null) return side === 0 ? emitUnmatched(value, about) : undefined
    if (time + joinGraceMs < Math.max(about.seen - delayMs, closedTo)) return late(value, about, undefined)
    const matches: BufferedRecord[] = []
    for (let bucket = bucketAt(time - withinMs); bucket <= bucketAt(time + withinMs); bucket++)
      records.visit(bucket, side === 0 ? 1 : 0, key, (waiting) => {
        const inRange = waiting.filter((other) => Math.abs(other.time - time) <= withinMs)
        matches.push(...inRange)
        if (side === 0 || inRange.every(({ isMatched }) => isMatched)) return false
        for (const other of inRange) other.isMatched = true
        return true
      })
    records.append(bucketAt(time), side, key, { time, value, isMatched: matches.length > 0 })
    for (const other of matches) {
      // The time of downstream steps lags this step by `joinDelay`, so they never consider a join result late.
      const latest = Math.max(time, other.time)
      const merged = side === 0 ? merge(value, other.value) : merge(other.value, value)
      next(merged, { ...about, time: latest, seen: latest, window: undefined })
    }
  }
  return {
    receive: [(value, about) => receive(0, value, about), (value, about) => receive(1, value, about)],
    advance: closeInBatches(
      (time) => {
        const last = Math.floor((time - withinMs - joinGraceMs) / withinMs)
        if (last * withinMs + withinMs + joinGraceMs <= closedTo) return []
        const closed = state.range(name, 1, last + 1)
        if (closed !== undefined) closedTo = time
        return closed
      },
      ({ bucket, key, value }) => {
        state.delete(name, bucket, key)
        if (!key.startsWith('0')) return
        for (const record of (parseState(value) as Chunk).waiting) {
          const about = contextAt(name, key.slice(key.indexOf('.') + 1), record.time)
          if (!record.isMatched) attempt(readableJson(record.value), about, () => emitUnmatched(record.value, about))
        }
      },
    ),
  }
}

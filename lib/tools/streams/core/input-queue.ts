/** Buffers the fetched records of one input partition until the task processes them. */
import { decodePart } from '../../../client/schemas/schema-reader.ts'
import { timeHeader } from './steps.ts'
import { rejectPromise } from './synchronous.ts'
import { toEventTime } from './time.ts'
import type { Input, InputBatch, InputRecord } from './types.ts'

/** An input record with its decoded value and event time. */
export interface DecodedRecord {
  readonly record: InputRecord
  readonly time: number
  /** The sort key by which a task merges its inputs, which is normally the event time. */
  readonly order: number
  /** Whether the record is a time marker or a stream's tombstone, which no step receives. */
  readonly isIgnored: boolean
  readonly value: unknown
  /** The error thrown while decoding the value or extracting the time, if any. */
  readonly error: unknown
  /** The time header that the upstream task added to a record in a repartition topic. */
  readonly header: string | undefined
}

const maxMarkers = 1000

/** A queue of unprocessed records in offset order. */
export class InputQueue {
  readonly input: Input
  /** Batches that still contain unprocessed records. */
  readonly #batches: { readonly records: Iterator<InputRecord>; readonly count: number }[] = []
  #next: InputRecord | undefined
  /** The next record, decoded. */
  #head: DecodedRecord | undefined
  /** The offset after the last queued record, or undefined until the first batch arrives. */
  #end: number | undefined
  /** Whether the last batch reached the partition's last stable offset. */
  isAtEnd = false
  /** The offsets of the records that the user has asked to skip. */
  readonly skipped = new Set<number>()
  /** The markers of an upstream program, each with the offset from which it applies. */
  readonly #markers: { readonly offset: number; readonly marker: string }[] = []

  constructor(input: Input, committedOffset: number | undefined) {
    this.input = input
    this.#end = committedOffset
  }

  /** The approximate number of queued records. A batch is counted in full until its last record is processed. */
  get length(): number {
    return this.#batches.reduce((sum, { count }) => sum + count, 0)
  }

  /** Offset of the next record to process. */
  get position(): number | undefined {
    return this.#next?.offset ?? this.#end
  }

  add({ records, count, nextOffset, endOffset }: InputBatch): void {
    this.#batches.push({ records: records[Symbol.iterator](), count })
    this.#next ??= this.#read()
    this.#end = nextOffset
    this.isAtEnd = nextOffset >= endOffset
  }

  addMarker(offset: number, marker: string): void {
    // A marker supersedes the previous one, so dropping that one only delays the time.
    if (this.#markers.length >= maxMarkers) this.#markers.pop()
    this.#markers.push({ offset, marker })
  }

  /** Removes the markers whose preceding records have been processed, and returns the last of them. */
  takeMarker(): string | undefined {
    if (this.#markers.length === 0) return undefined
    const last = this.#markers.findLastIndex(({ offset }) => offset <= (this.position ?? -1))
    return this.#markers.splice(0, last + 1).at(-1)?.marker
  }

  get head(): DecodedRecord | undefined {
    if (this.#next !== undefined) this.#head ??= decodeRecord(this.input, this.#next)
    return this.#head
  }

  shift(): void {
    this.#head = undefined
    this.#next = this.#read()
  }

  #read(): InputRecord | undefined {
    for (let batch = this.#batches[0]; batch !== undefined; batch = this.#batches[0]) {
      const read = batch.records.next()
      if (read.done !== true) return read.value
      this.#batches.shift()
    }
    return undefined
  }
}

function decodeRecord({ kind, step }: Input, record: InputRecord): DecodedRecord {
  const header = kind === 'repartition' ? record.headers.find(({ key }) => key === timeHeader)?.value : undefined
  let time = Math.max(0, record.timestamp)
  let value: unknown
  let error: unknown
  const hasValue = record.value !== null || (step.kind === 'stream' && step.keepsTombstones === true)
  try {
    if (hasValue && 'value' in step)
      value = rejectPromise(decodePart(step.value as Decoding, record, 'value'), 'The codec')
    if (step.kind === 'stream' && step.time !== undefined && hasValue)
      time = toEventTime(step.time(value), 'The result of "time"')
  } catch (caught) {
    error = caught ?? new Error('The record was rejected without a reason.')
  }
  const isIgnored = !hasValue && step.kind !== 'table'
  // A tombstone or an invalid record has no event time, so it must not hold back its input. Neither must the rows of
  // a repartitioned table, which are not in time order.
  const isUnordered =
    (isIgnored && header === undefined) ||
    (error !== undefined && kind === 'stream') ||
    (step.kind === 'table' && step.copyOf !== undefined)
  return { record, time, order: isUnordered ? -1 : time, isIgnored, value, error, header: header?.toString() }
}

interface Decoding {
  decode(bytes: Buffer): unknown
}

/** Stateless operators, and the types and helpers that all operators share. */
import type { Encoder } from '../../../client/api/codecs.ts'
import type { About, Step, StepOf, WindowBounds } from './graph.ts'
import { bufferOf, parseState, readableJson } from './state-format.ts'
import { rejectPromise } from './synchronous.ts'
import type { OutputRecord, StateEntry, StateStore, StateValue } from './types.ts'
import type { Lateness, Problem } from './warnings.ts'
import { readerOf } from '../../../client/schemas/schema-reader.ts'
import { afterEncoding } from '../../../values/headers.ts'
import { withCurrentTypes } from './forwarded-types.ts'

/** The header in which tasks propagate their time through repartition topics. See task-time.ts. */
export const timeHeader = 'samsa-time'

/** The metadata that accompanies a record through the steps of a task. */
export interface Context extends About {
  /**
   * The stream time of the record's source partition when the record was read. Only this value determines whether the
   * record is late. The speed at which other partitions are read has no effect, so a replay produces the same results.
   */
  readonly seen: number
}

/**
 * Receives a value from upstream. For a table, `value` is the new row (undefined if deleted) and `before` the old row.
 */
export type Receive = (value: unknown, about: Context, before?: StateValue) => void

/** The runtime instance of a step. */
export interface Operator {
  /** One function for each step in `from`. */
  readonly receive: readonly Receive[]
  /**
   * Closes windows that no later record can belong to. Returns false if work remains; the caller must then call it
   * again.
   */
  readonly advance?: (time: number) => boolean
  /**
   * Emits the results that `advance` would emit at this time, because the input is quiet. It expires no state, and the
   * time may decrease between calls. Returns false if work remains.
   */
  readonly flush?: (time: number) => boolean
  /** Writes the operator's own times to its store before a commit. */
  readonly save?: () => void
}

/** The services that a task provides to its operators. */
export interface OperatorHost {
  readonly partition: number
  readonly state: StateStore
  /** The task's stream time. */
  readonly time: number
  /** Whether the task reads a repartition topic that several upstream tasks write to. */
  readonly hasSeveralWriters: boolean
  /** The joined tables that are read from topics, keyed by name. */
  readonly joinedTables: ReadonlyMap<string, { rowFor(key: string, about: Context): StateValue | undefined }>
  /** Reports a record to the user. */
  warn(problem: Problem, about: Context, behindMs?: number): void
  send(record: OutputRecord): void
  /** Counts and reports a late record, and sends it to the late-record topic if one is configured. */
  late(value: unknown, about: Context, lateness: Lateness, behindMs: number): void
  /** Counts a record for which a join found no match. */
  unmatched(): void
  /** Runs `work`. If it throws, rolls back its state changes and output, and reports the error for this record. */
  attempt(value: StateValue | null, about: Context, work: () => void): void
}

/**
 * The maximum number of entries closed per call. A window may have a million keys, and heartbeats must not be delayed.
 */
export const maxClosedPerCall = 5000

/** Builds an operator's `advance` function. `due` returns the entries to close, or undefined while they are loading. */
export function closeInBatches(
  due: (time: number) => readonly StateEntry[] | undefined,
  close: (entry: StateEntry) => void,
): (time: number) => boolean {
  let entries: readonly StateEntry[] = []
  let closed = 0
  return (time) => {
    while (closed === entries.length) {
      const next = due(time)
      if (next === undefined || next.length === 0) return next !== undefined
      entries = next
      closed = 0
    }
    for (const entry of entries.slice(closed, closed + maxClosedPerCall)) {
      closed++
      close(entry)
    }
    return false
  }
}

/** Returns the function that decodes a table's stored rows. */
export function rowReader(table: Step): (row: StateValue) => unknown {
  return table.kind === 'table' ? (row) => rejectPromise(table.value.decode(bufferOf(row)), 'The codec') : parseState
}

/** Returns the record's key, and throws if it has none. Stateful operators need a key. */
export function requiredKey({ key }: About): string {
  if (key === null) throw new TypeError('The record has no key. Give it one with keyBy.')
  return key
}

/** Creates the context of a result that is triggered by time and not by an input record. */
export function contextAt(name: string, key: string, time: number, window?: WindowBounds): Context {
  return { key, time, seen: time, topic: name, partition: -1, offset: -1, headers: [], window }
}

/** Creates a stateless operator. */
export function simpleStep(
  step: StepOf<'filter' | 'map' | 'flatMap' | 'process' | 'merge' | 'updates' | 'final'>,
  next: Receive,
): Operator {
  switch (step.kind) {
    case 'filter':
      return { receive: [(value, about) => void (step.keep(value, about) && next(value, about))] }
    case 'map':
      return { receive: [(value, about) => next(step.change(value, about), about)] }
    case 'flatMap':
      return {
        receive: [
          (value, about) => {
            for (const result of step.change(value, about))
              next(rejectPromise(result, 'The callback of "flatMap"'), about)
          },
        ],
      }
    case 'process':
      return { receive: [(value, about, before) => step.apply(value, about, next, before)] }
    case 'merge':
      return { receive: [next, next] }
    case 'updates': {
      const { isNews } = step
      const read = rowReader(step.from[0] as Step)
      return {
        receive: [
          (now, about, before) => {
            if (now === undefined) return
            if (isNews === undefined || isNews(now, before === undefined ? undefined : read(before))) next(now, about)
          },
        ],
      }
    }
    case 'final':
      return { receive: [next] }
  }
}

/** Creates the `to` operator, which writes to an output topic. */
export function sinkStep({ topic, value: codec }: StepOf<'to'>, { send }: OperatorHost): Operator {
  const encoded = { value: readerOf(codec) !== undefined }
  return {
    receive: [
      (value, { key, time, headers, window }) =>
        send({
          topic,
          partition: undefined,
          key,
          value: value === undefined ? null : encode(codec, value),
          timestamp: time,
          headers: afterEncoding(
            withCurrentTypes(
              window === undefined ? headers : [...headers, ['window', formatInterval(window)]],
              value,
              false,
            ),
            encoded,
          ),
        }),
    ],
  }
}

/** Encodes a value. Codecs that are written in JavaScript can return anything, so the result is checked. */
function encode(codec: Encoder<unknown>, value: unknown): Uint8Array | null {
  const bytes = rejectPromise<Uint8Array | null>(codec.encode(value), 'The codec')
  if (bytes === null || ArrayBuffer.isView(bytes)) return bytes
  throw new TypeError(`The codec must return a Buffer or a Uint8Array, not a value of type ${typeof bytes}.`)
}

/** Formats a window as an ISO 8601 interval. */
function formatInterval({ start, end }: WindowBounds): string {
  return `${new Date(start).toISOString()}/${new Date(end).toISOString()}`
}

/** Creates the `keyBy` operator, which writes to a repartition topic. */
export function rekeyStep(step: StepOf<'keyBy'>, topic: string, delayMs: number, { send }: OperatorHost): Operator {
  return {
    receive: [
      (value, about) => {
        const key: unknown = step.key(value, about)
        if (key === undefined) throw new TypeError(`The key for "${step.name}" is undefined.`)
        const { time } = about
        const headers = afterEncoding(withCurrentTypes(about.headers, value, key !== about.key), {
          key: key !== about.key,
          value: readerOf(step.value) !== undefined,
        })
        const seen = about.seen - delayMs
        send({
          topic,
          partition: undefined,
          key:
            key === null || typeof key === 'string' ? key : typeof key === 'bigint' ? String(key) : readableJson(key),
          value: encode(step.value, value),
          timestamp: time,
          headers: seen > time ? [...headers, [timeHeader, String(seen)]] : headers,
        })
      },
    ],
  }
}

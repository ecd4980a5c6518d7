/**
 * The public streams API. Each call adds a step to the program's graph; nothing runs until `run` or `trial` is called.
 */
import type { Codec, Decoder, Encoder } from '../../client/api/codecs.ts'
import {
  type About,
  type Aggregation,
  type AggregationKind,
  defaultGraceMs,
  type FixedWindows,
  type Graph,
  type Step,
  type StepOf,
  type WindowKind,
} from './core/graph.ts'
import { reminderStepMs } from './core/reminders.ts'
import { stateCodec } from './core/state-format.ts'
import { synchronous } from './core/synchronous.ts'
import { defaultIdleMs } from './core/task-time.ts'
import { windowFault } from './core/window-grid.ts'
import { type Duration, milliseconds } from './duration.ts'
import { internalTopic } from './plan.ts'
import type { RunOptions } from './worker/run.ts'

/** Options for `program()`. */
export interface ProgramOptions {
  /**
   * How to handle a record that cannot be decoded or processed. By default (`'stop'`), the program stops at that
   * record. With `{ topic }`, the record is sent unchanged to that dead-letter topic, with headers that describe the
   * error.
   */
  readonly errors?: 'stop' | { readonly topic: string }
  /**
   * The idle timeout, `5s` by default. A partition that stays quiet for this long does not hold back the others. If all
   * input is quiet for this long, `final`, `leftJoin` and `every` emit their results as if time continued from the last
   * record. With `false`, results wait for records in every non-empty partition.
   */
  readonly idleAfter?: Duration | false
  /**
   * Strict mode, for input that can pause and catch up. Only records trigger results,
   * so the last window of a quiet topic stays open.
   */
  readonly strict?: boolean
  /** Commits the time of the program's output, so that other programs can name it as the `upstream` of a stream. */
  readonly publishTime?: boolean
}

/** Options for `Program.table`. They affect joins with the table. */
export interface TableOptions {
  /** Repartitions the table and the joined streams by key. Use it if their producers have different partitioners. */
  readonly repartition?: boolean
  /** How far a record may be behind stream time, and still find the row of its time. The default is `1h`. */
  readonly history?: Duration
  /** Whether a record that is older than the first row of its key is joined with a later row. The default is true. */
  readonly lookAhead?: boolean
  /** The program that writes the table. A join then waits until that program has processed its current input. */
  readonly upstream?: Program
}

/** The window of a stream-stream join. */
export interface JoinWindow {
  /** The maximum distance between the event times of two matching records. */
  readonly within: Duration
  /** How long a record still waits for out-of-order matches after its window has ended. The default is `10s`. */
  readonly grace?: Duration
  /** A topic for the late records of both streams. */
  readonly late?: string
}

/**
 * A window definition. `every` alone defines tumbling windows, and `every` with a longer `size` defines hopping
 * (overlapping) windows. `gap` defines session windows, which end when a key has had no records for that long.
 */
export type Window = (
  | {
      readonly every: Duration
      readonly size?: Duration
      /** Aligns windows to calendar days in a time zone, such as `Europe/Copenhagen`. Weeks start on Monday. */
      readonly zone?: string
      /** Shifts the start of each window, for example by `5h` from midnight. */
      readonly offset?: Duration
      readonly gap?: never
    }
  | { readonly gap: Duration; readonly every?: never }
) & {
  /** The grace period: how long a window still accepts out-of-order records after its end. The default is `10s`. */
  readonly grace?: Duration
  /** A topic for records that arrive after the grace period. Late records are counted with or without it. */
  readonly late?: string
}

/**
 * Creates a stream processing program. Its name is also its consumer group id and the prefix of its internal topics.
 */
export function program(name: string, options: ProgramOptions = {}): Program {
  return new Program(name, options)
}

/** A stream processing program. Define its inputs with `stream` and `table`, and start it with `run`. */
export class Program {
  /** The program's topology, which `samsa stream` and `trial` execute. */
  readonly graph: Graph & { readonly steps: Step[] }

  constructor(
    name: string,
    { errors = 'stop', idleAfter = `${defaultIdleMs}ms`, strict = false, publishTime = false }: ProgramOptions,
  ) {
    this.graph = {
      name,
      steps: [],
      errorTopic: errors === 'stop' ? undefined : errors.topic,
      idleAfterMs: idleAfter === false ? undefined : milliseconds(idleAfter),
      isStrict: strict,
      publishesTime: publishTime,
    }
  }

  /**
   * Reads a topic as a stream. The event time is the record's timestamp, unless `time` extracts it from the value as a
   * Date, as milliseconds since the Unix epoch, or as an ISO 8601 string. With `upstream`, stream time follows the
   * program that writes the topic, so that none of its results is late.
   */
  stream<V>(
    topic: string,
    value: Decoder<V>,
    { time, upstream }: { time?: (value: V) => Date | number | string; upstream?: Program } = {},
  ): Stream<V> {
    if (upstream !== undefined && (upstream.graph.publishesTime !== true || time !== undefined))
      throw new TypeError('"upstream" needs a program with the option "publishTime", and cannot be used with "time".')
    const step: Step = {
      kind: 'stream',
      name: topic,
      from: [],
      topic,
      value,
      time: time && synchronous('time', time as Timing),
      upstream: upstream && { graph: writing(upstream, topic), lagMs: 0 },
    }
    return new Stream(this.graph.steps, step)
  }

  /**
   * Runs the program in this process until `signal` is aborted. Processes that run the same program share its tasks.
   *
   * @throws {RecordError} If a record cannot be processed. Kafka errors and disk errors are thrown as well.
   */
  async run(options?: RunOptions): Promise<void> {
    const { runProgram } = await import('./worker/run.ts')
    await runProgram(this.graph, options)
  }

  /** Reads a compacted topic as a table that holds the latest value of each key. */
  table<V>(
    topic: string,
    value: Decoder<V>,
    { repartition = false, history, lookAhead, upstream: writer }: TableOptions = {},
  ): Table<V> {
    const upstream = writer && { graph: writing(writer, topic) }
    const { name, steps } = this.graph
    const options = { historyMs: history && milliseconds(history, 0), looksAhead: lookAhead }
    const table: Step = { kind: 'table', name: topic, from: [], topic, value, ...options }
    if (!repartition) return new Table(steps, { ...table, upstream })
    const copy = internalTopic(name, topic, 'table')
    // Rows are copied as bytes. Only `trial` encodes them.
    const raw: Codec<unknown> = { decode: (bytes) => bytes, encode: (row) => (value as Codec<unknown>).encode(row) }
    const rows: Step = {
      kind: 'stream',
      name: topic,
      from: [],
      topic,
      value: raw,
      time: undefined,
      keepsTombstones: true,
      upstream,
    }
    new Stream<Buffer>(steps, rows).to(copy, { encode: (bytes) => bytes })
    return new Table(steps, { ...table, topic: copy, copyOf: topic })
  }
}

function writing({ graph }: Program, topic: string): Graph {
  if (graph.steps.some((step) => step.kind === 'to' && step.topic === topic)) return graph
  throw new TypeError(`The upstream program "${graph.name}" does not write to "${topic}".`)
}

function graceMsOf(grace: Duration | undefined): number {
  return grace === undefined ? defaultGraceMs : milliseconds(grace, 0)
}

type Timing = (value: unknown) => Date | number | string

/**
 * A type on which no stream method can be called. Its private member conflicts with the streams' `to` method, so
 * intersecting it with a stream type produces a compile error.
 */
declare class AsyncCallbacksAreNotSupported {
  private readonly to: never
}

/**
 * Evaluates to `Result`, or to an unusable type if the callback's return type `W` can be a promise. A constraint on `W`
 * would give a clearer error, but would also reject every generic function that forwards a callback.
 */
type UnlessPromise<W, Result> = Result &
  (0 extends 1 & W
    ? unknown
    : [Extract<W, PromiseLike<unknown>>] extends [never]
      ? unknown
      : AsyncCallbacksAreNotSupported)

/** The base class of streams and tables. */
abstract class Flow<V> {
  protected readonly steps: Step[]
  readonly #step: Step

  constructor(steps: Step[], step: Step) {
    this.steps = steps
    this.#step = step
    steps.push(step)
  }

  /** Writes each record, or each change of a table, to a topic. The key, timestamp and headers are preserved. */
  to(topic: string, value: Encoder<V>): void {
    this.steps.push({ ...this.after(), kind: 'to', topic, value })
  }

  /** Returns the `name` and `from` fields for a step that is downstream of this one. */
  protected after(other?: Flow<unknown>): { readonly name: string; readonly from: readonly Step[] } {
    if (other !== undefined && other.steps !== this.steps)
      throw new Error(`"${this.#step.name}" and "${other.#step.name}" belong to different programs.`)
    return { name: this.#step.name, from: other === undefined ? [this.#step] : [this.#step, other.#step] }
  }
}

/** An unbounded sequence of records. */
export class Stream<V> extends Flow<V> {
  /** Keeps only the records for which `keep` returns true. */
  filter(keep: (value: V, about: About) => boolean): Stream<V> {
    return new Stream(this.steps, { ...this.after(), kind: 'filter', keep: synchronous('filter', keep) })
  }

  /** Transforms each value. Like all callbacks, `change` must be synchronous. */
  map<W>(change: (value: V, about: About) => W): UnlessPromise<W, Stream<W>>
  map<W>(change: (value: V, about: About) => W): Stream<W> {
    return new Stream(this.steps, { ...this.after(), kind: 'map', change: synchronous('map', change) })
  }

  /** Transforms each value into zero or more values. */
  flatMap<W>(change: (value: V, about: About) => Iterable<W>): UnlessPromise<W, Stream<W>>
  flatMap<W>(change: (value: V, about: About) => Iterable<W>): Stream<W> {
    return new Stream(this.steps, { ...this.after(), kind: 'flatMap', change: synchronous('flatMap', change) })
  }

  /** Combines the records of this stream and another stream into one stream. */
  merge(other: Stream<V>): Stream<V> {
    return new Stream(this.steps, { ...this.after(other), kind: 'merge' })
  }

  /**
   * Gives each record a new key, and repartitions the stream by that key through the internal topic
   * `PROGRAM-NAME-repartition`. Values are serialized like state, unless `value` specifies another codec.
   */
  keyBy(name: string, key: (value: V, about: About) => string, value: Codec<V> = stateCodec as Codec<V>): Stream<V> {
    return new Stream(this.steps, { ...this.after(), kind: 'keyBy', name, key: synchronous('keyBy', key), value })
  }

  /** Joins each record with the table row for its key. Records without a matching row are dropped. */
  join<T, W>(table: Table<T>, merge: (value: V, row: T) => W): UnlessPromise<W, Stream<W>>
  /**
   * Joins each record with the other stream's records that have the same key and are at most `within` apart in time.
   */
  join<T, W>(
    other: Stream<T>,
    within: Duration | JoinWindow,
    merge: (value: V, other: T) => W,
    name?: string,
  ): UnlessPromise<W, Stream<W>>
  join<T, W>(other: Table<T> | Stream<T>, ...rest: readonly unknown[]): Stream<W> {
    return this.#join(other, false, rest)
  }

  /** Joins each record with the table row for its key, or with undefined if there is no such row. */
  leftJoin<T, W>(table: Table<T>, merge: (value: V, row: T | undefined) => W): UnlessPromise<W, Stream<W>>
  /** Joins two streams like `join`, and also emits each unmatched record of this stream when its window closes. */
  leftJoin<T, W>(
    other: Stream<T>,
    within: Duration | JoinWindow,
    merge: (value: V, other: T | undefined) => W,
    name?: string,
  ): UnlessPromise<W, Stream<W>>
  leftJoin<T, W>(other: Table<T> | Stream<T>, ...rest: readonly unknown[]): Stream<W> {
    return this.#join(other, true, rest)
  }

  #join<W>(other: Flow<unknown>, isLeft: boolean, rest: readonly unknown[]): Stream<W> {
    const { from, name } = this.after(other)
    if (other instanceof Windows)
      throw new Error(`"${name}" cannot be joined with a windowed table, which has several rows per key. Use final().`)
    const operator = isLeft ? 'leftJoin' : 'join'
    if (other instanceof Table) {
      const [merge] = rest as [(value: unknown, row: unknown) => W]
      return new Stream(this.steps, { from, name, kind: 'join', isLeft, merge: synchronous(operator, merge) })
    }
    const [window, merge, given] = rest as [
      Duration | JoinWindow,
      (value: unknown, other: unknown) => W,
      string | undefined,
    ]
    const { within, grace, late }: JoinWindow = typeof window === 'object' ? window : { within: window }
    const withinMs = milliseconds(within)
    const joined = given ?? `${from.map((input) => input.name).join('-')}-join`
    return new Stream(this.steps, {
      from,
      name: joined,
      kind: 'joinWithin',
      isLeft,
      withinMs,
      graceMs: graceMsOf(grace),
      lateTopic: late,
      merge: synchronous(operator, merge),
    })
  }

  /** Groups the records of each key into time windows. */
  window(window: Window): Windowed<V> {
    const { grace, late } = window
    const windows: WindowKind = window.gap === undefined ? fixedWindows(window) : { gapMs: milliseconds(window.gap) }
    const graceMs = graceMsOf(grace)
    return new Windowed(this.steps, this.after(), { kind: 'window', windows, graceMs, lateTopic: late })
  }

  /** Counts the records of each key. `name` is the name of the state store. */
  count(name?: string): Table<number> {
    return this.#aggregate(counting, name, 'count')
  }

  /**
   * Aggregates the records of each key into one value, which may consist of JSON values, sets, maps, dates, bigints and
   * buffers. If `add` returns undefined, the row is deleted, and the key's next record starts a new aggregate.
   */
  aggregate<A>(start: () => A, add: (sum: A, value: V) => A | undefined, name?: string): UnlessPromise<A, Table<A>>
  aggregate<A>(start: () => A, add: (sum: A, value: V) => A | undefined, name?: string): Table<A> {
    return this.#aggregate(synchronousAggregation({ start, add }), name, 'aggregate')
  }

  #aggregate<A>(aggregation: Aggregation, given: string | undefined, operator: AggregationKind): Table<A> {
    const { from, name } = this.after()
    return new Table(this.steps, {
      from,
      name: given ?? `${name}-${operator}`,
      kind: 'aggregate',
      operator,
      aggregation,
    })
  }
}

/** A table with one row per key. */
export class Table<V> extends Flow<V> {
  /** Returns the table's changes as a stream: all of them, or only those for which `isNews` returns true. */
  updates(isNews?: (now: V, before: V | undefined) => boolean): Stream<V> {
    return new Stream(this.steps, {
      ...this.after(),
      kind: 'updates',
      isNews: isNews && synchronous('updates', isNews as (now: unknown, before: unknown) => boolean),
    })
  }

  /**
   * Emits each row periodically, starting one `interval` after the row was created and ending when it is deleted.
   * Updating the row does not change the schedule. `interval` must be a whole number of seconds.
   */
  every(interval: Duration, name?: string): Stream<V> {
    const after = this.after()
    const everyMs = milliseconds(interval)
    if (everyMs % reminderStepMs !== 0) throw new Error(`every("${interval}") needs whole seconds, such as 30s or 1h.`)
    return new Stream(this.steps, { ...after, name: name ?? `${after.name}-every`, kind: 'every', everyMs })
  }
}

/** A table with one row per key and window. In output topics, the `window` header contains the window's bounds. */
export class Windows<V> extends Table<V> {
  override every(): never {
    throw new Error(`"${this.after().name}" is windowed, so it has several rows per key. Use final().`)
  }

  /** Emits the result of each window once, when the window closes. */
  final(): Stream<V> {
    return new Stream(this.steps, { ...this.after(), kind: 'final' })
  }
}

type WindowStep = StepOf<'window'>

/** A stream that is grouped into windows and can be aggregated. */
export class Windowed<V> {
  readonly #steps: Step[]
  readonly #after: Pick<Step, 'name' | 'from'>
  readonly #window: Omit<WindowStep, 'name' | 'from' | 'operator' | 'aggregation'>

  constructor(
    steps: Step[],
    after: Pick<Step, 'name' | 'from'>,
    window: Omit<WindowStep, 'name' | 'from' | 'operator' | 'aggregation'>,
  ) {
    this.#steps = steps
    this.#after = after
    this.#window = window
  }

  /** Counts the records of each key and window. */
  count(name?: string): Windows<number> {
    return this.#aggregate(counting, name, 'count')
  }

  /** Aggregates the records of each key and window into one value. */
  aggregate<A>(start: () => A, add: (sum: A, value: V) => A, name?: string): UnlessPromise<A, Windows<A>>
  /** Aggregates session windows. `merge` combines two aggregates when an out-of-order record connects two sessions. */
  aggregate<A>(
    start: () => A,
    add: (sum: A, value: V) => A,
    merge: (a: A, b: A) => A,
    name?: string,
  ): UnlessPromise<A, Windows<A>>
  aggregate<A>(
    start: () => A,
    add: (sum: A, value: V) => A,
    ...[third, fourth]: readonly (string | ((a: A, b: A) => A) | undefined)[]
  ): Windows<A> {
    const name = typeof third === 'string' ? third : (fourth as string | undefined)
    const aggregation = typeof third === 'function' ? { start, add, merge: third } : { start, add }
    return this.#aggregate(synchronousAggregation(aggregation), name, 'aggregate')
  }

  #aggregate<A>(aggregation: Aggregation, given: string | undefined, operator: AggregationKind): Windows<A> {
    const { from, name } = this.#after
    if ('gapMs' in this.#window.windows && aggregation.merge === undefined)
      throw new Error(
        `Sessions of "${name}" can merge. Pass a function that merges two values as the third argument of aggregate().`,
      )
    return new Windows(this.#steps, {
      ...this.#window,
      from,
      name: given ?? `${name}-${operator}`,
      operator,
      aggregation,
    })
  }
}

function synchronousAggregation({ start, add, merge }: Aggregation): Aggregation {
  return {
    start: synchronous('aggregate', start),
    add: synchronous('aggregate', add),
    ...(merge !== undefined && { merge: synchronous('aggregate', merge) }),
  }
}

const counting = {
  start: () => 0,
  add: (sum: number) => sum + 1,
  merge: (a: number, b: number) => a + b,
}

function fixedWindows({ every, size = every, zone, offset }: Window & { readonly every: Duration }): FixedWindows {
  const windows = {
    everyMs: milliseconds(every),
    sizeMs: milliseconds(size),
    ...(offset !== undefined && { offsetMs: milliseconds(offset) }),
    zone,
  }
  const problem = windowFault(windows)
  if (problem !== undefined) throw new Error(problem)
  return windows
}

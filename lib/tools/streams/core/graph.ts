/** The graph of steps (the topology) that the public API builds. */
import type { Codec, Decoder, Encoder } from '../../../client/api/codecs.ts'

/** A time window from `start` (inclusive) to `end` (exclusive), in milliseconds since the Unix epoch. */
export interface WindowBounds {
  readonly start: number
  readonly end: number
}

/** The metadata of a record, which operator callbacks receive together with its value. */
export interface About {
  /** The record's key, or null if it has none. */
  readonly key: string | null
  /**
   * The event time in milliseconds since the Unix epoch: the record's timestamp, or the result of the `time` option.
   */
  readonly time: number
  /** The topic that the record was read from. After `keyBy`, this is an internal repartition topic. */
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly headers: readonly (readonly [string, Uint8Array | string | null])[]
  /** The window that this result belongs to, or undefined if the record is not a window result. */
  readonly window: WindowBounds | undefined
}

/** The API method that created an aggregation. */
export type AggregationKind = 'count' | 'aggregate'

/** Functions that combine values into an aggregate. Session windows need `merge`, because two sessions can join. */
export interface Aggregation {
  start(): unknown
  /** Returns the new aggregate. Returning undefined deletes the row, which is not possible in a window. */
  add(sum: unknown, value: unknown): unknown
  merge?(a: unknown, b: unknown): unknown
  /** Called with the metadata of each input, before `add`. */
  onInput?(about: About): void
}

/** Tumbling or hopping windows. A window starts every `everyMs`, aligned to the Unix epoch plus `offsetMs`. */
export interface FixedWindows {
  readonly sizeMs: number
  readonly everyMs: number
  readonly offsetMs?: number
  /** If set, windows consist of whole calendar days in this time zone. */
  readonly zone?: string | undefined
}

/** Fixed-size windows, or session windows, which end after a gap of inactivity. */
export type WindowKind = FixedWindows | { readonly gapMs: number }

/** The default grace period of windows and joins. */
export const defaultGraceMs = 10_000

/** The program that writes an input topic. */
export interface Upstream {
  readonly graph: Graph
  /** How far the input's event times can be behind that program's time. If undefined, records advance the time. */
  readonly lagMs?: number | undefined
}

/** The state of a `stateful` step. Setting a key to undefined deletes it. The default bucket is 0. */
export interface StepStore {
  get(key: string, bucket?: number): unknown
  set(key: string, value: unknown, bucket?: number): void
}

/** A node of the graph. `from` lists the upstream steps that it receives records from. */
export type Step = {
  /**
   * The base name of the step's state store and internal topic, and the prefix of default names of downstream steps.
   */
  readonly name: string
  readonly from: readonly Step[]
  /** Identifies the meaning of a generated step's state. State with another signature is rejected. */
  readonly signature?: string
} & (
  | {
      readonly kind: 'stream'
      readonly topic: string
      readonly value: Decoder<unknown>
      readonly time: ((value: unknown) => Date | number | string) | undefined
      /** Whether tombstones are decoded and processed like other records, instead of being skipped. */
      readonly keepsTombstones?: boolean
      /** Whether a record whose time is too far ahead is skipped with a warning, instead of stopping the program. */
      readonly skipsFutureTimes?: boolean
      /** Whether the records are the changes of a table, so that later steps need all of them. */
      readonly isTable?: boolean
      readonly upstream?: Upstream | undefined
    }
  | {
      readonly kind: 'table'
      readonly topic: string
      readonly value: Decoder<unknown>
      /** The source topic of a repartitioned table. `topic` is internal, and stateless steps copy the rows to it. */
      readonly copyOf?: string
      /** See `TableOptions.history`. */
      readonly historyMs?: number | undefined
      /** See `TableOptions.lookAhead`. */
      readonly looksAhead?: boolean | undefined
      readonly upstream?: Upstream | undefined
    }
  /** A step like `process` with state, which is valid only if the step has seen all records of its input. */
  | {
      readonly kind: 'stateful'
      apply<A extends About>(value: unknown, about: A, emit: (value: unknown, about: A) => void, store: StepStore): void
    }
  /** A stateless step that can also change the key without repartitioning, and emit undefined as a tombstone. */
  | {
      readonly kind: 'process'
      readonly label: string
      apply<A extends About>(
        value: unknown,
        about: A,
        emit: (value: unknown, about: A) => void,
        before?: string | Uint8Array,
      ): void
    }
  | { readonly kind: 'filter'; keep(value: unknown, about: About): boolean }
  | { readonly kind: 'map'; change(value: unknown, about: About): unknown }
  | { readonly kind: 'flatMap'; change(value: unknown, about: About): Iterable<unknown> }
  | { readonly kind: 'merge' }
  | { readonly kind: 'keyBy'; key(value: unknown, about: About): string | null; readonly value: Codec<unknown> }
  /** A stream-table join. `from` is the stream, then the table. */
  | { readonly kind: 'join'; readonly isLeft: boolean; merge(value: unknown, row: unknown): unknown }
  /** A windowed stream-stream join. `from` is the two streams. */
  | {
      readonly kind: 'joinWithin'
      readonly isLeft: boolean
      readonly withinMs: number
      readonly graceMs?: number
      readonly lateTopic?: string | undefined
      /** A further condition for a match, in addition to equal keys. */
      matches?(value: unknown, other: unknown): boolean
      merge(value: unknown, other: unknown): unknown
    }
  | { readonly kind: 'aggregate'; readonly operator: AggregationKind; readonly aggregation: Aggregation }
  | {
      readonly kind: 'window'
      readonly operator: AggregationKind
      readonly windows: WindowKind
      readonly graceMs: number
      readonly lateTopic: string | undefined
      readonly aggregation: Aggregation
    }
  | { readonly kind: 'updates'; readonly isNews: ((now: unknown, before: unknown) => boolean) | undefined }
  /** Re-emits rows periodically. `from` is a table. */
  | { readonly kind: 'every'; readonly everyMs: number }
  /** Emits the results of closed windows. */
  | { readonly kind: 'final' }
  | { readonly kind: 'to'; readonly topic: string; readonly value: Encoder<unknown> }
)

/** The variant of `Step` with the given kind. */
export type StepOf<Kind extends Step['kind']> = Step & { readonly kind: Kind }

/** The topology of a program. */
export interface Graph {
  readonly name: string
  /** All steps in topological order: each step comes after its upstream steps. */
  readonly steps: readonly Step[]
  /** The dead-letter topic. If undefined, a record that cannot be processed stops the program. */
  readonly errorTopic: string | undefined
  /** See `Plan.idleAfterMs`. */
  readonly idleAfterMs: number | undefined
  /** See `Plan.isStrict`. */
  readonly isStrict?: boolean
  /** See `Plan.publishesTime`. */
  readonly publishesTime?: boolean
}

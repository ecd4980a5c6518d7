/**
 * The connector interface. A connector declares its settings and opens a source or a sink; connectors/files/sink.ts is
 * a short example. A task calls one method at a time, except that `stored` may be called while `read` is waiting.
 */
import type { JsonNumber } from '../../values/json.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import {
  type ConfigDefinition,
  type ConfigOptions,
  type ConfigType,
  type ConfigValues,
  define,
} from '../../config/define.ts'
import type { Clock, Logger } from '../../common/deps.ts'

/**
 * The data of a key or value. Connect's logical types Date and Timestamp are a Date, Time is a number of milliseconds,
 * and Decimal is a string such as "12.50". An int64 that a number cannot hold exactly is a bigint.
 */
export type Data =
  | null
  | boolean
  | number
  | bigint
  | JsonNumber
  | string
  | Buffer
  | Date
  | readonly Data[]
  | { readonly [field: string]: Data }

/** The schema types, with the names that they have in JSON. */
export type SchemaType = Integer | 'float' | 'double' | 'boolean' | 'string' | 'bytes' | 'array' | 'map' | 'struct'
type Integer = 'int8' | 'int16' | 'int32' | 'int64'

/** A schema, as Connect's JsonConverter writes it. */
export interface Schema {
  readonly type: SchemaType
  readonly optional?: boolean
  /** The name of a struct or of a logical type, such as `org.apache.kafka.connect.data.Timestamp`. */
  readonly name?: string
  readonly version?: number
  readonly doc?: string
  readonly parameters?: Readonly<Record<string, string>>
  readonly default?: unknown
  /** The fields of a struct. */
  readonly fields?: readonly Field[]
  /** The element schema of an array. */
  readonly items?: Schema
  /** The key schema of a map. */
  readonly keys?: Schema
  readonly values?: Schema
  /** The encoding of a string that holds bytes. Only the type header carries it. */
  readonly encoding?: BufferEncoding
  /** The type of the value that a string stands for, such as `decimal`. Only the type header carries it. */
  readonly declared?: string
  /** Whether a struct lists only some of its fields, because it comes from the type header. */
  readonly isPartial?: boolean
}

/** A field of a struct. */
export interface Field extends Schema {
  readonly field: string
}

/** A key or value. Without a schema, `data` contains only plain JSON types. */
export interface Part {
  readonly data: Data
  readonly schema?: Schema | undefined
}

/** A header with its value. */
export interface Header extends Part {
  readonly key: string
}

/** The fields that source records and sink records share. */
export interface ConnectRecord {
  readonly topic: string
  readonly key: Part
  /** The record's value. Null data is a tombstone. */
  readonly value: Part
  readonly headers?: readonly Header[]
  /** The timestamp in milliseconds since the Unix epoch. */
  readonly timestamp?: number | undefined
  /** The partition. If a source omits it, it is chosen by the key's hash. */
  readonly partition?: number | undefined
}

/** A source partition (such as a file or table) or a source offset within it. It must be plain JSON. */
export type SourceCoordinates = Readonly<Record<string, string | number | boolean | null>>

/** The position at which a source resumes after a record. */
export interface SourcePosition {
  readonly partition: SourceCoordinates
  readonly offset: SourceCoordinates
}

/** A record that a source has read. */
export interface SourceRecord extends ConnectRecord {
  readonly position: SourcePosition
}

/** Commits a position without a record, for example when the source has been idle for a while. */
export interface SourceMark {
  /** A null offset deletes the stored offset of the partition. */
  readonly position: { readonly partition: SourceCoordinates; readonly offset: SourceCoordinates | null }
}

/** A tombstone for a stored record, which bypasses the transforms and converters. */
export interface Deletion {
  readonly deletion: NamedPartition & {
    readonly key: Buffer
    readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
  }
}

/** A part of a source's batch. */
export type SourceItem = SourceRecord | SourceMark | (Deletion & { readonly position: SourcePosition })

/** The relation between the topics that a source names and those that receive its records. */
export interface SourceRoutes {
  /** Returns the topic that receives a topic's records, or undefined if the transforms decide that for each record. */
  readonly topicOf: (topic: string) => string | undefined
  /** Returns the other connectors that write to a topic. */
  readonly otherWriters: (topic: string) => readonly string[]
}

/** The topics that a source has written. Methods take the names that `topicOf` returns, and throw KafkaError. */
export interface SourceTopics extends SourceRoutes {
  /** Returns the partition counts of the topics that exist. */
  partitionCounts(topics: readonly string[]): Promise<ReadonlyMap<string, number>>
  /** Returns the end offset of each partition, or none if the topic does not exist. */
  ends(topic: string): Promise<readonly number[]>
  /** Yields the deletions of the keys that have not been written since `ends`. All records must be committed. */
  deletionsBefore(topic: string, ends: readonly number[]): AsyncIterable<readonly Deletion[]>
  /** Publishes the warnings for the readers of each topic. An undefined topic stands for all topics of the source. */
  publishWarnings(warnings: readonly { readonly topic: string | undefined; readonly text: string }[]): void
}

/** A user's request to send tables again, or to clear the stored warnings. `replace` also deletes all other rows. */
export type SourceRequest =
  | { readonly kind: 'snapshot'; readonly tables: readonly string[]; readonly replace?: boolean | undefined }
  | { readonly kind: 'dismiss' }

/** A record for a sink. */
export interface SinkRecord extends ConnectRecord {
  /** The columns of the key, if its writer has named them in a header. */
  readonly namedKey?: Part | undefined
  /** The topic, which transforms may have changed. */
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
}

/** Reads from an external system. */
export interface Source {
  /**
   * Yields batches until `signal` is aborted; `close` is called at most five seconds later. Each batch is committed in
   * one transaction with its last positions, and small batches may share a transaction. The next batch may be requested
   * before the previous one is committed.
   */
  read(signal: AbortSignal): AsyncIterable<readonly SourceItem[]>
  /** Called when all records up to these positions are committed, so that the external system can discard them. */
  stored?(positions: readonly SourceMark['position'][]): void | Promise<void>
  close?(): void | Promise<void>
}

/** The offset range [from, to) of a partition that one `write` covers. */
export interface Progress extends NamedPartition {
  readonly from: number
  readonly to: number
  /** The leader epoch in which the partition had these offsets, if it is known. A sink should store it with them. */
  readonly leaderEpoch?: number | undefined
}

/** Writes to an external system. */
export interface Sink {
  /**
   * Writes records, and resolves once they are stored. The group's offsets are committed afterwards, so records may be
   * redelivered after a failure. For exactly-once delivery, store `progress` in the same transaction, with one row per
   * partition. Throw if a row's `to` is not the value that this sink last read or wrote, because another task has then
   * taken over. A call without records only stores `progress`.
   */
  write(records: readonly SinkRecord[], progress: readonly Progress[]): Promise<void>
  /**
   * For exactly-once delivery, reads the stored progress of partitions. It is called before their first records are
   * written.
   */
  readonly progress?: ((partitions: readonly NamedPartition[]) => Promise<readonly Progress[]>) | undefined
  close?(): void | Promise<void>
}

/** The config is invalid. The task fails, and restarts only after the maximum backoff or when the config changes. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}

/**
 * The external system is temporarily unavailable. After a backoff, `write` is called again with the records that are
 * neither done nor rejected. A source, or a sink that throws any other error, is closed and reopened with backoff.
 */
export class RetryError extends Error {
  override readonly name = 'RetryError'
  /** The delay that the external system requested, if any. */
  readonly afterMs: number | undefined

  constructor(message: string, options: { readonly afterMs?: number | undefined; readonly cause?: unknown } = {}) {
    super(message, { cause: options.cause })
    this.afterMs = options.afterMs
  }
}

/**
 * Nothing was written, because these records violate a unique or foreign key constraint. Later records may resolve the
 * conflict.
 */
export class OrderError extends Error {
  readonly reasons: ReadonlyMap<SinkRecord, Error>

  constructor(reasons: ReadonlyMap<SinkRecord, Error>) {
    super(`${reasons.size} records cannot be written yet: ${[...reasons.values()][0]?.message}`)
    this.reasons = reasons
  }
}

/**
 * The definition of a setting. Its value is parsed from a string as in Kafka. `oneOf` values are matched
 * case-insensitively, and the connector receives them as spelled in the definition.
 */
export interface Setting<
  T extends ConfigType = ConfigType,
  D extends string | null = string | null,
> extends ConfigDefinition<T, D> {
  readonly isRequired: boolean
  /** Alternative names that other connectors of this kind use for the setting. */
  readonly aliases: readonly string[]
}

/** Setting definitions keyed by name. */
export type Settings = Readonly<Record<string, Setting>>

/**
 * Declares a setting. `defaultValue` is a string, or null if the setting is optional, or undefined if it is required.
 * Values of type `password` are never displayed.
 */
export function setting<T extends ConfigType, const D extends string | null | undefined>(
  type: T,
  defaultValue: D,
  doc: string,
  { aliases = [], ...options }: ConfigOptions & { readonly aliases?: readonly string[] } = {},
): Setting<T, D extends string | null ? D : string> {
  const isRequired = defaultValue === undefined
  const text = (isRequired ? '' : defaultValue) as D extends string | null ? D : string
  const importance = isRequired ? 'high' : 'medium'
  return { ...define(type, text, doc, { importance, ...options }), isRequired, aliases }
}

/** Declares an unsupported setting that would change the records. Any value other than the default is rejected. */
export function fixed<const D extends string>(defaultValue: D, refusal: string) {
  return setting('string', defaultValue, 'Not supported. Only the default value is accepted.', {
    refusal,
    importance: 'low',
  })
}

/** The context that a task passes to its connector. */
export interface TaskContext<S extends Settings = Settings> {
  /** The connector's name. */
  readonly name: string
  /** The task's number, starting at 0. */
  readonly task: number
  readonly config: ConfigValues<S>
  /** The whole config as strings, for reading `dynamicKeys`. */
  readonly texts: ReadonlyMap<string, string>
  readonly logger: Logger
  readonly clock: Clock
  /** Sets the message that `samsa connect status` shows for the task, such as the source's lag. */
  report(detail: string): void
  /** Logs a warning once, and shows it in the status until the task is stopped. */
  readonly warn: (text: string) => void
}

/** The context that a source task passes to its connector. */
export interface SourceContext<S extends Settings = Settings> extends TaskContext<S> {
  /** Returns the last committed offset of a source partition. */
  offset(partition: SourceCoordinates): SourceCoordinates | undefined
  /** Returns the committed offsets of all source partitions. */
  offsets(): readonly SourcePosition[]
  readonly topics: SourceTopics
  /**
   * Reports data that can never be converted to a record. Logs the error and resolves if the data may be skipped, and
   * throws with `errors.tolerance=none`.
   */
  reject(reason: Error): Promise<void>
}

/** The context that a sink task passes to its connector. */
export interface SinkContext<S extends Settings = Settings> extends TaskContext<S> {
  /** Marks a record as written, so that it is not passed again if `write` throws a RetryError for other records. */
  readonly done: (record: SinkRecord) => void
  /**
   * Reports a record that can never be written. If it may be skipped, it is logged and sent to the dead-letter topic,
   * if one is configured. Throws with `errors.tolerance=none`.
   */
  reject(record: SinkRecord, reason: Error): Promise<void>
}

interface ConnectorDefinition<S extends Settings> {
  /** Samsa's name for the connector, such as `sql-sink`. */
  readonly name: string
  /** The fully qualified Java classes whose configs the connector accepts. */
  readonly classes: readonly string[]
  readonly settings: S
  /** The keys that change no data and cause no warning. An entry KEY=VALUE applies only to that value. */
  readonly ignoredKeys?: readonly string[]
  /** Returns the keys that the connector reads from `texts`, because their names depend on the config. */
  dynamicKeys?(texts: ReadonlyMap<string, string>): readonly string[]
  /**
   * Validates combinations of settings that are each valid on their own. Returns errors keyed by the setting to change.
   */
  check?(config: ConfigValues<S>, texts: ReadonlyMap<string, string>): Readonly<Record<string, string>>
  /** Validates the config against the external system, if that is reachable. Only the validate endpoint calls it. */
  examine?(config: ConfigValues<S>): Promise<Readonly<Record<string, string>>>
}

/** A source connector. It always runs one task. */
export interface SourceDefinition<S extends Settings = Settings> extends ConnectorDefinition<S> {
  readonly kind: 'source'
  /** Opens the source. Throws ConfigError for an invalid config; any other error is retried with backoff. */
  open(context: SourceContext<S>): Promise<Source>
  /** Returns the source offset that passes a request to the task. Throws ConfigError. */
  request?(
    config: ConfigValues<S>,
    stored: readonly SourcePosition[],
    request: SourceRequest,
    routes: SourceRoutes,
  ): SourcePosition
}

/** A sink connector. Up to `tasks.max` tasks share the partitions. */
export interface SinkDefinition<S extends Settings = Settings> extends ConnectorDefinition<S> {
  readonly kind: 'sink'
  /** Whether the types in the type header are added to the records' schemas. */
  readonly usesTypes?: boolean
  /** Opens the sink. Throws ConfigError for an invalid config; any other error is retried with backoff. */
  open(context: SinkContext<S>): Promise<Sink>
}

/** A source or sink connector. */
export type Connector = SourceDefinition | SinkDefinition

/** Defines a source; the types of its settings are inferred. */
export function defineSource<const S extends Settings>(
  definition: Omit<SourceDefinition<S>, 'kind'>,
): SourceDefinition<S> {
  return { kind: 'source', ...definition }
}

/** Defines a sink; the types of its settings are inferred. */
export function defineSink<const S extends Settings>(definition: Omit<SinkDefinition<S>, 'kind'>): SinkDefinition<S> {
  return { kind: 'sink', ...definition }
}

/** Options of the public consumer. */
import type { InvalidRecordError } from '../errors.ts'
import type { ClientOptions } from './client-options.ts'
import type { Decoder } from './codecs.ts'
import type { ConsumerRecord, TopicPartition, Truncation } from './records.ts'

/** A callback for partitions that are assigned, revoked or lost. The consumer awaits the returned promise. */
export type RebalanceListener = (partitions: readonly TopicPartition[]) => void | Promise<void>

/** Options for a consumer. Names in parentheses are the equivalent Kafka configs. */
export interface ConsumerOptions<Key, Value, Header> extends ClientOptions {
  /**
   * The consumer group to join. Its members divide the partitions among themselves. Without a group, this consumer
   * reads all partitions that exist when it starts.
   */
  readonly groupId?: string | undefined
  /**
   * Topic names, or a regular expression such as `/^orders\./`, which also matches topics that are created later. A
   * regular expression requires a group that uses the consumer protocol. Omit this option to choose partitions manually
   * with `assign`.
   */
  readonly topics?: readonly string[] | RegExp
  /** Decoder for keys. Defaults to `bytes`. */
  readonly key?: Decoder<Key>
  /** Decoder for values. Defaults to `bytes`. */
  readonly value?: Decoder<Value>
  /** Decoder for header values. Defaults to `text`. */
  readonly headers?: Decoder<Header>
  /**
   * Where to start if there is no committed offset, or if it is out of range. `none` throws OFFSET_OUT_OF_RANGE.
   * Defaults to `latest`.
   */
  readonly autoOffsetReset?: 'earliest' | 'latest' | 'none'
  /** Whether to commit the offsets of processed records automatically. Defaults to true (`enable.auto.commit`). */
  readonly autoCommit?: boolean
  /** Interval between automatic commits. Defaults to 5,000. */
  readonly autoCommitIntervalMs?: number
  /**
   * Whether a Samsa cluster keeps the group's offsets until the group is deleted, even beyond
   * `offsets.retention.minutes`. It adds a word to the metadata of commits outside of transactions. Defaults to false.
   */
  readonly retainOffsets?: boolean
  /**
   * With `read-committed`, records of open and aborted transactions are not returned. Defaults to `read-uncommitted`
   * (`isolation.level`).
   */
  readonly isolation?: 'read-uncommitted' | 'read-committed'
  /** The rebalance protocol. Defaults to `consumer` (KIP-848) if the cluster supports it, and `classic` otherwise. */
  readonly groupProtocol?: 'classic' | 'consumer'
  /**
   * Enables static membership: the consumer keeps its partitions if it restarts within the session timeout. It also
   * keeps them for that long after `close` or after exceeding `maxPollIntervalMs`.
   */
  readonly groupInstanceId?: string
  /** The server-side assignor for the consumer protocol, such as `uniform` (`group.remote.assignor`). */
  readonly groupRemoteAssignor?: string
  /** The consumer's rack. Brokers can use it to direct fetches to a replica in the same rack. */
  readonly clientRack?: string
  /**
   * How long a member can go without a heartbeat before it loses its partitions. Classic protocol only. Defaults to
   * 45,000.
   */
  readonly sessionTimeoutMs?: number
  /** Interval between heartbeats. Classic protocol only. Defaults to 3,000, or less with a short session timeout. */
  readonly heartbeatIntervalMs?: number
  /**
   * Maximum time that the loop of a group member may spend on one record or batch. After this time, the consumer leaves
   * the group so that other members can take over its partitions. It rejoins when the loop requests the next record.
   * Defaults to 300,000.
   */
  readonly maxPollIntervalMs?: number
  /** How long a rebalance waits for the current record or batch. Defaults to `maxPollIntervalMs`, as in Kafka. */
  readonly rebalanceTimeoutMs?: number
  /** Minimum amount of data that a broker should return for a fetch request. Defaults to 1. */
  readonly fetchMinBytes?: number
  /** How long a broker waits for `fetchMinBytes` of data. Defaults to 500. */
  readonly fetchMaxWaitMs?: number
  /** Maximum size of a fetch response; a larger first batch is still returned. Defaults to 16,777,216. */
  readonly fetchMaxBytes?: number
  /**
   * Maximum amount of data per partition in a fetch response; a larger first batch is still returned. Defaults to
   * 4,194,304 (`max.partition.fetch.bytes`).
   */
  readonly maxPartitionFetchBytes?: number
  /** Called when partitions are assigned, before their first record is delivered. It may call `seek` and `pause`. */
  readonly onAssigned?: RebalanceListener
  /** Called when partitions are revoked, after the final commit and before other members receive them. */
  readonly onRevoked?: RebalanceListener
  /**
   * Called when partitions were lost because the session or `maxPollIntervalMs` expired. Other members may already own
   * them.
   */
  readonly onLost?: RebalanceListener
  /**
   * Called when log truncation has removed records that this consumer already delivered, before it delivers the records
   * that now have those offsets. The callback may call `seek`. Without a callback, the consumer continues from the
   * truncation point, or throws OFFSET_OUT_OF_RANGE if `autoOffsetReset` is `none`.
   */
  readonly onTruncation?: (truncation: Truncation) => void
  /**
   * Called with each record that a codec cannot decode, for example to send it to a dead-letter topic. The consumer
   * awaits the returned promise and continues with the next record. Without this callback, the consumer throws
   * InvalidRecordError.
   */
  readonly onInvalid?: (
    error: InvalidRecordError,
    record: ConsumerRecord<Buffer, Buffer, Buffer>,
  ) => void | Promise<void>
  /**
   * Called with each error that the consumer retries, for logging. Without this callback, persistent errors are emitted
   * as process warnings.
   */
  readonly onRetry?: (error: Error) => void
}

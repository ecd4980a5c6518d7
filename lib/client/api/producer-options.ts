/** Options of the public producer. */
import type { ClientOptions } from './client-options.ts'
import type { Encoder } from './codecs.ts'

/** Options for a producer. Names in parentheses are the equivalent Kafka configs. */
export interface ProducerOptions<Key, Value, Header> extends ClientOptions {
  /** Encoder for keys. Defaults to `bytes`, which also accepts strings. */
  readonly key?: Encoder<Key>
  /** Encoder for values. Defaults to `bytes`, which also accepts strings. */
  readonly value?: Encoder<Value>
  /** Encoder for header values. Defaults to `text`. */
  readonly headers?: Encoder<Header>
  /**
   * The replicas that must acknowledge a record: all in-sync replicas (the default), only the leader (1), or none (0).
   */
  readonly acks?: 'all' | 1 | 0
  /**
   * Prevents retries from duplicating or reordering records. Requires `acks: 'all'`. Defaults to true unless `acks` is
   * 0 or 1 (`enable.idempotence`).
   */
  readonly idempotence?: boolean
  /** The compression codec. Defaults to `none` (`compression.type`). */
  readonly compression?: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  /** The compression level for gzip and zstd. */
  readonly compressionLevel?: number
  /**
   * How long a batch waits for more records before it is sent. Records are also batched while earlier requests are in
   * flight. Defaults to 0; Kafka's default is 5.
   */
  readonly lingerMs?: number
  /**
   * Maximum size of a batch in bytes, before compression. A larger record gets its own batch, and a batch that is too
   * large for its topic is split, unless `acks` is 0. Defaults to 262,144, or to Kafka's default of 16,384 with `acks:
   * 0`.
   */
  readonly batchSize?: number
  /** `send` and `enqueue` wait while more than this many bytes are unacknowledged. Defaults to 33,554,432. */
  readonly bufferMemory?: number
  /** Maximum size of the batches in one request, in bytes. A larger record is sent alone. Defaults to 1,048,576. */
  readonly maxRequestSize?: number
  /** Maximum number of unacknowledged requests per broker. Defaults to 5 (`max.in.flight.requests.per.connection`). */
  readonly maxInFlightRequests?: number
  /**
   * Timeout for delivering a record, including retries. Beginning a transaction takes at most this long. Defaults to
   * 120,000.
   */
  readonly deliveryTimeoutMs?: number
  /** Whether sending to a missing topic creates it, if the brokers allow that. Defaults to false. */
  readonly allowAutoTopicCreation?: boolean
  /**
   * Makes the producer transactional, so that records can be sent only inside a transaction. Each running instance
   * needs a unique id that is stable across restarts. A new producer with the same id aborts the transaction that its
   * predecessor left open.
   */
  readonly transactionalId?: string
  /**
   * How long a transaction may stay open before the cluster aborts it. Defaults to 60,000 (`transaction.timeout.ms`).
   */
  readonly transactionTimeoutMs?: number
}

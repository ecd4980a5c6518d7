/** Options and records of the public share consumer. */
import type { InvalidRecordError } from '../errors.ts'
import type { ClientOptions } from './client-options.ts'
import type { Decoder } from './codecs.ts'
import type { ConsumerRecord } from './records.ts'

/**
 * A record that a share consumer has locked. Only the first call of `accept`, `release` or `reject` counts. Each
 * resolves to true when the broker has stored the acknowledgement. It resolves to false if the lock was lost or
 * `maxProcessingMs` was exceeded, in which case the record may be delivered again or become a dead letter.
 */
export interface ShareRecord<Key, Value, Header> extends ConsumerRecord<Key, Value, Header> {
  /** The number of this attempt, starting at 1. */
  readonly deliveryCount: number
  /** Aborted when the handler exceeds `maxProcessingMs` or the lock is lost. Pass it to `fetch` and similar calls. */
  readonly signal: AbortSignal
  /** Marks the record as processed. */
  accept(): Promise<boolean>
  /** Returns the record for another attempt. After the last attempt, Samsa writes the reason into the dead letter. */
  release(reason?: string | Error): Promise<boolean>
  /** Gives up on the record without another attempt. Samsa writes the reason into the dead letter. */
  reject(reason?: string | Error): Promise<boolean>
}

/** Options for a share consumer. The start offset, isolation, lock duration and delivery limit are group configs. */
export interface ShareConsumerOptions<Key, Value, Header> extends ClientOptions {
  /** The share group to join. Each record goes to one of its members at a time. */
  readonly groupId: string
  /** The names of the topics to consume. */
  readonly topics: readonly string[]
  /** Decoder for keys. Defaults to `bytes`. */
  readonly key?: Decoder<Key>
  /** Decoder for values. Defaults to `bytes`. */
  readonly value?: Decoder<Value>
  /** Decoder for header values. Defaults to `text`. */
  readonly headers?: Decoder<Header>
  /** The consumer's rack, which it reports to the group coordinator. */
  readonly clientRack?: string
  /**
   * How long a handler may run. After this time, the consumer aborts `record.signal`, releases the record, and starts
   * another handler in its place. Defaults to 300,000.
   */
  readonly maxProcessingMs?: number
  /** The longest time that a broker waits for records. Defaults to 500. */
  readonly fetchMaxWaitMs?: number
  /** Maximum size of a fetch response; a larger first batch is still returned. Defaults to 16,777,216. */
  readonly fetchMaxBytes?: number
  /**
   * Called with the error of each handler that throws, for logging. Without this callback, such errors are emitted as
   * process warnings, at most one in ten seconds. If the callback throws, `forEach` stops and rethrows the error.
   */
  readonly onError?: (error: unknown, record: ShareRecord<Key, Value, Header>) => void
  /**
   * Called with each record that a codec cannot decode. The consumer awaits the returned promise, and then rejects the
   * record. Without this callback, it emits a process warning and rejects the record.
   */
  readonly onInvalid?: (
    error: InvalidRecordError,
    record: ConsumerRecord<Buffer, Buffer, Buffer>,
  ) => void | Promise<void>
  /**
   * Called with each error that the consumer recovers from, for logging. Without this callback, persistent errors,
   * lost locks and handlers that exceed `maxProcessingMs` are emitted as process warnings.
   */
  readonly onRetry?: (error: Error) => void
}

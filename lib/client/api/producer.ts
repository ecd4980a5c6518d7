/** The public producer. */
import { messageOf } from '../../common/errors.ts'
import { BatchingProducer, type ProducerRecord as EncodedRecord } from '../producer/producer.ts'
import type { BatchOutcome } from '../producer/batch-queue.ts'
import { TransactionalProducer } from '../producer/transactional-producer.ts'
import { checkName, checkRecord, wrongArgument } from './check-arguments.ts'
import { checkOptions } from './check-options.ts'
import { bytes, type Encoder, text } from './codecs.ts'
import { abortable, Lifetime } from './lifetime.ts'
import { openCluster } from './open-cluster.ts'
import { producerEngineOptions } from './engine-options.ts'
import type { ProducerOptions } from './producer-options.ts'
import type { ProducerRecord, RecordMetadata } from './records.ts'
import { Transaction, type TransactionControl } from './transaction.ts'
import { afterEncoding } from '../../values/headers.ts'
import { readerOf } from '../schemas/schema-reader.ts'

const defaultTransactionTimeoutMs = 60_000

/** Options for `Producer.send`. */
export interface SendOptions {
  /** Aborting this signal stops waiting for the result. Records that are already in a batch are still sent. */
  readonly signal?: AbortSignal
}

/**
 * Sends records to topics. Records are batched per partition, so for high throughput, do not await each `send` before
 * you start the next one. Close the producer when you are done, or declare it with `await using`. Closing flushes
 * buffered records, but aborts an open transaction.
 */
export class Producer<
  Key = Uint8Array | string,
  Value = Uint8Array | string,
  Header = string,
> implements AsyncDisposable {
  /** The internal producer. A transactional producer replaces it at the start of each transaction. */
  #producer: BatchingProducer | undefined
  readonly #transactions: TransactionalProducer | undefined
  readonly #lifetime: Lifetime
  readonly #key: Encoder<Key>
  readonly #value: Encoder<Value>
  readonly #headers: Encoder<Header>
  /** The first delivery error of an enqueued record, until `flush` throws it. */
  #failure: Error | undefined

  /** Creates the producer. It connects on first use. */
  constructor(options: ProducerOptions<Key, Value, Header>) {
    checkOptions(options)
    const cluster = openCluster(options, options.allowAutoTopicCreation)
    this.#key = options.key ?? (bytes as Encoder<unknown>)
    this.#value = options.value ?? (bytes as Encoder<unknown>)
    this.#headers = options.headers ?? (text as Encoder<unknown>)
    const { transactionalId, transactionTimeoutMs = defaultTransactionTimeoutMs } = options
    const engine = {
      ...producerEngineOptions(options),
      onOutcome: ({ error, isObserved }: BatchOutcome) => {
        if (!isObserved) this.#failure ??= error
      },
    }
    if (transactionalId === undefined) this.#producer = new BatchingProducer(cluster, engine)
    else {
      // A short transaction timeout must not cut short the retries during a coordinator failover.
      const retryMs = Math.max(transactionTimeoutMs, defaultTransactionTimeoutMs)
      this.#transactions = new TransactionalProducer(cluster, transactionalId, transactionTimeoutMs, engine, retryMs)
    }
    this.#lifetime = new Lifetime(options.signal, async () => {
      try {
        await (this.#transactions === undefined ? this.flush() : this.#transactions.close())
      } finally {
        cluster.close()
      }
    })
  }

  /**
   * Fences any earlier producer with the same `transactionalId`, and aborts the transaction that it has left open. The
   * first transaction does this too. Call this method at startup if you commit offsets in transactions, because offsets
   * that are pending in an open transaction block the consumer. Throws TransactionError.
   */
  async initTransactions(): Promise<void> {
    const transactions = this.#openTransactions()
    await this.#lifetime.during(() => transactions.initialize())
  }

  #openTransactions(): TransactionalProducer {
    this.#lifetime.assertOpen()
    if (this.#transactions === undefined) throw new TypeError('Transactions require a producer with a transactionalId.')
    return this.#transactions
  }

  /** Begins a transaction. The previous transaction must have been committed or aborted. Throws TransactionError. */
  async beginTransaction(): Promise<Transaction<Key, Value, Header>> {
    const transactions = this.#openTransactions()
    this.#producer = await this.#lifetime.during(() => transactions.begin())
    this.#failure = undefined
    const control: TransactionControl = {
      sendOffsets: (offsets, group) => this.#lifetime.during(() => transactions.sendOffsets(offsets, group)),
      fail: (error) => transactions.fail(error),
      commit: () => this.#lifetime.during(() => transactions.commit()),
      abort: () => this.#lifetime.during(() => transactions.abort()),
    }
    return new Transaction(control, this)
  }

  /**
   * Runs `work` in a new transaction, commits the transaction, and returns the result of `work`. If `work` or the
   * commit fails, the transaction is aborted and the error is rethrown. After a commit error whose `remedy` is `close`,
   * the transaction may have been committed.
   */
  async transaction<T>(work: (transaction: Transaction<Key, Value, Header>) => T | Promise<T>): Promise<T> {
    if (typeof work !== 'function')
      throw wrongArgument('work', 'a function', work, 'To commit and abort explicitly, call beginTransaction().')
    const transaction = await this.beginTransaction()
    try {
      const result = await work(transaction)
      await transaction.commit()
      return result
    } catch (error) {
      await transaction[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Sends a record, and resolves when it has been acknowledged. Throws KafkaError. */
  send(topic: string, record: ProducerRecord<Key, Value, Header>, options?: SendOptions): Promise<RecordMetadata>
  /**
   * Sends several records, and resolves with their offsets in the same order when all have been acknowledged. Throws
   * the first KafkaError; some of the other records may have been written in that case.
   */
  send(
    topic: string,
    records: readonly ProducerRecord<Key, Value, Header>[],
    options?: SendOptions,
  ): Promise<RecordMetadata[]>
  send(
    topic: string,
    records: ProducerRecord<Key, Value, Header> | readonly ProducerRecord<Key, Value, Header>[],
    { signal }: SendOptions = {},
  ): Promise<RecordMetadata | RecordMetadata[]> {
    const send = async (): Promise<RecordMetadata | RecordMetadata[]> => {
      checkName('topic', topic, 'send(topic, record) or send(topic, records)')
      const producer = this.#openProducer()
      return isList(records)
        ? producer.sendAll(
            topic,
            records.map((record) => this.#encode(record)),
          )
        : producer.send(topic, this.#encode(records))
    }
    return this.#lifetime.during(() => abortable(signal, send))
  }

  /**
   * Adds a record to the send buffer without waiting for its acknowledgement, which is the fastest way to send many
   * records. Await the result for backpressure: it resolves when the buffer has space for the next record. Delivery
   * errors are thrown by `flush` and `close`, or by a transaction's `commit`.
   */
  async enqueue(topic: string, record: ProducerRecord<Key, Value, Header>): Promise<void> {
    checkName('topic', topic, 'enqueue(topic, record)')
    const room = this.#openProducer().append(topic, this.#encode(record))
    if (room !== undefined) await this.#lifetime.during(() => room)
  }

  /**
   * Sends all buffered records immediately, and resolves when they have been acknowledged. Throws the first KafkaError
   * from an enqueued record.
   */
  async flush(): Promise<void> {
    await this.#lifetime.during(async () => this.#producer?.flush())
    const failure = this.#failure
    this.#failure = undefined
    if (failure !== undefined) throw failure
  }

  /**
   * Flushes all buffered records and disconnects. Throws the same errors as `flush`. A transactional producer aborts
   * its open transaction instead of flushing.
   */
  close(): Promise<void> {
    return this.#lifetime.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #openProducer(): BatchingProducer {
    this.#lifetime.assertOpen()
    if (this.#producer === undefined || this.#transactions?.isOpen === false)
      throw new TypeError('A transactional producer can send only inside a transaction: call beginTransaction first.')
    return this.#producer
  }

  #encode(record: ProducerRecord<Key, Value, Header>): EncodedRecord {
    checkRecord(record)
    const { key, value, headers, timestamp, partition } = record
    return {
      key: key === null || key === undefined ? null : encodeField('key', this.#key, key),
      value: value === null ? null : encodeField('value', this.#value, value),
      ...(headers === undefined || headers === null ? undefined : { headers: this.#encodeHeaders(headers) }),
      ...(timestamp === undefined ? undefined : { timestamp }),
      ...(partition === undefined ? undefined : { partition }),
    }
  }

  #encodeHeaders(headers: NonNullable<ProducerRecord<Key, Value, Header>['headers']>) {
    const pairs = isIterable<readonly [string, Header | null]>(headers) ? [...headers] : Object.entries(headers)
    const encoded = pairs.map((pair) => {
      if (!Array.isArray(pair) || typeof pair[0] !== 'string')
        throw new TypeError('headers: each element of a list must be a [name, value] pair whose name is a string.')
      const [key, value] = pair
      if (value === undefined)
        throw new TypeError(`header "${key}": the value is undefined. Omit the header, or pass null.`)
      return { key, value: value === null ? null : encodeField(`header "${key}"`, this.#headers, value) }
    })
    return afterEncoding(encoded, {
      key: readerOf(this.#key) !== undefined,
      value: readerOf(this.#value) !== undefined,
    })
  }
}

/** Applies a codec. Throws the codec's own errors, and adds the field's name to errors of `text` and `bytes`. */
function encodeField<Input>(field: string, encoder: Encoder<Input>, input: Input): Uint8Array {
  let encoded
  try {
    encoded = encoder.encode(input)
  } catch (error) {
    if (encoder !== (text as Encoder<unknown>) && encoder !== (bytes as Encoder<unknown>)) throw error
    throw new TypeError(`${field}: ${messageOf(error).replace(/^E/, 'e')}`, { cause: error })
  }
  // A string or a promise would otherwise be stored as zeros or as an empty value.
  if (encoded === null || ArrayBuffer.isView(encoded)) return encoded
  throw new TypeError(
    `${field}: the codec's "encode" method must return a Buffer or a Uint8Array, and cannot be asynchronous.`,
  )
}

function isList<T>(value: T | readonly T[]): value is readonly T[] {
  return Array.isArray(value)
}

function isIterable<T>(value: object): value is Iterable<T> {
  return Symbol.iterator in value
}

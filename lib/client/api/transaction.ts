/** The public API for transactions. */
import { TransactionError } from '../errors.ts'
import { type Committable, type GroupMetadata, offsetsInTransaction } from './consumer.ts'
import type { ProducerRecord, RecordMetadata } from './records.ts'

/** Sends records in the transaction; see `Producer`. */
export interface TransactionSender<Key, Value, Header> {
  send(topic: string, record: ProducerRecord<Key, Value, Header>): Promise<RecordMetadata>
  send(topic: string, records: readonly ProducerRecord<Key, Value, Header>[]): Promise<RecordMetadata[]>
  enqueue(topic: string, record: ProducerRecord<Key, Value, Header>): Promise<void>
}

/** The operations that a `Transaction` delegates to the internal transactional producer. */
export interface TransactionControl {
  sendOffsets(offsets: ReturnType<typeof offsetsInTransaction>, group: GroupMetadata): Promise<void>
  commit(): Promise<void>
  abort(): Promise<void>
}

/**
 * A set of records and consumer offsets that are committed atomically. Consumers with `isolation: 'read-committed'` see
 * the records only after the commit. If the transaction is declared with `await using`, it is aborted at the end of the
 * block unless it was committed. Methods throw TransactionError, whose `remedy` tells you how to recover.
 */
export class Transaction<Key, Value, Header> implements AsyncDisposable {
  /** Sends records in this transaction, like `Producer.send`. If a record cannot be delivered, `commit` fails. */
  readonly send: TransactionSender<Key, Value, Header>['send']
  /** Enqueues a record in this transaction, like `Producer.enqueue`. */
  readonly enqueue: TransactionSender<Key, Value, Header>['enqueue']
  readonly #transactions: TransactionControl
  #hasEnded = false

  /** Do not call this directly. Use `Producer.beginTransaction` or `Producer.transaction`. */
  constructor(transactions: TransactionControl, sender: TransactionSender<Key, Value, Header>) {
    this.#transactions = transactions
    // `bind` would keep only one of the overloads.
    this.send = ((topic: string, records: never) => sender.send(topic, records)) as typeof sender.send
    this.enqueue = sender.enqueue.bind(sender)
  }

  /**
   * Commits consumer offsets as part of this transaction. Use it instead of `consumer.commit`: create the consumer with
   * `autoCommit: false`, and pass `consumer.groupMetadata` as `group`.
   */
  sendOffsets(upTo: Committable | readonly Committable[], group: GroupMetadata): Promise<void> {
    return this.#transactions.sendOffsets(offsetsInTransaction(upTo, group), group)
  }

  /** Commits the transaction. If it throws an error whose `remedy` is `abort`, call `abort`. */
  async commit(): Promise<void> {
    await this.#transactions.commit()
    this.#hasEnded = true
  }

  /** Aborts the transaction. */
  async abort(): Promise<void> {
    this.#hasEnded = true
    await this.#transactions.abort()
  }

  /**
   * Aborts the transaction if it is still open. A TransactionError is suppressed so that it does not hide the error
   * that exited the block; the next `beginTransaction` throws it.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#hasEnded)
      await this.abort().catch((error: unknown) => {
        if (!(error instanceof TransactionError)) throw error
      })
  }
}

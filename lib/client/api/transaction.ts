/** The public API for transactions. */
import { logicalTime } from '../consumer/partition-ownership.ts'
import { ResponseError, TransactionError } from '../errors.ts'
import { offsetsInTransaction } from './group-metadata.ts'
import type { Committable, GroupMetadata, ProducerRecord, RecordMetadata, TopicPartition } from './records.ts'

/** Sends records in the transaction; see `Producer`. */
export interface TransactionSender<Key, Value, Header> {
  send(topic: string, record: ProducerRecord<Key, Value, Header>): Promise<RecordMetadata>
  send(topic: string, records: readonly ProducerRecord<Key, Value, Header>[]): Promise<RecordMetadata[]>
  enqueue(topic: string, record: ProducerRecord<Key, Value, Header>): Promise<void>
}

/** The operations that a `Transaction` delegates to the internal transactional producer. */
export interface TransactionControl {
  sendOffsets(offsets: readonly (TopicPartition & { readonly offset: number })[], member: GroupMetadata): Promise<void>
  /** Prevents the commit of the open transaction, and returns the error to throw. */
  fail(error: ResponseError): TransactionError
  commit(): Promise<void>
  abort(): Promise<void>
}

/**
 * A set of records and consumer offsets that are committed atomically. Consumers with `isolation: 'read-committed'` see
 * the records only after the commit. If the transaction is declared with `await using`, it is aborted at the end of the
 * block unless it was committed. `sendOffsets`, `commit` and `abort` throw TransactionError, whose `remedy` indicates
 * how to recover.
 */
export class Transaction<Key, Value, Header> implements AsyncDisposable {
  /** Sends records in this transaction, like `Producer.send`. If a record cannot be delivered, `commit` fails. */
  readonly send: TransactionSender<Key, Value, Header>['send']
  /** Enqueues a record in this transaction, like `Producer.enqueue`. */
  readonly enqueue: TransactionSender<Key, Value, Header>['enqueue']
  readonly #transactions: TransactionControl
  readonly #begunAt = logicalTime()
  readonly #onCommitted: (() => void)[] = []
  #hasEnded = false

  /** Do not call this directly. Use `Producer.beginTransaction` or `Producer.transaction`. */
  constructor(transactions: TransactionControl, sender: TransactionSender<Key, Value, Header>) {
    this.#transactions = transactions
    // Without this check, a late call would add its records to the producer's next transaction.
    this.send = ((topic: string, records: never) =>
      this.#hasEnded ? Promise.reject(endedError()) : sender.send(topic, records)) as typeof sender.send
    this.enqueue = (topic, record) => (this.#hasEnded ? Promise.reject(endedError()) : sender.enqueue(topic, record))
  }

  /**
   * Commits consumer offsets as part of this transaction. Use it instead of `consumer.commit`: create the consumer with
   * `autoCommit: false`, and pass `consumer.groupMetadata` as `group`. If the consumer has lost a partition since the
   * records were read, this method throws an error whose `remedy` is `abort`.
   */
  async sendOffsets(upTo: Committable | readonly Committable[], group: GroupMetadata): Promise<void> {
    if (this.#hasEnded) throw endedError()
    let authorized
    try {
      authorized = offsetsInTransaction(upTo, group, this.#begunAt)
    } catch (error) {
      throw error instanceof ResponseError ? this.#transactions.fail(error) : error
    }
    await this.#transactions.sendOffsets(authorized.offsets, authorized.member)
    if (authorized.onCommitted !== undefined) this.#onCommitted.push(authorized.onCommitted)
  }

  /** Commits the transaction. If it throws an error whose `remedy` is `abort`, call `abort`. */
  async commit(): Promise<void> {
    if (this.#hasEnded) throw endedError()
    await this.#transactions.commit()
    this.#hasEnded = true
    for (const onCommitted of this.#onCommitted) onCommitted()
  }

  /** Aborts the transaction. */
  async abort(): Promise<void> {
    if (this.#hasEnded) return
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

function endedError(): TypeError {
  return new TypeError('The transaction has ended.')
}

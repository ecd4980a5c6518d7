/** Sends dead letters in transactions that also contain their ledger entries. */
import type { Cluster } from '../../client/cluster.ts'
import type { BatchingProducer } from '../../client/producer/producer.ts'
import { TransactionalProducer } from '../../client/producer/transactional-producer.ts'
import { groupByTopic } from '../../client/topic-partition.ts'
import type { Millis } from '../../common/ids.ts'
import type { Sendable } from './plan.ts'

const transactionTimeoutMs: Millis = 60_000
/** A transaction is committed when it reaches either of these limits. */
const [maxRecords, maxBytes] = [1000, 8 * 1024 * 1024]
/**
 * The request size limit is high, so that only the topic's `max.message.bytes` applies. The record has already been in
 * that topic, so it should fit.
 */
const maxRequestBytes = 100 * 1024 * 1024

/** One run of a redrive. A newer run for the same ledger fences it. All methods throw KafkaError. */
export class RedriveSender {
  /** The number of dead letters whose transaction has been committed. */
  sent = 0
  readonly #transactions: TransactionalProducer
  readonly #ledger: string
  #pending: Sendable[] = []
  #pendingBytes = 0

  constructor(cluster: Cluster, ledger: string) {
    this.#transactions = new TransactionalProducer(cluster, ledger, transactionTimeoutMs, { maxRequestBytes })
    this.#ledger = ledger
  }

  /** Fences earlier runs and completes their transactions, so that the ledger can be read. */
  takeOver(): Promise<void> {
    return this.#transactions.initialize()
  }

  async add(letter: Sendable): Promise<void> {
    this.#pending.push(letter)
    this.#pendingBytes += (letter.content.key?.length ?? 0) + (letter.content.value?.length ?? 0)
    if (this.#pending.length >= maxRecords || this.#pendingBytes >= maxBytes) await this.flush()
  }

  async flush(): Promise<void> {
    const letters = this.#pending
    this.#pending = []
    this.#pendingBytes = 0
    if (letters.length === 0) return
    const producer = await this.#transactions.begin()
    // Write the ledger entries first. If that fails, even read_uncommitted consumers see no redriven records.
    const entries = letters.map(({ entry }) => ({ key: Buffer.from(entry.key), value: Buffer.from(entry.value) }))
    await producer.sendAll(this.#ledger, entries)
    await sendLetters(producer, letters)
    await this.#transactions.commit()
    this.sent += letters.length
  }

  /** Aborts the open transaction, if there is one. */
  close(): Promise<void> {
    return this.#transactions.close()
  }
}

/**
 * Sends dead letters with the current time as their timestamp, because retention could otherwise delete them
 * immediately.
 */
async function sendLetters(producer: BatchingProducer, letters: readonly Sendable[]): Promise<void> {
  const records = letters.map(({ target: { topic, partition }, content: { key, value, headers } }) => ({
    topic,
    key,
    value,
    headers,
    ...(partition !== undefined && { partition }),
  }))
  for (const [topic, ofTopic] of groupByTopic(records)) await producer.sendAll(topic, ofTopic)
}

/** The producers of the mixed workload. All of them are idempotent, and use acks=all. */
import { BatchingProducer } from '../../../client/producer/producer.ts'
import { TransactionalProducer } from '../../../client/producer/transactional-producer.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { abortedNumber, type Sequence } from '../core/mixed/sequences.ts'
import type { Session } from './session.ts'
import type { RecordSource, TenantTopic } from './tenant-topic.ts'

/** All tenants share one thread, so they use the fastest compression level. */
export const producerSettings = {
  lingerMs: 0,
  codecLevel: 1,
  maxRequestBytes: 4 << 20,
  maxBufferedBytes: Infinity,
  requestTimeoutMs: 10_000,
  deliveryTimeoutMs: 600_000,
} as const

/** Settings with a short delivery timeout, because the timer keeps a closed producer in memory until it fires. */
const shortLivedSettings = { ...producerSettings, deliveryTimeoutMs: 20_000 } as const

/** A tenant skips records, and counts them as failed, while this much is in flight. */
const maxInFlight = { bytes: 64 << 20, records: 5000 } as const
const transactionTimeoutMs: Millis = 30_000
const abortProbability = 0.1

function acknowledge(sequence: Sequence, number: number, offset: Offset): void {
  if (number > (sequence.acknowledged?.number ?? -1)) sequence.acknowledged = { number, offset }
}

/** The producers of one tenant. */
export class TenantProducers {
  readonly #session: Session
  readonly #topic: TenantTopic
  readonly #records: RecordSource
  readonly #sequences: readonly Sequence[]
  readonly #producers: BatchingProducer[] = []
  readonly #inFlight = { bytes: 0, records: 0 }
  #lastBurstAt: Millis = -Infinity

  constructor(session: Session, topic: TenantTopic, records: RecordSource) {
    this.#session = session
    this.#topic = topic
    this.#records = records
    this.#sequences = topic.partitions.flatMap(({ sequences }) => sequences)
  }

  /** Connects the long-lived producers. Throws ResponseError and ClientError. */
  async connect(timeoutMs: Millis): Promise<void> {
    const { name, codecs, tenant } = this.#topic
    if (tenant.pattern !== 'steady' && tenant.pattern !== 'bursts') return
    for (const codec of codecs) {
      const client = this.#session.client()
      // Some brokers may not know the new topic yet.
      await client.retry(
        timeoutMs,
        () => client.topic(name),
        () => true,
      )
      this.#producers.push(new BatchingProducer(client, { ...producerSettings, codec }))
    }
  }

  /** Starts writing at the tenant's rate, multiplied by `scale`. */
  start(scale: number): void {
    const session = this.#session
    const { name, pattern, rate } = this.#topic.tenant
    const intervalMs = 1000 / (rate * scale)
    const pick = (): Sequence => this.#records.random.pick(this.#sequences)
    switch (pattern) {
      case 'steady': {
        let dueAt = session.clock.monotonic()
        return session.repeat(name, intervalMs, () => {
          for (const now = session.clock.monotonic(); dueAt <= now; dueAt += intervalMs) void this.#send(pick())
        })
      }
      case 'bursts':
        return session.repeat(name, 100, () => {
          if (session.clock.monotonic() - this.#lastBurstAt >= intervalMs) this.burst()
        })
      case 'short-lived':
        return session.repeat(name, intervalMs, () =>
          session.use(session.client(), (client) =>
            this.#send(pick(), new BatchingProducer(client, shortLivedSettings)),
          ),
        )
      case 'transactions':
        return this.#startTransactions(intervalMs)
    }
  }

  /** Sends a burst, if the tenant has that pattern and its previous burst is complete. */
  burst(): void {
    if (this.#topic.tenant.pattern !== 'bursts' || this.#inFlight.records > 0) return
    this.#lastBurstAt = this.#session.clock.monotonic()
    for (const sequence of this.#sequences) void this.#send(sequence)
  }

  async #send(sequence: Sequence, producer = this.#producers[sequence.producer] as BatchingProducer): Promise<void> {
    const { name, tenant } = this.#topic
    const inFlight = this.#inFlight
    if (inFlight.bytes >= maxInFlight.bytes || inFlight.records >= maxInFlight.records)
      return this.#session.addFailure(tenant.name)
    const number = sequence.next++
    const record = this.#records.build(tenant, sequence, number)
    const bytes = record.value.length
    inFlight.bytes += bytes
    inFlight.records++
    const activity = { topic: name, partition: sequence.partition, lack: 'no write was acknowledged' }
    await this.#session.measure(tenant.name, activity, async () => {
      try {
        acknowledge(sequence, number, (await producer.send(name, record)).offset)
        return bytes
      } catch (error) {
        sequence.failed.add(number)
        throw error
      }
    })
    inFlight.bytes -= bytes
    inFlight.records--
  }

  #startTransactions(intervalMs: Millis): void {
    const { name, tenant } = this.#topic
    const client = this.#session.client()
    const open = (): TransactionalProducer =>
      new TransactionalProducer(client, name, transactionTimeoutMs, producerSettings)
    let producer = open()
    const transact = (): Promise<number> =>
      this.#transact(producer).catch(async (error: unknown) => {
        // Like a restarted application, the new producer ends the transaction that the old one has left open.
        producer = open()
        await producer.initialize()
        throw error
      })
    const activity = { topic: name, partition: -1, lack: 'no transaction was completed' }
    this.#session.repeat(tenant.name, intervalMs, () => this.#session.measure(tenant.name, activity, transact))
  }

  async #transact(transactions: TransactionalProducer): Promise<number> {
    const { name, tenant } = this.#topic
    const producer = await transactions.begin()
    const commits = !this.#records.random.chance(abortProbability)
    const writes = this.#sequences.map((sequence) => ({ sequence, number: commits ? sequence.next++ : abortedNumber }))
    const records = writes.map(({ sequence, number }) => this.#records.build(tenant, sequence, number))
    try {
      const deliveries = await producer.sendAll(name, records)
      await (commits ? transactions.commit() : transactions.abort())
      for (const [at, { sequence, number }] of writes.entries())
        acknowledge(sequence, number, deliveries[at]?.offset ?? -1)
    } catch (error) {
      for (const { sequence, number } of writes) sequence.failed.add(number)
      throw error
    }
    return records.reduce((sum, { value }) => sum + value.length, 0)
  }
}

/**
 * Writes records together with the source offsets that they were derived from. With transactions, both are committed
 * atomically. Without transactions, records may be duplicated after a failure.
 */
import type { Millis } from '../../common/ids.ts'
import { commitOffsets, type Membership, type NewOffset, noMember } from '../admin/group-offsets.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import type { BatchOutcome } from './batch-queue.ts'
import { BatchingProducer, type ProducerOptions } from './producer.ts'
import { TransactionalProducer } from './transactional-producer.ts'

/** Writes in steps, each of which is committed or aborted as a unit. */
export interface PositionWriter {
  /** Begins a step, and returns the producer for its records. */
  begin(): Promise<BatchingProducer>
  /** Flushes this step's records and commits the offsets, provided that the member still belongs to its group. */
  commit(positions: readonly NewOffset[], member?: Membership): Promise<void>
  /** Abandons the step. Does not throw. */
  abort(): Promise<void>
}

export interface WriterOptions {
  /** The transaction timeout or, without transactions, the timeout of the offset commit. */
  readonly timeoutMs?: Millis
  /** Called for every batch. */
  readonly onOutcome?: (outcome: BatchOutcome) => void
}

export interface TransactionalOptions extends WriterOptions, Partial<Omit<ProducerOptions, 'onOutcome'>> {
  /** How long requests to the coordinators are retried. The default is the transaction timeout. */
  readonly retryMs?: Millis
}

const defaultTimeoutMs = 60_000

/** A writer that uses one transaction per step. A newer writer with the same id fences it. */
export class TransactionalWriter implements PositionWriter {
  readonly #transactions: TransactionalProducer
  readonly #groupId: string

  constructor(cluster: Cluster, groupId: string, id: string, options: TransactionalOptions = {}) {
    const { timeoutMs = defaultTimeoutMs, retryMs, ...producer } = options
    this.#transactions = new TransactionalProducer(cluster, id, timeoutMs, producer, retryMs)
    this.#groupId = groupId
  }

  begin(): Promise<BatchingProducer> {
    return this.#transactions.begin()
  }

  async commit(positions: readonly NewOffset[], { memberId, instanceId, epoch } = noMember): Promise<void> {
    const member = { groupId: this.#groupId, memberId, groupInstanceId: instanceId, generationId: epoch }
    await this.#transactions.sendOffsets(positions, member)
    await this.#transactions.commit()
  }

  async abort(): Promise<void> {
    await this.#transactions.abort().catch(() => undefined)
  }
}

/** An at-least-once writer for clusters that do not support transactions. */
export class PlainWriter implements PositionWriter {
  readonly #cluster: Cluster
  readonly #coordinator: GroupCoordinator
  readonly #options: WriterOptions
  #failure: Error | undefined
  #producer: BatchingProducer | undefined

  constructor(cluster: Cluster, groupId: string, options: WriterOptions = {}) {
    this.#cluster = cluster
    this.#coordinator = new GroupCoordinator(cluster, groupId)
    this.#options = options
  }

  begin(): Promise<BatchingProducer> {
    this.#producer ??= new BatchingProducer(this.#cluster, {
      onOutcome: (outcome) => {
        this.#failure ??= outcome.error
        this.#options.onOutcome?.(outcome)
      },
    })
    return Promise.resolve(this.#producer)
  }

  async commit(positions: readonly NewOffset[], member = noMember): Promise<void> {
    await this.#producer?.flush()
    if (this.#failure !== undefined) throw this.#failure
    const { timeoutMs = defaultTimeoutMs } = this.#options
    const outcomes = await commitOffsets(this.#coordinator, positions, timeoutMs, member)
    for (const { error } of outcomes) if (error !== undefined) throw error
  }

  async abort(): Promise<void> {
    const producer = this.#producer
    this.#producer = undefined
    this.#failure = undefined
    await producer?.discard()
  }
}

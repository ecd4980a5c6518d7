/**
 * Adds or verifies a partition in a transaction before its first batch is appended (KIP-890). The leader checks with
 * the coordinator, because a late batch could otherwise start a transaction that nothing ever ends. Further batches
 * from the same producer wait for the response in order. Other producers and partitions do not wait.
 */
import type { ErrorName } from '../../../common/errors.ts'
import { type Millis, partitionKey, type ProducerId, type TopicPartition } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { ProducerState } from '../../../../storage/state/producer-states.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { Participation } from './types.ts'
import { hasLostMarker } from '../inherited-state/recovery-offset.ts'

/** A producer in a transaction. */
export interface TransactionalProducer {
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
}

/** Dependencies of `TransactionJoins`. */
export interface JoinDeps {
  readonly replicas: LocalReplicas
  readonly clock: Clock
  readonly participation: Participation
  /** `transaction.partition.verification.enable` */
  readonly verifies: () => boolean
}

/** How a partition joins a transaction. See `Participation.join`. */
export type JoinMode = Parameters<Participation['join']>[4]

/** The first batch of a producer on a partition since its last transaction there. */
export interface FirstBatch {
  readonly topicPartition: TopicPartition
  /** The base sequence number of the batch, or -1 if it has none. */
  readonly sequence: number
}

/** A partition that is joining a transaction. */
interface Join {
  readonly producerEpoch: number
  /** Whether the producer gets a new epoch for each transaction (`transaction.version` 2). */
  readonly hasOwnEpoch: boolean
  /** The state of the producer when the join began. */
  readonly state: ProducerState | undefined
  /** Batches with higher sequence numbers must not be appended before this one. */
  readonly sequence: number
  readonly since: Millis
  readonly outcome: Promise<ErrorName>
  /** The outcome, once it is known. */
  error: ErrorName | undefined
}

/** How long a rejected join is cached, because the client may still send later batches or retry the first one. */
const rememberMs: Millis = 300_000

/** Tracks the pending transaction joins of a broker. */
export class TransactionJoins {
  readonly #deps: JoinDeps
  /** The joins whose first batch is not appended yet, keyed by partition and producer, oldest first. */
  readonly #joins = new Map<string, Join>()

  constructor(deps: JoinDeps) {
    this.#deps = deps
  }

  /** Whether verification is enabled. Adding a partition to a transaction is required regardless. */
  get verifies(): boolean {
    return this.#deps.verifies()
  }

  /**
   * Joins partitions to a transaction before their batches are appended. For each partition, returns a promise of the
   * coordinator's error code, or undefined if the batch does not need to wait. Call `enter` afterwards.
   */
  join(
    producer: TransactionalProducer,
    batches: readonly FirstBatch[],
    mode: JoinMode,
  ): readonly (Promise<ErrorName> | undefined)[] {
    this.#forgetOld()
    const { transactionalId, producerId, producerEpoch } = producer
    const joining: TopicPartition[] = []
    let response: Promise<readonly ErrorName[]> | undefined
    return batches.map(({ topicPartition, sequence }) => {
      if (!this.#mayLead(topicPartition)) return undefined
      const key = keyOf(topicPartition, producer)
      const state = this.#stateOf(topicPartition, producer)
      if (isOpen(state, producer)) return undefined
      const earlier = this.#joins.get(key)
      const isSame = earlier?.producerEpoch === producerEpoch && !hasEnded(earlier, state)
      if (isSame && (earlier.error ?? 'NONE') === 'NONE') return earlier.outcome
      // With a new epoch per transaction, each transaction must start at sequence 0. A log that does not know the
      // producer would accept any sequence.
      const startsAtZero = mode === 'add' && (state === undefined || state.batches.length === 0)
      const index = joining.push(topicPartition) - 1
      // Send one request for all partitions after they have been collected.
      response ??= Promise.resolve().then(() =>
        this.#deps.participation.join(transactionalId, producerId, producerEpoch, joining, mode),
      )
      const join: Join = {
        producerEpoch,
        hasOwnEpoch: mode === 'add',
        state,
        sequence: startsAtZero ? 0 : isSame ? Math.min(sequence, earlier.sequence) : sequence,
        since: this.#deps.clock.monotonic(),
        outcome: response.then((errors) => (join.error = errors[index] ?? 'UNKNOWN_SERVER_ERROR')),
        error: undefined,
      }
      this.#joins.delete(key)
      this.#joins.set(key, join)
      return join.outcome
    })
  }

  /**
   * Returns NONE if a batch may be appended now, or else a retriable error. A marker may have ended the transaction
   * since the coordinator responded.
   */
  enter({ topicPartition, sequence }: FirstBatch, producer: TransactionalProducer): ErrorName {
    const state = this.#stateOf(topicPartition, producer)
    if (isOpen(state, producer)) return 'NONE'
    const key = keyOf(topicPartition, producer)
    const join = this.#joins.get(key)
    if (join?.error !== 'NONE' || join.producerEpoch !== producer.producerEpoch || hasEnded(join, state))
      return 'CONCURRENT_TRANSACTIONS'
    // The batch would otherwise become part of the earlier transaction, which the repair is about to abort.
    const partition = this.#deps.replicas.get(topicPartition)
    if (partition !== undefined && hasLostMarker(partition, producer.producerId, producer.producerEpoch))
      return 'CONCURRENT_TRANSACTIONS'
    if (sequence > join.sequence) return 'OUT_OF_ORDER_SEQUENCE_NUMBER'
    this.#joins.delete(key)
    return 'NONE'
  }

  /** Whether this node leads the partition, or may lead it once its log has opened. */
  #mayLead(topicPartition: TopicPartition): boolean {
    const partition = this.#deps.replicas.get(topicPartition)
    return partition?.isOpening === true || partition?.servingError('leader', 'wait') === 'NONE'
  }

  #stateOf(topicPartition: TopicPartition, { producerId }: TransactionalProducer): ProducerState | undefined {
    return this.#deps.replicas.get(topicPartition)?.replica?.log.producers.get(producerId)
  }

  #forgetOld(): void {
    const before = this.#deps.clock.monotonic() - rememberMs
    for (const [key, { since }] of this.#joins) {
      if (since >= before) return
      this.#joins.delete(key)
    }
  }
}

function keyOf(topicPartition: TopicPartition, { producerId }: TransactionalProducer): string {
  return `${partitionKey(topicPartition)}/${producerId}`
}

/**
 * Whether a marker has ended the transaction since the join started. With a new epoch per transaction, the log itself
 * rejects the batches of an ended transaction, and the previous transaction's marker may legitimately arrive during the
 * join.
 */
function hasEnded(join: Join, state: ProducerState | undefined): boolean {
  return !join.hasOwnEpoch && state !== join.state
}

/** Whether the producer's transaction has records in the partition already. */
function isOpen(state: ProducerState | undefined, { producerEpoch }: TransactionalProducer): boolean {
  return state?.currentTransactionFirstOffset !== undefined && state.producerEpoch === producerEpoch
}

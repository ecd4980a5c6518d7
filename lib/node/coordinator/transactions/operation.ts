/** One call to a transaction shard, for a request or an expired timer. */
import type { Millis, ProducerId } from '../../../common/ids.ts'
import type { Now, ShardReply, Token } from '../shard.ts'
import type { Timer, Timers } from '../timers.ts'
import { assertTransition } from './invariants.ts'
import type { TransactionResponse } from './requests.ts'
import type {
  TransactionContext,
  TransactionEvent,
  TransactionResult,
  TransactionSettings,
  TransactionShardTypes,
} from './shard-types.ts'
import { isPrepared, outcomeOf, type Transaction, type TransactionRecord } from './transaction.ts'

/**
 * How long a request may wait for the markers of the previous transaction. After that, the client gets
 * CONCURRENT_TRANSACTIONS and retries. Kafka returns this error without waiting.
 */
const maxWaitMs: Millis = 1000

/** A request that waits until a decided transaction is complete. */
interface Waiting {
  readonly retry: (op: Operation) => void
  readonly timeout: Timer
}

/** The state of a shard. */
export interface ShardState {
  readonly transactions: Map<string, Transaction>
  readonly timers: Timers<Operation>
  /** Waiting requests by transactional id, in order of arrival. */
  readonly waiting: Map<string, Waiting[]>
  /**
   * The timers of the next checks for timed-out transactions and for expired ids; undefined if there is nothing to
   * check.
   */
  timeoutCheck: Timer | undefined
  expirationCheck: Timer | undefined
  /** True if the log may lack acknowledged records, including all records of a transactional id. */
  mayHaveLostRecords: boolean
}

/** An operation on a shard, which collects its own result. */
export class Operation implements TransactionResult {
  readonly state: ShardState
  readonly now: Now
  readonly settings: TransactionSettings
  readonly firstIdAfterLoss: ProducerId | undefined
  readonly records: TransactionRecord[] = []
  readonly replies: ShardReply<TransactionShardTypes>[] = []
  readonly events: TransactionEvent[] = []

  constructor(state: ShardState, context: TransactionContext) {
    this.state = state
    this.now = context.now
    this.settings = context.settings
    this.firstIdAfterLoss = context.firstIdAfterLoss
  }

  get transactions(): ReadonlyMap<string, Transaction> {
    return this.state.transactions
  }

  /** Applies a change to the state immediately, and queues its record for the log. */
  apply(transactionalId: string, value: Transaction | null): void {
    assertTransition(this.transactions.get(transactionalId), value)
    const record = { transactionalId, value }
    replay(this.state.transactions, record)
    this.records.push(record)
    if (value !== null) this.requestMarkers(transactionalId, value)
  }

  /** Asks the broker to write the markers of a transaction, if its outcome is decided. */
  requestMarkers(transactionalId: string, transaction: Transaction): void {
    const outcome = outcomeOf(transaction)
    if (!isPrepared(transaction) || outcome === undefined) return
    const { producerId, producerEpoch, lastUpdateMs: decidedMs, version, partitions } = transaction
    this.events.push({
      kind: 'writeMarkers',
      transactionalId,
      producerId,
      producerEpoch,
      decidedMs,
      outcome,
      version,
      partitions,
    })
  }

  /** Calls `retry` once the markers of the transaction are written. */
  waitForMarkers(transactionalId: string, token: Token, retry: (op: Operation) => void): void {
    const { timers, waiting } = this.state
    const waiters = waiting.get(transactionalId) ?? []
    waiting.set(transactionalId, waiters)
    const timeout = timers.start(this.now.monotonicMs + maxWaitMs, (op) => {
      waiters.splice(waiters.indexOf(waiter), 1)
      if (waiters.length === 0) waiting.delete(transactionalId)
      op.reply(token, { error: 'CONCURRENT_TRANSACTIONS' })
    })
    const waiter: Waiting = { retry, timeout }
    waiters.push(waiter)
  }

  /** Resumes the requests that were waiting for the markers of a transaction. */
  endWaits(transactionalId: string): void {
    const { timers, waiting } = this.state
    const waiters = waiting.get(transactionalId) ?? []
    waiting.delete(transactionalId)
    for (const { retry, timeout } of waiters) {
      timers.cancel(timeout)
      retry(this)
    }
  }

  /**
   * Responds once the log is committed, because a new coordinator must be able to load all state that was reported to a
   * producer.
   */
  reply(token: Token, answer: Partial<TransactionResponse>): void {
    this.replies.push({
      token,
      answer: { error: 'NONE', producerId: -1, producerEpoch: -1, ...answer },
      when: 'committed',
    })
  }
}

/** Applies a record, both during loading and in operations. Nothing else changes the state. */
export function replay(transactions: Map<string, Transaction>, { transactionalId, value }: TransactionRecord): void {
  if (value === null) transactions.delete(transactionalId)
  else transactions.set(transactionalId, value)
}

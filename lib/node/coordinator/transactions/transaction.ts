/** The durable state of a transactional id, as a record of `__transaction_state` holds it. */
import type { TransactionOutcome } from '../../../common/transaction-marker.ts'
import type { Millis, NamedPartitions, ProducerId, Timestamp } from '../../../common/ids.ts'

/**
 * Kafka's state names, indexed by their code in records. In the Prepare states, the outcome is decided and markers are
 * being written.
 */
export const transactionStates = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
] as const

/** The state of a transactional id. */
export type TransactionState = (typeof transactionStates)[number]

/** One transactional id: its producer, and its current or last transaction. */
export interface Transaction {
  readonly state: TransactionState
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /**
   * The previous epoch, if the same producer may still use it to retry a request; otherwise -1. It is not stored, so
   * after a load it is known only for transactions of version 2.
   */
  readonly lastProducerEpoch: number
  /** The producer id before the current one; -1 if there was none. */
  readonly previousProducerId: ProducerId
  /** The producer id to use after this transaction, if the epochs of the current one are exhausted; otherwise -1. */
  readonly nextProducerId: ProducerId
  readonly timeoutMs: Millis
  readonly partitions: readonly NamedPartitions[]
  readonly lastUpdateMs: Timestamp
  /** Start of the current or last transaction, or -1. */
  readonly startMs: Timestamp
  /** 2 if the producer gets a new epoch with each transaction (KIP-890), else 0. */
  readonly version: number
  /**
   * True if later changes may have been lost, in a quorum recovery or an election. The field is not stored: it follows
   * from the leader epoch of the record, so no further record may be written for this producer id.
   */
  readonly isInherited?: true
}

/** A record of `__transaction_state`; a null value is a tombstone. */
export interface TransactionRecord {
  readonly transactionalId: string
  readonly value: Transaction | null
}

/** The maximum epoch. Producers are assigned only lower epochs, so that they can always be fenced. */
export const maxEpoch = 32_767

/** Whether the producer needs a new id before it can get another epoch. */
export function isExhausted(epoch: number): boolean {
  return epoch >= maxEpoch - 1
}

/**
 * Whether markers are being written. Requests that change the transaction wait for the markers before ids and epochs
 * are compared, because the producer may already have its next id and epoch.
 */
export function isPrepared(transaction: Pick<Transaction, 'state'> | undefined): boolean {
  return transaction?.state === 'PrepareCommit' || transaction?.state === 'PrepareAbort'
}

/** The outcome that was decided, or undefined. */
export function outcomeOf({ state }: Transaction): TransactionOutcome | undefined {
  if (state === 'PrepareCommit' || state === 'CompleteCommit') return 'commit'
  return state === 'PrepareAbort' || state === 'CompleteAbort' ? 'abort' : undefined
}

/** Whether a transaction includes all of these partitions. */
export function hasPartitions({ partitions }: Transaction, required: readonly NamedPartitions[]): boolean {
  return required.every(({ topic, partitions: indexes }) => {
    const included = partitions.find((entry) => entry.topic === topic)
    return included !== undefined && indexes.every((index) => included.partitions.includes(index))
  })
}

/** Returns a strictly increasing time, even if the clock stalls, because the decision time identifies a transaction. */
function updateTime({ lastUpdateMs }: Transaction, nowMs: Timestamp): Timestamp {
  return Math.max(nowMs, lastUpdateMs + 1)
}

/** Adds partitions. If the previous transaction has ended, they start a new one. */
export function withPartitions(
  transaction: Transaction,
  added: readonly NamedPartitions[],
  version: number,
  nowMs: Timestamp,
): Transaction {
  const isOngoing = transaction.state === 'Ongoing'
  const byTopic = new Map((isOngoing ? transaction.partitions : []).map((entry) => [entry.topic, entry.partitions]))
  for (const { topic, partitions } of added)
    byTopic.set(
      topic,
      [...new Set([...(byTopic.get(topic) ?? []), ...partitions])].sort((a, b) => a - b),
    )
  return {
    ...transaction,
    state: 'Ongoing',
    partitions: Array.from(byTopic, ([topic, partitions]) => ({ topic, partitions })),
    startMs: isOngoing ? transaction.startMs : nowMs,
    lastUpdateMs: updateTime(transaction, nowMs),
    version,
  }
}

/**
 * Returns the state after the producer's decision. Version 2 also bumps the epoch, and the markers carry the new one.
 */
export function prepared(
  transaction: Transaction,
  outcome: TransactionOutcome,
  version: number,
  nextProducerId: ProducerId,
  nowMs: Timestamp,
): Transaction {
  const { startMs, state } = transaction
  return {
    ...transaction,
    ...(version >= 2 ? raisedEpoch(transaction) : {}),
    state: outcome === 'commit' ? 'PrepareCommit' : 'PrepareAbort',
    nextProducerId,
    startMs: state === 'Ongoing' ? startMs : nowMs,
    lastUpdateMs: updateTime(transaction, nowMs),
    version,
  }
}

/**
 * Returns the state after an abort by the coordinator, which fences the producer with a higher epoch. With version 2,
 * the producer may continue with that epoch, but with earlier versions it may not.
 */
export function fenced(transaction: Transaction, version: number, nowMs: Timestamp): Transaction {
  return {
    ...transaction,
    ...raisedEpoch(transaction),
    ...(version >= 2 ? {} : { lastProducerEpoch: -1 }),
    state: 'PrepareAbort',
    lastUpdateMs: updateTime(transaction, nowMs),
    version,
  }
}

/** The epoch that fences the producer's current one. */
function raisedEpoch({
  producerEpoch: current,
}: Transaction): Pick<Transaction, 'producerEpoch' | 'lastProducerEpoch'> {
  const producerEpoch = Math.min(current + 1, maxEpoch)
  return { producerEpoch, lastProducerEpoch: producerEpoch - 1 }
}

/** Returns the state after all markers are written. */
export function completed(transaction: Transaction, nowMs: Timestamp): Transaction {
  const { state, producerId, nextProducerId } = transaction
  return {
    ...transaction,
    ...(nextProducerId === -1 ? {} : { producerId: nextProducerId, producerEpoch: 0 }),
    state: state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    previousProducerId: producerId,
    nextProducerId: -1,
    partitions: [],
    lastUpdateMs: updateTime(transaction, nowMs),
  }
}

/**
 * Marks a record that was written before a quorum recovery, or before its log may have lost records. The lost records
 * may have fenced the producer, added partitions or decided a transaction, so every earlier producer is fenced. A
 * decided transaction keeps its outcome. An undecided one is left to the partition leaders, which abort it, because
 * only they know all of its partitions.
 */
export function inheritedRecord({ transactionalId, value }: TransactionRecord): TransactionRecord {
  const closed = value?.state === 'Ongoing' ? ({ state: 'Empty', partitions: [], startMs: -1 } as const) : {}
  return { transactionalId, value: value && { ...value, ...closed, isInherited: true } }
}

/**
 * The interface between a coordinator, which does no I/O, and the broker. A shard holds the state that one partition of
 * `__consumer_offsets`, `__transaction_state` or `__share_group_state` stores. The broker loads the shard when it
 * becomes the partition's leader, passes it requests, time and metadata changes, appends its records to the log, and
 * discards it when it loses the leadership.
 *
 * A shard changes its state immediately, before its records are appended. Replaying the log restores the same state,
 * except for in-memory state such as sessions and pending requests. The broker therefore calls a shard only while the
 * partition accepts appends, and reloads it if an append fails.
 */
import type { Millis, Offset, ProducerId, Timestamp } from '../../common/ids.ts'
import type { TransactionOutcome } from '../../common/transaction-marker.ts'
import type { TimeSpan } from '../../common/data-age.ts'

/** Identifies a pending request; chosen by the broker, never reused. */
export type Token = number

/** When a response may be sent. */
export type ReplyWhen =
  /**
   * Once the log is committed up to and including the operation's records, so that the result cannot be rolled back.
   */
  | 'committed'
  /** Immediately, because the response does not depend on stored state. */
  | 'now'

/** Both clocks, read once for each call. */
export interface Now {
  /** Wall clock, for timestamps in records. */
  readonly wallMs: Timestamp
  /** Monotonic clock, for timeouts. */
  readonly monotonicMs: Millis
  /** The periods in which stored state has not aged. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
}

/** The type parameters of one kind of coordinator. */
export interface ShardTypes {
  readonly request: unknown
  readonly answer: unknown
  /** The client that sent a request. */
  readonly caller: unknown
  readonly record: unknown
  /** Time, metadata and configs for one call. */
  readonly context: unknown
  /** An action for the broker to perform or log, in addition to sending responses. */
  readonly event: unknown
  /** An entry of a list of all groups or transactions. */
  readonly listed: unknown
}

/** The response to this or an earlier request. */
export interface ShardReply<T extends ShardTypes> {
  readonly token: Token
  readonly answer: T['answer']
  readonly when: ReplyWhen
}

/** The producer of a transaction. */
export interface TransactionalProducer {
  readonly producerId: ProducerId
  readonly producerEpoch: number
}

/** The result of one call to a shard. */
export interface ShardResult<T extends ShardTypes> {
  /**
   * The records to append, in order. They are appended atomically if they fit into one batch. Otherwise, only a prefix
   * of them may survive a failure, so every prefix must leave a valid state.
   */
  readonly records: readonly T['record'][]
  /** Set if the records are part of this producer's transaction. */
  readonly transaction?: TransactionalProducer | undefined
  readonly replies: readonly ShardReply<T>[]
  /** Events that fire once the log is committed up to this operation's records. They never fire if the commit fails. */
  readonly events: readonly T['event'][]
}

/** The state of one partition. */
export interface CoordinatorShard<T extends ShardTypes> {
  /**
   * Applies a record from the log, before `loaded`. `producerId` is set if the record is from a transactional batch.
   * `inheritedFrom` is the record's recovery generation, if `samsa quorum recover` has run since it was written.
   */
  replay(record: T['record'], offset: Offset, producerId?: ProducerId, inheritedFrom?: number): void
  /** Applies a transaction marker, before or after `loaded`. Shards without transactional records omit this method. */
  endTransaction?(producerId: ProducerId, outcome: TransactionOutcome): void
  /** Called before `loaded` if the log may lack acknowledged records, after a quorum recovery or an election. */
  markPossibleLoss?(): void
  /** Called once the log has been replayed. */
  loaded(context: T['context']): ShardResult<T>
  handle(request: T['request'], caller: T['caller'], token: Token, context: T['context']): ShardResult<T>
  /** Runs a bounded number of expired timers. Any that remain are due immediately. */
  tick(context: T['context']): ShardResult<T>
  /** The time at which `tick` must be called next, on the monotonic clock. */
  readonly nextDeadlineMs: Millis | undefined
  /** Called when topics or configs may have changed. `deletedTopics` no longer exist. */
  metadataChanged(deletedTopics: readonly string[], context: T['context']): ShardResult<T>
  list(): readonly T['listed'][]
  /** Drops a pending request whose client has disconnected. */
  abandon(token: Token): void
}

/** The state of a shard, and the operations on it. */
import type { GroupResponse } from './requests.ts'
import type { CoordinatorRecord, OffsetCommitRecord } from './records.ts'
import type { ConsumerProtocol, FinishedRebalance, MatchTopics, ShardContext } from './shard-types.ts'
import type { ReplyWhen, Token, TransactionalProducer } from '../shard.ts'
import type { GroupRegistry } from './registry.ts'
import type { OffsetStore } from './offsets/store.ts'
import type { Timers } from '../timers.ts'

/** Dependencies of the coordinator. */
export interface ShardDeps {
  readonly protocol: ConsumerProtocol
  readonly matchTopics: MatchTopics
}

/** State that is restored from records. */
export interface ShardState {
  readonly deps: ShardDeps
  readonly groups: GroupRegistry
  readonly offsets: OffsetStore
}

/**
 * One call to a shard: a request, expired timers, a metadata change. It changes durable state by applying records, and
 * other state (timers, pending requests) directly.
 */
export interface Operation extends ShardState, ShardContext {
  readonly hasRoomFor: (records: readonly CoordinatorRecord[]) => boolean
  /** Timers on the monotonic clock. A timer's callback receives the operation in which it expires. */
  readonly timers: Timers<Operation>
  /** Applies a record to the state immediately, and queues it for the log. */
  apply(record: CoordinatorRecord): void
  /** Like `apply`, for an offset in a producer's transaction. An operation cannot mix this with other records. */
  applyPending(record: OffsetCommitRecord, producer: TransactionalProducer): void
  /** Queues a record for the log without applying it. The caller has already updated the state. */
  append(record: CoordinatorRecord): void
  readonly events: FinishedRebalance[]
  /** Whether this operation has produced records. */
  readonly hasRecords: boolean
  /** Responds to this or an earlier request; ignored if the client has disconnected. */
  reply(token: Token, answer: GroupResponse, when: ReplyWhen): void
}

/** The interface between a group consumer and its protocol, classic or KIP-848. */
import type { Millis } from '../../common/ids.ts'
import type { GroupCoordinator } from '../group-coordinator.ts'
import type { Cluster } from '../cluster.ts'
import type { Membership } from '../admin/group-offsets.ts'
import type { NamedPartition } from '../topic-partition.ts'
import type { GroupAssignor } from './range-assignor.ts'

/** A member's subscription and timeouts. */
export interface MemberOptions {
  readonly topics: readonly string[]
  /** An RE2 pattern for additional topics. Consumer protocol only. */
  readonly topicRegex: string | undefined
  /** Makes the member static: it keeps its partitions if it rejoins within the session timeout. */
  readonly instanceId: string | undefined
  readonly rackId: string | undefined
  /** How long this member may take to revoke partitions in a rebalance. */
  readonly rebalanceTimeoutMs: Millis
  /** Used only with the classic protocol. With the consumer protocol, the coordinator sets the timeout. */
  readonly sessionTimeoutMs: Millis
  readonly heartbeatIntervalMs: Millis
  /** The server-side assignor, or undefined for the coordinator's default. Consumer protocol only. */
  readonly assignor: string | undefined
  /** The client-side assignor, by default the range assignor. Classic protocol only. */
  readonly classicAssignor: GroupAssignor
}

/** Callbacks through which a member notifies its group consumer. */
export interface MemberListener {
  /** Revokes partitions that are not in this assignment, then adds new ones. Resolves once both are done. */
  reconcile(partitions: readonly NamedPartition[]): Promise<void>
  /** The member was removed from the group; other members may already be reading its partitions. */
  lost(): Promise<void>
  /** Called after a fatal error. The member does not rejoin. */
  failed(error: Error): void
  /** Called with each error that is retried. */
  retrying(error: Error): void
}

/** Dependencies of a group member. */
export interface MemberDeps {
  readonly cluster: Cluster
  readonly coordinator: GroupCoordinator
  readonly options: MemberOptions
  readonly listener: MemberListener
}

export interface GroupMember {
  /** Identifies the member in commits. Its epoch is 0 before it has joined. */
  readonly membership: Membership
  /** Joins the group and rejoins when necessary. */
  start(): void
  /**
   * Leaves the group without revoking partitions. A static member leaves only temporarily. Brokers log the reason.
   * Never rejects.
   */
  leave(reason: string): Promise<void>
}

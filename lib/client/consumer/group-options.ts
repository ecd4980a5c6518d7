/** Options of a consumer in a group. */
import type { Millis } from '../../common/ids.ts'
import type { Truncation } from '../api/records.ts'
import type { NamedPartition } from '../topic-partition.ts'
import { heartbeatInterval } from './classic-member.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import type { MemberOptions } from './group-member.ts'
import { rangeAssignor } from './range-assignor.ts'

/** Group settings and callbacks. See `defaultGroupOptions` for the defaults. */
export interface GroupConsumerOptions extends Partial<Omit<MemberOptions, 'topics'>> {
  /** The group id. With the `manual` protocol it may be empty, in which case nothing is committed. */
  readonly groupId: string
  readonly topics: readonly string[]
  /**
   * `newest` uses the consumer protocol (KIP-848) if the cluster supports it, and the classic protocol otherwise.
   * `manual` does not join the group; see `assign`.
   */
  readonly protocol?: 'newest' | 'consumer' | 'classic' | 'manual'
  /** Where to start if there is no committed offset or it is out of range; `none` throws OFFSET_OUT_OF_RANGE. */
  readonly offsetReset?: 'earliest' | 'latest' | 'none'
  /** Interval between automatic commits, or undefined to disable periodic commits. */
  readonly autoCommitMs?: Millis | undefined
  /** With `manual`, offsets are committed only by `commit` and `commitOffsets`, not on revocation or `close`. */
  readonly commits?: 'automatic' | 'manual'
  /** Whether commits ask a Samsa cluster to keep the offsets until the group is deleted. */
  readonly retainOffsets?: boolean
  /** Timeout for a commit including its retries. It also applies to `close`. */
  readonly commitTimeoutMs?: Millis
  /**
   * Maximum time between polls, after which the member leaves the group until the next poll. Do not set it if the
   * application processes records independently of its calls to `next`.
   */
  readonly maxPollIntervalMs?: Millis
  readonly consumer?: Partial<ConsumerOptions>
  /** Called before the first fetch from these partitions. */
  readonly onAssigned?: (partitions: readonly NamedPartition[]) => void | Promise<void>
  /** Called after the last commit, before the partitions are assigned to other members. */
  readonly onRevoked?: (partitions: readonly NamedPartition[]) => void | Promise<void>
  /** Called when partitions were lost and other members may already own them. `reason` describes the cause. */
  readonly onLost?: (partitions: readonly NamedPartition[], reason: Error) => void | Promise<void>
  /**
   * Called when log truncation has removed processed records, before their replacements are returned. Without a
   * callback, the consumer continues, or throws OFFSET_OUT_OF_RANGE if `offsetReset` is `none`.
   */
  readonly onTruncation?: (truncation: Truncation) => void
  /** Called with each error that is retried. */
  readonly onRetry?: (error: Error) => void
}

/** The defaults of Kafka's clients. */
export const defaultGroupOptions = {
  protocol: 'newest',
  offsetReset: 'latest',
  autoCommitMs: 5000,
  commitTimeoutMs: 30_000,
  maxPollIntervalMs: Infinity,
  rebalanceTimeoutMs: 300_000,
  sessionTimeoutMs: 45_000,
  classicAssignor: rangeAssignor,
} as const satisfies Partial<GroupConsumerOptions>

/** Group options with the defaults applied. */
export type GroupOptions = GroupConsumerOptions &
  Required<Pick<GroupConsumerOptions, Exclude<keyof typeof defaultGroupOptions, 'autoCommitMs'>>>

/** Extracts the options that a group member needs. */
export function memberOptions(options: GroupOptions): MemberOptions {
  const { topics, topicRegex, instanceId, rackId, rebalanceTimeoutMs, sessionTimeoutMs, assignor, classicAssignor } =
    options
  const heartbeatIntervalMs = options.heartbeatIntervalMs ?? heartbeatInterval(Math.min(sessionTimeoutMs, 9000))
  const subscription = { topics, topicRegex, instanceId, rackId, assignor, classicAssignor }
  return { ...subscription, rebalanceTimeoutMs, sessionTimeoutMs, heartbeatIntervalMs }
}

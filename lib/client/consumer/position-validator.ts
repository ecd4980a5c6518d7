/**
 * Detects log truncation (KIP-320). After each leader change, and before a committed offset is used, a fetch position
 * is compared with the leader's log, and rewound if the two have diverged.
 */
import type { LeaderEpoch, NodeId, Offset } from '../../common/ids.ts'
import type { Truncation } from '../api/records.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import { withLeaderWatch } from '../leader-watch.ts'
import { leaderCheckMs } from '../time-limit.ts'
import { epochEnds, supportsEpochEnds } from './epoch-ends.ts'
import type { FetchBuffer } from './fetch-buffer.ts'
import type { EpochEnd } from './leader-epochs.ts'
import type { Fetch, Position } from './position.ts'

/** The parts of a fetcher that the validator uses. */
interface ValidatorDeps {
  readonly cluster: Cluster
  readonly buffer: FetchBuffer
  /** Whether the partition has not been unassigned or repositioned since this position was created. */
  isCurrent(position: Position): boolean
  /** Retries the positions after a backoff. */
  postpone(positions: readonly Position[], error: unknown): void
  outOfRange(position: Position): void
  onTruncation(truncation: Truncation): void
}

/** Validates the positions of one fetcher. */
export class PositionValidator {
  readonly #deps: ValidatorDeps

  constructor(deps: ValidatorDeps) {
    this.#deps = deps
  }

  /** Validates positions against a leader's log with OffsetForLeaderEpoch. Does not throw. */
  async check(leader: NodeId, checks: readonly Fetch[]): Promise<void> {
    const positions = checks.map(({ position }) => position)
    for (const position of positions) position.isChecking = true
    try {
      const connection = await this.#deps.cluster.broker(leader)
      const giveUp = (): void => connection.abandon('and other brokers report a new leader')
      const ends = supportsEpochEnds(connection)
        ? await withLeaderWatch(
            this.#deps.cluster,
            leader,
            positions,
            leaderCheckMs,
            epochEnds(connection, checks),
            giveUp,
          )
        : undefined
      for (const { position, key, leaderEpoch, offset } of checks) {
        position.isChecking = false
        if (!this.#deps.isCurrent(position) || position.offset !== offset) continue
        const end = ends === undefined ? { epoch: Infinity, endOffset: Infinity } : ends.get(key)
        if (end === undefined || end instanceof ResponseError)
          this.#deps.postpone([position], end ?? new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', connection.address))
        else this.compare(position, leaderEpoch, end)
      }
    } catch (error) {
      for (const position of positions) position.isChecking = false
      this.#deps.postpone(positions, error)
    }
  }

  /**
   * Rewinds a position that has diverged from the leader's log. `end` is the leader's end offset for the position's
   * last epoch.
   */
  compare(position: Position, leaderEpoch: LeaderEpoch, end: EpochEnd): void {
    const { epochs, offset } = position
    // The consumer has read records of a newer epoch than this leader's. The leader is stale and the log was not
    // truncated, so retry later.
    if (epochs.before(offset) > leaderEpoch && end.epoch < 0)
      return this.#deps.postpone([position], outdatedLeader(position, leaderEpoch))
    if (end.epoch < 0 || end.endOffset < 0) return this.#deps.outOfRange(position)
    const shared = epochs.sharedWith(end, offset)
    position.failures = 0
    position.failingSince = undefined
    if (shared === offset) {
      position.validIn = leaderEpoch
      return this.#reportTruncation(position)
    }
    this.#rewind(position, shared)
    // The logs may also diverge in an earlier epoch, so validate again if there is one.
    position.validIn = epochs.before(position.offset) < 0 ? leaderEpoch : -1
    if (position.validIn === leaderEpoch) this.#reportTruncation(position)
  }

  /** Moves a position to the start of a topic that was deleted and created again. */
  restartInNewTopic({ position, topicId, leaderEpoch }: Fetch): void {
    this.#rewind(position, 0)
    position.epochs.topicId = topicId
    position.validIn = leaderEpoch
    position.nearby = undefined
    this.#reportTruncation(position, true)
  }

  /** Rewinds a position after a truncation, dropping its buffered records and the epochs of the removed records. */
  #rewind(position: Position, to: Offset): void {
    const returned = this.#deps.buffer.startOf(position) ?? position.offset
    position.truncatedFrom ??= returned
    position.offset = Math.min(returned, to)
    position.epochs.cut(position.offset)
    this.#deps.buffer.drop(position)
  }

  /** Reports a pending truncation, unless none of the removed records had been delivered. */
  #reportTruncation(position: Position, isNewTopic = false): void {
    const { topic, partition, truncatedFrom: from, offset: to } = position
    position.truncatedFrom = undefined
    if (from !== undefined && from > to) this.#deps.onTruncation({ topic, partition, from, to, isNewTopic })
  }
}

function outdatedLeader({ topic, partition, offset, epochs }: Position, leaderEpoch: LeaderEpoch): ResponseError {
  return new ResponseError(
    'UNKNOWN_LEADER_EPOCH',
    '',
    `The known leader of partition ${partition} of "${topic}" has epoch ${leaderEpoch}, but the record before offset ${offset} has epoch ${epochs.before(offset)}. ` +
      'Waiting for the newer leader. If the offset was copied from another cluster, reset it.',
  )
}

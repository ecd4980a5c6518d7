/**
 * Resolves conflicts between the logs of this node's followers and their leaders. Committed records are discarded only
 * after an election that the metadata log records as unclean. Otherwise the leader is replaced. If the leader has
 * already committed other records at the same offsets, it stays the leader, and the follower's records are quarantined.
 */
import { ApiError } from '../../../common/errors.ts'
import type { BrokerEpoch, NodeId } from '../../../common/ids.ts'
import type { Logger } from '../../../common/deps.ts'
import { markReached } from '../../../common/mark.ts'
import { isCorruption, type LogStore } from '../../../../storage/types.ts'
import { ElectionHistory } from './election-history.ts'
import { quarantineRecords } from './quarantine.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'
import type { GuardedReplica, LeaderConflict, Resolution } from './truncation-guard.ts'

/** Dependencies of conflict resolution. */
export interface LogConflictDeps {
  readonly brokerId: NodeId
  readonly brokerEpoch: BrokerEpoch
  readonly quorum: RecoveryQuorum
  readonly logs: LogStore
  readonly logger: Logger
}

/** Resolves the conflicts of one node. A replica has at most one conflict at a time. */
export class LogConflicts {
  readonly #deps: LogConflictDeps
  readonly #elections: ElectionHistory
  /**
   * The leader that each replica has deposed. If that leader is elected again, the controller has determined that it
   * has the better log.
   */
  readonly #deposed = new WeakMap<GuardedReplica, LeaderConflict>()

  constructor(deps: LogConflictDeps) {
    this.#deps = deps
    this.#elections = new ElectionHistory(deps.quorum)
  }

  readonly resolve = async (replica: GuardedReplica, conflict: LeaderConflict): Promise<Resolution> => {
    try {
      return await this.#resolve(replica, conflict)
    } catch (error) {
      // A controller that runs an earlier release does not support leader challenges. In that case, truncate unless the
      // records are known to be committed.
      if (error instanceof ApiError && error.error === 'UNSUPPORTED_VERSION' && !conflict.isCommitted) return 'truncate'
      this.#deps.logger.warn(
        { ...fieldsOf(replica, conflict), err: error },
        'keeping records that the leader is missing: the conflict could not be resolved yet',
      )
      return 'refetch'
    }
  }

  async #resolve(replica: GuardedReplica, conflict: LeaderConflict): Promise<Resolution> {
    const { logger } = this.#deps
    const { topicPartition, log } = replica
    const fields = fieldsOf(replica, conflict)
    const lastUnclean = await this.#elections.lastUnclean(topicPartition)
    const wasUnclean = lastUnclean > (log.epochs.latest ?? -1)
    // An unclean election permits the truncation, unless this log is from the other side of a fork.
    if (wasUnclean && !conflict.isOtherHistory) {
      markReached('a follower discards records after an unclean election', conflict.leader)
      if (conflict.isCommitted) logger.error(fields, 'committed records lost in an unclean leader election')
      return 'truncate'
    }
    const deposed = this.#deposed.get(replica)
    const hasLost = deposed?.leader === conflict.leader && deposed.from === conflict.from
    if (hasLost && deposed.leaderEpoch === conflict.leaderEpoch) return 'refetch'
    if (conflict.replaceableIn !== undefined && !hasLost && !wasUnclean)
      if ((await this.#challenge(replica, conflict, conflict.replaceableIn)) === 'refetch') return 'refetch'
    if (conflict.isCommitted) await this.#quarantine(replica, conflict)
    return 'truncate'
  }

  async #quarantine(replica: GuardedReplica, conflict: LeaderConflict): Promise<void> {
    const { logs, logger } = this.#deps
    const fields = fieldsOf(replica, conflict)
    const copy = await quarantineRecords(logs, replica.log, conflict.from).catch((error: unknown) => {
      // A corrupt batch would otherwise keep the replica out of the ISR forever.
      if (!isCorruption(error)) throw error
      logger.error({ ...fields, err: error }, 'could quarantine only the records before a corrupt batch')
    })
    if (copy === undefined) return
    const quarantined = { ...fields, quarantined: `${copy.topicId}/${copy.partition}` }
    logger.error(
      quarantined,
      'the leader is missing committed records and cannot be replaced: they were quarantined, see "samsa storage quarantine list"',
    )
  }

  async #challenge(replica: GuardedReplica, conflict: LeaderConflict, partitionEpoch: number): Promise<Resolution> {
    const { brokerId, brokerEpoch, quorum, logger } = this.#deps
    const { leaderEpoch, isCommitted } = conflict
    const challenge = { ...replica.topicPartition, leaderEpoch, partitionEpoch, isCommitted }
    const { failed } = await quorum.request({ kind: 'challengeLeader', brokerId, brokerEpoch, challenge })
    if (failed !== undefined) return failed.error === 'ELECTION_NOT_NEEDED' ? 'truncate' : 'refetch'
    this.#deposed.set(replica, conflict)
    const fields = fieldsOf(replica, conflict)
    if (isCommitted) logger.warn(fields, 'the leader was missing committed records: it has lost its leadership')
    else logger.info(fields, 'this replica has a longer log than its restarted leader, and is taking over leadership')
    return 'refetch'
  }
}

function fieldsOf({ topicName, topicPartition, log, highWatermark }: GuardedReplica, conflict: LeaderConflict): object {
  const { leader, leaderEpoch, from } = conflict
  const partition = `${topicName}-${topicPartition.partition}`
  return { partition, leader, leaderEpoch, from, highWatermark, logEndOffset: log.logEndOffset }
}

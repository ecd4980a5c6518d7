/** Finds the end offsets of leader epochs, which consumers use to detect truncation (KIP-320). */
import type { LeaderEpoch } from '../../../common/ids.ts'
import type { EpochEnd } from '../../replication/replica-log.ts'
import type { ReplicaDriver } from '../replication/replica-driver.ts'

/**
 * Returns the largest epoch that is at most `epoch`, with its end offset (exclusive), or undefined for an invalid
 * epoch. `leaderEpoch` is the newest epoch in the metadata, which may have no records yet.
 */
export function endOfEpoch(
  { log, role }: Pick<ReplicaDriver, 'log' | 'role'>,
  epoch: LeaderEpoch,
  leaderEpoch: LeaderEpoch,
): EpochEnd | undefined {
  if (epoch < 0 || epoch > leaderEpoch) return undefined
  if (epoch === leaderEpoch) return { epoch, endOffset: log.logEndOffset }
  const hasNewest = role.kind !== 'leader' || role.leaderEpoch === log.epochs.latest
  const newest = hasNewest ? log.logEndOffset : Math.min(role.epochStartOffset, log.logEndOffset)
  const end = log.epochs.endOffsetFor(epoch, newest)
  if (end !== undefined) return end
  // Epochs start at 1 in Samsa, but at 0 in Kafka. If a client sends 0, its offset came from a source without epochs,
  // so it can only be checked against the end of the log.
  if (epoch === 0) return { epoch, endOffset: newest }
  // All epochs in the log are newer, so any records of the client's epoch are below the log start.
  return { epoch, endOffset: log.epochs.entries[0]?.startOffset ?? newest }
}

/**
 * The substitute for a lease in one partition. A new leader must come from the ISR or the ELR, so no new leader exists
 * while all those replicas still follow the current one.
 */
import type { LeaderEpoch, Millis, NodeId } from '../../common/ids.ts'
import { confirmationMs } from './times.ts'

/** For each follower of a partition, the send time of the last poll in which it confirmed `leaderEpoch`. */
export interface Confirmations {
  readonly leaderEpoch: LeaderEpoch
  readonly sentAt: Map<NodeId, Millis>
}

/** Returns the time until which a leader may serve without a lease. `candidates` are the other electable replicas. */
export function confirmedUntil(
  confirmations: Confirmations | undefined,
  leaderEpoch: LeaderEpoch,
  candidates: readonly NodeId[],
): Millis {
  const sentAt = confirmations?.leaderEpoch === leaderEpoch ? confirmations.sentAt : undefined
  return Math.min(...candidates.map((id) => sentAt?.get(id) ?? -Infinity)) + confirmationMs
}

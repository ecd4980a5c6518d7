/** The rules by which the ids of leader epochs get from a leader to its followers. */
import { type IdentifiedEpoch, idOfEpoch, unknownEpochId } from '../../common/epoch-ids.ts'
import type { LeaderEpoch } from '../../common/ids.ts'
import type { FetchPosition } from './fetch-messages.ts'

type EpochIds = readonly IdentifiedEpoch[]

/** The ids of a log, and the epochs in which it has records. */
interface LogEpochs {
  readonly ids: EpochIds
  readonly entries: readonly { readonly epoch: LeaderEpoch }[]
}

/** The number of latest ids that a log keeps even if their epochs have no records. */
const recentIds = 64

/** Drops old ids. An unknown id matches every history, so an epoch keeps its id while it is among `needed`. */
function pruned(ids: EpochIds, needed: LogEpochs['entries']): EpochIds {
  const epochs = new Set(needed.map(({ epoch }) => epoch))
  return ids.filter(({ epoch }, i) => i >= ids.length - recentIds || epochs.has(epoch))
}

/** Returns the ids of a log whose replica starts to lead an epoch. */
export function withLedEpoch({ ids, entries }: LogEpochs, led: IdentifiedEpoch): EpochIds {
  return pruned([...ids.filter(({ epoch }) => epoch < led.epoch), led], entries)
}

/** Leader: returns the ids to send with records, or undefined if the follower already has the last of them. */
export function idsToSend(ids: EpochIds, position: FetchPosition): EpochIds | undefined {
  const { leaderEpoch, lastFetchedEpoch, lastFetchedEpochId = unknownEpochId } = position
  if (lastFetchedEpoch === leaderEpoch && lastFetchedEpochId !== unknownEpochId) return undefined
  return ids.filter(({ epoch }) => epoch >= lastFetchedEpoch)
}

/**
 * Follower: returns its ids after a response to a fetch at `lastFetchedEpoch`, or undefined if nothing changes. Its own
 * ids above that epoch belong to records that it has truncated or never received.
 */
export function withReceivedIds(
  { ids, entries }: LogEpochs,
  lastFetchedEpoch: LeaderEpoch,
  received: EpochIds,
): EpochIds | undefined {
  const isKnown = idOfEpoch(ids, lastFetchedEpoch) !== unknownEpochId
  const firstReceived = isKnown ? lastFetchedEpoch + 1 : lastFetchedEpoch
  const added = received.filter(({ epoch }) => epoch >= firstReceived)
  // The records of the received epochs may still arrive.
  const merged = pruned([...ids.filter(({ epoch }) => epoch < firstReceived), ...added], [...entries, ...added])
  const isSame =
    merged.length === ids.length && merged.every(({ epoch, id }, i) => ids[i]?.epoch === epoch && ids[i].id === id)
  return isSame ? undefined : merged
}

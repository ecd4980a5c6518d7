/** The rules by which the ids of leader epochs get from a leader to its followers. */
import { type IdentifiedEpoch, idOfEpoch, unknownEpochId } from '../../common/epoch-ids.ts'
import type { LeaderEpoch } from '../../common/ids.ts'
import type { FetchPosition } from './fetch-messages.ts'

type EpochIds = readonly IdentifiedEpoch[]

/** The epoch ids of a log, and the epochs in which it has records. */
interface LogEpochs {
  readonly ids: EpochIds
  readonly entries: readonly { readonly epoch: LeaderEpoch }[]
}

/** The number of latest epoch ids that a log keeps even if their epochs have no records. */
const recentIds = 64

/**
 * Drops old epoch ids. The epochs in `needed` keep theirs, because a fork is undetectable in an epoch without an id.
 */
function pruned(ids: EpochIds, needed: LogEpochs['entries']): EpochIds {
  const epochs = new Set(needed.map(({ epoch }) => epoch))
  return ids.filter(({ epoch }, i) => i >= ids.length - recentIds || epochs.has(epoch))
}

/** Returns a log's epoch ids after its replica has become the leader of the epoch `led`. */
export function withLedEpoch({ ids, entries }: LogEpochs, led: IdentifiedEpoch): EpochIds {
  return pruned([...ids.filter(({ epoch }) => epoch < led.epoch), led], entries)
}

/** Leader: returns the epoch ids to send with records, or undefined if the follower already has the last of them. */
export function idsToSend(ids: EpochIds, position: FetchPosition): EpochIds | undefined {
  const { leaderEpoch, lastFetchedEpoch, lastFetchedEpochId = unknownEpochId } = position
  if (lastFetchedEpoch === leaderEpoch && lastFetchedEpochId !== unknownEpochId) return undefined
  return ids.filter(({ epoch }) => epoch >= lastFetchedEpoch)
}

/**
 * Follower: returns its epoch ids after a response to a fetch at `lastFetchedEpoch`, or undefined if nothing changes.
 * Its own ids above that epoch belong to records that it has truncated or never received.
 */
export function withReceivedIds(
  { ids, entries }: LogEpochs,
  lastFetchedEpoch: LeaderEpoch,
  received: EpochIds,
): EpochIds | undefined {
  const isKnown = idOfEpoch(ids, lastFetchedEpoch) !== unknownEpochId
  const firstReceived = isKnown ? lastFetchedEpoch + 1 : lastFetchedEpoch
  const added = received.filter(({ epoch }) => epoch >= firstReceived)
  // Keep all received ids, because the records of their epochs may arrive later.
  const merged = pruned([...ids.filter(({ epoch }) => epoch < firstReceived), ...added], [...entries, ...added])
  const isSame =
    merged.length === ids.length && merged.every(({ epoch, id }, i) => ids[i]?.epoch === epoch && ids[i].id === id)
  return isSame ? undefined : merged
}

/** The rules by which the ids of leader epochs get from a leader to its followers. */
import { type IdentifiedEpoch, idOfEpoch, unknownEpochId } from '../../common/epoch-ids.ts'
import type { LeaderEpoch } from '../../common/ids.ts'
import type { FetchPosition } from './fetch-messages.ts'

type EpochIds = readonly IdentifiedEpoch[]

/** The number of ids that a log keeps. Only the last epoch of a follower is compared, so old ids are rarely needed. */
const maxIds = 64

/** Returns the ids of a log whose replica starts to lead an epoch. */
export function withLedEpoch(ids: EpochIds, led: IdentifiedEpoch): EpochIds {
  return [...ids.filter(({ epoch }) => epoch < led.epoch), led].slice(-maxIds)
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
  ids: EpochIds,
  lastFetchedEpoch: LeaderEpoch,
  received: EpochIds,
): EpochIds | undefined {
  const isKnown = idOfEpoch(ids, lastFetchedEpoch) !== unknownEpochId
  const firstReceived = isKnown ? lastFetchedEpoch + 1 : lastFetchedEpoch
  const merged = [
    ...ids.filter(({ epoch }) => epoch < firstReceived),
    ...received.filter(({ epoch }) => epoch >= firstReceived),
  ].slice(-maxIds)
  const isSame =
    merged.length === ids.length && merged.every(({ epoch, id }, i) => ids[i]?.epoch === epoch && ids[i].id === id)
  return isSame ? undefined : merged
}

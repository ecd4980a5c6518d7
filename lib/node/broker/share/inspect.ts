/** Describes a share partition on its leader, whether or not a member is fetching from it. */
import type { Millis } from '../../../common/ids.ts'
import type { DeadLetterProblem, DeliveryActivity } from '../../../common/share-groups.ts'
import { DeliveryState } from '../../coordinator/share/delivery/delivery-state.ts'
import { finishedCount, lengthOf, type ShareState } from '../../coordinator/share/state/share-state.ts'
import type { Partition } from '../partition.ts'
import type { RecentActivity } from './recent-activity.ts'
import type { ShareSettings } from './types.ts'

/** The stored state with deleted records counted as expired, and the number of offsets that are not finished. */
export interface Inspection {
  readonly state: ShareState
  readonly lag: number
  readonly activity: DeliveryActivity
}

/** The information that the leader has in memory. */
export interface LeaderView {
  readonly partition: Partition
  readonly settings: ShareSettings
  /** Undefined unless the share partition is loaded. */
  readonly live: DeliveryState | undefined
  readonly recent: RecentActivity
  readonly deadLetterProblem: DeadLetterProblem | undefined
  readonly nowMs: Millis
}

/**
 * Describes a share partition. Counts are taken from the stored state, so that they never decrease after a leader
 * change.
 */
export function inspect(stored: ShareState, view: LeaderView): Inspection {
  const { partition, settings, live, nowMs } = view
  const delivery = new DeliveryState(stored)
  const hasJustExpired = delivery.advanceToLogStart(partition.log.logStartOffset) > 0
  const state = { ...stored, ...delivery.progress() }
  const lag = Math.max(0, partition.highWatermark - state.startOffset - finishedCount(state))
  const awaitingDeadLetter = delivery.archivingRanges(settings).reduce((sum, range) => sum + lengthOf(range), 0)
  const held = (live?.heldRanges ?? []).filter(({ lastOffset }) => lastOffset >= state.startOffset)
  const heldCount = held.reduce((sum, range) => sum + lengthOf(range), 0)
  const [oldest] = held.toSorted((a, b) => a.lock.acquiredMs - b.lock.acquiredMs)
  const current = live ?? delivery
  const activity = {
    ...view.recent.summary(),
    ...(hasJustExpired && { expiredAgoMs: 0 }),
    inProgress: Math.max(0, Math.min(heldCount, lag - awaitingDeadLetter)),
    awaitingDeadLetter,
    isWindowFull: current.nextFetchOffset(settings) === undefined && current.endOffset < partition.highWatermark,
    lockDurationMs: settings.lockDurationMs,
    oldest:
      oldest === undefined
        ? null
        : {
            offset: oldest.firstOffset,
            memberId: oldest.lock.memberId,
            heldMs: Math.round(nowMs - oldest.lock.acquiredMs),
          },
    deadLetterTopic: settings.deadLetterTopic,
    deadLetterProblem: view.deadLetterProblem ?? null,
  }
  return { state, lag, activity }
}

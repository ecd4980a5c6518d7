/** Reports how far an application has read its input, from its group, its commits and its fetches. */
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Offset } from '../../../common/ids.ts'
import { type Observation, placeName } from '../core/application/observation.ts'
import { skippedByFetch } from '../core/application/windows.ts'
import type { Follower } from './follower.ts'
import type { GroupWatch } from './group-watch.ts'
import type { RequestWatch } from './request-watch.ts'

/** The application's progress in its input partitions. */
export interface Consumption {
  /**
   * Returns whether all expected members have joined and all input partitions are assigned. Each join causes a
   * rebalance, so the application is ready only after the last one.
   */
  isAssigned(): boolean
  /** Returns whether the application has committed or skipped all records. */
  isConsumed(): boolean
  /** Returns the offset up to which the application has skipped a partition, according to its last fetch. */
  readonly skippedTo: (name: string) => Offset
  /** Returns whether the running application has fetched all records. It may not have processed them yet. */
  isFetched(): boolean
}

/** Watches these input partitions, which had the end offsets `initialEnds` at the start of the run. */
export function watchConsumption(
  inputs: readonly NamedPartition[],
  initialEnds: ReadonlyMap<string, Offset>,
  seen: Observation,
  { groups, requests, follower }: { groups: GroupWatch; requests: RequestWatch; follower: Follower },
): Consumption {
  const hasReached = (offsetOf: (name: string) => Offset | undefined): boolean =>
    inputs.every((input) => {
      const name = placeName(input)
      return Math.max(initialEnds.get(name) ?? 0, offsetOf(name) ?? 0) >= follower.positionOf(input)
    })
  const skippedTo = (name: string): Offset => skippedByFetch(seen, name, requests.fetched.get(name))
  return {
    skippedTo,
    isAssigned() {
      const { assigned, members } = groups
      const expected = Math.min(seen.begun?.processes ?? 1, inputs.length)
      return members.length >= expected && inputs.every((input) => assigned.has(placeName(input)))
    },
    isConsumed: () => hasReached((name) => Math.max(groups.committedOf(name) ?? 0, skippedTo(name))),
    isFetched() {
      const restartedAt = seen.processes.findLast(({ what }) => what !== 'paused' && what !== 'resumed')?.t ?? 0
      // Ignore fetches from before the last restart, unless there are several processes. A process that kept running
      // does not send its unchanged offsets again, because it uses an incremental fetch session.
      const since = seen.begun?.processes === 1 ? restartedAt : 0
      return hasReached((name) => {
        const fetch = requests.fetched.get(name)
        return fetch === undefined || fetch.t < since ? undefined : fetch.offset < 0 ? Infinity : fetch.offset
      })
    },
  }
}

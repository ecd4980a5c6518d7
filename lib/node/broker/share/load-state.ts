/** Loads the state of a share partition on a new leader. */
import type { Clock } from '../../../common/deps.ts'
import type { Offset } from '../../../common/ids.ts'
import { uninitializedError } from '../../coordinator/share/state/requests.ts'
import { noState, type ShareKey, type ShareState } from '../../coordinator/share/state/share-state.ts'
import { listOffset, type LookupDeps, specialTimestamps } from '../fetch/offsets.ts'
import type { CallRouter } from './call-router.ts'
import type { ShareSettings } from './types.ts'
import { timestampOfAge } from '../../../common/data-age.ts'

/** Dependencies of a load. */
export interface LoadDeps extends LookupDeps {
  readonly router: CallRouter
  readonly clock: Clock
  readonly settingsOf: (groupId: string) => ShareSettings
}

/**
 * Reads the state, and retries until `isCancelled` returns true. A state without a start offset gets one from
 * `share.auto.offset.reset`. That offset is stored before any record is delivered, so a later leader cannot choose a
 * higher one and skip records.
 */
export async function loadState(
  key: ShareKey,
  leaderEpoch: number,
  deps: LoadDeps,
  isCancelled: () => boolean,
): Promise<ShareState | 'uninitialized' | 'fenced' | 'cancelled'> {
  let startOffset = -1
  for (let failures = 1; !isCancelled(); failures++) {
    const { error, state } = await deps.router.call({
      kind: 'read',
      key,
      state: { ...noState, leaderEpoch, startOffset },
    })
    if (error === uninitializedError) return 'uninitialized'
    if (error === 'FENCED_LEADER_EPOCH') return 'fenced'
    if (error === 'NONE' && state.startOffset >= 0) return state
    if (error === 'NONE') startOffset = await initialOffset(key, deps)
    if (error !== 'NONE' || startOffset < 0) await deps.router.backOff(failures)
  }
  return 'cancelled'
}

/** Returns the offset that `share.auto.offset.reset` selects, or -1 if the leader cannot tell yet. */
async function initialOffset(key: ShareKey, deps: LoadDeps): Promise<Offset> {
  const { clock, settingsOf } = deps
  const { initialOffset: initial, isolation } = settingsOf(key.groupId)
  const timestamp =
    typeof initial === 'number'
      ? Math.max(0, timestampOfAge(clock.now(), initial, deps.replicas.get(key)?.config.savedPeriods))
      : specialTimestamps[initial]
  // The end is looked up first, so that a record that arrives between the two lookups is not skipped.
  const end = await listOffset(deps, key, specialTimestamps.latest, -1, isolation)
  const { error, offset } = await listOffset(deps, key, timestamp, -1, isolation)
  return error === 'NONE' && offset < 0 ? end.offset : offset
}

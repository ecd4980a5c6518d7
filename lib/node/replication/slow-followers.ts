/** The rules by which a leader works around slow followers (docs/adr/0007-partial-failures.md). */
import type { Millis, NodeId } from '../../common/ids.ts'
import { meetsFloor } from '../../common/replica-floor.ts'
import type { FollowerProgress } from './follower-progress.ts'
import { lateAfterMs } from './lateness.ts'
import type { Leader, State } from './state.ts'

/** The lag up to which the high watermark waits for a replica that is about to join the ISR. */
const joiningLagMs: Millis = 500

/** Returns how far a replica outside the ISR may lag while the high watermark waits for it. */
export function joiningLagOf({ options }: State): Millis {
  return options.standingOf === undefined ? options.lagMs : Math.min(options.lagMs, joiningLagMs)
}

/**
 * Returns the in-sync followers that are late, and whether another one is on time. If none is, the cause may be the
 * load or the leader. A follower that has not fetched in this epoch may still be opening its log.
 */
export function lateFollowers(role: Leader, now: Millis): { late: readonly FollowerProgress[]; isAnyOnTime: boolean } {
  const members = membersOf(role)
  const late = members.filter((progress) => isLate(progress, now))
  return { late: late.filter(({ brokerEpoch }) => brokerEpoch >= 0), isAnyOnTime: late.length < members.length }
}

/**
 * Returns the followers to remove from the ISR before `replica.lag.time.max.ms` has passed. The remaining replicas must
 * be good, not just undecided. If the leader's own network fails, one follower looks slow first, and removing it would
 * leave no successor. Idle partitions remove a slow follower too, because deletions, stable reads and elections rely on
 * the ISR as writes do.
 */
export function removableEarly(state: State, role: Leader, now: Millis): readonly NodeId[] {
  const { standingOf } = state.options
  if (standingOf === undefined) return []
  const slow = membersOf(role)
    .filter(
      (progress) => standingOf(progress.id) === 'slow' && (isLate(progress, now) || !isReliable(state, progress.id)),
    )
    .map(({ id }) => id)
  if (slow.length === 0 || !isReliable(state, state.self)) return []
  const { isr } = role.isr
  const good = isr.filter((id) => !slow.includes(id) && isReliable(state, id))
  return isEnough(state, good, isr) ? slow : []
}

/**
 * Whether a replica must stay out of the ISR, because its broker is slow and the ISR can do without it. The probation
 * of a broker that has recovered yields as soon as the good members do not meet the floor.
 */
export function isKeptOut(state: State, { isr: { isr } }: Leader, id: NodeId): boolean {
  if (state.options.standingOf?.(id) !== 'slow') return false
  const members = isReliable(state, id) ? isr.filter((member) => isReliable(state, member)) : isr
  return isEnough(state, members, state.replicas)
}

function isReliable({ options }: State, id: NodeId): boolean {
  return options.standingOf?.(id) === 'good' || options.isRecovered?.(id) === true
}

function isEnough(state: State, members: readonly NodeId[], spread: readonly NodeId[]): boolean {
  return meetsFloor(members, {
    minInSyncReplicas: state.options.minInSyncReplicas,
    establishedReplicas: state.establishedReplicas,
    spread,
    rackOf: (id) => state.cluster.brokers.get(id)?.rack,
  })
}

function membersOf({ followers, isr }: Leader): readonly FollowerProgress[] {
  return [...followers.values()].filter(({ id }) => isr.isr.includes(id))
}

function isLate({ mark }: FollowerProgress, now: Millis): boolean {
  return mark !== undefined && now - mark.at > lateAfterMs
}

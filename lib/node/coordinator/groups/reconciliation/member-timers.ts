/** Timers of the members of consumer groups and streams groups. */
import type { Millis } from '../../../../common/ids.ts'
import type { Operation } from '../operation.ts'
import type { ReconciledGroup, MemberTimers } from './group.ts'

type TimerName = keyof MemberTimers

/**
 * Starts or replaces a timer. The timer has no effect if the member or group is removed or replaced before it fires.
 */
export function startTimer(
  op: Operation,
  group: ReconciledGroup,
  memberId: string,
  name: TimerName,
  delayMs: Millis,
  run: (later: Operation) => void,
): void {
  const timers = group.timers.get(memberId) ?? {}
  group.timers.set(memberId, timers)
  op.timers.cancel(timers[name])
  timers[name] = op.timers.start(op.now.monotonicMs + delayMs, (later) => {
    delete timers[name]
    if (later.groups.get(group.groupId) === group && group.members.has(memberId)) run(later)
  })
}

/**
 * Postpones a timer, which is cheaper than restarting it. Returns false if there is no timer, or if its current
 * deadline is later than the new deadline.
 */
function postponeTimer(
  op: Operation,
  group: ReconciledGroup,
  memberId: string,
  name: TimerName,
  delayMs: Millis,
): boolean {
  const timer = group.timers.get(memberId)?.[name]
  const deadlineMs = op.now.monotonicMs + delayMs
  if (!timer || timer.deadlineMs > deadlineMs) return false
  op.timers.postpone(timer, deadlineMs)
  return true
}

/** Cancels one timer of a member. */
export function cancelTimer(op: Operation, group: ReconciledGroup, memberId: string, name: TimerName): void {
  const timers = group.timers.get(memberId)
  if (!timers?.[name]) return
  op.timers.cancel(timers[name])
  delete timers[name]
}

/** Cancels all timers of a member. */
export function cancelTimers(op: Operation, group: ReconciledGroup, memberId: string): void {
  const { session, revocation, join, sync } = group.timers.get(memberId) ?? {}
  for (const timer of [session, revocation, join, sync]) op.timers.cancel(timer)
  group.timers.delete(memberId)
}

/** Removes a member whose timer has expired. */
export type Expire = (later: Operation) => void

/** Starts a member's session, or extends it after a heartbeat. */
export function extendSession(
  op: Operation,
  group: ReconciledGroup,
  memberId: string,
  timeoutMs: Millis,
  expire: Expire,
): void {
  if (!postponeTimer(op, group, memberId, 'session', timeoutMs))
    startTimer(op, group, memberId, 'session', timeoutMs, expire)
}

/** Limits a pending revocation to the member's rebalance timeout, so that its partitions can be reassigned. */
export function watchRevocation(op: Operation, group: ReconciledGroup, memberId: string, expire: Expire): void {
  const { memberEpoch, state } = group.currentOf(memberId)
  if (state !== 'unrevokedPartitions') return cancelTimer(op, group, memberId, 'revocation')
  startTimer(op, group, memberId, 'revocation', group.members.get(memberId)?.rebalanceTimeoutMs ?? 0, (later) => {
    const current = group.currentOf(memberId)
    if (current.state === 'unrevokedPartitions' && current.memberEpoch === memberEpoch) expire(later)
  })
}

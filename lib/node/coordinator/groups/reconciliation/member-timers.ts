/** Timers of a consumer group's members. */
import type { Millis } from '../../../../common/ids.ts'
import type { Operation } from '../operation.ts'
import type { ConsumerGroup, MemberTimers } from './group.ts'

type TimerName = keyof MemberTimers

/**
 * Starts or replaces a timer. The timer has no effect if the member or group is removed or replaced before it fires.
 */
export function startTimer(
  op: Operation,
  group: ConsumerGroup,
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
export function postponeTimer(
  op: Operation,
  group: ConsumerGroup,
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
export function cancelTimer(op: Operation, group: ConsumerGroup, memberId: string, name: TimerName): void {
  const timers = group.timers.get(memberId)
  if (!timers?.[name]) return
  op.timers.cancel(timers[name])
  delete timers[name]
}

/** Cancels all timers of a member. */
export function cancelTimers(op: Operation, group: ConsumerGroup, memberId: string): void {
  const { session, revocation, join, sync } = group.timers.get(memberId) ?? {}
  for (const timer of [session, revocation, join, sync]) op.timers.cancel(timer)
  group.timers.delete(memberId)
}

/**
 * Aligns periodic work with the wall clock. Most of an idle node's CPU time goes into waking up, so work that is due at
 * the same time is much cheaper than work that is spread out. The messages of one wakeup also share a system call, and
 * the nodes of one machine wake up together without any coordination.
 */
import type { Millis, Timestamp } from './ids.ts'

/** A timer may fire this much too early by the wall clock, which must not cause a second run for the same wakeup. */
const earlyMs: Millis = 4

/** Returns the time until the next multiple of `intervalMs`. A change of the wall clock only shifts the phase. */
export function untilSharedWakeup(now: Timestamp, intervalMs: Millis): Millis {
  const leftMs = intervalMs - (((now % intervalMs) + intervalMs) % intervalMs)
  return leftMs <= Math.min(earlyMs, intervalMs / 2) ? leftMs + intervalMs : leftMs
}

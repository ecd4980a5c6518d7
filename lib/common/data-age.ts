/**
 * The age of stored state. It is the time that has passed since the state's timestamp, except that state does not age
 * while its cluster is saved, and ages immediately when a test skips time. Every rule for expiry uses it.
 *
 * A saved period also applies to new topics, because stream programs give their output the timestamps of their input.
 */
import type { Millis, Timestamp } from './ids.ts'

/** A span of wall-clock time that counts as `countsAsMs`, or not at all, instead of its length. */
export interface TimeSpan {
  readonly from: Timestamp
  readonly to: Timestamp
  readonly countsAsMs?: Millis
}

/** Returns the timestamp of state that is `ageMs` old at the time `now`. The spans must be in ascending order. */
export function timestampOfAge(now: Timestamp, ageMs: Millis, spans: readonly TimeSpan[] | undefined): Timestamp {
  if (spans === undefined) return now - ageMs
  let [time, leftMs] = [now, ageMs]
  for (const { from, to, countsAsMs = 0 } of spans.toReversed()) {
    // A clock that is behind has not reached the span, or its end.
    if (from > time) continue
    const afterMs = Math.max(0, time - to)
    if (leftMs <= afterMs) break
    leftMs -= afterMs + countsAsMs
    time = from
    if (leftMs <= 0) return from
  }
  return time - leftMs
}

/** Returns the time on a clock that runs only while stored state ages. Deadlines in stored state use that clock. */
export function agingTime(now: Timestamp, spans: readonly TimeSpan[] = []): Timestamp {
  return spans.reduce(
    (time, { from, to, countsAsMs = 0 }) => (from > now ? time : time + countsAsMs - (Math.min(to, now) - from)),
    now,
  )
}

/** Appends a period. If a clock was behind, it appends only the part that follows the earlier periods. */
export function withPeriod(periods: readonly TimeSpan[], period: TimeSpan): readonly TimeSpan[] {
  const from = Math.max(period.from, periods.at(-1)?.to ?? -Infinity)
  return from < period.to ? [...periods, { ...period, from }] : periods
}

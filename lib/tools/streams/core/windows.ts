/**
 * Windowed aggregations. A window closes when the task's time passes its end plus the grace period. Its result is then
 * final, and its state is deleted.
 */
import type { FixedWindows, StepOf, WindowBounds, WindowKind } from './graph.ts'
import { parseState, readableJson, readableState, serializeState } from './state-format.ts'
import { closeInBatches, contextAt, type Operator, type Receive, requiredKey, type OperatorHost } from './steps.ts'
import { windowGrid } from './window-grid.ts'

/** Sessions close on whole seconds, so that advancing time by a few milliseconds needs no state lookup. */
const sessionStepMs = 1000

/** Returns whether two sessions must be merged. As in Kafka Streams, that includes sessions that only touch. */
export function touch(a: WindowBounds, b: WindowBounds): boolean {
  return a.start <= b.end && b.start <= a.end
}

/** Returns how far the final results of these windows may lag the task's time. */
export function finalDelay(windows: WindowKind, graceMs: number): number {
  return 'gapMs' in windows ? graceMs + sessionStepMs : graceMs
}

/** Creates a windowed aggregation. `delayMs` is how far this step's time lags the task's time. */
export function windowStep(
  step: StepOf<'window'>,
  delayMs: number,
  next: Receive,
  final: Receive,
  host: OperatorHost,
): Operator {
  const { windows } = step
  return 'gapMs' in windows
    ? sessions(step, windows.gapMs, delayMs, next, final, host)
    : fixedWindows(step, windows, delayMs, next, final, host)
}

/** Aggregates in tumbling or hopping windows. A window's state is stored in the bucket of its end time. */
function fixedWindows(
  { name, graceMs, lateTopic, aggregation }: StepOf<'window'>,
  windows: FixedWindows,
  delayMs: number,
  next: Receive,
  final: Receive,
  { state, late, attempt }: OperatorHost,
): Operator {
  const grid = windowGrid(windows)
  /** Windows that end at or before this time are closed. The next window ends at `nextEnd`. */
  let closedTo = -Infinity
  let nextEnd = -Infinity
  return {
    receive: [
      (value, about) => {
        const key = requiredKey(about)
        const open = Math.max(about.seen - delayMs - graceMs, closedTo)
        const openWindows = grid.at(about.time).filter(({ end }) => end > open)
        if (openWindows.length === 0) late(value, about, lateTopic)
        for (const window of openWindows) {
          const before = state.get(name, window.end, key)
          const now = aggregation.add(before === undefined ? aggregation.start() : parseState(before), value)
          state.put(name, window.end, key, serializeState(now))
          next(now, { ...about, window }, before)
        }
      },
    ],
    advance: closeInBatches(
      (time) => {
        const end = time - graceMs
        if (end < nextEnd) return []
        const closed = state.range(name, 1, end + 1)
        if (closed === undefined) return undefined
        closedTo = end
        nextEnd = grid.endAfter(end)
        return closed
      },
      ({ bucket, key, value }) => {
        state.delete(name, bucket, key)
        const about = contextAt(name, key, bucket - 1, { start: grid.startOf(bucket), end: bucket })
        attempt(readableState(value), about, () => final(parseState(value), about))
      },
    ),
  }
}

interface Session extends WindowBounds {
  readonly sum: unknown
}

/**
 * Aggregates in session windows. Bucket 0 holds each key's open sessions. Every other bucket lists the keys that have a
 * session due to close at that time, unless the session has been extended since.
 */
function sessions(
  { name, graceMs, lateTopic, aggregation }: StepOf<'window'>,
  gapMs: number,
  delayMs: number,
  next: Receive,
  final: Receive,
  { state, late, attempt }: OperatorHost,
): Operator {
  let closedTo = -Infinity
  const closesAt = ({ end }: WindowBounds): number => Math.ceil((end + graceMs) / sessionStepMs) * sessionStepMs
  const sessionsOf = (key: string): readonly Session[] => {
    const row = state.get(name, 0, key)
    return row === undefined ? [] : (parseState(row) as readonly Session[])
  }
  const store = (key: string, open: readonly Session[]): void => {
    if (open.length === 0) state.delete(name, 0, key)
    else state.put(name, 0, key, serializeState(open))
  }
  return {
    receive: [
      (value, about) => {
        const key = requiredKey(about)
        const { time } = about
        // This record could belong to a session that has closed, so it is late even if its own window is still open.
        if (time + graceMs < Math.max(about.seen - delayMs, closedTo)) return late(value, about, lateTopic)
        const window = { start: time, end: time + gapMs }
        const stored = sessionsOf(key)
        const touched = stored.filter((session) => touch(session, window))
        const sums = touched.map(({ sum }) => sum)
        const sum = sums.length === 0 ? undefined : sums.reduce((a, b) => aggregation.merge?.(a, b))
        const before = sums.length === 0 ? undefined : serializeState(sum)
        const now = aggregation.add(before === undefined ? aggregation.start() : sum, value)
        const bounds = {
          start: Math.min(time, ...touched.map(({ start }) => start)),
          end: Math.max(window.end, ...touched.map(({ end }) => end)),
        }
        store(key, [...stored.filter((session) => !touched.includes(session)), { sum: now, ...bounds }])
        if (before === undefined) state.put(name, closesAt(bounds), key, '')
        next(now, { ...about, window: bounds }, before)
      },
    ],
    advance: closeInBatches(
      (time) => {
        if (time < closedTo + sessionStepMs) return []
        const due = state.range(name, 1, time + 1)
        if (due !== undefined) closedTo = Math.floor(time / sessionStepMs) * sessionStepMs
        return due
      },
      ({ bucket, key }) => {
        state.delete(name, bucket, key)
        const stored = sessionsOf(key)
        const open = stored.filter((session) => closesAt(session) > closedTo)
        store(key, open)
        for (const session of open) state.put(name, closesAt(session), key, '')
        for (const session of stored.filter((candidate) => !open.includes(candidate))) {
          const { start, end, sum } = session
          const about = contextAt(name, key, end - 1, { start, end })
          attempt(readableJson(sum), about, () => final(sum, about))
        }
      },
    ),
  }
}

/**
 * Aggregations in tumbling and hopping windows. A window closes when stream time reaches its end plus the grace period.
 * Its state, which is stored in the bucket of its end time, is then deleted.
 */
import type { FixedWindows, StepOf } from './graph.ts'
import { sessionStep } from './sessions.ts'
import { parseState, readableState, serializeState } from './state-format.ts'
import { StepTime } from './step-time.ts'
import { closeInBatches, contextAt, type Operator, type Receive, requiredKey, type OperatorHost } from './steps.ts'
import { lastBucket, type StateEntry, type StateValue } from './types.ts'
import { afterGrace, afterIdleResult } from './warnings.ts'
import { windowGrid } from './window-grid.ts'

/** The prefix of the state of an open window whose final result was emitted while the input was quiet. */
const emittedMark = '#'

/** Returns a window's serialized aggregate. That is the stored value itself, unless the window has been emitted. */
export function windowAggregate(stored: StateValue): StateValue {
  const isEmitted = stored[0] === (typeof stored === 'string' ? emittedMark : emittedMark.charCodeAt(0))
  return isEmitted ? stored.slice(emittedMark.length) : stored
}

/**
 * Creates a windowed aggregation. `delayMs` is how far this step's time lags the task's time. `final` is undefined if
 * the program does not use final results.
 */
export function windowStep(
  step: StepOf<'window'>,
  delayMs: number,
  next: Receive,
  final: Receive | undefined,
  host: OperatorHost,
): Operator {
  const { windows } = step
  const time = new StepTime(step.name, delayMs, host, final === undefined ? 'updates' : 'final')
  return 'gapMs' in windows
    ? sessionStep(step, windows.gapMs, time, next, final, host)
    : fixedWindows(step, windows, time, next, final, host)
}

function fixedWindows(
  { name, graceMs, lateTopic, aggregation }: StepOf<'window'>,
  windows: FixedWindows,
  time: StepTime,
  next: Receive,
  final: Receive | undefined,
  { state, late, warn, attempt }: OperatorHost,
): Operator {
  const grid = windowGrid(windows)
  const [tooLate, missedResult] = [afterGrace(name, graceMs, lateTopic), afterIdleResult(name, lateTopic)]
  /** The end of the next window to close. */
  let nextEnd = -Infinity
  /** All stored windows that end at or before this time have been emitted. */
  let flushedTo = 0
  const receive: Receive = (value, about) => {
    const key = requiredKey(about)
    time.reach(about)
    aggregation.onInput?.(about)
    const now = time.seenBy(about)
    const openWindows = grid.at(about.time).filter(({ end }) => end > Math.max(now - graceMs, time.closedTo))
    if (openWindows.length === 0) return late(value, about, tooLate, now - about.time)
    let emitted = 0
    for (const window of openWindows) {
      const stored = state.get(name, window.end, key)
      const before = stored && windowAggregate(stored)
      const sum = aggregation.add(before === undefined ? aggregation.start() : parseState(before), value)
      state.put(name, window.end, key, before === stored ? serializeState(sum) : emittedMark + serializeState(sum))
      if (before !== stored) emitted++
      if (window.end <= flushedTo) flushedTo = window.end - 1
      next(sum, { ...about, window }, before)
    }
    if (emitted === openWindows.length) late(value, about, missedResult, 0)
    else if (emitted > 0) warn(missedResult, about)
  }
  const emit = ({ bucket, key, value }: StateEntry): void => {
    if (final === undefined || windowAggregate(value) !== value) return
    const about = contextAt(name, key, bucket - 1, { start: grid.startOf(bucket), end: bucket })
    attempt(readableState(value), about, () => final(parseState(value), about))
  }
  const advance = closeInBatches(
    (taskTime) => {
      time.advance(taskTime)
      const end = Math.min(time.now() - graceMs, lastBucket - 1)
      if (end < nextEnd || end < 0) return []
      const closed = state.range(name, 1, end + 1)
      if (closed === undefined) return undefined
      time.closedTo = Math.max(time.closedTo, end)
      nextEnd = grid.endAfter(end)
      return closed
    },
    (entry) => {
      state.delete(name, entry.bucket, entry.key)
      emit(entry)
    },
  )
  const flush = closeInBatches(
    (idleTime) => {
      const end = Math.min(idleTime - graceMs, lastBucket - 1)
      if (final === undefined || end <= flushedTo) return []
      const due = state.range(name, flushedTo + 1, end + 1)
      if (due !== undefined) flushedTo = end
      return due?.filter(({ value }) => windowAggregate(value) === value)
    },
    (entry) => {
      state.put(name, entry.bucket, entry.key, emittedMark + String(entry.value))
      emit(entry)
    },
  )
  return { receive: [receive], advance, flush, save: time.save }
}

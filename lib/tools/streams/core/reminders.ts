/** The `every` operator, which re-emits each row of a table periodically until the row is deleted. */
import type { Step, StepOf } from './graph.ts'
import { readableState } from './state-format.ts'
import {
  closeInBatches,
  contextAt,
  type Operator,
  type Receive,
  requiredKey,
  rowReader,
  type OperatorHost,
} from './steps.ts'

/** Reminders are due on whole seconds, so that advancing time by a few milliseconds needs no state lookup. */
export const reminderStepMs = 1000

/**
 * Creates the operator. Bucket 0 maps each key to its next due time, and the bucket of each due time lists the keys
 * that are due then. See `windowStep` for `delayMs`.
 */
export function everyStep(
  { name, everyMs, from }: StepOf<'every'>,
  delayMs: number,
  next: Receive,
  { state, attempt }: OperatorHost,
): Operator {
  const table = from[0] as Step
  const read = rowReader(table)
  let closedTo = -Infinity
  const schedule = (key: string, time: number): void => {
    state.put(name, time, key, '')
    state.put(name, 0, key, String(time))
    closedTo = Math.min(closedTo, time - reminderStepMs)
  }
  const cancel = (key: string, time: number): void => {
    state.delete(name, time, key)
    state.delete(name, 0, key)
  }
  const emitDue = closeInBatches(
    (time) => {
      const second = Math.floor(time / reminderStepMs) * reminderStepMs
      if (second <= closedTo) return []
      const due = state.range(name, 1, second + 1)
      if (due?.length === 0) closedTo = second
      return due
    },
    ({ bucket, key }) => {
      const row = state.get(table.name, 0, key)
      cancel(key, bucket)
      if (row === undefined) return
      schedule(key, bucket + everyMs)
      const about = contextAt(name, key, bucket)
      attempt(table.kind === 'table' ? row : readableState(row), about, () => next(read(row), about))
    },
  )
  return {
    receive: [
      (row, about, before) => {
        const key = requiredKey(about)
        const scheduled = state.get(name, 0, key)
        if (scheduled === undefined) {
          // Schedule from the record's time, but not before its partition's time, or the reminders would be late.
          const begin = Math.max(about.time, about.seen - delayMs)
          if (row !== undefined) schedule(key, Math.ceil(begin / reminderStepMs) * reminderStepMs + everyMs)
          return
        }
        // Emit the reminders that were due before this record now. The task's time may lag the record's time, and the
        // output must not depend on that lag.
        const first = Number(String(scheduled))
        let due = first
        for (; before !== undefined && due <= about.time; due += everyMs) next(read(before), contextAt(name, key, due))
        if (row !== undefined && due === first) return
        cancel(key, first)
        if (row !== undefined) schedule(key, due)
      },
    ],
    advance: emitDue,
    flush: emitDue,
  }
}

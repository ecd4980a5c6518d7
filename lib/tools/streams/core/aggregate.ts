/** The `count` and `aggregate` operators, which produce a table with one row per key. */
import type { StepOf, StepStore } from './graph.ts'
import { parseState, serializeState } from './state-format.ts'
import { type Operator, type OperatorHost, type Receive, requiredKey } from './steps.ts'

/** Creates the operator. It stores the row of each key in bucket 0, which never expires. */
export function aggregateStep(
  { name, aggregation }: StepOf<'aggregate'>,
  next: Receive,
  { state }: OperatorHost,
): Operator {
  return {
    receive: [
      (value, about) => {
        const key = requiredKey(about)
        const before = state.get(name, 0, key)
        aggregation.onInput?.(about)
        const now = aggregation.add(before === undefined ? aggregation.start() : parseState(before), value)
        if (now !== undefined) state.put(name, 0, key, serializeState(now))
        else if (before === undefined) return
        else state.delete(name, 0, key)
        next(now, about, before)
      },
    ],
  }
}

/** Creates the operator of a step that manages its own entries. */
export function statefulStep(step: StepOf<'stateful'>, next: Receive, { state }: OperatorHost): Operator {
  const { name } = step
  const store: StepStore = {
    get(key, bucket = 0) {
      const stored = state.get(name, bucket, key)
      return stored === undefined ? undefined : parseState(stored)
    },
    set: (key, value, bucket = 0) =>
      value === undefined ? state.delete(name, bucket, key) : state.put(name, bucket, key, serializeState(value)),
  }
  return { receive: [(value, about) => step.apply(value, about, next, store)] }
}

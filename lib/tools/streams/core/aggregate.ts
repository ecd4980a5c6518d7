/** The `count` and `aggregate` operators, which produce a table with one row per key. */
import type { StepOf } from './graph.ts'
import { parseState, serializeState } from './state-format.ts'
import { type Operator, type Receive, requiredKey, type OperatorHost } from './steps.ts'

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
        const now = aggregation.add(before === undefined ? aggregation.start() : parseState(before), value)
        if (now !== undefined) state.put(name, 0, key, serializeState(now))
        else if (before === undefined) return
        else state.delete(name, 0, key)
        next(now, about, before)
      },
    ],
  }
}

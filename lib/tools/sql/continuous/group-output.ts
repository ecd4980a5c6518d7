/** The stored state of a persistent aggregate, and the records that it writes. */
import { keyOf } from '../../../sql/comparison.ts'
import { ExactTime, type Value } from '../../../sql/values.ts'
import type { Aggregation, Step } from '../../streams/core/graph.ts'
import { parseState } from '../../streams/core/state-format.ts'
import type { Compute } from '../../../sql/rows.ts'
import { type Group, type Grouping, type GroupInput, timeOfInput } from '../grouping.ts'
import { noHeaders, type QuerySteps } from './query-steps.ts'
import { pack, unpack } from './stored-values.ts'

/** Returns the record key for a value: its canonical JSON, but without quotes where that is unambiguous. */
export function recordKeyOf(value: Value): string {
  const key = keyOf(value)
  return key.startsWith('"') && !/^"([[{]|\\"|null"|NaN"|-?Infinity")/.test(key) ? (JSON.parse(key) as string) : key
}

function groupAggregation(grouping: Grouping): Required<Aggregation> {
  const changed = (stored: unknown, change: (group: Group) => void): unknown => {
    const group = unpack(stored) as Group
    change(group)
    return pack(group)
  }
  return {
    start: () => grouping.start(),
    add: (stored, input) => changed(stored, (group) => grouping.add(group, unpack(input) as GroupInput)),
    merge: (stored, other) => changed(stored, (group) => grouping.merge(group, unpack(other) as Group)),
  }
}

/** A session's start is part of its key, so the rows of its earlier starts must be deleted when it changes. */
interface SessionState {
  readonly group: unknown
  /** The starts under which the session's rows have been written. There are several only during a merge. */
  readonly starts: readonly number[]
  /** The starts that the last row has made obsolete. */
  readonly obsolete: readonly number[]
}

function sessionAggregation(inner: Required<Aggregation>): Aggregation {
  return {
    start: (): SessionState => ({ group: inner.start(), starts: [], obsolete: [] }),
    add({ group, starts }: SessionState, input: GroupInput): SessionState {
      const start = Math.min(timeOfInput(input), ...starts)
      return { group: inner.add(group, input), starts: [start], obsolete: starts.filter((other) => other !== start) }
    },
    merge: (a: SessionState, b: SessionState): SessionState => ({
      group: inner.merge(a.group, b.group),
      starts: [...a.starts, ...b.starts],
      obsolete: [],
    }),
  }
}

/** Adds the steps that aggregate rows and emit result rows, or undefined to delete a row. */
export function groupOutput(
  steps: QuerySteps,
  rows: Step,
  grouping: Grouping,
  partitionKey: Compute | undefined,
): Step {
  const { compiled } = steps
  const hasSessions = grouping.windows !== undefined && 'gapMs' in grouping.windows
  const isFinal = compiled.query.emit === 'final'
  const aggregation = groupAggregation(grouping)
  const groups = steps.groups(rows, grouping, hasSessions ? sessionAggregation(aggregation) : aggregation)
  // Formatting a time is slow, and consecutive results usually have the same window.
  let lastStart = new Date(NaN)
  const timeAt = (ms: number): Date =>
    lastStart.getTime() === ms ? lastStart : (lastStart = new ExactTime(ms, new Date(ms).toISOString()))
  return steps.process(isFinal ? steps.final(groups) : groups, 'select', (state, about, emit, before) => {
    const session = hasSessions ? (state as SessionState) : undefined
    const group = unpack(session?.group ?? state) as Group
    const keys = grouping.keysOf(group)
    const keyAt = (start: Date | undefined): string | null => {
      if (start === undefined) return keys.length === 1 ? recordKeyOf(keys[0] ?? null) : about.key
      return keys.length === 0 ? start.toISOString() : `${about.key?.slice(0, -1)},"${start.toISOString()}"]`
    }
    const write = (value: unknown, key: string | null): void =>
      emit(value, { ...about, key, headers: noHeaders, window: undefined })
    if (session !== undefined && !isFinal)
      for (const obsolete of session.obsolete) write(undefined, keyAt(timeAt(obsolete)))
    const start = about.window && timeAt(about.window.start)
    const row = grouping.rowOf(group, start)
    const result = compiled.resultOf(row)
    if (result !== undefined)
      return write(result, partitionKey === undefined ? keyAt(start) : recordKeyOf(partitionKey(row)))
    if (before === undefined || isFinal) return
    // For merged sessions, `before` is their combination, which does not tell whether one of them has been written.
    if (hasSessions || compiled.resultOf(grouping.rowOf(unpack(parseState(before)) as Group, start)) !== undefined)
      write(undefined, keyAt(start))
  })
}

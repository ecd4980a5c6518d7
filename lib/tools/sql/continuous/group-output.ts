/** The stored state of a persistent aggregate, and the records that it writes. */
import { ExactTime } from '../../../values/times.ts'
import type { Value } from '../../../values/value.ts'
import type { Aggregation, Step } from '../../streams/core/graph.ts'
import { parseState } from '../../streams/core/state-format.ts'
import type { Compute } from '../../../sql/rows.ts'
import { type Group, type Grouping, type GroupInput, timeOfInput } from '../grouping.ts'
import type { QuerySteps } from './query-steps.ts'
import { pack, unpack } from './stored-values.ts'
import { meaningOf } from '../../../sql/syntax.ts'
import { OutputHeaders, recordKeyOf } from './output-records.ts'
import type { ResultRow } from '../compiled-query.ts'

type Mergeable = Required<Omit<Aggregation, 'onInput'>>

/** A group ends with the checksum of the `having` clause, if any, under which it last changed. */
function groupAggregation(grouping: Grouping, having: string | undefined): Mergeable {
  const { length } = grouping.start()
  const changed = (stored: unknown, change: (group: Group) => void): unknown => {
    const group = unpack(stored) as Group
    change(group)
    if (having !== undefined) group[length] = having
    else if (group.length > length) group.pop()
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

function sessionAggregation(inner: Mergeable): Aggregation {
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
  const having = compiled.query.having && steps.signature(meaningOf(compiled.query.having))
  const aggregation = groupAggregation(grouping, having)
  const headers = new OutputHeaders(compiled, steps.types)
  const inner = hasSessions ? sessionAggregation(aggregation) : aggregation
  const groups = steps.groups(rows, grouping, { ...inner, onInput: (about) => steps.types.receive(about) })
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
    const start = about.window && timeAt(about.window.start)
    const row = grouping.rowOf(group, start)
    const write = (result: ResultRow | undefined, key: string | null, values: readonly Value[]): void =>
      emit(result, { ...about, key, headers: headers.withKey(values, result, row), window: undefined })
    const remove = (at: Date | undefined): void => write(undefined, keyAt(at), [...keys, at ?? null])
    if (session !== undefined && !isFinal) for (const obsolete of session.obsolete) remove(timeAt(obsolete))
    const result = compiled.resultOf(row)
    if (result !== undefined) {
      const own = partitionKey?.(row)
      return own === undefined
        ? write(result, keyAt(start), row.computed ?? [])
        : write(result, recordKeyOf(own), [own])
    }
    if (before === undefined || isFinal) return
    // For merged sessions, `before` is their combination, which does not tell whether one of them has been written.
    const earlier = hasSessions ? [] : (unpack(parseState(before)) as Group)
    if (earlier.at(-1) !== having || compiled.resultOf(grouping.rowOf(earlier, start)) !== undefined) remove(start)
  })
}

/** The groups of a query over stored records. All records are known at its end, so no window closes before that. */
import { keyOf } from '../../sql/comparison.ts'
import type { Row } from '../../sql/rows.ts'
import type { WindowBounds } from '../streams/core/graph.ts'
import { windowGrid } from '../streams/core/window-grid.ts'
import { firstIndex } from './first-index.ts'
import { type Group, type Grouping, type GroupInput, timeOfInput } from './grouping.ts'

interface Session extends WindowBounds {
  readonly group: Group
}

const totalKey = keyOf([])

/** Collects rows into groups. */
export class Groups {
  readonly #grouping: Grouping
  readonly #grid: ReturnType<typeof windowGrid> | undefined
  /** The groups, keyed by the start of their window, if any, followed by their keys. */
  readonly #groups = new Map<string, Group>()
  /** The sessions of each key, in order of time. */
  readonly #sessions = new Map<string, Session[]>()

  constructor(grouping: Grouping) {
    const { windows } = grouping
    this.#grouping = grouping
    this.#grid = windows === undefined || 'gapMs' in windows ? undefined : windowGrid(windows)
    // A query without grouping keys has one group, even without rows.
    if (grouping.isTotal) this.#group(totalKey)
  }

  add(row: Row): void {
    const grouping = this.#grouping
    const input = grouping.inputOf(row)
    const key = grouping.isTotal ? totalKey : keyOf(grouping.keysOf(input))
    if (grouping.windows === undefined) grouping.add(this.#group(key), input)
    else if ('gapMs' in grouping.windows) this.#addToSession(key, input, grouping.windows.gapMs)
    else
      for (const { start } of this.#grid?.at(timeOfInput(input)) ?? [])
        grouping.add(this.#group(`${start}${key}`), input)
  }

  #group(name: string): Group {
    let group = this.#groups.get(name)
    if (group === undefined) this.#groups.set(name, (group = this.#grouping.start()))
    return group
  }

  #addToSession(key: string, input: GroupInput, gapMs: number): void {
    const time = timeOfInput(input)
    const sessions = this.#sessions.get(key) ?? []
    this.#sessions.set(key, sessions)
    const from = firstIndex(sessions, ({ end }) => end >= time)
    const touched = sessions.slice(
      from,
      firstIndex(sessions, ({ start }) => start > time + gapMs),
    )
    const group = touched[0]?.group ?? this.#grouping.start()
    for (const other of touched.slice(1)) this.#grouping.merge(group, other.group)
    this.#grouping.add(group, input)
    const [start, end] = [
      Math.min(time, touched[0]?.start ?? time),
      Math.max(time + gapMs, touched.at(-1)?.end ?? time),
    ]
    sessions.splice(from, touched.length, { start, end, group })
  }

  /** Yields all groups as rows for the grouping's `resultScope`. */
  *rows(): Generator<Row> {
    for (const [name, group] of this.#groups)
      yield this.#grouping.rowOf(group, this.#grid && new Date(parseFloat(name)))
    for (const sessions of this.#sessions.values())
      for (const { group, start } of sessions) yield this.#grouping.rowOf(group, new Date(start))
  }
}

/** Runs a `--follow` query on the stream operators, as one task whose state is in memory. */
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { type Query, SqlError } from '../../../sql/syntax.ts'
import { RecordError } from '../../streams/core/failures.ts'
import type { Aggregation, Step } from '../../streams/core/graph.ts'
import { MemoryState } from '../../streams/core/memory-state.ts'
import { SubtopologyTask } from '../../streams/core/task.ts'
import { defaultIdleMs } from '../../streams/core/task-time.ts'
import type { Subtopology, Task } from '../../streams/core/types.ts'
import { WarningLog } from '../../streams/core/warnings.ts'
import { planOf } from '../../streams/plan.ts'
import { CompiledQuery, type ResultRow } from '../compiled-query.ts'
import type { Group, Grouping, GroupInput } from '../grouping.ts'
import type { Side } from '../join-condition.ts'
import { JoinedRecords } from '../joined-records.ts'
import { Results } from '../results.ts'
import { inSqlTerms, QuerySteps } from './query-steps.ts'
import { checkContinuous } from './statement-rules.ts'
import { unpack } from './stored-values.ts'

const settings = { defaultGraceMs: 5000, isPartitioned: false }
/** The task's only input, which carries all partitions of all topics. */
const topic = 'input'
const placeholder = Buffer.alloc(0)

/** Dependencies of a continuous query. */
export interface FollowDeps {
  readonly onWarning: (text: string) => void
  /** Called for each row. It throws to stop the query. */
  readonly checkMemory: () => void
}

/** The state of one continuous query. */
export class FollowRun {
  readonly compiled: CompiledQuery
  readonly #deps: FollowDeps
  readonly #results: Results
  readonly #task: Task
  readonly #warnings = new WarningLog()
  /** The rows for joins that do not depend on time. Unlike the tables of a program, they are found by any field. */
  readonly #lookups = new Map<Side, JoinedRecords>()
  /**
   * The operators store only the numbers of groups, because serializing a percentile for each row would be too slow.
   */
  readonly #groups = new Map<unknown, Group>()
  readonly #changed = new Set<Group>()
  /** The record that the task is processing. */
  #current: { readonly side: Side; readonly record: SqlRecord } | undefined
  /** The highest time of the stored records, or undefined once all of them have been added. */
  #storedTime: number | undefined = 0

  /** Compiles a query. Throws SqlError. */
  constructor(query: Query, nowMs: number, deps: FollowDeps) {
    checkContinuous(query)
    if (query.source.isTable)
      throw new SqlError(
        'A query with --follow cannot select from a table. Omit "table" to see each change, or maintain the result with "create table" in a .sql file.',
        query.source,
      )
    this.#deps = deps
    this.compiled = new CompiledQuery(query, nowMs, deps.onWarning)
    this.#results = new Results(this.compiled)
    const { joins, grouping } = this.compiled
    for (const join of joins) {
      if (join.source.isTable || join.withinMs === undefined) this.#lookups.set(join.side, new JoinedRecords(join))
      if (!join.source.isTable && join.withinMs === undefined)
        deps.onWarning(
          `each record is joined only with the records of "${join.source.topic}" that have arrived before it. To wait for later ones, add "within 1h" to the join.`,
        )
    }
    const steps = new QuerySteps(this.compiled, settings)
    const rows = steps.rows(this.#records(steps))
    if (grouping === undefined) steps.process(rows, 'select', (row) => this.#addResult(row as Row))
    else this.#aggregate(steps, rows, grouping)
    const plan = planOf({ name: 'sql', steps: steps.all, errorTopic: undefined, idleAfterMs: defaultIdleMs }, () => 1)
    this.#task = new SubtopologyTask(plan, plan.parts[0] as Subtopology, 0, new MemoryState(), [])
  }

  #records(steps: QuerySteps): Step {
    const input = steps.add({
      kind: 'stream',
      name: topic,
      from: [],
      topic,
      value: { decode: () => null },
      time: undefined,
    })
    const recordsOf = (side: Side): Step =>
      steps.process(input, 'from', (_, about, emit) => {
        if (this.#current?.side !== side) return
        const { record } = this.#current
        const located = {
          ...about,
          topic: record.topic,
          partition: record.partition,
          offset: record.offset,
          time: Math.max(0, record.time),
        }
        emit(record, located)
      })
    return this.compiled.joins.reduce((earlier, join) => {
      const lookup = this.#lookups.get(join.side)
      if (lookup === undefined) return steps.joinWithin(earlier, recordsOf(join.side), join, join.withinMs ?? 0)
      return steps.matched(earlier, 'on', (records, about, emit) => {
        for (const other of lookup.matches(records)) emit([...records, other], about)
      })
    }, recordsOf(0))
  }

  #aggregate(steps: QuerySteps, rows: Step, grouping: Grouping): void {
    const groups = this.#groups
    const remove = (id: unknown): Group => {
      const group = groups.get(id) as Group
      groups.delete(id)
      return group
    }
    let lastId = 0
    const aggregation: Aggregation = {
      start: () => {
        groups.set(++lastId, grouping.start())
        return lastId
      },
      add: (id, input) => {
        this.#deps.checkMemory()
        const group = groups.get(id)
        // The window has been printed while the input was quiet, and the operator reports the record.
        if (group === undefined) return id
        grouping.add(group, unpack(input) as GroupInput)
        if (grouping.windows === undefined) this.#changed.add(group)
        return id
      },
      merge: (id, other) => {
        grouping.merge(groups.get(id) as Group, remove(other))
        return id
      },
    }
    const table = steps.groups(rows, grouping, aggregation)
    if (grouping.windows === undefined) return
    steps.process(steps.final(table), 'select', (id, { window }) =>
      this.#addResult(grouping.rowOf(remove(id), window && new Date(window.start))),
    )
  }

  #addResult(row: Row): void {
    this.#deps.checkMemory()
    this.#results.add(row)
  }

  /** Whether the query has reached its limit. */
  get isDone(): boolean {
    return this.#results.isFull
  }

  /** Adds a record. Stored records do not advance stream time, because partitions are not read in order of time. */
  add(side: Side, given: SqlRecord): void {
    const record = this.compiled.admit(side, given)
    if (record === undefined) return
    if (this.#lookups.has(side)) return this.#lookups.get(side)?.add(record)
    this.#current = { side, record }
    if (this.#storedTime !== undefined) this.#storedTime = Math.max(this.#storedTime, record.time)
    this.#feed(this.#storedTime === undefined ? record.time : 0)
    this.#current = undefined
  }

  /** Declares that all stored records have been added, so that windows can close. */
  caughtUp(): void {
    this.#feed(this.#storedTime ?? 0)
    this.#storedTime = undefined
  }

  /** Declares how long no record has arrived. */
  quiet(quietMs: number): void {
    this.#task.quiet(() => quietMs)
    this.#process()
  }

  /** Whether the records of one side count as input, and therefore end a quiet period. */
  advancesTime(side: Side): boolean {
    return !this.#lookups.has(side)
  }

  #feed(timestamp: number): void {
    const records = [{ offset: 0, timestamp, key: null, value: placeholder, headers: [] }]
    this.#task.add({ topic, records, count: 1, nextOffset: 1, endOffset: 1 })
    this.#process()
  }

  #process(): void {
    try {
      while (!this.#task.process());
    } catch (error) {
      throw error instanceof RecordError ? error.cause : error
    }
  }

  /** Returns the new rows and the changed groups, and reports the warnings that are due at a monotonic time. */
  take(now: number): readonly ResultRow[] {
    this.#warnings.add(this.#task.take().warnings)
    for (const warning of this.#warnings.due(now)) this.#deps.onWarning(inSqlTerms(warning))
    const { grouping } = this.compiled
    if (grouping !== undefined) for (const group of this.#changed) this.#addResult(grouping.rowOf(group, undefined))
    this.#changed.clear()
    return this.#results.take()
  }
}

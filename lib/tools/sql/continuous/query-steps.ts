/** Translates the clauses of a query to the steps of a stream program. Persistent queries and `--follow` share them. */
import { crc32c } from '../../../common/crc32c.ts'
import { keyOf } from '../../../sql/comparison.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { meaningOf } from '../../../sql/syntax.ts'
import type { About, Aggregation, Step, StepOf } from '../../streams/core/graph.ts'
import { stateCodec } from '../../streams/core/state-format.ts'
import type { CompiledQuery } from '../compiled-query.ts'
import type { Grouping } from '../grouping.ts'
import type { CompiledJoin, Side } from '../join-condition.ts'
import { pack, packRecord, unpackRecord } from './stored-values.ts'

/** The settings in which persistent queries and `--follow` differ. */
export interface StepSettings {
  readonly defaultGraceMs: number
  /** Whether several tasks run the query, so that records must be repartitioned when their key changes. */
  readonly isPartitioned: boolean
}

/** The headers of output records. Input headers are not copied, because they may name the schema of the input. */
export const noHeaders: About['headers'] = []

/** Builds the steps of one query. Each method returns the last step that it has added. */
export class QuerySteps {
  readonly all: Step[] = []
  readonly compiled: CompiledQuery
  readonly #isPartitioned: boolean
  readonly #graceMs: number

  constructor(compiled: CompiledQuery, { defaultGraceMs, isPartitioned }: StepSettings) {
    this.compiled = compiled
    this.#isPartitioned = isPartitioned
    this.#graceMs = compiled.query.graceMs ?? defaultGraceMs
  }

  add(step: Step): Step {
    this.all.push(step)
    return step
  }

  /** Adds a stateless step, which `samsa stream describe` shows as `label`. */
  process(from: Step, label: string, apply: StepOf<'process'>['apply']): Step {
    return this.add({ kind: 'process', name: from.name, from: [from], label, apply })
  }

  /** Sends records to the task of their key. */
  repartitioned(from: Step, name: string): Step {
    if (!this.#isPartitioned) return from
    return this.add({ kind: 'keyBy', name, from: [from], key: (_, { key }) => key, value: stateCodec })
  }

  /** Packs the records of one side of a join, and partitions them by their join key. */
  #byJoinKey(from: Step, join: CompiledJoin, side: Side): Step {
    const keyed = this.process(from, 'on', (value, about, emit) => {
      const record = value as SqlRecord
      const key = join.keyOf(side, record)
      if (key !== null || side === 0) emit(packRecord(record), { ...about, key, headers: noHeaders })
    })
    return this.repartitioned(keyed, side === 0 ? 'left' : 'right')
  }

  /** Joins two streams of records into pairs. */
  joinWithin(left: Step, right: Step, join: CompiledJoin, withinMs: number): Step {
    return this.add({
      kind: 'joinWithin',
      name: 'join',
      from: [this.#byJoinKey(left, join, 0), this.#byJoinKey(right, join, 1)],
      signature: this.signature([join.left, join.right].map(meaningOf).join()),
      // `rows` removes the unmatched records of an inner join, for which SQL needs no warning.
      isLeft: true,
      withinMs: Math.max(1, withinMs),
      graceMs: this.#graceMs,
      lateTopic: undefined,
      matches: (record, other) => join.matches(unpackRecord(record), unpackRecord(other)),
      merge: (record, other) => [unpackRecord(record), other === undefined ? null : unpackRecord(other)],
    })
  }

  /** Turns records, or the pairs of a join, into filtered rows. A row has the time of its first record. */
  rows(from: Step): Step {
    const { compiled } = this
    return this.process(from, 'where', (value, about, emit) => {
      const records = (compiled.join === undefined ? [value] : value) as readonly [SqlRecord, ...Row['records']]
      if (records[1] === null && compiled.join?.isLeft !== true) return
      const { time } = records[0]
      compiled.expand(records, (row) => emit(row, time === about.time ? about : { ...about, time }))
    })
  }

  /** Aggregates rows. `aggregation` receives each row as a packed `GroupInput`. */
  groups(rows: Step, grouping: Grouping, aggregation: Aggregation): Step {
    const keyed = this.process(rows, 'group by', (row, about, emit) => {
      const input = grouping.inputOf(row as Row)
      emit(pack(input), { ...about, key: keyOf(grouping.keysOf(input)), headers: noHeaders })
    })
    const { windows } = grouping
    const from = [this.repartitioned(keyed, 'groups')]
    const step = {
      name: 'groups',
      from,
      signature: this.signature(grouping.meaning),
      operator: 'aggregate',
      aggregation,
    } as const
    if (windows === undefined) return this.add({ ...step, kind: 'aggregate' })
    return this.add({ ...step, kind: 'window', windows, graceMs: this.#graceMs, lateTopic: undefined })
  }

  /** Emits each window of `groups` once, when it closes. */
  final(groups: Step): Step {
    return this.add({ kind: 'final', name: groups.name, from: [groups] })
  }

  /** Returns a checksum of a state's meaning and of the query's sources. A change of either requires a reset. */
  signature(meaning: string): string {
    const { source, join, unnests } = this.compiled.query
    const sources = [source, join?.source ?? []].flat().map(({ topic, time }) => [topic, time && meaningOf(time)])
    const bytes = Buffer.from(JSON.stringify([meaning, sources, unnests.map(({ of }) => meaningOf(of))]))
    return crc32c(bytes).toString(36)
  }
}

/** Removes the remedies that only the TypeScript API offers from a message of the stream operators. */
export function inSqlTerms(message: string): string {
  return message
    .replace(/^To continue after such errors.*\n?/, '')
    .replace('Rename the operator', 'Restore the query')
    .replace(
      /\)\. To (include|wait for|keep older) .*/,
      '). To wait longer for such records, add a clause such as "grace 10m" to the query.',
    )
}

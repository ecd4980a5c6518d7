/** Translates the clauses of a query to the steps of a stream program. Persistent queries and `--follow` share them. */
import { crc32c } from '../../../common/crc32c.ts'
import { keyOf } from '../../../sql/comparison.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { meaningOf, sourcesOf } from '../../../sql/syntax.ts'
import type { About, Aggregation, Step, StepOf } from '../../streams/core/graph.ts'
import { stateCodec } from '../../streams/core/state-format.ts'
import type { CompiledQuery } from '../compiled-query.ts'
import type { Grouping } from '../grouping.ts'
import { type CompiledJoin, joinKeyOf } from '../join-condition.ts'
import { pack, packRecord, packRecords, unpackRecord, unpackRecords } from './stored-values.ts'
import { ExpressionTypes, noHeaders } from './expression-types.ts'
import type { Value } from '../../../values/value.ts'

/** The settings in which persistent queries and `--follow` differ. */
export interface StepSettings {
  readonly defaultGraceMs: number
  /** Whether several tasks run the query, so that records must be repartitioned when their key changes. */
  readonly isPartitioned: boolean
}

/** Builds the steps of one query. Each method returns the last step that it has added. */
export class QuerySteps {
  readonly all: Step[] = []
  readonly compiled: CompiledQuery
  readonly types: ExpressionTypes
  readonly #isPartitioned: boolean
  readonly #graceMs: number

  constructor(compiled: CompiledQuery, { defaultGraceMs, isPartitioned }: StepSettings) {
    this.compiled = compiled
    this.types = new ExpressionTypes(compiled.query)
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

  /**
   * Adds a step for a record with its joined records, at the time of the first record. All joins keep their unmatched
   * records, for which SQL needs no warning, and this step removes them after an inner join.
   */
  matched(
    from: Step,
    label: string,
    apply: <A extends About>(records: Row['records'], about: A, emit: (value: unknown, about: A) => void) => void,
  ): Step {
    return this.process(from, label, (value, about, emit) => {
      const records = (Array.isArray(value) ? value : [value]) as Row['records']
      if (records.at(-1) === null && this.compiled.joins[records.length - 2]?.isLeft !== true) return
      const { time } = records[0] as SqlRecord
      apply(records, time === about.time ? about : { ...about, time }, emit)
    })
  }

  /** Packs the earlier records of a join, and partitions them by the key of their side of its condition. */
  leftSide(from: Step, join: CompiledJoin, keyFor: (value: Value) => string | null): Step {
    const keyed = this.matched(from, 'on', (records, about, emit) =>
      emit(packRecords(records), { ...about, key: keyFor(join.leftValue(records)), headers: noHeaders }),
    )
    return this.repartitioned(keyed, nameIn(join, 'left'))
  }

  /** Joins the earlier records with a stream. */
  joinWithin(left: Step, right: Step, join: CompiledJoin, withinMs: number): Step {
    const earlier = this.leftSide(left, join, joinKeyOf)
    const keyed = this.process(right, 'on', (record, about, emit) => {
      const key = joinKeyOf(join.rightValue(record as SqlRecord))
      if (key !== null) emit(packRecord(record as SqlRecord), { ...about, key, headers: noHeaders })
    })
    return this.add({
      kind: 'joinWithin',
      name: nameIn(join, 'join'),
      from: [earlier, this.repartitioned(keyed, nameIn(join, 'right'))],
      signature: this.signature([join.left, join.right].map(meaningOf).join()),
      isLeft: true,
      withinMs: Math.max(1, withinMs),
      graceMs: this.#graceMs,
      lateTopic: undefined,
      matches: (records, other) => join.matches(unpackRecords(records), unpackRecord(other)),
      merge: (records, other) => [...unpackRecords(records), other === undefined ? null : unpackRecord(other)],
    })
  }

  /** Turns records, with their joined records, into filtered rows. */
  rows(from: Step): Step {
    return this.matched(from, 'where', (records, about, emit) =>
      this.compiled.expand(records, (row) => emit(row, about)),
    )
  }

  /** Aggregates rows. `aggregation` receives each row as a packed `GroupInput`. */
  groups(rows: Step, grouping: Grouping, aggregation: Aggregation): Step {
    const keyed = this.process(rows, 'group by', (row, about, emit) => {
      const input = grouping.inputOf(row as Row)
      const headers = this.#isPartitioned ? this.types.headersFor(row as Row) : noHeaders
      emit(pack(input), { ...about, key: keyOf(grouping.keysOf(input)), headers })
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
    const { unnests } = this.compiled.query
    const sources = sourcesOf(this.compiled.query).map(({ topic, time }) => [topic, time && meaningOf(time)])
    const bytes = Buffer.from(JSON.stringify([meaning, sources, unnests.map(({ of }) => meaningOf(of))]))
    return crc32c(bytes).toString(36)
  }
}

/** Returns the name of a join's store or topic. The first join has no number. */
export function nameIn({ side }: CompiledJoin, name: string): string {
  return side === 1 ? name : `${name}${side}`
}

/** Removes the remedies that only the TypeScript API offers from a message of the stream operators. */
export function inSqlTerms(message: string): string {
  return message
    .replace(/^To continue after such errors.*\n?/, '')
    .replace(', or with the option "acceptInputs"', '')
    .replace('Rename the operator', 'Restore the query')
    .replace(
      /\)\. To (include|wait for|keep older) .*/,
      '). To wait longer for such records, add a clause such as "grace 10m" to the query.',
    )
}

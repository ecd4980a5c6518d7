/** Compiles the statements of a `.sql` file to stream programs. */
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { parseStatements } from '../../../sql/parser.ts'
import { type Row, type SqlRecord, storedKeyOf } from '../../../sql/rows.ts'
import type { Source, Statement } from '../../../sql/syntax.ts'
import { jsonText, type Value } from '../../../sql/values.ts'
import { defaultGraceMs, type Step, type StepOf } from '../../streams/core/graph.ts'
import type { InputRecord } from '../../streams/core/types.ts'
import { CompiledQuery } from '../compiled-query.ts'
import type { Side } from '../join-condition.ts'
import { groupOutput, recordKeyOf } from './group-output.ts'
import { noHeaders, QuerySteps } from './query-steps.ts'
import { checkStatement } from './statement-rules.ts'
import { joinTable } from './table-join.ts'

/** The result of a source's codec: the whole record, decoded with its schemas. */
export interface SourceValue {
  readonly record: InputRecord
  /** The record with the time of `time by`. It is kept, so that the value is parsed only once. */
  timed?: SqlRecord | undefined
}

/** Dependencies of persistent queries. */
export interface PersistentDeps {
  /** Returns the codec that decodes a topic's records to `SourceValue`. */
  readonly codecOf: (topic: string) => StepOf<'stream'>['value']
  readonly onWarning: (text: string, query: string) => void
}

/** A statement and the steps of its program. */
export interface PersistentQuery {
  readonly statement: Statement
  readonly steps: readonly Step[]
}

const settings = { defaultGraceMs, isPartitioned: true }
/** The numbers of records after which a query reports the fields that have had no value. */
const fieldChecks = new Set([10, 1000])

const outputCodec = {
  encode: (row: unknown): Buffer => Buffer.from(jsonText(row as Value)),
  decode: (bytes: Buffer): unknown => JSON.parse(bytes.toString()),
}

/** Compiles all statements. Throws SqlError. */
export function compileStatements(text: string, { codecOf, onWarning }: PersistentDeps): readonly PersistentQuery[] {
  return parseStatements(text).map((statement, _, all) => {
    const { query, topic } = statement
    const compiled = new CompiledQuery(query, NaN, (warning) => onWarning(warning, topic))
    const partitionKey = query.partitionBy && compiled.compileOverResult(query.partitionBy)
    checkStatement(statement, compiled, all)
    const steps = new QuerySteps(compiled, settings)
    const { join, grouping } = compiled
    const first = source(steps, query.source, 0, codecOf)
    const second = join && source(steps, join.source, 1, codecOf)
    let records = first
    if (join !== undefined && second !== undefined)
      records = join.source.isTable
        ? joinTable(steps, first, second, join, topic)
        : steps.joinWithin(first, second, join, join.withinMs ?? 0)
    const rows = steps.rows(records)
    const keyOf = (row: Row): string | null => {
      if (partitionKey === undefined) return storedKeyOf(row.records[0] as SqlRecord)
      const key = partitionKey(row)
      return key === null ? null : recordKeyOf(key)
    }
    const results =
      grouping === undefined
        ? steps.process(rows, 'select', (row, about, emit) =>
            emit(compiled.resultOf(row as Row), { ...about, key: keyOf(row as Row), headers: noHeaders }),
          )
        : groupOutput(steps, rows, grouping, partitionKey)
    steps.add({ kind: 'to', name: topic, from: [results], topic, value: outputCodec })
    return { statement, steps: steps.all }
  })
}

/** Adds the steps that read a topic as records. As in a query over stored records, a tombstone is a record too. */
function source(steps: QuerySteps, { topic, time }: Source, side: Side, codecOf: PersistentDeps['codecOf']): Step {
  const { compiled } = steps
  const timeOf = (given: unknown): number => {
    const value = given as SourceValue
    value.timed = compiled.admit(side, new FetchedRecord({ topic, partition: -1 }, value.record))
    return value.timed?.time ?? 0
  }
  const input =
    steps.all.find((step) => step.kind === 'stream' && step.topic === topic) ??
    steps.add({
      kind: 'stream',
      name: topic,
      from: [],
      topic,
      value: codecOf(topic),
      time: time && timeOf,
      keepsTombstones: true,
    })
  let count = 0
  return steps.process(input, 'from', (value, about, emit) => {
    const { record, timed } = value as SourceValue
    const admitted =
      time === undefined
        ? compiled.admit(side, new FetchedRecord(about, record))
        : timed && { ...timed, partition: about.partition }
    if (admitted !== undefined) emit(admitted, about)
    const missing = side === 0 && fieldChecks.has(++count) ? compiled.missingFields : undefined
    if (missing !== undefined) compiled.observations.onWarning?.(missing)
  })
}

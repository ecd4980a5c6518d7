/** Compiles the statements of a `.sql` file to stream programs. */
import { defaultGraceMs, type Graph, type Step, type StepOf } from '../../streams/core/graph.ts'
import { movedHeader } from '../../../values/headers.ts'
import type { InputRecord } from '../../streams/core/types.ts'
import type { Side } from '../join-condition.ts'
import { type Compute, type Row, type SqlRecord, storedKeyOf } from '../../../sql/rows.ts'
import type { Source, Statement } from '../../../sql/syntax.ts'
import { parseStatements } from '../../../sql/parser.ts'
import { CompiledQuery } from '../compiled-query.ts'
import { checkStatement } from './statement-rules.ts'
import { QuerySteps } from './query-steps.ts'
import { outputCodec, OutputHeaders, recordKeyOf } from './output-records.ts'
import { aggregateOver, lagBehind, publishesTime, timedSources, writerOf } from './dataflow.ts'
import { defaultIdleMs } from '../../streams/core/task-time.ts'
import { changingTable } from './changing-table.ts'
import { joinTable } from './table-join.ts'
import { groupOutput } from './group-output.ts'
import { deletionCheck, keepsTombstones, lossyStreamBefore, lossyStreamText } from './derived-tables.ts'
import { unavailableRemedy } from '../../../sql/warnings.ts'
import { SkipError } from '../../streams/core/failures.ts'
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { isContainer, jsonOrText } from '../../../values/value.ts'

/** The result of a source's codec: the whole record, decoded with its schemas. */
export interface SourceValue {
  readonly record: InputRecord
  /** The record with the time of `time by`. It is kept, so that the value is parsed only once. */
  timed?: SqlRecord | undefined
}

/** Dependencies of persistent queries. */
export interface PersistentDeps {
  /** Returns the codec that decodes a topic's records to `SourceValue`. */
  readonly codecOf: (topic: string, statement: Statement) => StepOf<'stream'>['value']
  readonly onWarning: (text: string, query: string) => void
}

/** A statement and its program. */
export interface PersistentQuery {
  readonly statement: Statement
  readonly graph: Graph
}

/** A statement in its file. */
interface Placement extends PersistentDeps {
  readonly statement: Statement
  readonly all: readonly Statement[]
  readonly earlier: readonly PersistentQuery[]
}

const settings = { defaultGraceMs, isPartitioned: true }
/** The numbers of records after which a query reports the fields that have had no value. */
const fieldChecks = new Set([10, 1000])

/** Compiles all statements. Throws SqlError. */
export function compileStatements(text: string, deps: PersistentDeps): readonly PersistentQuery[] {
  const all = parseStatements(text)
  const checked = all.map((statement) => {
    const { query, topic } = statement
    const compiled = new CompiledQuery(query, NaN, (warning) => deps.onWarning(warning, topic))
    const partitionKey = query.partitionBy && compiled.compileOverResult(query.partitionBy)
    checkStatement(statement, compiled, all)
    compiled.observations.onUnavailable = skipUnavailable
    return { statement, steps: new QuerySteps(compiled, settings), partitionKey }
  })
  const earlier: PersistentQuery[] = []
  for (const { statement, steps, partitionKey } of checked) {
    const { topic } = statement
    const from = [results(steps, partitionKey, { ...deps, statement, all, earlier })]
    steps.add({ kind: 'to', name: topic, from, topic, value: outputCodec })
    const unrelated = timedSources(statement, all).find((source) => {
      const writer = writerOf(source, all)
      return writer !== undefined && lagBehind(source, writer) === undefined
    })
    if (unrelated !== undefined)
      deps.onWarning(
        `"time by" is not the time of "${unrelated.topic}", so records of a backlog can be late. Move it to the statement that reads the input.`,
        topic,
      )
    const stream = lossyStreamBefore(statement, all)
    if (stream !== undefined) deps.onWarning(lossyStreamText(stream, statement), topic)
    // Without the writer's time, a pause between its windows would look like quiet input.
    const time = {
      idleAfterMs: defaultIdleMs,
      isStrict: unrelated !== undefined,
      publishesTime: publishesTime(statement, all),
    }
    earlier.push({ statement, graph: { name: topic, steps: steps.all, errorTopic: undefined, ...time } })
  }
  return earlier
}

/** A later record with the value, such as a row of a snapshot, corrects a table, so stopping would help nobody. */
function skipUnavailable(field: string): never {
  const remedy = `The result is outdated until its row arrives with that value. ${unavailableRemedy}`
  throw new SkipError({ summary: `skipped because "${field}" is unavailable`, remedy })
}

/** Adds the steps that emit result rows, or undefined to delete a row. */
function results(steps: QuerySteps, partitionKey: Compute | undefined, placement: Placement): Step {
  const { compiled } = steps
  const { query, joins, grouping } = compiled
  let records = source(steps, query.source, 0, placement)
  if (query.source.isTable) return changingTable(steps, records)
  for (const join of joins) {
    const others = source(steps, join.source, join.side, placement)
    records = join.source.isTable
      ? joinTable(steps, records, others, join, placement.statement.topic)
      : steps.joinWithin(records, others, join, join.withinMs ?? 0)
  }
  const rows = steps.rows(records)
  if (grouping !== undefined) return groupOutput(steps, rows, grouping, partitionKey)
  const headers = new OutputHeaders(compiled)
  const passesTombstones = keepsTombstones(query)
  return steps.process(rows, 'select', (given, about, emit) => {
    const row = given as Row
    const record = row.records[0] as SqlRecord
    if (partitionKey === undefined) {
      const key = storedKeyOf(record)
      const result = passesTombstones && record.value === null && key !== null ? undefined : compiled.resultOf(row)
      const own = headers.withCopiedKey(result, row)
      // Without the mark, a sink would delete a row that another partition has already delivered.
      const isMoved = record.value === null && movedHeader in record.headers
      return emit(result, { ...about, key, headers: isMoved ? [...own, [movedHeader, '']] : own })
    }
    const [key, result] = [partitionKey(row), compiled.resultOf(row)]
    emit(result, {
      ...about,
      key: key === null ? null : recordKeyOf(key),
      headers: headers.withKey([key], result, row),
    })
  })
}

function input(steps: QuerySteps, read: Source, side: Side, { statement, all, earlier, codecOf }: Placement): Step {
  const { topic, time, isTable } = read
  const timeOf = (given: unknown): number => {
    const value = given as SourceValue
    value.timed = steps.compiled.admit(side, new FetchedRecord({ topic, partition: -1 }, value.record))
    return value.timed?.time ?? 0
  }
  const writer = earlier.find(({ graph }) => graph.name === topic)
  const lagMs = writer && timedSources(statement, all).includes(read) ? lagBehind(read, writer.statement) : undefined
  return steps.add({
    kind: 'stream',
    name: topic,
    from: [],
    topic,
    value: codecOf(topic, statement),
    time: time && timeOf,
    keepsTombstones: true,
    skipsFutureTimes: true,
    isTable,
    upstream: writer && { graph: writer.graph, lagMs },
  })
}

/** Adds the steps that read a topic as records. As in a query over stored records, a tombstone is a record too. */
function source(steps: QuerySteps, read: Source, side: Side, placement: Placement): Step {
  const { compiled } = steps
  const { topic, time } = read
  const from =
    steps.all.find((step) => step.kind === 'stream' && step.topic === topic) ?? input(steps, read, side, placement)
  const watchChanges = changeWatcher(read, placement)
  const checkDeletion =
    side === 0 ? deletionCheck(placement.statement, placement.all, compiled.observations) : undefined
  let count = 0
  return steps.process(from, 'from', (value, about, emit) => {
    const { record, timed } = value as SourceValue
    const fetched = new FetchedRecord(about, record)
    const admitted =
      time === undefined ? compiled.admit(side, fetched) : timed && { ...timed, partition: about.partition }
    if (record.value === null && record.key !== null) checkDeletion?.()
    if (admitted !== undefined) emit(admitted, about)
    if (count++ === 0 || record.value === null) watchChanges(fetched)
    const missing = side === 0 && fieldChecks.has(count) ? compiled.missingFields : undefined
    if (missing !== undefined) compiled.observations.onWarning?.(missing)
  })
}

/** Returns a function that warns once if an aggregate counts the changes of a table as if they were rows. */
function changeWatcher(read: Source, { statement, all, onWarning }: Placement): (record: SqlRecord) => void {
  const writer = writerOf(read, all)
  const isTable = writer?.kind === 'table' && writer.query.emit !== 'final'
  let aggregate = writer === undefined || isTable ? aggregateOver(read, statement, all) : undefined
  return (record) => {
    if (aggregate === undefined || !(isTable || looksLikeChange(record))) return
    onWarning(
      `"${read.topic}" looks like a table, so "${aggregate.topic}" counts every change, including updates and deletes. To aggregate its current rows, write "from table ${read.topic}".`,
      statement.topic,
    )
    aggregate = undefined
  }
}

/** Whether a record is a tombstone, an event of Debezium, or a row whose key is an object of some of its columns. */
function looksLikeChange({ key, value }: SqlRecord): boolean {
  if (!isContainer(value)) return value === null && key !== null
  const columns = typeof key === 'string' ? jsonOrText(key) : key
  return (
    ('op' in value && 'after' in value) || (isContainer(columns) && Object.keys(columns).every((name) => name in value))
  )
}

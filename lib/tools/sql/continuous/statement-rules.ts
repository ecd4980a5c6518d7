/** Rejects the queries that cannot run indefinitely with bounded state and repeatable results. */
import { topicNameProblem } from '../../../common/topic-names.ts'
import { callsIn, type Query, sourcesOf, type Span, SqlError, type Statement } from '../../../sql/syntax.ts'
import type { CompiledQuery } from '../compiled-query.ts'
import { retractables } from './retractable-aggregates.ts'
import type { CompiledJoin } from '../join-condition.ts'
import { writerOf } from './dataflow.ts'

/** Throws SqlError if a query cannot be continuous. */
export function checkContinuous({ spans }: Query): void {
  if (spans.order !== undefined)
    throw new SqlError('A continuous query cannot use "order by", because its result is never complete.', spans.order)
}

/** Throws SqlError if a statement of a file cannot be a persistent query. */
export function checkStatement(statement: Statement, compiled: CompiledQuery, all: readonly Statement[]): void {
  const { query } = statement
  checkContinuous(query)
  for (const clause of ['limit', 'offset', 'distinct'] as const) {
    const advice = clause === 'distinct' ? 'Use "create table" with "group by".' : 'Apply it when you read the output.'
    if (query.spans[clause] !== undefined)
      throw new SqlError(`A persistent query cannot use "${clause}". ${advice}`, query.spans[clause])
  }
  const now = callsIn(query).find(({ name }) => name === 'now')
  if (now !== undefined)
    throw new SqlError(
      'A persistent query cannot use now(), because a replay would give other results. Use _time.',
      now,
    )
  if (query.source.isTable) checkChangingTable(statement, compiled)
  checkGroups(statement, compiled)
  for (const join of compiled.joins) checkJoin(join, query)
  checkTopics(statement, compiled, all)
}

/** Rejects everything whose result could not be corrected when a row of the table changes. */
function checkChangingTable(statement: Statement, { query, grouping }: CompiledQuery): void {
  const { source, joins, since, unnests } = query
  if (statement.kind === 'stream')
    throw new SqlError('The rows of a table change, so the result needs "create table".', source)
  const unnest = unnests[0]?.of ?? callsIn(query).find(({ name }) => name === 'unnest')
  const window = grouping?.windows && grouping.keyExpressions.at(-1)
  const call = grouping?.calls.find(({ name, isDistinct }) => isDistinct || !Object.hasOwn(retractables, name))
  const unsupported: readonly (readonly [Span | undefined, string, string])[] = [
    [joins[0]?.source, 'a join', 'Join the tables when you query them.'],
    [since, '"since"', 'Compare a column in "where".'],
    [unnest, '"unnest"', 'Apply it when you read the output.'],
    [window, 'a window', "Group by date_trunc('hour', COLUMN)."],
    [
      call,
      `${call?.name}(${call?.isDistinct === true ? 'distinct ' : ''}…)`,
      `Use ${Object.keys(retractables).join(', ')}.`,
    ],
  ]
  for (const [span, construct, advice] of unsupported)
    if (span !== undefined)
      throw new SqlError(
        `A persistent query cannot keep ${construct} correct while the rows of "${source.topic}" change. ${advice}`,
        span,
      )
}

function checkGroups(statement: Statement, { query, grouping }: CompiledQuery): void {
  if (statement.kind === 'table' && grouping === undefined && !query.source.isTable)
    throw new SqlError(
      '"create table" needs "group by", an aggregate or "from table". Use "create stream" for other queries.',
      statement,
    )
  if (statement.kind === 'table' && query.partitionBy !== undefined)
    throw new SqlError(
      'A table cannot use "partition by", because "group by" or its input defines its key.',
      query.spans.partition,
    )
  if (statement.kind === 'stream' && grouping !== undefined && query.emit !== 'final')
    throw new SqlError('Aggregates change, so they need "create table", or a window with "emit final".', statement)
  const call = grouping?.unboundedCall
  if (call !== undefined)
    throw new SqlError(
      `A persistent query cannot use ${call.name}(${call.isDistinct ? 'distinct ' : ''}…), because its state grows with every value.`,
      call,
    )
}

function checkJoin(join: CompiledJoin, query: Query): void {
  const { source, right, withinMs = 0 } = join
  if (!source.isTable && withinMs === 0)
    throw new SqlError(
      'A persistent join needs a limit such as "within 1h" after its condition, or "join table".',
      source,
    )
  const key = right.kind === 'cast' && right.type !== 'date' && right.type !== 'boolean' ? right.of : right
  if (source.isTable && (key.kind !== 'path' || String(key.parts[1]).toLowerCase() !== '_key'))
    throw new SqlError(
      `A persistent query joins a table by its key. Write ${source.name}._key, or ${source.name}._key.FIELD for a key with one field.`,
      right,
    )
  const namesake = sourcesOf(query).find(({ topic }) => topic === source.topic) ?? source
  if (source.isTable !== namesake.isTable)
    throw new SqlError('A persistent query cannot read a topic both as a stream and as a table.', source)
  const time = source.time ?? namesake.time
  if (namesake !== source && time !== undefined)
    throw new SqlError(
      'A persistent join of a topic with itself cannot use "time by". Set the time in an earlier statement.',
      time,
    )
}

function checkTopics(statement: Statement, { query, grouping }: CompiledQuery, all: readonly Statement[]): void {
  // The longest name that is derived from the statement must be valid too.
  const problem = topicNameProblem(statement.topic) ?? topicNameProblem(`${statement.topic}-groups-repartition`)
  if (problem !== undefined) throw new SqlError(problem, statement)
  if (all.find(({ topic }) => topic === statement.topic) !== statement)
    throw new SqlError(`An earlier statement already creates "${statement.topic}".`, statement)
  for (const source of sourcesOf(query)) {
    const writer = writerOf(source, all)
    if (writer === undefined) continue
    if (writer.at >= statement.at)
      throw new SqlError(
        `"${source.topic}" is the output of this statement or a later one. A statement can read only earlier outputs.`,
        source,
      )
    if (writer.kind === 'table' && writer.query.emit !== 'final' && !source.isTable && grouping !== undefined)
      throw new SqlError(
        `An aggregate of the table "${source.topic}" would count every update of a row. Write "from table", or give it "emit final".`,
        source,
      )
  }
}

/**
 * The rules for reading a stream of the same file as a table. That is right only if every statement on the way passes
 * on each change of a row under the row's key. Otherwise, it is right only while no row of the input changes.
 */
import { ownFields } from '../../../sql/paths.ts'
import { callsIn, expressionsIn, type Query, sourcesOf, type Statement } from '../../../sql/syntax.ts'
import { type Observations, reporter } from '../../../sql/warnings.ts'
import { writerOf } from './dataflow.ts'

/** Whether a tombstone stays a tombstone. A query that selects a built-in column such as _key can describe one. */
export function keepsTombstones({ items }: Query): boolean {
  return expressionsIn(items).every(
    (part) =>
      part.kind !== 'isNull' &&
      (part.kind !== 'path' || !part.parts.some((name) => ownFields.has(String(name).toLowerCase()))),
  )
}

/** Returns the construct by which a stream loses changes of its input's rows, if it has one. */
function lossOf({ query }: Statement): string | undefined {
  if (query.joins.length > 0) return 'a join'
  if (query.where !== undefined) return '"where"'
  if (query.partitionBy !== undefined) return '"partition by"'
  if (query.unnests.length > 0 || callsIn(query.items).some(({ name }) => name === 'unnest')) return '"unnest"'
  if (query.source.time !== undefined) return '"time by"'
  return keepsTombstones(query) ? undefined : 'a column that describes tombstones'
}

/** Returns the streams of the file through which the rows of a statement's tables come, nearest first. */
function streamsBefore({ query }: Statement, all: readonly Statement[]): readonly Statement[] {
  const chain = (writer: Statement | undefined): readonly Statement[] =>
    // A final window is written once, whatever happens to its input.
    writer?.kind !== 'stream' || writer.query.emit === 'final'
      ? []
      : [writer, ...chain(writerOf(writer.query.source, all))]
  return sourcesOf(query).flatMap((source) => (source.isTable ? chain(writerOf(source, all)) : []))
}

/** Returns a stream that keeps changes from reaching a table of this statement. */
export function lossyStreamBefore(statement: Statement, all: readonly Statement[]): Statement | undefined {
  return streamsBefore(statement, all).find((stream) => lossOf(stream) !== undefined)
}

function remedyFor({ topic, query }: Statement): string {
  return query.joins.length > 0 || query.partitionBy !== undefined
    ? `Read "${topic}" without "table" if the input has only events. Otherwise, combine the tables when you query them.`
    : `Write "create table ${topic} as select … from table ${query.source.topic}", compact its topic, and reset it.`
}

/** Returns the warning about a stream that `lossyStreamBefore` has found. */
export function lossyStreamText(stream: Statement, reader: Statement): string {
  return `"${reader.topic}" reads the stream "${stream.topic}" as a table, but ${lossOf(stream)} can drop the updates and deletes of "${stream.query.source.topic}". The result is right only if those rows never change. ${remedyFor(stream)}`
}

/** Returns the function that a stream calls for a tombstone, if a table depends on deletes that the stream drops. */
export function deletionCheck(
  stream: Statement,
  all: readonly Statement[],
  observations: Observations,
): (() => void) | undefined {
  const reader = all.find((other) => other.query.source.isTable && streamsBefore(other, all).includes(stream))
  // A query that tests the whole value has decided what a tombstone means.
  const handlesTombstones = expressionsIn([stream.query.where, stream.query.items]).some(
    (part) => part.kind === 'path' && String(part.parts.at(-1)).toLowerCase() === '_value',
  )
  if (reader === undefined || lossOf(stream) === undefined || handlesTombstones) return undefined
  // A filter may never have passed the deleted row, in which case the table is still right.
  const report = reporter(
    observations,
    `{n} delete{|s} did not pass "where", so the table "${reader.topic}" may keep deleted rows. ${remedyFor(stream)}`,
  )
  if (stream.query.where !== undefined) return () => void report(null)
  return () => {
    throw new Error(
      `The record deletes a row, but ${lossOf(stream)} keeps that delete from reaching the table "${reader.topic}". ${remedyFor(stream)}`,
    )
  }
}

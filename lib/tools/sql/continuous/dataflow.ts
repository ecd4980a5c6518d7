/** The relations between the statements of a file. */
import {
  type Call,
  callsIn,
  type Expression,
  meaningOf,
  type Query,
  type Source,
  sourcesOf,
  type Statement,
} from '../../../sql/syntax.ts'
import { windowNames } from '../../../sql/compile.ts'
import { windowsOf } from '../windows.ts'

/** Returns the statement that writes a source's topic, if the file has one. */
export function writerOf({ topic }: Source, all: readonly Statement[]): Statement | undefined {
  return all.find((statement) => statement.topic === topic)
}

function windowOf({ items, groupBy }: Query): Call | undefined {
  return callsIn([items, groupBy]).find(({ name }) => windowNames.includes(name))
}

/** Returns the sources whose time a statement, or a statement downstream of it, needs. */
export function timedSources(statement: Statement, all: readonly Statement[]): readonly Source[] {
  const { query } = statement
  const needsTime = windowOf(query) !== undefined || query.joins.length > 0 || publishesTime(statement, all)
  return needsTime ? sourcesOf(query).filter((source) => !source.isTable || source === query.source) : []
}

/** Whether a later statement follows the time of this one. */
export function publishesTime({ topic }: Statement, all: readonly Statement[]): boolean {
  const reads = (source: Source): boolean => source.topic === topic
  return all.some((other) => sourcesOf(other.query).some(reads) && timedSources(other, all).some(reads))
}

/**
 * Returns how much older a source's event time can be than the time that its writer gave the record. Returns undefined
 * if `time by` selects an unrelated time, about which the writer's progress says nothing.
 */
export function lagBehind({ time, name }: Source, { query }: Statement): number | undefined {
  if (time === undefined) return 0
  const column = fieldOf(time, name)
  const item = query.items.find((candidate) => candidate.name === column)?.of
  const { source, items } = query
  const field =
    item !== undefined ? fieldOf(item, source.name) : items.some(({ of }) => of === undefined) ? column : undefined
  const window = windowOf(query)
  if (window === undefined)
    return field !== undefined && (field === '_time' || field === (source.time && fieldOf(source.time, source.name)))
      ? 0
      : undefined
  const windows = item !== undefined && meaningOf(item) === meaningOf(window) ? windowsOf(window) : undefined
  // A calendar day can have 25 hours.
  return windows && 'sizeMs' in windows ? windows.sizeMs + (windows.zone === undefined ? 0 : 3_600_000) : undefined
}

function fieldOf(expression: Expression, source: string): string | undefined {
  if (expression.kind === 'cast' && expression.type === 'time') return fieldOf(expression.of, source)
  if (expression.kind !== 'path') return undefined
  const { parts } = expression
  return parts.slice(parts.length > 1 && parts[0] === source ? 1 : 0).join('.')
}

/** Returns the first aggregate that counts each record of a source, directly or through other streams of the file. */
export function aggregateOver(source: Source, statement: Statement, all: readonly Statement[]): Statement | undefined {
  if (source.isTable) return undefined
  if (statement.kind === 'table' || statement.query.emit === 'final') return statement
  for (const other of all)
    for (const read of sourcesOf(other.query)) {
      const aggregate =
        read.topic === statement.topic && other.at > statement.at ? aggregateOver(read, other, all) : undefined
      if (aggregate !== undefined) return aggregate
    }
  return undefined
}

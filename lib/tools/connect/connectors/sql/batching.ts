/**
 * Combines changes into multi-row statements that have the same effect as one statement for each change. The changes
 * of one row never overtake each other. Different rows are reordered only in tables where they cannot interact.
 */
import type { SinkRecord } from '../../types.ts'
import type { SqlValue, Statement } from './database.ts'
import { hasSameShape, type InsertMode, type Row, type Table } from './table.ts'

/** The change that one record makes to a table. */
export interface Step {
  readonly record: SinkRecord
  readonly table: Table
  readonly key: readonly SqlValue[]
  /** The row's unique id; see `idOf`. */
  readonly id: string | symbol
  /** The new row including its key columns, or undefined to delete the row. */
  readonly row: Row | undefined
}

/** Returns a value that identifies a row across tables. Without a key, every record is a different row. */
export function idOf(table: Table, key: readonly SqlValue[]): Step['id'] {
  const [only] = key
  if (only === undefined) return Symbol()
  return `${table.name} ${key.length === 1 && typeof only === 'string' ? only : JSON.stringify(key)}`
}

/** Changes of different rows that have the same table and columns. */
interface Group {
  readonly model: Step
  readonly position: number
  readonly steps: Map<Step['id'], Step>
}

/** The number of latest groups that a change may join, which bounds the search. */
const maxOpenGroups = 256

function isAlike({ table, row }: Step, other: Step): boolean {
  return (
    table === other.table &&
    (row === undefined || other.row === undefined ? row === other.row : hasSameShape(row, other.row))
  )
}

/** Yields the statements for the steps. */
export function* statementsOf(steps: readonly Step[], mode: InsertMode): Generator<Statement> {
  const isOrdered = steps.some(({ table, row }) => table.dependsOnOrder(row))
  const groups: Group[] = []
  const latest = new Map<Step['id'], Group>()
  for (const step of steps) {
    const previous = latest.get(step.id)
    // An upsert may replace one with the same columns, and a delete may replace any upsert.
    const mayReplace = !isOrdered && mode === 'upsert'
    if (mayReplace && step.row === undefined) previous?.steps.delete(step.id)
    const earliest = previous === undefined ? 0 : previous.position + (mayReplace ? 0 : 1)
    let position = Math.max(earliest, groups.length - (isOrdered ? 1 : maxOpenGroups))
    while (position < groups.length && !isAlike(groups[position]?.model ?? step, step)) position++
    const group = (groups[position] ??= { model: step, position, steps: new Map() })
    group.steps.set(step.id, step)
    latest.set(step.id, group)
  }
  for (const { model, steps: members } of groups) {
    const all = [...members.values()]
    if (model.row === undefined) yield* model.table.deletions(all.map(({ key }) => key))
    else
      yield* model.table.writes(
        all.map(({ row }) => row as Row),
        mode,
      )
  }
}

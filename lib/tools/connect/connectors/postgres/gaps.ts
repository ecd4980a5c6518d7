/** The ways in which the copies of a table can differ from it. Each warning names the cause and its effect. */
import type { Gap, KnownTable, Ledger } from './ledger.ts'

const gap =
  (kind: Gap['kind'], effect: string) =>
  (name: string, cause: string): Gap => ({ name, kind, text: `${cause}, so copies of ${name} ${effect}` })

/** Rows or their changes were not delivered. */
export const missingRows = gap('missing', 'may lack rows or updates')
/** Rows have left the table without delete events. */
export const removedRows = gap('surplus', 'may keep removed rows')
/** Rows without a key were delivered twice. */
export const duplicateRows = gap('surplus', 'may have duplicate rows')

/** The existing rows have changed in one column without update events. */
export function outdatedColumn(name: string, column: string, cause: string): Gap {
  return gap('missing', `may have outdated values in column ${column}`)(name, cause)
}

/** Returns whether the topic has no rows from a snapshot of this table yet. */
export function isUnread({ snapshot }: KnownTable): boolean {
  return snapshot?.rows === 0 && snapshot.reason !== 'repeated' && snapshot.view === undefined
}

/** Reads a table again from its first row, and warns if consumers cannot recognize the repeated rows. */
export function repeatSnapshot(ledger: Ledger, table: KnownTable, cause: string): void {
  if (table.keys.length === 0 && !isUnread(table))
    ledger.addGap(duplicateRows(table.name ?? '', `${cause}, and the table has no key`))
  ledger.restartSnapshot(table.id, isUnread(table) ? 'added' : 'repeated')
}

/** Queries a table for the values that a change event omits, such as unchanged TOAST values. */
import { currentSnapshot, literal, quote, quoted, readTables, type Table } from './catalog.ts'
import type { Clock } from '../../../../common/deps.ts'
import { delay } from '../../../../io/delay.ts'
import type { PgClient } from '../pg.ts'
import { classifyError } from '../sql/error-kinds.ts'
import type { MissingValues } from './events.ts'
import type { Cell } from './pgoutput.ts'

/** The delay before checking again whether a transaction is visible. */
const waitMs = 2

/**
 * Reads the values as of `transaction` or a later transaction. Returns an empty array if the table's definition has
 * changed since, and undefined if the row has been deleted, which a later change reports.
 */
export async function readMissing(
  client: PgClient,
  table: Pick<Table, 'id' | 'schema' | 'table'>,
  { columns, condition, values }: MissingValues,
  transaction: number,
  clock: Clock,
): Promise<readonly Cell[] | undefined> {
  let name = quoted(table)
  for (;;) {
    const text = `select pg_current_snapshot(), r.tableoid, ${columns.map(quote).join()} from (select) once
      left join ${name} r on ${condition} where ${literal(name)}::regclass = ${table.id}::oid`
    const result = await client.query({ text, values, rowMode: 'array' }).catch((error: unknown) => {
      if (classifyError(error) === 'pause') throw error
    })
    const [snapshot, isThere, ...cells] = (result?.rows[0] ?? []) as readonly Cell[]
    if (typeof snapshot === 'string' && isVisible(transaction, snapshot)) return isThere === null ? undefined : cells
    await awaitVisible(client, transaction, clock)
    if (snapshot !== undefined) continue
    // The name no longer refers to the table, or its columns have changed.
    const [current] = await readTables(client, table.id)
    if (current === undefined || quoted(current) === name) return []
    name = quoted(current)
  }
}

/** Waits until queries can see a streamed transaction. */
export async function awaitVisible(client: PgClient, transaction: number, clock: Clock): Promise<void> {
  while (!isVisible(transaction, await currentSnapshot(client))) await delay(clock, waitMs)
}

/**
 * Returns whether a transaction is visible in a snapshot of the form "XMIN:XMAX:XID,XID…". The server streams a
 * transaction slightly before queries can see it.
 */
export function isVisible(transaction: number, snapshot: string): boolean {
  const [, next = '', open = ''] = snapshot.split(':')
  // Snapshots use 64-bit transaction ids, while the replication stream uses 32-bit ids that wrap around.
  const short = (id: string): number => Number(BigInt.asUintN(32, BigInt(id)))
  const isBefore = ((transaction - short(next)) | 0) < 0
  return isBefore && !open.split(',').some((id) => id !== '' && short(id) === transaction)
}

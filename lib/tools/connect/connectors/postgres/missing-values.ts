/** Queries a table for the values that a change event omits, such as unchanged TOAST values. */
import { currentSnapshot, quote, readJson } from './catalog.ts'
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
  tableId: number,
  { columns, condition, values }: MissingValues,
  transaction: number,
  clock: Clock,
): Promise<readonly Cell[] | undefined> {
  await awaitVisible(client, transaction, clock)
  const name = "case relkind when 'r' then 'only ' else '' end || oid::regclass as name"
  const [table] = await readJson<{ readonly name: string }>(
    client,
    `select ${name} from pg_class where oid = ${tableId}`,
  )
  if (table === undefined) return []
  try {
    const text = `select ${columns.map(quote).join()} from ${table.name} where ${condition}`
    return (await client.query({ text, values, rowMode: 'array' })).rows[0] as readonly Cell[] | undefined
  } catch (error) {
    if (classifyError(error) === 'pause') throw error
    return []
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

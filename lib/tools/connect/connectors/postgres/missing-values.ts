/** Queries a table for the values that a change event omits, such as unchanged TOAST values. */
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
  { columns, table, condition, values }: MissingValues,
  transaction: number,
  clock: Clock,
): Promise<readonly Cell[] | undefined> {
  const text = `select pg_current_snapshot(), r.tableoid, ${columns} from (select) once left join ${table} r on ${condition}`
  for (;;) {
    try {
      const { rows } = await client.query({ text, values, rowMode: 'array' })
      const [[snapshot, isThere, ...cells] = []] = rows as readonly (readonly Cell[])[]
      if (isVisible(transaction, snapshot ?? '')) return isThere === null ? undefined : cells
    } catch (error) {
      if (classifyError(error) === 'pause') throw error
      return []
    }
    await delay(clock, waitMs)
  }
}

/**
 * Returns whether a transaction is visible in a snapshot of the form "XMIN:XMAX:XID,XID…". The server streams a
 * transaction slightly before queries can see it.
 */
function isVisible(transaction: number, snapshot: string): boolean {
  const [, next = '', open = ''] = snapshot.split(':')
  // Snapshots use 64-bit transaction ids, while the replication stream uses 32-bit ids that wrap around.
  const short = (id: string): number => Number(BigInt.asUintN(32, BigInt(id)))
  const isBefore = ((transaction - short(next)) | 0) < 0
  return isBefore && !open.split(',').some((id) => id !== '' && short(id) === transaction)
}

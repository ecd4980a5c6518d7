/**
 * Requests from the REST API to the task. Each is stored as a source offset, so it reaches the task on any worker and
 * survives restarts. The task deletes it in the transaction that stores its effect.
 */
import { nearest } from '../../../../common/nearest.ts'
import { ConfigError, type SourcePosition, type SourceRequest } from '../../types.ts'
import { dotted } from './catalog.ts'
import { repeatSnapshot } from './gaps.ts'
import { type KnownTable, Ledger } from './ledger.ts'

const namesOf = (table: KnownTable): readonly string[] =>
  table.name === undefined || table.isPartitioned ? [] : [table, ...table.ancestors].map(dotted)

/** Returns the source offset that stores a request. Throws ConfigError for a table that is not captured. */
export function encodeRequest(
  server: string,
  stored: readonly SourcePosition[],
  request: SourceRequest,
): SourcePosition {
  if (request.kind === 'snapshot') {
    const names = new Set([...new Ledger(server, stored, () => undefined).tables.values()].flatMap(namesOf))
    const unknown = request.tables.find((name) => !names.has(name))
    if (unknown !== undefined) {
      const near = names.has(`public.${unknown}`) ? `public.${unknown}` : nearest(unknown, names)
      const advice =
        near === undefined ? 'Check that it has started, and use the form SCHEMA.TABLE.' : `Did you mean "${near}"?`
      throw new ConfigError(`The connector does not capture a table "${unknown}". ${advice}`)
    }
  }
  return { partition: { server, request: JSON.stringify(request) }, offset: { isPending: true } }
}

/** Returns a function that applies the stored requests that it has not seen yet. */
export function requestApplier(server: string, ledger: Ledger): (stored: readonly SourcePosition[]) => void {
  // A request stays visible until its deletion is committed. If it is stored again, its offset is another object.
  const applied = new WeakSet<object>()
  return (stored) => {
    const requests = stored.filter(({ partition }) => partition['server'] === server && 'request' in partition)
    for (const { partition, offset } of requests) {
      if (applied.has(offset)) continue
      applied.add(offset)
      ledger.mark(partition, null)
      const request = JSON.parse(String(partition['request'])) as SourceRequest
      if (request.kind === 'dismiss') ledger.removeGaps()
      else repeatTables(ledger, request.tables)
    }
  }
}

function repeatTables(ledger: Ledger, names: readonly string[]): void {
  for (const table of ledger.tables.values()) {
    if (!namesOf(table).some((name) => names.includes(name))) continue
    repeatSnapshot(ledger, table, 'a new snapshot was requested')
    ledger.removeMissing(dotted(table))
  }
  for (const name of names) ledger.removeMissing(name)
}

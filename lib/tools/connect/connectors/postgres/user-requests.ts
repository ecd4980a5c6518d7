/**
 * Requests from the REST API to the task. Each is stored as a source offset, so it reaches the task on any worker and
 * survives restarts. The task deletes it in the transaction that stores its effect.
 */
import { nearest } from '../../../../common/nearest.ts'
import { ConfigError, type SourcePosition, type SourceRequest, type SourceRoutes } from '../../types.ts'
import { dotted } from './catalog.ts'
import { topicOfName } from './events.ts'
import { repeatSnapshot } from './gaps.ts'
import { type KnownTable, Ledger } from './ledger.ts'
import type { Context } from './recorder.ts'
import { replacementProblem, requestReplacement } from './replacements.ts'

const namesOf = (table: KnownTable): readonly string[] =>
  table.name === undefined || table.isPartitioned ? [] : [table, ...table.ancestors].map(dotted)

/** Returns the names under which some tables are captured. A topic can only be replaced with all of its partitions. */
function capturedAs(ledger: Ledger, tables: readonly string[]): ReadonlySet<string> {
  const selected = [...ledger.tables.values()].filter((table) => namesOf(table).some((name) => tables.includes(name)))
  return new Set(selected.flatMap(({ name }) => name ?? []))
}

/** Returns the source offset that stores a request. Throws ConfigError for a table that it cannot apply to. */
export function encodeRequest(
  config: Context['config'],
  stored: readonly SourcePosition[],
  request: SourceRequest,
  routes: SourceRoutes,
): SourcePosition {
  const server = config['topic.prefix']
  if (request.kind === 'snapshot') {
    const ledger = new Ledger(server, stored, () => undefined)
    const names = new Set([...ledger.tables.values()].flatMap(namesOf))
    const unknown = request.tables.find((name) => !names.has(name))
    if (unknown !== undefined) {
      const near = names.has(`public.${unknown}`) ? `public.${unknown}` : nearest(unknown, names)
      const advice =
        near === undefined ? 'Check that it has started, and use the form SCHEMA.TABLE.' : `Did you mean "${near}"?`
      throw new ConfigError(`The connector does not capture a table "${unknown}". ${advice}`)
    }
    for (const name of request.replace === true ? capturedAs(ledger, request.tables) : []) {
      const problem = replacementProblem(config, ledger, routes, name)
      if (problem !== undefined)
        throw new ConfigError(
          `Cannot replace ${name}, because ${problem}. Empty its copies, and take a snapshot without --replace.`,
        )
    }
  }
  return { partition: { server, request: JSON.stringify(request) }, offset: { isPending: true } }
}

/** Returns a function that applies the stored requests that it has not seen yet. */
export function requestApplier(
  { config, topics }: Context,
  ledger: Ledger,
): (stored: readonly SourcePosition[]) => void {
  const server = config['topic.prefix']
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
      else if (request.replace !== true) repeatTables(ledger, request.tables)
      else
        for (const name of capturedAs(ledger, request.tables))
          requestReplacement(ledger, name, topics.topicOf(topicOfName(server, name)) ?? '')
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

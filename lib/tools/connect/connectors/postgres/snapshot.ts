/** Takes snapshots of tables. Rows are streamed, so that memory use does not depend on the size of a table. */
import { loadPg, type PgClient } from '../pg.ts'
import { literal, quote, quoted, readJson, readLogEnd, readPublished, type Table } from './catalog.ts'
import type { ChangeEvent } from './events.ts'
import { isLogOffset, type LogOffset, type Offset } from './offsets.ts'
import type { Cell, Column } from './pgoutput.ts'
import { ReceiveQueue } from './receive-queue.ts'
import type { Recorder, Step } from './recorder.ts'

/** The columns and rows to read from one table. */
interface RowSource {
  readonly table: Table
  readonly columns: readonly Column[]
  /** The publication's row filter, if any. `query` is a custom snapshot query from the config. */
  readonly condition: string | null
  readonly query: string | undefined
}

/** Rows that were received together. */
interface RowChunk {
  readonly rows: readonly (readonly Cell[])[]
  /** The key of the last row, after which the snapshot can resume. */
  readonly key: readonly Cell[]
}

/** Determines what to read from each table, so that the snapshot has the same columns and rows as the change stream. */
export async function rowSources(
  client: PgClient,
  { context: { config, texts }, capture, warn }: Recorder,
  captured: readonly Table[],
  publications: readonly string[],
  onlyPublished: boolean,
): Promise<readonly RowSource[]> {
  const published = (await readPublished(client)).filter((entry) => publications.includes(entry.publication))
  const queries = new Set(config['snapshot.select.statement.overrides'])
  return captured.flatMap((table) => {
    const name = capture.nameOf(table) ?? table
    if (!capture.hasSnapshot(name)) return []
    const [entry] = [table, ...table.ancestors].flatMap(
      (candidate) => published.find((other) => quoted(other) === quoted(candidate)) ?? [],
    )
    if (entry === undefined) {
      warn(quoted(table), `changes of ${quoted(table)} are not in the publication ${config['publication.name']}`)
      if (onlyPublished) return []
    }
    const columns = table.columns.filter(
      (column) =>
        entry?.columns?.includes(column.name) !== false && (!column.isGenerated || entry?.mayHaveGenerated === true),
    )
    const key = [table, name]
      .map((candidate) => `${candidate.schema}.${candidate.table}`)
      .find((fullName) => queries.has(fullName))
    const query = key === undefined ? undefined : texts.get(`snapshot.select.statement.overrides.${key}`)
    return { table, columns, condition: entry?.rows ?? null, query }
  })
}

/**
 * Reads the snapshot, resuming after `resumeFrom`. The last step has the offset `end`, where streaming starts. A
 * transaction must be open.
 */
export async function* readSnapshot(
  client: PgClient,
  recorder: Recorder,
  sources: readonly RowSource[],
  tables: readonly Table[],
  resumeFrom: Offset | undefined,
  end: LogOffset,
): AsyncGenerator<Step<Offset>> {
  const { capture, context } = recorder
  const isAddition = isLogOffset(resumeFrom)
  const first = isAddition ? 0 : sources.findIndex(({ table }) => quoted(table) === resumeFrom?.table)
  let last: readonly ChangeEvent[] = []
  let offset: Offset = end
  for (const [index, source] of sources.entries()) {
    if (index < first) continue
    const { table, columns } = source
    const name = capture.nameOf(table) ?? table
    const target = tables.find((candidate) => quoted(candidate) === quoted(name))
    const events = recorder.eventsOf({ ...name, columns, isFull: true }, table.keys, target)
    const after =
      !isAddition && resumeFrom?.table === quoted(table) ? (JSON.parse(resumeFrom.key) as string[]) : undefined
    const unread = JSON.stringify(sources.slice(index).map((candidate) => quoted(candidate.table)))
    for await (const { rows, key } of readRows(client, source, after)) {
      if (last.length > 0) yield { events: last, offset }
      const origin = { snapshot: 'true', ts_ms: context.clock.now(), txId: null, lsn: null } as const
      const chunkEvents: ChangeEvent[] = []
      for (const row of rows) await recorder.add(chunkEvents, events, { kind: 'r', after: row }, origin)
      last = chunkEvents
      offset = isAddition ? { ...end, unread } : { table: quoted(table), key: JSON.stringify(key) }
    }
  }
  yield { events: last, offset: { ...end, covered: await readLogEnd(client) } }
}

/** The statement that begins a snapshot's transaction. */
export const beginSnapshot = 'begin isolation level repeatable read read only'

/**
 * Locks a table. A table that has been rewritten, as some forms of `alter table` do, looks empty in an older snapshot,
 * so a new transaction is started in that case. This is safe because all changes since the slot's start are streamed
 * anyway.
 */
async function lockTable(client: PgClient, { id, ...name }: Table): Promise<void> {
  const lock = { text: `lock table only ${quoted(name)} in access share mode` }
  await client.query(lock)
  const rewritten = await readJson(
    client,
    `select from pg_class where oid = ${id} and relfilenode <> pg_relation_filenode(oid)`,
  )
  if (rewritten.length === 0) return
  for (const text of ['commit', beginSnapshot, lock.text]) await client.query({ text })
}

/** Yields a table's rows in key order, starting after the key `after`. A transaction must be open. */
async function* readRows(
  client: PgClient,
  { table, columns, condition, query }: RowSource,
  after: readonly string[] | undefined,
): AsyncGenerator<RowChunk> {
  const keys = (table.keys.length > 0 ? table.keys : query === undefined ? ['ctid'] : []).map(quote).join()
  const conditions = [
    condition,
    keys === '' || after === undefined ? null : `(${keys}) > (${after.map(literal).join()})`,
  ]
  const where = conditions.filter((part) => part !== null).join(' and ')
  const names = [...columns.map(({ name }) => quote(name)), ...(keys === '' ? [] : [keys])].join()
  if (query === undefined) await lockTable(client, table)
  // A cursor makes the planner prefer an index scan to sorting the whole table first.
  await client.query({
    text: `declare rows cursor for select ${names} from ${query === undefined ? `only ${quoted(table)}` : `(${query}) rows`}
      ${where && `where ${where}`} ${keys && `order by ${keys}`}`,
  })
  const { Query } = await loadPg()
  const received = new ReceiveQueue<readonly Cell[]>(client)
  const all = new Query({ text: 'fetch all from rows', rowMode: 'array' })
  all.on('row', (row) =>
    received.add(
      row,
      row.reduce((sum, cell) => sum + (cell?.length ?? 0), 0),
    ),
  )
  all.on('error', (error) => received.end(error))
  all.on('end', () => received.end())
  void client.query(all)
  for (let rows = await received.next(); rows.length > 0; rows = await received.next())
    yield { rows, key: rows.at(-1)?.slice(columns.length) ?? [] }
  await client.query({ text: 'close rows' })
}

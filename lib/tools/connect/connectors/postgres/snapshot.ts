/**
 * Reads the rows of tables, and stores the progress in the ledger. Rows are streamed, so that memory use does not
 * depend on the size of a table.
 *
 * A table with a key may be read at any later time, because replaying its changes restores each row's final state.
 * A table without a key must deliver each row once, so it is always read as of one database snapshot, its view.
 */
import { loadPg, type PgClient } from '../pg.ts'
import { classifyError, isDisconnected } from '../sql/error-kinds.ts'
import { currentSnapshot, dotted, literal, quote, quoted, readJson, readTables } from './catalog.ts'
import type { ChangeEvent } from './events.ts'
import { missingRows } from './gaps.ts'
import type { KnownTable, PendingSnapshot } from './ledger.ts'
import type { Cell } from './pgoutput.ts'
import { ReceiveQueue } from './receive-queue.ts'
import { isSameDefinition } from './reconcile.ts'
import type { Recorder } from './recorder.ts'
import type { CaptureTask, Surveyor } from './surveyor.ts'

/** A capture task with the objects of its current connection. */
export interface Session extends CaptureTask {
  /** The connection for catalog queries. */
  readonly client: PgClient
  readonly surveyor: Surveyor
  readonly recorder: Recorder
}

/** Reads tables in the open transaction of one connection. */
export class SnapshotReader {
  readonly #session: Session
  readonly #connection: PgClient

  constructor(session: Session, connection: PgClient) {
    this.#session = session
    this.#connection = connection
  }

  /** Returns the current transaction's view of a table, or undefined if the table has been altered. */
  async viewOf(table: KnownTable): Promise<PendingSnapshot['view']> {
    if (!(await this.#lock(table))) return undefined
    const { from, filter } = this.#sourceOf(table)
    const query = `select pg_current_snapshot()::text as snapshot, count(*) as total from ${from} where ${filter}`
    const [view] = await readJson<PendingSnapshot['view']>(this.#connection, query)
    await this.#unlock()
    return view
  }

  /**
   * Yields the events of up to `limit` further rows. Each group must be committed with the ledger. Returns whether
   * another call can continue, which is not the case if the table is complete or has been altered.
   */
  async *read(table: KnownTable, limit = Infinity): AsyncGenerator<readonly ChangeEvent[], boolean> {
    const { context, capture, ledger, recorder } = this.#session
    let { snapshot } = table
    if (snapshot === undefined || !(await this.#lock(table))) return false
    const { columns } = this.#sourceOf(table)
    await recorder.loadTypes(this.#session.client, columns)
    const builder = recorder.eventsOf({ ...(capture.nameOf(table) ?? table), columns, isFull: true }, table.keys)
    const end = snapshot.rows + limit
    const isCurrent = (): boolean => ledger.pending.get(table.id)?.revision === table.revision
    for await (const rows of this.#fetch(table, limit)) {
      if (!isCurrent()) continue
      const origin = { snapshot: 'true', ts_ms: context.clock.now(), txId: null, lsn: null } as const
      const events: ChangeEvent[] = []
      for (const row of rows) await recorder.add(events, builder, { kind: 'r', after: row }, origin)
      const after = rows.at(-1)?.slice(columns.length) as string[]
      snapshot = { ...snapshot, rows: snapshot.rows + rows.length, after }
      ledger.update(table.id, { snapshot })
      yield events
    }
    await this.#unlock()
    if (!isCurrent() || snapshot.rows === end) return isCurrent()
    const lost = (snapshot.view?.total ?? 0) - snapshot.rows
    const cause = `${lost} rows of ${dotted(table)}, which has no key, were updated or deleted while its snapshot was interrupted`
    if (lost > 0) ledger.addGap(missingRows(table.name ?? '', cause))
    ledger.update(table.id, { snapshot: undefined })
    return false
  }

  /** Returns whether the config replaces the query for a table. */
  hasCustomQuery(table: KnownTable): boolean {
    return this.#customQuery(table) !== undefined
  }

  #customQuery(table: KnownTable): string | undefined {
    const { config, texts } = this.#session.context
    const key = [dotted(table), table.name ?? ''].find((name) =>
      config['snapshot.select.statement.overrides'].includes(name),
    )
    return key && texts.get(`snapshot.select.statement.overrides.${key}`)
  }

  /** Selects the same columns and rows as the publication does. */
  #sourceOf(table: KnownTable) {
    const entry = this.#session.surveyor.survey.plan.entryOf(table)
    const columns = table.columns.filter(
      ({ name, isGenerated }) =>
        entry?.columns?.includes(name) !== false && (!isGenerated || entry?.mayHaveGenerated === true),
    )
    const query = this.#customQuery(table)
    return {
      columns,
      filter: entry?.rows ?? 'true',
      from: query === undefined ? `only ${quoted(table)}` : `(${query}) rows`,
    }
  }

  /** Locks a table if it still has the known definition. A rewritten table would look empty in an older transaction. */
  async #lock(table: KnownTable): Promise<boolean> {
    await this.#connection.query({ text: 'savepoint reading' })
    let failure: Error | undefined
    await this.#connection
      .query({ text: `select from ${this.#sourceOf(table).from} limit 0` })
      .catch((error: unknown) => {
        if (isDisconnected(error) || classifyError(error) !== 'table') throw error
        failure = error as Error
      })
    const [current] = await readTables(this.#session.client, table.id)
    const isSame = current !== undefined && isSameDefinition(current, table)
    if (isSame && failure !== undefined) throw failure
    if (!isSame) await this.#unlock()
    return isSame
  }

  /** Releases the table's lock, and closes its cursor. */
  async #unlock(): Promise<void> {
    await this.#connection.query({ text: 'rollback to reading; release reading' })
  }

  /** Yields rows in the order of their position, which follows the columns in each row. */
  async *#fetch(table: KnownTable, limit: number): AsyncGenerator<readonly (readonly Cell[])[]> {
    const { columns, from, filter } = this.#sourceOf(table)
    const { after = [], view } = table.snapshot ?? {}
    const isPhysical = table.keys.length === 0 && !this.hasCustomQuery(table)
    const position = isPhysical ? ['ctid'] : table.keys.map(quote)
    const conditions = [filter]
    if (after.length > 0) conditions.push(`(${position.join()}) > (${after.map(literal).join()})`)
    if (isPhysical && view !== undefined) conditions.push(await this.#visibilityIn(view.snapshot))
    // Without these plans, a scan returns the physical order, so the table need not be sorted.
    if (isPhysical)
      await this.#connection.query({ text: 'set local synchronize_seqscans = off; set local enable_indexscan = off' })
    // A cursor makes the planner prefer an index scan to sorting the whole table first.
    await this.#connection.query({
      text: `declare rows cursor for select ${[...columns.map(({ name }) => quote(name)), ...position].join()} from ${from}
        where ${conditions.join(' and ')} ${table.keys.length > 0 ? `order by ${position.join()}` : ''}
        limit ${limit === Infinity ? 'all' : limit}`,
    })
    const { Query } = await loadPg()
    const received = new ReceiveQueue<readonly Cell[]>(this.#connection)
    const all = new Query({ text: 'fetch all from rows', rowMode: 'array' })
    all.on('row', (row) =>
      received.add(
        row,
        row.reduce((sum, cell) => sum + (cell?.length ?? 0), 0),
      ),
    )
    all.on('error', (error) => received.end(error))
    all.on('end', () => received.end())
    void this.#connection.query(all)
    for (let rows = await received.next(); rows.length > 0; rows = await received.next()) yield rows
  }

  /**
   * Returns the condition that a row was inserted before a slot's snapshot, which lists subtransactions too. Rows store
   * only the lower 32 bits of a transaction id, so the latest id with those bits is assumed.
   */
  async #visibilityIn(snapshot: string): Promise<string> {
    const current = await currentSnapshot(this.#connection)
    if (current === snapshot) return 'true'
    const next = current.split(':')[1]
    const inserter = `greatest(0, ${next} - ((${next} - xmin::text::int8) & 4294967295))::text::xid8`
    return `pg_visible_in_snapshot(${inserter}, ${literal(snapshot)})`
  }
}

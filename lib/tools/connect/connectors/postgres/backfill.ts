/**
 * Takes snapshots while the stream continues. A job first creates a temporary slot, which waits for the transactions
 * that began before its tables were published. It delivers rows only after the stream has reached that slot's LSN, so
 * that no change from before a table's last DDL can follow them.
 */
import { delay } from '../../../../io/delay.ts'
import type { PgClient } from '../pg.ts'
import { classifyError, isDisconnected } from '../sql/error-kinds.ts'
import { beginSnapshot, currentSnapshot, dotted, useFreshSnapshot } from './catalog.ts'
import { connect } from './connection.ts'
import type { ChangeEvent } from './events.ts'
import { repeatSnapshot } from './gaps.ts'
import type { KnownTable, PendingSnapshot } from './ledger.ts'
import { isVisible } from './missing-values.ts'
import { type Session, SnapshotReader } from './snapshot.ts'

/** The number of rows of a table with a key that are read in one transaction, during which the stream waits. */
export const chunkRows = 5000
/** The number of latest streamed transactions whose visibility is checked. Only one per backend can be invisible. */
const maxRecent = 5000
const visibilityMs = 5

/** Events, or `pause` at a point where changes may be delivered. */
type Output = readonly ChangeEvent[] | 'pause'

/** The snapshots of some tables, on one connection. */
export class BackfillJob {
  readonly #session: Session
  readonly #tables: readonly KnownTable[]
  readonly #views = new Map<number, PendingSnapshot['view']>()
  readonly #recent = new Set<number>()
  #connection: PgClient | undefined
  #output: AsyncGenerator<Output> | undefined
  /** The LSN of the job's database snapshot, once it is known. */
  start = Infinity
  isClosed = false
  /** Resolves when `start` is known or the job has failed. */
  readonly prepared: Promise<void>

  constructor(session: Session, tables: readonly KnownTable[]) {
    this.#session = session
    // Tables without a key come first, because they need the slot's transaction.
    this.#tables = tables.toSorted((a, b) => Math.sign(a.keys.length) - Math.sign(b.keys.length))
    this.prepared = this.#prepare().catch((error: unknown) => this.#fail(error))
  }

  get isActive(): boolean {
    return this.#output !== undefined && !this.isClosed
  }

  /** Starts the delivery if all transactions before `start` have been streamed. */
  reach(lsn: number): void {
    if (lsn < this.start || this.#output !== undefined || this.#connection === undefined) return
    for (const planned of this.#tables) {
      const [snapshot, view] = [this.#current(planned)?.snapshot, this.#views.get(planned.id)]
      if (snapshot !== undefined && view !== undefined)
        this.#session.ledger.update(planned.id, { snapshot: { ...snapshot, view }, insertsFrom: this.start })
    }
    this.#output = this.#read(this.#connection)
  }

  /** Records a streamed transaction. Later chunks must contain its effects, or they would undo them. */
  noteTransaction(id: number): void {
    this.#recent.add(id)
    const [oldest = id] = this.#recent
    if (this.#recent.size > maxRecent) this.#recent.delete(oldest)
  }

  /** Yields events up to the next point where changes may be delivered. */
  async *advance(): AsyncGenerator<readonly ChangeEvent[]> {
    while (this.#output !== undefined && !this.isClosed) {
      const next = await this.#output.next()
      if (next.done === true) return this.close()
      if (next.value === 'pause') return
      yield next.value
    }
  }

  close(): void {
    this.isClosed = true
    this.#connection?.connection.stream.destroy()
  }

  #fail(error: unknown): void {
    if (!this.isClosed)
      this.#session.status.warn('snapshot', `cannot take a snapshot, will retry: ${(error as Error).message}`)
    this.close()
  }

  #current({ id, revision }: KnownTable): KnownTable | undefined {
    const table = this.#session.ledger.pending.get(id)
    return table?.revision === revision ? table : undefined
  }

  async #prepare(): Promise<void> {
    const { context, status } = this.#session
    const connection = (this.#connection = await connect(context.config, { replication: 'database' }))
    if (this.isClosed) return this.close()
    status.backend = connection.processID
    await connection.query({ text: beginSnapshot })
    const start = await useFreshSnapshot(connection)
    // A table that is locked for a long time must not stall the stream.
    await connection.query({ text: "set lock_timeout = '1s'" })
    const reader = new SnapshotReader(this.#session, connection)
    for (const table of this.#tables)
      if (table.keys.length === 0 && table.snapshot?.view === undefined)
        this.#views.set(table.id, await reader.viewOf(table).catch((error: unknown) => this.#postpone(table, error)))
    status.withdraw('snapshot')
    this.start = start
  }

  async *#read(connection: PgClient): AsyncGenerator<Output> {
    const reader = new SnapshotReader(this.#session, connection)
    for (const table of this.#tables)
      try {
        if (table.keys.length > 0) yield* this.#readChunks(connection, reader, table)
        else if (this.#current(table)?.snapshot?.view === undefined) continue
        else yield* this.#readView(reader, this.#current(table) ?? table)
        this.#session.status.withdraw(`snapshot ${table.id}`)
      } catch (error) {
        await this.#postpone(table, error)
      }
  }

  async *#readView(reader: SnapshotReader, table: KnownTable): AsyncGenerator<Output> {
    if (reader.hasCustomQuery(table) && !this.#views.has(table.id))
      return repeatSnapshot(this.#session.ledger, table, 'a snapshot with a custom query was interrupted')
    for await (const events of reader.read(table)) yield* [events, 'pause' as const]
  }

  async *#readChunks(connection: PgClient, reader: SnapshotReader, planned: KnownTable): AsyncGenerator<Output> {
    for (let table = this.#current(planned); table !== undefined; table = this.#current(planned)) {
      await connection.query({ text: `commit; ${beginSnapshot}` })
      const now = await currentSnapshot(connection)
      for (const id of this.#recent) if (isVisible(id, now)) this.#recent.delete(id)
      if (this.#recent.size > 0) await delay(this.#session.context.clock, visibilityMs)
      const hasMore = this.#recent.size > 0 || (yield* reader.read(table, chunkRows))
      yield 'pause'
      if (!hasMore) return
    }
  }

  /** Leaves a table that cannot be read now, for example without a permission, to a later job. */
  async #postpone(table: KnownTable, error: unknown): Promise<undefined> {
    if (isDisconnected(error) || classifyError(error) !== 'pause') throw error
    this.#session.status.warn(
      `snapshot ${table.id}`,
      `cannot read ${dotted(table)}, will retry: ${(error as Error).message}`,
    )
    await this.#connection?.query({ text: 'rollback to reading; release reading' })
    return undefined
  }
}

/** Converts rows to events according to the config, and warns about data that cannot be captured. */
import type { SourceContext } from '../../types.ts'
import type { PgClient } from '../pg.ts'
import type { Capture } from './capture.ts'
import { quoted, readTables, type Table, type TableName } from './catalog.ts'
import { type ChangeEvent, type EventTable, type Origin, type Row, TableEvents } from './events.ts'
import type { Relation } from './pgoutput.ts'
import type { postgresSettings } from './settings.ts'
import type { ValueOptions } from './values.ts'

/** The task context of the PostgreSQL source. */
export type Context = SourceContext<typeof postgresSettings>

/** A group of events and the offset that follows them. */
export interface Step<Offset> {
  readonly events: readonly ChangeEvent[]
  readonly offset: Offset
}

/** A table whose changes are captured. */
export interface Followed {
  /** The table's name in the database. */
  readonly table: TableName
  readonly events: TableEvents
  /** Whether this is a partition whose rows are captured under the name of its parent table. */
  readonly isPart: boolean
}

/** The event builder for one connection. It is not reused, because types may have changed by the next connection. */
export class Recorder {
  readonly context: Context
  readonly capture: Capture
  /** Reports a warning in the log and the status. A later warning on the same subject replaces the earlier one. */
  readonly warn: (subject: string, text: string) => void
  readonly #options: ValueOptions

  constructor(context: Context, capture: Capture, warn: Recorder['warn'], options: ValueOptions) {
    this.context = context
    this.capture = capture
    this.warn = warn
    this.#options = options
  }

  /** Prepares a relation for capture, or returns undefined if it is excluded. */
  async followed(client: PgClient, relation: Relation): Promise<Followed | undefined> {
    const [current] = await readTables(client, relation)
    const name = this.capture.nameOf({ ...relation, ancestors: current?.ancestors ?? [] })
    if (name === undefined) return undefined
    const { types } = this.#options
    if (!relation.columns.every((column) => types.has(column))) await types.read(client)
    const isPart = quoted(name) !== quoted(relation)
    const [target] = isPart ? await readTables(client, name) : [current]
    const identity = relation.isFull ? [] : relation.columns.filter(({ isIdentity }) => isIdentity)
    const keys = identity.length === 0 ? (current?.keys ?? []) : identity.map((column) => column.name)
    const events = this.eventsOf({ ...relation, ...name }, keys, target)
    if (events.unsentKeys !== undefined) this.warn(`keys of ${quoted(name)}`, events.unsentKeys)
    return { table: relation, isPart, events }
  }

  /**
   * Creates a table's event builder. `identity` lists the columns that identify a row, and `target` is the current
   * definition of the table under whose name the rows are captured.
   */
  eventsOf(
    table: Pick<EventTable, 'schema' | 'table' | 'columns' | 'isFull'>,
    identity: readonly string[],
    target: Table | undefined,
  ): TableEvents {
    const { config } = this.context
    const isSame = target?.keys.length === identity.length && target.keys.every((key) => identity.includes(key))
    return new TableEvents(
      {
        ...table,
        prefix: config['topic.prefix'],
        database: config['database.dbname'],
        keys: this.capture.keysOf(table) ?? (isSame ? target.keys : identity),
        isIncluded: (column) => this.capture.hasColumn(table, column),
        warn: (reason) => this.warn(reason, reason),
      },
      this.#options,
    )
  }

  /** Appends a row's events, or rejects the row if it cannot be converted. */
  add(events: ChangeEvent[], table: TableEvents, row: Row, origin: Origin): Promise<void> | undefined {
    const { config, clock, reject } = this.context
    try {
      events.push(...table.changes(row, origin, clock.now(), config['tombstones.on.delete']))
      return undefined
    } catch (error) {
      return reject(error as Error)
    }
  }

  /** Emits a truncate event if the config allows it. Otherwise it warns that downstream copies keep their rows. */
  truncate(events: ChangeEvent[], table: Followed | undefined, origin: Origin): void {
    if (table === undefined) return
    const { config, clock } = this.context
    const isSkipped = config['skipped.operations'].includes('t')
    if (!isSkipped && !table.isPart) events.push(table.events.truncation(origin, clock.now()))
    else
      this.warn(
        `truncate ${quoted(table.table)}`,
        `${quoted(table.table)} was truncated, but downstream copies keep its rows${table.isPart ? '' : ' because skipped.operations=t suppresses the event'}`,
      )
  }
}

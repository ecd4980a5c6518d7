/** Converts rows to events according to the config, and warns about data that cannot be captured. */
import type { Deletion, SourceContext } from '../../types.ts'
import type { PgClient } from '../pg.ts'
import type { Capture } from './capture.ts'
import { dotted } from './catalog.ts'
import { type ChangeEvent, type EventTable, type Origin, type Row, TableEvents } from './events.ts'
import type { Offset } from './offsets.ts'
import type { Column } from './pgoutput.ts'
import type { postgresSettings } from './settings.ts'
import type { ValueOptions } from './values.ts'

/** The task context of the PostgreSQL source. */
export type Context = SourceContext<typeof postgresSettings>

/** A group of events and the offset that follows them. */
export interface Step {
  readonly events: readonly (ChangeEvent | Deletion)[]
  readonly offset: Offset
  /** Whether the step must be committed before the next one is requested. */
  readonly mustCommit?: boolean
}

/** The event builder for one connection. It is not reused, because types may have changed by the next connection. */
export class Recorder {
  readonly context: Context
  readonly capture: Capture
  /** Reports that a value of a table may not reach its topic unchanged. */
  readonly #warn: (name: string, text: string) => void
  readonly #options: ValueOptions

  constructor(context: Context, capture: Capture, warn: (name: string, text: string) => void, options: ValueOptions) {
    this.context = context
    this.capture = capture
    this.#warn = warn
    this.#options = options
  }

  /** Reloads the types if one of these columns has a new type. */
  async loadTypes(client: PgClient, columns: readonly Column[]): Promise<void> {
    const { types } = this.#options
    if (!columns.every((column) => types.has(column))) await types.read(client)
  }

  /** Creates a table's event builder. `identity` lists the columns that identify a row. */
  eventsOf(
    table: Pick<EventTable, 'schema' | 'table' | 'columns' | 'isFull'>,
    identity: readonly string[],
  ): TableEvents {
    const { config, texts } = this.context
    return new TableEvents(
      {
        ...table,
        prefix: config['topic.prefix'],
        database: config['database.dbname'],
        keys: this.capture.keysOf(table) ?? identity,
        isIncluded: (column) => this.capture.hasColumn(table, column),
        warn: (reason) => this.#warn(dotted(table), reason),
        losesNullArrays: texts.get('value.converter')?.endsWith('ProtobufConverter') === true,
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
}

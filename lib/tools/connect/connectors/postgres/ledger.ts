/**
 * The connector's durable state besides its WAL position: each table by its OID, and the known differences between the
 * tables and their topics. Every entry is a source offset, so it is committed atomically with the records.
 */
import type { SourceCoordinates, SourceMark, SourcePosition } from '../../types.ts'
import type { Table } from './catalog.ts'
import type { Coverage } from './publications.ts'

/** An unfinished snapshot of one table. */
export interface PendingSnapshot {
  /** `added` is the first snapshot of a table that was not part of the initial snapshot. */
  readonly reason: 'initial' | 'added' | 'repeated'
  readonly rows: number
  /** The key, or else the physical position, of the last row that was read. */
  readonly after?: readonly string[]
  /** For a table without a key, the database snapshot whose rows are delivered, and their number. */
  readonly view?: { readonly snapshot: string; readonly total: number }
}

/** A table as the connector last saw it. */
export interface KnownTable extends Table {
  /** The name under which the rows are captured, as SCHEMA.TABLE, or undefined if they no longer are. */
  readonly name: string | undefined
  readonly coverage: Coverage
  /** The names of the captured columns, and of all columns that have ever been captured. */
  readonly included: readonly string[]
  readonly everIncluded: readonly string[]
  /** The previous definition, which may apply to changes that were committed before the LSN `until`. */
  readonly former?: (Pick<Table, 'ancestors' | 'keys'> & { readonly until: number }) | undefined
  readonly isDropped?: boolean
  readonly snapshot?: PendingSnapshot | undefined
  /** Increases whenever a snapshot that is being prepared or read becomes obsolete. */
  readonly revision: number
  /** For a table without a key, the LSN before which inserts are part of its snapshot. */
  readonly insertsFrom?: number
  /** Whether the table waits to be published, and the config excludes its existing rows. */
  readonly skipsRows?: boolean
}

/** The circumstances of the last comparison with the catalog. */
export type LastSurvey = {
  /** The highest OID of any table. A table with a higher OID has been created since. */
  readonly newestId: number
  /** The table selection settings as JSON. */
  readonly choice: string
}

/** A difference between a table and its copies. A snapshot repairs missing data, but no surplus rows. */
export interface Gap {
  readonly name: string
  readonly kind: 'missing' | 'surplus'
  readonly text: string
}

/** An unfinished replacement of the topic of a captured name. */
export interface Replacement {
  readonly name: string
  readonly topic: string
  /** The LSN that the stream must reach first, because older changes may be of rows that no longer exist. */
  readonly lsn: number
  /** The end offsets of the topic when the snapshot was scheduled. A key that is not written after them is stale. */
  readonly ends?: readonly number[]
  /**
   * Whether a key was deleted. A reader may identify a current row by the values of that old key, so the snapshot is
   * then sent once more.
   */
  readonly hasDeletions?: boolean
}

/** The number of gaps that the status lists. Older ones are only counted, but all are in the log. */
const maxGaps = 100

/** The state of one connector. Changes become durable through `takeMarks`. */
export class Ledger {
  readonly #server: string
  readonly #onGap: (text: string) => void
  readonly #tables = new Map<number, KnownTable>()
  readonly #pending = new Map<number, KnownTable>()
  readonly #marks = new Map<string, SourceMark>()
  readonly #replacements = new Map<string, Replacement>()
  #partitionCounts: Readonly<Record<string, number>> = {}
  #survey: LastSurvey | undefined
  #gaps: readonly Gap[] = []
  #omitted = 0

  constructor(server: string, stored: readonly SourcePosition[], onGap: (text: string) => void) {
    this.#server = server
    this.#onGap = onGap
    for (const { partition, offset } of stored) {
      if (partition['server'] !== server) continue
      if ('oid' in partition) this.#index(JSON.parse(String(offset['table'])) as KnownTable)
      else if ('replace' in partition)
        this.#replacements.set(String(partition['replace']), JSON.parse(String(offset['replacement'])) as Replacement)
      else if (partition['state'] === 'partitions') this.#partitionCounts = offset as Record<string, number>
      else if (partition['state'] === 'catalog') this.#survey = offset as LastSurvey
      else if (partition['state'] === 'warnings') {
        this.#gaps = JSON.parse(String(offset['gaps'])) as Gap[]
        this.#omitted = Number(offset['omitted'])
      }
    }
  }

  get tables(): ReadonlyMap<number, KnownTable> {
    return this.#tables
  }

  /** The tables whose snapshot is unfinished. */
  get pending(): ReadonlyMap<number, KnownTable> {
    return this.#pending
  }

  /** Undefined for a new connector, and for the offsets of Debezium or Samsa 0.6. */
  get survey(): LastSurvey | undefined {
    return this.#survey
  }

  set survey(survey: LastSurvey | undefined) {
    if (JSON.stringify(survey) !== JSON.stringify(this.#survey)) this.mark({ state: 'catalog' }, survey ?? null)
    this.#survey = survey
  }

  /** The unfinished replacements, keyed by captured name. */
  get replacements(): ReadonlyMap<string, Replacement> {
    return this.#replacements
  }

  /** Stores a replacement, or with undefined ends it. */
  setReplacement(name: string, replacement: Replacement | undefined): void {
    if (replacement === undefined) this.#replacements.delete(name)
    else this.#replacements.set(name, replacement)
    this.mark({ replace: name }, replacement === undefined ? null : { replacement: JSON.stringify(replacement) })
  }

  /** The partition counts that the topics had at the last check. */
  get partitionCounts(): Readonly<Record<string, number>> {
    return this.#partitionCounts
  }

  set partitionCounts(counts: Readonly<Record<string, number>>) {
    if (JSON.stringify(counts) !== JSON.stringify(this.#partitionCounts)) this.mark({ state: 'partitions' }, counts)
    this.#partitionCounts = counts
  }

  get gaps(): readonly Gap[] {
    return this.#gaps
  }

  get warnings(): readonly string[] {
    const older = this.#omitted === 0 ? [] : [`${this.#omitted} older warnings are in the log`]
    return [...this.#gaps.map(({ text }) => text), ...older]
  }

  get hasMarks(): boolean {
    return this.#marks.size > 0
  }

  put(table: KnownTable): void {
    const text = JSON.stringify(table)
    if (text === JSON.stringify(this.#tables.get(table.id))) return
    this.#index(table)
    this.mark({ oid: table.id }, { table: text })
  }

  update(id: number, change: Partial<KnownTable>): void {
    const table = this.#tables.get(id)
    if (table !== undefined) this.put({ ...table, ...change })
  }

  /** Schedules a snapshot from the first row. */
  restartSnapshot(id: number, reason: PendingSnapshot['reason']): void {
    this.update(id, { snapshot: { reason, rows: 0 }, revision: (this.#tables.get(id)?.revision ?? 0) + 1 })
  }

  forget(id: number): void {
    this.#tables.delete(id)
    this.#pending.delete(id)
    this.mark({ oid: id }, null)
  }

  /** Forgets all tables, before a new initial snapshot. */
  reset(): void {
    for (const id of this.#tables.keys()) this.forget(id)
    for (const name of this.#replacements.keys()) this.setReplacement(name, undefined)
    this.survey = undefined
  }

  addGap(gap: Gap): void {
    if (this.#gaps.some(({ text }) => text === gap.text)) return
    if (this.#gaps.length === maxGaps) this.#omitted++
    this.#setGaps([...this.#gaps, gap].slice(-maxGaps))
    this.#onGap(gap.text)
  }

  /** Removes the warnings that a new snapshot of a captured name repairs. */
  removeMissing(name: string): void {
    this.#setGaps(this.#gaps.filter((gap) => gap.name !== name || gap.kind !== 'missing'))
  }

  /** Removes all warnings about a captured name. */
  removeGapsOf(name: string): void {
    this.#setGaps(this.#gaps.filter((gap) => gap.name !== name))
  }

  removeGaps(): void {
    this.#omitted = 0
    this.#setGaps([])
  }

  /** Stores or deletes a source offset with the next batch. */
  mark(key: SourceCoordinates, offset: SourceCoordinates | null): void {
    this.#marks.set(JSON.stringify(key), { position: { partition: { server: this.#server, ...key }, offset } })
  }

  /** Returns the changes since the last call. */
  takeMarks(): readonly SourceMark[] {
    const marks = [...this.#marks.values()]
    this.#marks.clear()
    return marks
  }

  #index(table: KnownTable): void {
    this.#tables.set(table.id, table)
    if (table.snapshot === undefined) this.#pending.delete(table.id)
    else this.#pending.set(table.id, table)
  }

  #setGaps(gaps: readonly Gap[]): void {
    this.#gaps = gaps
    const isEmpty = gaps.length + this.#omitted === 0
    this.mark({ state: 'warnings' }, isEmpty ? null : { gaps: JSON.stringify(gaps), omitted: this.#omitted })
  }
}

/** Applies the config's filters: which tables and columns are captured, under which names, and with which keys. */
import type { ConfigValues } from '../../../../config/define.ts'
import { nearest } from '../../../../common/nearest.ts'
import { wholeMatch } from '../../transforms/records.ts'
import type { Table, TableName } from './catalog.ts'
import type { postgresSettings } from './settings.ts'

type Config = ConfigValues<typeof postgresSettings>

/** The capture filters of one config. The constructor throws ConfigError for an invalid regular expression. */
export class Capture {
  readonly #hasSchema: (name: string) => boolean
  readonly #hasTable: (name: string) => boolean
  readonly #hasColumn: (name: string) => boolean
  readonly #isSnapshot: (name: string) => boolean
  readonly #keys: readonly { readonly table: RegExp; readonly columns: readonly string[] }[]
  readonly #config: Config

  constructor(config: Config) {
    this.#config = config
    this.#hasSchema = matcher(config, 'schema')
    this.#hasTable = matcher(config, 'table')
    this.#hasColumn = matcher(config, 'column')
    const snapshots = config['snapshot.include.collection.list']
    const snapshotPattern =
      snapshots.length === 0 ? undefined : wholeMatch('snapshot.include.collection.list', snapshots.join('|'), 'i')
    this.#isSnapshot = (name) => snapshotPattern?.test(name) !== false
    this.#keys = (config['message.key.columns'] ?? '')
      .split(';')
      .filter(Boolean)
      .map((entry) => {
        const colon = entry.lastIndexOf(':')
        return {
          table: wholeMatch('message.key.columns', entry.slice(0, colon).trim(), 'i'),
          columns: entry
            .slice(colon + 1)
            .split(',')
            .map((name) => name.trim()),
        }
      })
  }

  /**
   * Returns the name under which a table's rows are captured, or undefined if the table is excluded. A partition uses
   * its parent table's name if only the parent is included, or if `publish.via.partition.root` is set.
   */
  nameOf(table: TableName & Partial<Pick<Table, 'ancestors'>>): TableName | undefined {
    const names = [table, ...(table.ancestors ?? [])].filter(
      (candidate) => this.#hasSchema(candidate.schema) && this.#hasTable(nameOf(candidate)),
    )
    return this.#config['publish.via.partition.root'] ? names.at(-1) : names[0]
  }

  hasSnapshot(table: TableName): boolean {
    return this.#isSnapshot(nameOf(table))
  }

  hasColumn(table: TableName, column: string): boolean {
    return this.#hasColumn(`${nameOf(table)}.${column}`)
  }

  /** Returns the key columns from `message.key.columns`, or undefined if the table's own key is used. */
  keysOf(table: TableName): readonly string[] | undefined {
    return this.#keys.find((override) => override.table.test(nameOf(table)))?.columns
  }

  /** Returns a warning for each entry of `table.include.list` that matches no table. */
  unmatchedIncludes(tables: readonly TableName[]): readonly string[] {
    const names = tables.map(nameOf)
    return this.#config['table.include.list'].flatMap((entry) => {
      const pattern = wholeMatch('table.include.list', entry, 'i')
      if (names.some((name) => pattern.test(name))) return []
      const near = nearest(entry.replaceAll('\\', ''), names)
      return `table.include.list: no table matches ${entry}${near === undefined ? '' : `; did you mean ${near}?`}`
    })
  }
}

const nameOf = ({ schema, table }: TableName): string => `${schema}.${table}`

/**
 * Builds an include/exclude filter. As in Debezium, patterns match whole names and ignore case. An empty include list
 * includes everything.
 */
function matcher(config: Config, kind: 'schema' | 'table' | 'column'): (name: string) => boolean {
  const [included, excluded] = (['include', 'exclude'] as const).map((which) => {
    const names = config[`${kind}.${which}.list`]
    return names.length === 0 ? undefined : wholeMatch(`${kind}.${which}.list`, names.join('|'), 'i')
  })
  return (name) => included?.test(name) !== false && excluded?.test(name) !== true
}

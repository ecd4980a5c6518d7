/** Applies the config's filters: which tables and columns are captured, under which names, and with which keys. */
import type { ConfigValues } from '../../../../config/define.ts'
import { nearest } from '../../../../common/nearest.ts'
import { wholeMatch } from '../../transforms/records.ts'
import { dotted, type Table, type TableName } from './catalog.ts'
import type { postgresSettings } from './settings.ts'

type Config = ConfigValues<typeof postgresSettings>

/** The settings that select tables. */
const choices = ['schema.include.list', 'schema.exclude.list', 'table.include.list', 'table.exclude.list'] as const

/** The capture filters of one config. The constructor throws ConfigError for an invalid regular expression. */
export class Capture {
  readonly #hasSchema: (name: string) => boolean
  readonly #hasTable: (name: string) => boolean
  readonly #isAllowed: (name: string) => boolean
  readonly #hasColumn: (name: string) => boolean
  readonly #isSnapshot: (name: string) => boolean
  readonly #keys: readonly { readonly table: RegExp; readonly columns: readonly string[] }[]
  readonly #config: Config

  constructor(config: Config) {
    this.#config = config
    this.#hasSchema = matcher(config, 'schema')
    this.#hasTable = matcher(config, 'table')
    this.#isAllowed = matcher({ ...config, 'table.include.list': [] }, 'table')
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
    const chain = [table, ...(table.ancestors ?? [])]
    const matches = (name: TableName): boolean => this.#hasSchema(name.schema) && this.#hasTable(dotted(name))
    const name = this.#config['publish.via.partition.root']
      ? chain.findLast(matches)
      : chain.find((candidate) => matches(candidate) || !this.#isAllowed(dotted(candidate)))
    return name !== undefined && matches(name) ? { schema: name.schema, table: name.table } : undefined
  }

  /** The table selection settings as JSON. */
  get choice(): string {
    return JSON.stringify(Object.fromEntries(choices.map((key) => [key, this.#config[key]])))
  }

  /** Returns the filters with an earlier `choice`. */
  withChoice(choice = '{}'): Capture {
    return new Capture({ ...this.#config, ...(JSON.parse(choice) as object) })
  }

  /** Returns whether the config asks for the existing rows of a table. */
  hasSnapshot(table: Table): boolean {
    return (
      !['never', 'no_data'].includes(this.#config['snapshot.mode']) &&
      this.#isSnapshot(dotted(this.nameOf(table) ?? table))
    )
  }

  /** Returns a warning for each captured table that has excluded partitions. */
  excludedPartitions(tables: readonly Table[]): readonly string[] {
    const parents = tables.flatMap((table) =>
      this.nameOf(table) === undefined ? table.ancestors.flatMap((parent) => this.nameOf(parent) ?? []) : [],
    )
    return [...new Set(parents.map(dotted))].map(
      (name) => `table.exclude.list omits partitions of ${name}, which publish.via.partition.root=true would capture`,
    )
  }

  hasColumn(table: TableName, column: string): boolean {
    return this.#hasColumn(`${dotted(table)}.${column}`)
  }

  /** Returns the key columns from `message.key.columns`, or undefined if the table's own key is used. */
  keysOf(table: TableName): readonly string[] | undefined {
    return this.#keys.find((override) => override.table.test(dotted(table)))?.columns
  }

  /** Returns a warning for each entry of `table.include.list` that matches no table. */
  unmatchedIncludes(tables: readonly TableName[]): readonly string[] {
    const names = tables.map(dotted)
    return this.#config['table.include.list'].flatMap((entry) => {
      const pattern = wholeMatch('table.include.list', entry, 'i')
      if (names.some((name) => pattern.test(name))) return []
      const near = nearest(entry.replaceAll('\\', ''), names)
      return `table.include.list: no table matches ${entry}${near === undefined ? '' : `; did you mean ${near}?`}`
    })
  }
}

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

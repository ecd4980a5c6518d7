/**
 * Generates the statements of a random history. The first letter of a table's name is its kind: `t` has a key, `k` has
 * none, and `p` is partitioned. Only the schema `public` is captured. A column's name determines its type.
 */
import { literal } from '../../../../lib/tools/connect/connectors/postgres/catalog.ts'
import type { Seeded } from '../../../support/seed.ts'
import type { TypeValues } from './values.ts'

interface Table {
  name: string
  /** The indexes of the types of the additional columns, by column name. */
  readonly columns: Map<string, number>
  /** The partitions. Each holds a range of one million ids. */
  readonly parts: (string | undefined)[]
}

const large = "repeat('large ' || id, 500)"

/** The tables of one history. */
export class Workload {
  readonly #random: Seeded
  readonly #types: readonly TypeValues[]
  #next = 100
  #serial = 0
  readonly tables: Table[] = []
  /** The types of all columns that have existed, by name. */
  readonly columns = new Map<string, string>()
  /** The names that were affected by DDL which may justify a warning. */
  readonly altered = new Set<string>()
  readonly actions = new Set<string>()

  constructor(random: Seeded, types: readonly TypeValues[]) {
    this.#random = random
    this.#types = types
  }

  /** Creates the first tables, and `t_all`, which has a column for each type. */
  setup(): string {
    const columns = this.#types.map((_, index) => this.#define(`c${index}`, index))
    const created = ['t', 't', 'k', 'p'].map((kind) => this.#create(kind, 600))
    return [...created, `create table t_all (id int primary key, ${columns.join()})`, this.allValues(0)].join(';')
  }

  /** Inserts every value of every type, and nulls. */
  allValues(firstId: number): string {
    const length = 1 + Math.max(...this.#types.map(([, values]) => values.length))
    const rows = Array.from({ length }, (_, row) => [
      firstId + row,
      ...this.#types.map(([, values]) => (values[row] === undefined ? 'null' : literal(values[row]))),
    ])
    return `insert into t_all values ${rows.map((row) => `(${row.join()})`).join()}`
  }

  /** Returns one transaction. */
  next(): string {
    const table = this.#random.pick(this.tables)
    if (this.#random.below(4) > 0) return this.#change(table)
    const actions = { ...this.#tableActions(table), ...(table.parts.length > 0 && this.#partitionActions(table)) }
    const [name, action] = this.#random.pick(Object.entries(actions))
    this.actions.add(name)
    const isHarmless = /^(create|attach|add a column$|rename a partition)/.test(name)
    if (!isHarmless) this.altered.add(table.name)
    const sql = action()
    if (!isHarmless) this.altered.add(table.name)
    return sql
  }

  #tableActions(table: Table): Record<string, () => string> {
    const { name, columns } = table
    const [kind, alter] = [name.split('.')[1]![0]!, `alter table ${name}`]
    const [[column, type] = ['', 0]] = columns
    const move = (schema: string) => {
      const next = `${kind}${this.#serial++}`
      table.name = `${schema}.${next}`
      return `${alter} rename to ${next}; alter table ${name.split('.')[0]}.${next} set schema ${schema}`
    }
    return {
      'create a table': () =>
        this.#create(this.#random.pick(['t', 'k', 'p']), 20, this.#random.pick(['public', 'public', 'other'])),
      'rename a table': () => move(this.#random.pick(['public', 'public', 'other'])),
      'rename a table and back': () => {
        const [schema, own] = name.split('.')
        return `${alter} rename to away; ${this.#change({ ...table, name: `${schema}.away` })}; alter table ${schema}.away rename to ${own}`
      },
      'drop and recreate a table': () => {
        this.tables.splice(this.tables.indexOf(table), 1)
        return `drop table ${name}; ${this.#create(kind, 5, ...name.split('.'))}`
      },
      truncate: () => `truncate ${name}`,
      rewrite: () => `vacuum full ${name}`,
      'add a column': () => `${alter} add ${this.#addColumn(table)}`,
      'add a column with a default': () =>
        `${alter} add ${this.#addColumn(table)} default ${this.#value([...columns.values()].at(-1)!)}`,
      'convert a column': () => `${alter} alter n type bigint using n + 1`,
      ...(column !== '' && {
        'drop a column': () => (columns.delete(column), `${alter} drop ${column}`),
        'rename a column': () => (
          columns.delete(column),
          `${alter} rename ${column} to ${this.#addColumn(table, type).split(' ')[0]}`
        ),
      }),
    }
  }

  #partitionActions(table: Table): Record<string, () => string> {
    const { name, parts } = table
    const [free, fresh] = [parts.indexOf(undefined), `part${this.#serial++}`]
    const used = this.#random.pick(parts.flatMap((part, index) => (part === undefined ? [] : index)))
    const old = `other.${parts[used]}`
    const replace = (index: number, part: string | undefined, sql: () => string) => () => ((parts[index] = part), sql())
    const fill = () => this.#insert({ ...table, name: `other.${fresh}` }, 5, free)
    const attach = (part: string, index: number) => `alter table ${name} attach partition ${part} ${bounds(index)}`
    return {
      'rename a partition': replace(used, fresh, () => `alter table ${old} rename to ${fresh}`),
      'detach and attach a partition': () =>
        `alter table ${name} detach partition ${old}; update ${old} set n = n + 1; ${attach(old, used)}`,
      ...(used > 0 && {
        'detach a partition': replace(used, undefined, () => `alter table ${name} detach partition ${old}`),
        'drop a partition': replace(used, undefined, () => `drop table ${old}`),
      }),
      ...(free > 0 && {
        'create a partition': replace(
          free,
          fresh,
          () => `create table other.${fresh} partition of ${name} ${bounds(free)}; ${fill()}`,
        ),
        'attach a partition': replace(
          free,
          fresh,
          () =>
            `create table other.${fresh} (like ${name} including all); ${fill()}; ${attach(`other.${fresh}`, free)}`,
        ),
      }),
    }
  }

  #create(kind: string, rows: number, schema = 'public', own = `${kind}${this.#serial++}`): string {
    const name = `${schema}.${own}`
    const parts = kind === 'p' ? [`part${this.#serial++}`, `part${this.#serial++}`, undefined, undefined] : []
    const table: Table = { name, columns: new Map(), parts }
    const columns = Array.from({ length: 3 }, () => this.#addColumn(table))
    this.tables.push(table)
    return [
      `create table ${name} (id int ${kind === 'k' ? '' : 'primary key'}, n int, large text, ${columns.join()}) ${kind === 'p' ? 'partition by range (id)' : ''}`,
      `alter table ${name} alter large set storage external`,
      ...(kind !== 'p' && this.#random.below(3) === 0 ? [`alter table ${name} replica identity full`] : []),
      ...parts.flatMap((part, index) =>
        part ? `create table other.${part} partition of ${name} ${bounds(index)}` : [],
      ),
      this.#insert(table, this.#random.below(3) === 0 ? rows : 5),
      this.#insert(table, 5),
    ].join(';')
  }

  #change(table: Table): string {
    const { name, columns } = table
    if (name.includes('.k') || this.tables.find((other) => other.columns === columns)?.name.includes('.k'))
      return `savepoint nested; ${this.#insert(table, 3)}`
    const some = `where id in (select id from ${name} order by md5(id || '${this.#next++}') limit 3)`
    const values = Array.from(columns, ([column, type]) => `, ${column} = ${this.#value(type)}`).join('')
    return this.#random.pick([
      this.#insert(table, 3),
      `update ${name} set n = n + 1 ${some}`,
      `update ${name} set n = 0${values} ${some}`,
      `update ${name} set id = ${this.#firstId(table, 1)} where id = (select ${this.#random.pick(['min', 'max'])}(id) from ${name})`,
      `delete from ${name} ${some}`,
    ])
  }

  #firstId({ parts }: Table, count: number, part?: number): number {
    const ranges = parts.length === 0 ? [0, 1] : parts.flatMap((name, index) => (name === undefined ? [] : index))
    return (part ?? this.#random.pick(ranges)) * 1e6 + (this.#next += count) - count
  }

  #insert(table: Table, count: number, part?: number): string {
    const first = this.#firstId(table, count, part)
    const values = [
      'id',
      0,
      count < 10 ? large : "'small'",
      ...Array.from(table.columns.values(), (type) => this.#value(type)),
    ]
    return `insert into ${table.name} (${['id, n, large', ...table.columns.keys()].join()}) select ${values.join()} from generate_series(${first}, ${first + count - 1}) id`
  }

  #value(type: number): string {
    return this.#random.below(6) === 0 ? 'null' : literal(this.#random.pick(this.#types[type]![1]))
  }

  #addColumn({ columns }: Table, type = this.#random.below(this.#types.length)): string {
    const name = `v${this.#serial++}`
    columns.set(name, type)
    return this.#define(name, type)
  }

  #define(name: string, index: number): string {
    this.columns.set(name, this.#types[index]![0])
    return `${name} ${this.columns.get(name)}`
  }
}

const bounds = (index: number): string => `for values from (${index * 1e6}) to (${(index + 1) * 1e6})`

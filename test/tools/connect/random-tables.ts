/** Generates random PostgreSQL tables with arbitrary types and keys, and random statements that change their rows. */
import type { Seeded } from '../../support/seed.ts'
import { postgresVersion } from './databases.ts'
import { types as allTypes } from './postgres-types.ts'

/** A column with sample values as SQL expressions. */
interface Column {
  readonly name: string
  readonly type: string
  readonly values: readonly string[]
  /** Values that are large enough for TOAST storage, so PostgreSQL omits them when only other columns change. */
  readonly long: readonly string[]
  readonly isNeeded: boolean
}

/** The replica identity of a table. */
type Identity = 'default' | 'index' | 'full' | 'full without a primary key'

/** A generated table. */
export interface RandomTable {
  readonly name: string
  readonly identity: Identity
  /** The key columns, for `message.key.columns`. */
  readonly key: readonly string[]
  readonly columns: readonly Column[]
  /** The statements that create the table in the source database. */
  readonly create: readonly string[]
  /** The statement that creates the copy, whose only constraint is on the record key. */
  readonly createCopy: string
  /** A statement that adds a column partway through the test. The copy has that column from the start. */
  readonly addColumn: string
}

const newTypes: Readonly<Record<string, number>> = { int4multirange: 14, 'numeric(5,-2)': 15 }
const types = allTypes.filter(([type]) => (newTypes[type] ?? 0) <= postgresVersion)
const keyTypes =
  /^(smallint|integer|bigint|oid|numeric|numeric\(10,2\)|text|varchar\(20\)|char\(5\)|citext|bytea|date|time|timestamp|timestamp\(3\)|timestamptz|interval|bit\(5\)|varbit|uuid|inet|ltree|mood|whole|price|nested|label|moment)$/
const longValues: Readonly<Record<string, (index: number) => string>> = {
  text: (index) => `repeat('long ${index} ', 900)`,
  jsonb: (index) => `to_jsonb(repeat('long ${index} ', 900))`,
  json: (index) => `to_json(repeat('long ${index} ', 900))`,
  bytea: (index) => `decode(repeat('0${index}ff', 2500), 'hex')`,
  citext: (index) => `repeat('Long ${index} ', 900)`,
  hstore: (index) => `hstore('a', repeat('long ${index} ', 900))`,
  'text[]': (index) => `array_fill('long ${index}'::text, array[900])`,
  'integer[]': (index) => `array_fill(${index}, array[1500])`,
  'bigint[]': (index) => `array_fill(${index}::bigint, array[1000])`,
  'boolean[]': (index) => `array_fill(${index > 4}, array[6000])`,
  'numeric(10,2)[]': (index) => `array_fill(${index}.25::numeric(10,2), array[1000])`,
  'date[]': (index) => `array_fill('2026-12-0${index + 1}'::date, array[1500])`,
  'bytea[]': (index) => `array_fill('\\x0${index}'::bytea, array[900])`,
}
const quote = (name: string): string => `"${name.replaceAll('"', '""')}"`
const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`
const list = (names: readonly string[]): string => names.map(quote).join(', ')

function column(random: Seeded, index: number, isKey: boolean): Column {
  const [type, ...texts] = random.pick(isKey ? types.filter(([candidate]) => keyTypes.test(candidate)) : types)
  const name = random.pick([
    `c${index}`,
    `c${index}`,
    `C ${index}`,
    `c.${index}`,
    `größe${index}`,
    `"${index}"`,
    `select${index}`,
  ])
  // Connect's Decimal, which is used for numerics with a scale, cannot represent NaN.
  const values = texts.filter((text) => text !== 'NaN' || type === 'numeric').map(literal)
  const long = isKey ? undefined : longValues[type]
  return {
    name,
    type,
    values,
    long: long === undefined ? [] : [1, 2, 3].map(long),
    isNeeded: isKey || random.below(5) === 0,
  }
}

/** Generates a table. `index` determines its name. */
export function randomTable(random: Seeded, index: number): RandomTable {
  const name = `t${index}`
  const id: Column = {
    name: 'id',
    type: 'int',
    values: Array.from({ length: 40 }, (_, n) => String(n)),
    long: [],
    isNeeded: true,
  }
  const keys = random.pick([[id], [id], [id, column(random, 0, true)], [column(random, 1, true), id]])
  const others = Array.from({ length: 1 + random.below(5) }, (_, n) => column(random, n + 2, false))
  const code: Column = { ...id, name: 'code', values: id.values.map((value) => `'${value} ü'`), type: 'text' }
  const identity = random.pick<Identity>([
    'default',
    'default',
    'default',
    'index',
    'full',
    'full without a primary key',
  ])
  const hasCode = identity === 'index' || identity === 'full without a primary key'
  const columns = [...keys, ...(hasCode ? [code] : []), ...others]
  const key = hasCode ? ['code'] : keys.map((entry) => entry.name)
  const added = column(random, 9, false)
  const isPartitioned = random.below(6) === 0 && !hasCode
  const generated = random.below(4) === 0 ? ['"made" text generated always as (id || \'!\') stored'] : []
  const definition = (entry: Column): string => `${quote(entry.name)} ${entry.type}${entry.isNeeded ? ' not null' : ''}`
  const body = [...columns.map(definition), ...generated].join(', ')
  const primary =
    identity === 'full without a primary key' ? '' : `, primary key (${list(keys.map((entry) => entry.name))})`
  const identities = { default: [], index: [`alter table ${name} replica identity using index ${name}_code_key`] }
  const whole = columns
    .filter(({ long }) => long.length > 0)
    .map((entry) => `alter ${quote(entry.name)} set storage external`)
  const parts = ['', '_a'].map((_, part) => part)
  return {
    name,
    identity,
    key,
    columns: [...columns, { ...added, isNeeded: false }],
    create: [
      `create table ${name} (${body}${primary}${hasCode ? ', unique (code)' : ''})${isPartitioned ? ' partition by hash (id)' : ''}`,
      ...(isPartitioned
        ? parts.map(
            (part) =>
              `create table parts.${name}_${part} partition of ${name} for values with (modulus 2, remainder ${part})`,
          )
        : []),
      ...(whole.length === 0 ? [] : [`alter table ${name} ${whole.join(', ')}`]),
      ...(identity === 'default' || identity === 'index'
        ? identities[identity]
        : isPartitioned
          ? []
          : [`alter table ${name} replica identity full`]),
    ],
    createCopy: `create table ${name} (${body}, ${quote(added.name)} ${added.type}, unique (${list(key)}))`,
    addColumn: `alter table ${name} add ${quote(added.name)} ${added.type}`,
  }
}

/** Generates a statement or transaction, which may fail. `hasAll` is true once the extra column has been added. */
export function randomStatement(random: Seeded, { name, columns: all, key }: RandomTable, hasAll: boolean): string {
  const columns = hasAll ? all : all.slice(0, -1)
  const value = (column: Column): string =>
    !column.isNeeded && random.below(5) === 0
      ? 'null'
      : column.long.length > 0 && random.below(2) === 0
        ? random.pick(column.long)
        : random.pick(column.values)
  const row = (): string =>
    `(tableoid, ctid) = (select tableoid, ctid from ${name} order by ${list(key)} offset ${random.below(12)} limit 1)`
  const set = (column: Column): string => `${quote(column.name)} = ${value(column)}`
  const keys = columns.filter((column) => column.name === 'id' || key.includes(column.name))
  const rest = columns.filter((column) => !keys.includes(column))
  const insert = (): string =>
    `insert into ${name} (${list(columns.map((entry) => entry.name))}) values (${columns.map(value).join(', ')})`
  const single = (): string => {
    switch (random.below(10)) {
      case 0:
      case 1:
      case 2:
        return insert()
      case 3:
        return `delete from ${name} where ${row()}`
      case 4:
      case 5:
        return `update ${name} set ${set(random.pick(keys))} where ${row()}`
      case 6:
        return `update ${name} set ${random.pick(keys).name === 'id' ? 'id = id + 100' : set(random.pick(rest))} where id < 5`
      default:
        return `update ${name} set ${set(random.pick(rest))} where ${row()}`
    }
  }
  const swapped = [random.below(40), random.below(40)]
  switch (random.below(12)) {
    case 0:
      return [
        'begin',
        ...Array.from({ length: 2 + random.below(5) }, single),
        random.pick(['commit', 'commit', 'rollback']),
      ].join(';\n')
    case 1:
      return [
        'begin',
        ...[
          [swapped[0], -1],
          [swapped[1], swapped[0]],
          [-1, swapped[1]],
        ].map(([from, to]) => `update ${name} set id = ${to} where id = ${from}`),
        'commit',
      ].join(';\n')
    default:
      return single()
  }
}

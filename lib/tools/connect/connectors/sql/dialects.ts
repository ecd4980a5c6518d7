/** The SQL differences between the supported databases. */
import type { DatabaseKind } from './address.ts'
import type { Database, Statement } from './database.ts'

/** A column as described by the database's catalog. */
export interface Column {
  readonly type: string
  readonly isNullable: boolean
  /** Whether the database computes the column, so that it cannot be written. */
  readonly isGenerated: boolean
  /** Whether the column is part of a unique index or the primary key. */
  readonly isUnique: boolean
  /**
   * Whether the column's collation ignores case, accents or trailing spaces, so that different strings can be equal.
   */
  readonly isLoose: boolean
  /** Whether the column's default comes from a sequence. */
  readonly isSerial: boolean
  /** The clauses that MySQL and MariaDB would drop when the column's type changes. */
  readonly attributes: string
}

/** The database-specific SQL that the sink needs. */
export interface Dialect {
  /** The quote character for identifiers. */
  readonly mark: '"' | '`'
  /** Returns an identifier as the database stores it, possibly truncated. Throws if the database would reject it. */
  storedName(name: string): string
  /** Whether `Id` and `id` are the same column. */
  readonly ignoresCase: boolean
  /** Returns the placeholder for the parameter with this zero-based index. */
  readonly parameter: (index: number) => string
  /**
   * Returns the query for a table's columns. Its result has the fields of `Column` in lowercase. `path` is the quoted,
   * qualified table name.
   */
  columns(path: string, table: string, schema: string | null): Statement
  /** Returns a query that has rows if a write can affect other rows, through a trigger or a foreign key action. */
  sideEffects(path: string, table: string, schema: string | null): Statement
  /** Returns the clause that changes the type of a quoted column. Undefined if columns accept values of any type. */
  readonly widen: ((column: string, type: string) => string) | undefined
  /** The INSERT clause that allows explicit values for identity columns. */
  readonly overriding: string
  /** Returns the clause that turns an INSERT into an upsert. The column names are already quoted. */
  replace(keys: readonly string[], others: readonly string[], isSafe: boolean): string
  /** Returns the type for string keys in new tables if the default type does not compare byte by byte. */
  keyText(database: Database, length: number): string | undefined
  /** Returns a condition that compares two strings byte by byte. */
  same(a: string, b: string): string
}

const question = (): string => '?'
/** The maximum identifier length: in bytes for PostgreSQL, and in characters for MySQL and MariaDB. */
const longest = { bytes: 63, characters: 64 }

function truncateName(name: string): string {
  const isShort = name.length <= longest.bytes / 3
  return isShort ? name : new TextDecoder().decode(Buffer.from(name).subarray(0, longest.bytes), { stream: true })
}

function onConflict(keys: readonly string[], others: readonly string[]): string {
  const action =
    others.length === 0 ? 'nothing' : `update set ${others.map((name) => `${name} = excluded.${name}`).join()}`
  return ` on conflict (${keys.join()}) do ${action}`
}

const equal = (a: string, b: string): string => `${a} = ${b}`
const sameBytes = (a: string, b: string): string =>
  `cast(convert(${a} using utf8mb4) as binary) = cast(convert(${b} using utf8mb4) as binary)`

/** The dialect of each database. */
export const dialects: Readonly<Record<DatabaseKind, Dialect>> = {
  postgresql: {
    mark: '"',
    storedName: truncateName,
    ignoresCase: false,
    parameter: (index) => `$${index + 1}`,
    // A domain is reported as its base type.
    columns: (path) => ({
      sql: `select a.attname as name, not a.attnotnull as isnullable, a.attgenerated <> '' as isgenerated, false as isloose,
        a.attidentity <> '' or exists (select from pg_attrdef d where d.adrelid = a.attrelid and d.adnum = a.attnum
          and pg_get_expr(d.adbin, d.adrelid) like '%nextval(%') as isserial, '' as attributes,
        format_type(coalesce(nullif(t.typbasetype, 0), t.oid), case t.typbasetype when 0 then a.atttypmod else t.typtypmod end) as type,
        exists (select from pg_index i where i.indrelid = a.attrelid and i.indisunique and a.attnum = any (i.indkey)) as isunique
        from pg_attribute a join pg_type t on t.oid = a.atttypid
        where a.attrelid = to_regclass($1) and a.attnum > 0 and not a.attisdropped`,
      values: [path],
    }),
    sideEffects: (path) => ({
      sql: `select 1 from pg_trigger where tgrelid = to_regclass($1) and not tgisinternal union all select 1 from pg_constraint
        where confrelid = to_regclass($1) and (confdeltype not in ('a', 'r') or confupdtype not in ('a', 'r'))`,
      values: [path],
    }),
    widen: (column, type) => `alter ${column} type ${type}`,
    overriding: ' overriding system value',
    replace: onConflict,
    keyText: () => undefined,
    same: equal,
  },
  mysql: {
    mark: '`',
    storedName(name) {
      if (name.length <= longest.characters) return name
      throw new RangeError(`The name ${name} is too long for MySQL and MariaDB`)
    },
    ignoresCase: true,
    parameter: question,
    columns: (_, table, schema) => ({
      sql: `select column_name as name, column_type as type, is_nullable = 'YES' as isnullable,
        extra regexp '(VIRTUAL|STORED|PERSISTENT)' as isgenerated,
        extra like '%auto_increment%' as isserial, concat(if(is_nullable = 'YES', '', ' not null'),
          coalesce(concat(' default ', column_default), ''), ' comment ', quote(column_comment)) as attributes,
        collation_name is not null and collation_name not regexp '(nopad|0900)_bin$' as isloose,
        exists (select 1 from information_schema.statistics s where s.table_schema = c.table_schema
          and s.table_name = c.table_name and s.column_name = c.column_name and s.non_unique = 0) as isunique
        from information_schema.columns c where table_name = ? and table_schema = coalesce(?, database())`,
      values: [table, schema],
    }),
    sideEffects: (_, table, schema) => ({
      sql: `select 1 from information_schema.triggers where event_object_table = ? and event_object_schema = coalesce(?, database())
        union all select 1 from information_schema.referential_constraints where referenced_table_name = ?
        and constraint_schema = coalesce(?, database()) and concat(delete_rule, update_rule) regexp 'CASCADE|SET'`,
      values: [table, schema, table, schema],
    }),
    widen: (column, type) => `modify ${column} ${type}`,
    overriding: '',
    // ON DUPLICATE KEY UPDATE fires on any unique index, so it may hit a row with another key. In that case, the guard
    // subquery returns two rows, which makes the statement fail.
    replace: (keys, others, isSafe) => {
      const isSame = keys.map((name) => `cast(${name} as binary) <=> cast(values(${name}) as binary)`).join(' and ')
      const [first = ''] = keys
      const guard = isSafe ? [] : [`${first} = if(${isSame}, ${first}, (select 1 union all select 2))`]
      const changes = (others.length === 0 ? keys : others).map((name) => `${name} = values(${name})`)
      return ` on duplicate key update ${[...guard, ...changes].join()}`
    },
    keyText: ({ binaryCollation = 'utf8mb4_bin' }, length) =>
      `varchar(${length}) character set utf8mb4 collate ${binaryCollation}`,
    same: sameBytes,
  },
  sqlite: {
    mark: '"',
    storedName: String,
    ignoresCase: true,
    parameter: question,
    columns: (_, table) => ({
      sql: `select name, type, "notnull" = 0 as isnullable, 0 as isgenerated, 0 as isloose,
        pk = 1 and lower(type) = 'integer' as isserial, '' as attributes, pk > 0 or exists (
        select 1 from pragma_index_list(?) l, pragma_index_info(l.name) i where l."unique" and i.name = t.name) as isunique
        from pragma_table_info(?) t`,
      values: [table, table],
    }),
    // A collation can make different keys refer to the same row.
    sideEffects: (_, table) => ({
      sql: `select 1 from sqlite_master where tbl_name = ? collate nocase and (type = 'trigger' or sql like '%collate%')
        union all select 1 from sqlite_master m, pragma_foreign_key_list(m.name) k where k."table" = ? collate nocase
        and (k.on_delete <> 'NO ACTION' or k.on_update <> 'NO ACTION')`,
      values: [table, table],
    }),
    widen: undefined,
    overriding: '',
    replace: onConflict,
    keyText: () => undefined,
    same: equal,
  },
}

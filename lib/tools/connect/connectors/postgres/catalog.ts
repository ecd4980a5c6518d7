/** Queries the tables and publications of a PostgreSQL database, and manages its replication slots. */
import type { PgClient } from '../pg.ts'
import type { Column } from './pgoutput.ts'

/** A schema-qualified table name. */
export interface TableName {
  readonly schema: string
  readonly table: string
}

/** The current definition of a table. */
export interface Table extends TableName {
  readonly id: number
  /** Whether this is a partitioned table, which stores no rows itself. */
  readonly isPartitioned: boolean
  /** The tables that this table is a partition of, from its parent up to the root. */
  readonly ancestors: readonly TableName[]
  /** The ids of the transactions that attached this table and its ancestors, or an empty string. */
  readonly attachment: string
  /** Whether this table has certainly been a partition since its creation. */
  readonly isCreatedAsPartition: boolean
  /** The number of the table's file, which changes when the table is rewritten. */
  readonly file: number
  /** The columns that identify a deleted row: the replica identity index, or else the primary key. */
  readonly keys: readonly string[]
  /** The table's REPLICA IDENTITY setting. */
  readonly identity: 'default' | 'index' | 'full' | 'nothing'
  /** Whether the index of `keys` can serve as the replica identity, which a deferrable or invalid index cannot. */
  readonly hasUsableKey: boolean
  readonly columns: readonly (Column & {
    /** Whether this is a generated column, which most publications omit. */
    readonly isGenerated: boolean
    /** Whether this is a generated column that is not stored, and therefore can never be published. */
    readonly isVirtual: boolean
    /** The column's position, which is never reused. */
    readonly number: number
    /** The id of the transaction that last altered the column. */
    readonly version: string
    /** Whether the column was added with a default value for the existing rows. */
    readonly hasBackfill: boolean
    /** The labels if the column holds an enum. */
    readonly labels: readonly string[] | null
  })[]
}

/** Whether updates of a table are streamed although two of its rows can have the same key within a transaction. */
export function hasDeferrableKey({ keys, identity, hasUsableKey }: Table): boolean {
  return keys.length > 0 && identity === 'full' && !hasUsableKey
}

/** A table's entry in a publication. */
export interface Published extends TableName {
  readonly publication: string
  readonly columns: readonly string[] | null
  /** Whether generated columns are sent. Before PostgreSQL 18 they are listed in `columns` but not sent. */
  readonly mayHaveGenerated: boolean
  /** The row filter, as an SQL expression. */
  readonly rows: string | null
}

/** Reads the definitions of all tables, or of one table. */
export function readTables(client: PgClient, id?: number): Promise<readonly Table[]> {
  const which = id === undefined ? '' : `and c.oid = ${id}`
  // ATTACH PARTITION updates the catalog rows of all user columns, but not those of system columns.
  const isCreatedAsPartition = `c.relispartition and exists (select from pg_attribute a, pg_attribute s where a.attrelid = c.oid
    and a.attinhcount > 0 and s.attrelid = c.oid and s.attnum = -1 and a.xmin = s.xmin and a.cmin = s.cmin)`
  const names = "json_build_object('schema', an.nspname, 'table', ac.relname)"
  const isIdentity = "case c.relreplident when 'i' then i.indisreplident else i.indisprimary end"
  return readJson(
    client,
    `select c.oid::int8 as id, n.nspname as schema, c.relname as table, c.relkind = 'p' as "isPartitioned",
        c.relfilenode::int8 as file, ${isCreatedAsPartition} as "isCreatedAsPartition",
        coalesce((select string_agg(i.xmin::text, ' ' order by i.inhrelid) from pg_partition_ancestors(c.oid) a
          join pg_inherits i on i.inhrelid = a.relid), '') as attachment,
        case c.relreplident when 'd' then 'default' when 'i' then 'index' when 'f' then 'full' else 'nothing' end as identity,
        exists (select from pg_index i where i.indrelid = c.oid and c.relreplident <> 'n' and ${isIdentity}
          and i.indimmediate and i.indisvalid) as "hasUsableKey",
        coalesce((select json_agg(${names} order by a.place) from pg_partition_ancestors(c.oid) with ordinality a (id, place)
          join pg_class ac on ac.oid = a.id join pg_namespace an on an.oid = ac.relnamespace where a.place > 1), '[]') as ancestors,
        coalesce((select json_agg(a.attname order by array_position(i.indkey::int2[], a.attnum)) from pg_index i
          join pg_attribute a on a.attrelid = c.oid and array_position(i.indkey::int2[], a.attnum) < i.indnkeyatts
          where i.indrelid = c.oid and ${isIdentity}), '[]') as keys,
        coalesce((select json_agg(json_build_object('name', a.attname, 'typeId', a.atttypid::int8, 'modifier', a.atttypmod,
            'number', a.attnum, 'version', a.xmin::text, 'hasBackfill', a.atthasmissing,
            'labels', (select json_agg(enumlabel order by enumsortorder) from pg_type t join pg_enum e
              on e.enumtypid in (t.oid, t.typelem, t.typbasetype) where t.oid = a.atttypid),
            'isGenerated', a.attgenerated <> '', 'isVirtual', a.attgenerated = 'v') order by a.attnum)
          from pg_attribute a where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped), '[]') as columns
      from pg_class c join pg_namespace n on n.oid = c.relnamespace
      where c.relkind in ('r', 'p') and c.relpersistence = 'p' and n.nspname !~ '^pg_' and n.nspname <> 'information_schema' ${which}
      order by 1, 2`,
  )
}

/**
 * Reads the published tables under the names that their changes use. Before version 15 there are no column or row
 * filters.
 */
export function readPublished(client: PgClient): Promise<readonly Published[]> {
  return readJson(
    client,
    `select pubname as publication, schemaname as schema, tablename as table, to_jsonb(p) -> 'attnames' as columns, to_jsonb(p) ->> 'rowfilter' as rows,
        current_setting('server_version_num')::int >= 180000 as "mayHaveGenerated"
      from pg_publication_tables p`,
  )
}

/** The identity of a server, as reported on a replication connection. */
export interface Server {
  /** The server's system identifier. `timeline` changes when a replica is promoted. */
  readonly id: string
  readonly timeline: number
  /** The current end of the write-ahead log (WAL). */
  readonly end: number
}

/** Runs IDENTIFY_SYSTEM. */
export async function readServer(replication: PgClient): Promise<Server> {
  const { rows } = await replication.query({ text: 'IDENTIFY_SYSTEM' })
  const { systemid, timeline, xlogpos } = rows[0] as Readonly<Record<string, string>>
  return { id: systemid ?? '', timeline: Number(timeline), end: lsnOf(xlogpos ?? '') }
}

/** Returns the current end of the WAL, which is after every change that queries can see now. */
export async function readLogEnd(client: PgClient): Promise<number> {
  const end = 'case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_insert_lsn() end'
  const [row] = await readJson<{ readonly lsn: string | null }>(client, `select ${end} as lsn`)
  return lsnOf(row?.lsn ?? '')
}

/** Returns the end of the WAL that is on disk, which a replication stream reaches without any further write. */
export async function readFlushedEnd(client: PgClient): Promise<number> {
  const end = 'case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end'
  const [row] = await readJson<{ readonly lsn: string | null }>(client, `select ${end} as lsn`)
  return lsnOf(row?.lsn ?? '')
}

/** Returns the LSN at which a timeline ended when a replica was promoted. */
export async function endOfTimeline(replication: PgClient, timeline: number, now: number): Promise<number> {
  const { rows } = await replication.query({ text: `TIMELINE_HISTORY ${now}` })
  const { content = '' } = rows[0] as { readonly content?: string }
  const [, end] = new RegExp(`^${timeline}\\s+(\\S+)`, 'm').exec(content) ?? []
  return end === undefined ? 0 : lsnOf(end)
}

/** A replication slot. */
export interface Slot {
  readonly plugin: string | null
  readonly database: string | null
  /** The slot's confirmed LSN. Earlier changes will not be sent again. */
  readonly start: number
}

/** Reads a slot. Returns undefined if it does not exist or the server has removed WAL that it needs. */
export async function readSlot(client: PgClient, name: string): Promise<Slot | undefined> {
  const [slot] = await readJson<Slot & { readonly lsn: string | null }>(
    client,
    `select plugin, database, confirmed_flush_lsn::text as lsn
      from pg_replication_slots where slot_name = ${literal(name)} and wal_status is distinct from 'lost'`,
  )
  return slot && { ...slot, start: lsnOf(slot.lsn ?? '0/0') }
}

/** Reads the data for the task's status. `backend` is the process id of the connector's replication connection. */
export async function readState(client: PgClient, slot: string, backend: number) {
  const [state] = await readJson<{
    readonly keeps: string | null
    readonly waitsFor: string | null
  }>(
    client,
    `select (select pg_size_pretty(pg_wal_lsn_diff(
          case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end, restart_lsn))
        from pg_replication_slots where slot_name = ${literal(slot)}) as keeps,
      (select string_agg(format('the open transaction of process %s (%s), started at %s', pid, application_name, xact_start), ', ')
        from pg_stat_activity where pid = any (pg_blocking_pids(${backend}))) as "waitsFor"`,
  )
  return state
}

/** Returns a checksum that changes whenever tables, their columns or publications change. */
export async function readChecksum(client: PgClient): Promise<string> {
  const [state] = await readJson<{ readonly tables: string }>(
    client,
    `select (select md5(string_agg(concat_ws(' ', oid, xmin, relnamespace::regnamespace,
            (select sum(a.xmin::text::int8) from pg_attribute a where attrelid = c.oid and attnum > 0)), ',' order by oid))
          from pg_class c where relkind in ('r', 'p') and relpersistence = 'p') ||
        (select coalesce(sum(xmin::text::int8), 0) from pg_enum) ||
        (select md5(string_agg(concat_ws(' ', indexrelid, indisvalid), ',' order by indexrelid)) from pg_index i
          join pg_class c on c.oid = i.indrelid where (indisprimary or indisreplident) and relpersistence = 'p') ||
        (select coalesce(md5(string_agg(p::text, ',' order by oid)), '') from pg_publication p) ||
        (select coalesce(md5(string_agg(concat_ws(' ', prpubid, prrelid), ',' order by oid)), '') from pg_publication_rel) as tables`,
  )
  return state?.tables ?? ''
}

/**
 * Creates a slot, replacing an invalidated slot of the same name, and returns its starting LSN. The open transaction on
 * `replication` then sees the rows as of that LSN.
 */
export async function createSlot(client: PgClient, replication: PgClient, name: string): Promise<number> {
  await dropSlot(client, name)
  return useSlotSnapshot(replication, quote(name))
}

/**
 * Waits for all running transactions, and returns the LSN as of which the transaction that has just begun on
 * `replication` sees the rows.
 */
export async function useFreshSnapshot(replication: PgClient): Promise<number> {
  const name = `samsa_${replication.processID}`
  const start = await useSlotSnapshot(replication, `${name} TEMPORARY`)
  await replication.query({ text: `select pg_drop_replication_slot('${name}')` })
  return start
}

async function useSlotSnapshot(replication: PgClient, slot: string): Promise<number> {
  const { rows } = await replication.query({
    text: `CREATE_REPLICATION_SLOT ${slot} LOGICAL pgoutput USE_SNAPSHOT`,
  })
  return lsnOf((rows[0] as { readonly consistent_point: string }).consistent_point)
}

/** Drops a slot if it exists. */
export async function dropSlot(client: PgClient, name: string): Promise<void> {
  await client.query({
    text: 'select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = $1',
    values: [name],
  })
}

/** Runs a query and returns its rows with JSON types. */
export async function readJson<T>(client: PgClient, query: string): Promise<readonly T[]> {
  const { rows } = await client.query({
    text: `select coalesce(json_agg(r), '[]') from (${query}) r`,
    rowMode: 'array',
  })
  const [[json] = ['[]']] = rows as readonly (readonly [string])[]
  return JSON.parse(json) as readonly T[]
}

/** The statement that begins a transaction with one consistent view. */
export const beginSnapshot = 'begin isolation level repeatable read read only'

/** Returns the transactions that a query sees, as "XMIN:XMAX:XID,XID…". */
export async function currentSnapshot(client: PgClient): Promise<string> {
  const [row] = await readJson<{ readonly text: string }>(client, 'select pg_current_snapshot()::text as text')
  return row?.text ?? ''
}

/** Formats a table name as the config does. */
export function dotted({ schema, table }: TableName): string {
  return `${schema}.${table}`
}

/** Quotes an SQL identifier. */
export function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

/** Quotes a schema-qualified table name. */
export function quoted({ schema, table }: TableName): string {
  return `${quote(schema)}.${quote(table)}`
}

/** Quotes a string literal. It is needed because replication connections do not support query parameters. */
export function literal(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** Parses a log sequence number (LSN), which PostgreSQL writes as two hexadecimal numbers. */
export function lsnOf(text: string): number {
  const [high = '0', low = '0'] = text.split('/')
  return Number.parseInt(high, 16) * 2 ** 32 + Number.parseInt(low, 16)
}

/** A common connection interface for PostgreSQL, MySQL, MariaDB and SQLite. */
import { ConfigError } from '../../types.ts'
import { loadLibrary } from '../library.ts'
import { connectPostgres, connectTimeoutMs, type DriverSocket, keepAliveMs } from '../pg.ts'
import type { DatabaseAddress, DatabaseKind } from './address.ts'
import { connectWithTls, type TlsOptions } from './tls.ts'

/** A statement parameter. Only PostgreSQL accepts arrays. */
export type SqlValue = string | number | boolean | Buffer | null | readonly unknown[]

/** The result of a statement. */
export interface Result {
  readonly rows: readonly Readonly<Record<string, unknown>>[]
  /** The number of affected rows. */
  readonly changed: number
}

/** A statement with its parameters. */
export interface Statement {
  readonly sql: string
  readonly values: readonly SqlValue[]
  /** The column names of `values`, if every row has the same columns. They are used in error messages. */
  readonly columns?: readonly string[]
}

/** A database connection. */
export interface Database {
  readonly kind: DatabaseKind
  /** The maximum total size of a statement's parameters. */
  readonly maxBytes: number
  /** The MySQL or MariaDB collation that compares strings byte by byte. */
  readonly binaryCollation?: string
  run(sql: string, values?: readonly SqlValue[]): Promise<Result>
  /** Runs statements in the open transaction, and throws the error of the first one that fails. */
  runAll(statements: Iterable<Statement>): Promise<void>
  close(): Promise<void>
}

/** How long ALTER TABLE waits for its lock. Meanwhile, the application's statements on that table wait behind it. */
export const lockTimeoutSeconds = 1

/** MySQL's error number for a string that a column's character set cannot represent. */
const foreignCharacters = 3988
/**
 * The number of prepared statements that a MySQL connection keeps. By default, a server allows 151 connections and
 * 16,382 prepared statements for all of them together.
 */
const maxPreparedStatements = 32
/** The built-in SQLite module, available since Node.js 22.13. */
const nodeSqlite: string = 'node:sqlite'

/** Connects to a database. If the driver is missing, throws an error that says how to install it. */
export function openDatabase(address: DatabaseAddress): Promise<Database> {
  switch (address.kind) {
    case 'postgresql':
      return openPostgres(address)
    case 'mysql':
      return openMysql(address)
    case 'sqlite':
      return openSqlite(address)
  }
}

async function openPostgres(address: DatabaseAddress): Promise<Database> {
  const client = await connectPostgres(address, { pipeline: true })
  /** The error that closed the connection. Later queries would report only a generic error. */
  let lost: Error | undefined
  client.on('error', (error) => (lost ??= error))
  const { stream } = client.connection
  const run = withTimeout(stream, address, async (text, values = []) => {
    const { rows, rowCount } = await client.query({ text, values }).catch((error: unknown) => {
      throw lost ?? error
    })
    return { rows: rows as Result['rows'], changed: rowCount ?? 0 }
  })
  // This is a separate statement because poolers such as PgBouncer reject it as a connection option.
  await setUp(stream, run, ["set timezone = 'UTC'"])
  return {
    kind: 'postgresql',
    maxBytes: 256 * 1024 * 1024,
    run,
    // Statements are pipelined. That is safe because PostgreSQL rejects the rest of a transaction after an error.
    async runAll(statements) {
      const sent: Statement[] = []
      const runs: Promise<unknown>[] = []
      for (const statement of statements) {
        sent.push(statement)
        runs.push(run(statement.sql, statement.values))
      }
      const outcomes = await Promise.allSettled(runs)
      for (const [index, outcome] of outcomes.entries())
        if (outcome.status === 'rejected') throw withColumn(outcome.reason as Error, sent[index] as Statement)
    },
    close: () => client.end(),
  }
}

/** Closes the connection if the server is silent for `socketTimeoutMs` while a statement is running. */
function withTimeout(
  socket: DriverSocket,
  { socketTimeoutMs = 0 }: DatabaseAddress,
  run: Database['run'],
): Database['run'] {
  if (socketTimeoutMs === 0) return run
  let running = 0
  socket.on('timeout', () => socket.destroy(new Error(`socket timeout expired after ${socketTimeoutMs} ms`)))
  return (sql, values) => {
    if (running++ === 0) socket.setTimeout(socketTimeoutMs)
    return run(sql, values).finally(() => {
      if (--running === 0) socket.setTimeout(0)
    })
  }
}

/** Runs the first statements of a connection, and returns the last result. Closes the connection if one fails. */
async function setUp(
  socket: DriverSocket,
  run: Database['run'],
  statements: readonly string[],
): Promise<Result['rows']> {
  try {
    let rows: Result['rows'] = []
    for (const sql of statements) ({ rows } = await run(sql))
    return rows
  } catch (error) {
    socket.destroy()
    throw error
  }
}

/** Adds the column name to an error that mentions only a value or a parameter. */
function withColumn(error: Error, { columns = [], values }: Statement): Error {
  const { where = '', code = '', errno } = error as { readonly where?: string; code?: string; errno?: number }
  const parameter = /parameter \$(\d+)/.exec(where)?.[1]
  // PostgreSQL 14 and later report the parameter's number.
  const isBlamed = (value: SqlValue, index: number): boolean =>
    parameter === undefined
      ? (code.startsWith('22') && error.message.includes(`"${String(value)}"`)) ||
        (errno === foreignCharacters && typeof value === 'string' && /[^\0-\x7F]/.test(value))
      : index === Number(parameter) - 1
  const blamed = values.flatMap((value, index) =>
    isBlamed(value, index) ? (columns[index % columns.length] ?? []) : [],
  )
  if (blamed.length > 0) error.message += ` for column ${[...new Set(blamed)].join(' or ')}`
  return error
}

/**
 * Runs statements sequentially, for servers where a statement sent after an error could run outside the transaction.
 */
function oneByOne(run: Database['run']): Database['runAll'] {
  return async (statements) => {
    for (const statement of statements)
      await run(statement.sql, statement.values).catch((error: unknown) => {
        throw withColumn(error as Error, statement)
      })
  }
}

interface MysqlConnection {
  query(sql: string): Promise<readonly [unknown]>
  execute(sql: string, values: readonly SqlValue[]): Promise<readonly [unknown]>
  connect(): Promise<void>
  end(): Promise<void>
}

/** A connection of `mysql2` with its callback API, which exposes the socket. */
interface MysqlCore {
  readonly stream: DriverSocket
  on(event: 'error', listener: (error: Error) => void): void
  promise(): MysqlConnection
}

async function connectMysql(address: DatabaseAddress, tls: TlsOptions | false): Promise<MysqlCore> {
  const { host, port, database, user, password } = address
  const mysql = await loadLibrary<{ readonly default: { createConnection(options: object): MysqlCore } }>('mysql2', 3)
  const core = mysql.default.createConnection({
    host,
    port,
    database,
    user,
    password,
    ssl: tls,
    connectTimeout: address.connectTimeoutMs ?? connectTimeoutMs,
    keepAliveInitialDelay: keepAliveMs,
    charset: 'utf8mb4',
    maxPreparedStatements,
    ...address.library,
  })
  core.on('error', () => undefined) // Pending queries fail with the same error.
  // For an IP address, mysql2 passes no host to Node.js, which then compares the certificate with "localhost" unless
  // the socket has this property.
  Object.assign(core.stream, { _host: host })
  try {
    await core.promise().connect()
    return core
  } catch (error) {
    core.stream.destroy()
    if ((error as { readonly code?: unknown }).code !== 'PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED') throw error
    throw new ConfigError(`${host} requires TLS to send the password: add ?sslMode=REQUIRED to connection.url.`)
  }
}

async function openMysql(address: DatabaseAddress): Promise<Database> {
  const core = await connectWithTls(address.tls, (tls) => connectMysql(address, tls))
  const connection = core.promise()
  const run = withTimeout(core.stream, address, async (sql, values = []) => {
    // `execute` sends the values separately from the statement, whereas `query` would interpolate them.
    const [result] = await (values.length === 0 ? connection.query(sql) : connection.execute(sql, values))
    if (Array.isArray(result)) return { rows: result as Result['rows'], changed: 0 }
    return { rows: [], changed: (result as { readonly affectedRows: number }).affectedRows }
  })
  const [facts] = await setUp(core.stream, run, [
    // Without strict mode, some servers truncate long values and store 0 for invalid numbers.
    "set time_zone = '+00:00', sql_mode = concat(@@sql_mode, ',STRICT_ALL_TABLES')",
    `set lock_wait_timeout = ${lockTimeoutSeconds}`,
    ...(address.setup ?? []),
    'select version() as version, @@max_allowed_packet as packet',
  ])
  const version = String(facts?.['version'])
  const [, major = '8'] = /^(\d+)/.exec(version) ?? []
  const binaryCollation = /MariaDB/i.test(version)
    ? 'utf8mb4_nopad_bin'
    : Number(major) >= 8
      ? 'utf8mb4_0900_bin'
      : 'utf8mb4_bin'
  return {
    kind: 'mysql',
    binaryCollation,
    // Leave room in the packet for names and types.
    maxBytes: Math.floor(Number(facts?.['packet']) * 0.9),
    run,
    runAll: oneByOne(run),
    close: () => connection.end(),
  }
}

/** The API that `node:sqlite` and the `libsql` package have in common. */
interface Sqlite {
  prepare(sql: string): {
    all(...values: unknown[]): unknown[]
    run(...values: unknown[]): { readonly changes: number | bigint }
  }
  exec(sql: string): void
  close(): void
}

async function openSqlite({ database: path, setup = [] }: DatabaseAddress): Promise<Database> {
  const builtIn = (await import(nodeSqlite).catch(() => undefined)) as
    | { readonly DatabaseSync: new (path: string) => Sqlite }
    | undefined
  const Library =
    builtIn?.DatabaseSync ??
    (await loadLibrary<{ readonly default: new (path: string) => Sqlite }>('libsql', '0.5')).default
  const database = new Library(path)
  database.exec(setup.join('; '))
  // Run inside a promise, so that errors become rejections as with the other drivers.
  const run: Database['run'] = (sql, values = []) =>
    Promise.resolve().then(() => {
      const bound = values.map((value) => (typeof value === 'boolean' ? Number(value) : value))
      const statement = database.prepare(sql)
      if (/^select/i.test(sql)) return { rows: statement.all(...bound) as Result['rows'], changed: 0 }
      return { rows: [], changed: Number(statement.run(...bound).changes) }
    })
  return {
    kind: 'sqlite',
    maxBytes: 256 * 1024 * 1024,
    run,
    runAll: oneByOne(run),
    close: () => Promise.resolve(database.close()),
  }
}

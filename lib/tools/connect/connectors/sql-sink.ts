/** Writes records to PostgreSQL, MySQL, MariaDB or SQLite tables. Accepts the configs of JDBC sinks. */
import {
  ConfigError,
  defineSink,
  OrderError,
  type Progress,
  RetryError,
  type Sink,
  type SinkContext,
  type SinkRecord,
} from '../types.ts'
import { type DatabaseAddress, parseAddress } from './sql/address.ts'
import { applySteps, withImmediateConstraints } from './sql/apply.ts'
import { idOf, type Step } from './sql/batching.ts'
import { type Change, toChange } from './sql/changes.ts'
import type { Database } from './sql/database.ts'
import { classifyError, isDisconnected, isTemporary } from './sql/error-kinds.ts'
import { withStoredSpellings } from './sql/key-spellings.ts'
import { OffsetTable } from './sql/offsets.ts'
import { sqlSettings } from './sql/settings.ts'
import { type InsertMode, Table } from './sql/table.ts'
import { TaskConnection } from './sql/task-connection.ts'
import { parseTimeUnits, unitsOfColumn } from './sql/time-units.ts'

/** The keys that are passed to the driver, which rejects the parameters that it does not implement. */
const driverParameter = /^connection\.(?!(?:url|user|username|password|attempts|provider)$)(\w+)$/

/** The SQL sink connector. See docs/develop/connectors.md. */
export const sqlSink = defineSink({
  name: 'sql-sink',
  classes: [
    'io.confluent.connect.jdbc.JdbcSinkConnector',
    'io.aiven.connect.jdbc.JdbcSinkConnector',
    'io.debezium.connector.jdbc.JdbcSinkConnector',
  ],
  settings: sqlSettings,
  ignoredKeys: [
    'max.retries',
    'retry.backoff.ms',
    'connection.attempts',
    'connection.backoff.ms',
    'connection.provider',
    'connection.pool.min_size',
    'connection.pool.max_size',
    'connection.pool.acquire_increment',
    'connection.pool.timeout',
    'dialect.name',
    'table.types',
  ],
  dynamicKeys: (texts) => [...texts.keys()].filter((key) => driverParameter.test(key)),
  usesTypes: true,
  check(config, texts) {
    try {
      addressOf(config, texts)
    } catch (error) {
      return { 'connection.url': (error as Error).message }
    }
    try {
      parseTimeUnits(config['time.units'])
    } catch (error) {
      return { 'time.units': (error as Error).message }
    }
    const { 'insert.mode': mode, 'pk.mode': key } = config
    if (!/^[\w.]*$/.test(config['offsets.table']))
      return { 'offsets.table': 'The name may contain only letters, digits, underscores and dots.' }
    if (key === 'none' && mode !== 'insert')
      return { 'pk.mode': `insert.mode=${mode} needs a key: set pk.mode and pk.fields.` }
    return key !== 'record_key' && config['delete.enabled']
      ? { 'pk.mode': 'delete.enabled=true needs pk.mode=record_key.' }
      : {}
  },
  open: openSink,
})

type Context = SinkContext<typeof sqlSettings>

async function openSink(context: Context): Promise<Sink> {
  const { config, texts, clock } = context
  const address = addressOf(config, texts)
  const connection = new TaskConnection(address, clock)
  try {
    return new SqlSink(context, address, connection, await connection.use((database) => offsetTable(context, database)))
  } catch (error) {
    await connection.close()
    throw error
  }
}

/** Creates the offsets table. Returns undefined if offsets are not stored in the database. */
async function offsetTable({ config, logger, name }: Context, database: Database): Promise<OffsetTable | undefined> {
  const offsets = config['offsets.table'] === '' ? undefined : new OffsetTable(config['offsets.table'], name)
  try {
    await offsets?.create(database)
    return offsets
  } catch (error) {
    if (isTemporary(error)) throw error
    logger.warn(
      { reason: String(error) },
      'cannot create the offsets table; records may be written twice after a failure',
    )
    return undefined
  }
}

class SqlSink implements Sink {
  readonly #context: Context
  readonly #address: DatabaseAddress
  readonly #offsets: OffsetTable | undefined
  readonly progress: Sink['progress']
  readonly #connection: TaskConnection
  /** The connection that the cached tables belong to. */
  #database: Database | undefined
  readonly #tables = new Map<string, Table>()
  /** Maps each table name to the full name that it had before PostgreSQL truncated it. */
  readonly #names = new Map<string, string>()

  constructor(
    context: Context,
    address: DatabaseAddress,
    connection: TaskConnection,
    offsets: OffsetTable | undefined,
  ) {
    this.#context = context
    this.#address = address
    this.#connection = connection
    this.#offsets = offsets
    if (offsets !== undefined)
      this.progress = async (partitions) => {
        const stored = await this.#connection.use((database) => offsets.read(database, partitions))
        offsets.learn(stored)
        return stored
      }
  }

  async write(records: readonly SinkRecord[], progress: readonly Progress[]): Promise<void> {
    try {
      await this.#connection.use((database) => this.#write(database, records, progress))
      this.#offsets?.learn(progress)
    } catch (error) {
      const fault = error instanceof OrderError || error instanceof ConfigError ? undefined : classifyError(error)
      if (fault !== 'pause' && fault !== 'table') throw error
      // Reconnect, because after a failover only a new connection reaches the new primary.
      await this.close()
      const { host, port, database } = this.#address
      const location = host === '' ? database : `${host}${port === undefined ? '' : `:${port}`}`
      const problem = isDisconnected(error) ? 'is not responding' : 'is not accepting writes'
      const reason = fault === 'table' ? 'A table has changed' : `The database ${location} ${problem}`
      throw new RetryError(`${reason}: ${(error as Error).message}`, { cause: error })
    }
  }

  close(): Promise<void> {
    return this.#connection.close()
  }

  async #write(database: Database, records: readonly SinkRecord[], progress: readonly Progress[]): Promise<void> {
    if (database !== this.#database) this.#tables.clear()
    this.#database = database
    const steps = await this.#plan(database, records)
    const rejected = new Set<SinkRecord>()
    const reject = (record: SinkRecord, error: Error): Promise<void> => {
      rejected.add(record)
      return this.#context.reject(record, error)
    }
    const mode = this.#context.config['insert.mode'] as InsertMode
    // A deferred constraint fails at the commit, which names no record. The second attempt finds that record.
    for (const constraints of ['deferred', 'immediate']) {
      let isCommitting = false
      await database.run('begin')
      try {
        await this.#offsets?.store(database, progress)
        const target = constraints === 'deferred' ? database : await withImmediateConstraints(database)
        const waiting = await applySteps(
          target,
          steps.filter(({ record }) => !rejected.has(record)),
          mode,
          reject,
        )
        if (waiting.size > 0) throw new OrderError(waiting)
        isCommitting = true
        // If the response is lost, the next write finds unexpected offsets in the table, and the task restarts.
        await database.run('commit')
        return
      } catch (error) {
        if (!isDisconnected(error)) await database.run('rollback').catch(() => undefined)
        const isViolation = isCommitting && ['reference', 'unique', 'record'].includes(classifyError(error) ?? '')
        if (!isViolation || constraints === 'immediate') throw error
      }
    }
  }

  /** Converts records to steps, and creates or alters tables as needed. */
  async #plan(database: Database, records: readonly SinkRecord[]): Promise<readonly Step[]> {
    const { config, reject, warn } = this.#context
    const changes: (Change & Pick<Step, 'record' | 'table'>)[] = []
    for (const record of records) {
      try {
        const change = toChange(record, config, warn)
        if (change === undefined) continue
        const table = this.#tableOf(database, record.topic, [...change.key.keys()])
        table.need(change.row ?? change.key)
        changes.push({ record, table, key: change.key, canonicalKey: change.canonicalKey, row: change.row })
      } catch (error) {
        await reject(record, error as Error)
      }
    }
    for (const table of new Set(changes.map((change) => change.table))) await table.fit()
    const steps: Step[] = []
    for (const { record, table, key, row } of await withStoredSpellings(changes, warn)) {
      try {
        const values = [...table.convert(key).values()]
        steps.push({ record, table, key: values, id: idOf(table, values), row: row && table.convert(row) })
      } catch (error) {
        if (error instanceof ConfigError) throw error
        await reject(record, error as Error)
      }
    }
    return steps
  }

  /**
   * Returns a topic's table. As in Kafka Connect, dots separate database, schema and table, and the last two parts are
   * used. With Debezium's connector class, dots in the topic name become underscores.
   */
  #tableOf(database: Database, topic: string, keys: readonly string[]): Table {
    const cached = this.#tables.get(topic)
    if (cached !== undefined) return cached
    const { config, texts, warn } = this.#context
    const isDebezium = texts.get('connector.class')?.startsWith('io.debezium.') === true
    const name = config['table.name.format'].replaceAll('${topic}', isDebezium ? topic.replaceAll('.', '_') : topic)
    const isBasic = config['schema.evolution'] === 'basic'
    const units = parseTimeUnits(config['time.units'])
    const table = new Table(database, name.split('.').slice(-2), keys, {
      mayCreate: isBasic || config['auto.create'],
      mayExtend: isBasic || config['auto.evolve'],
      isUnquoted: /never|false/.test(config['quote.sql.identifiers']),
      maxRows: config['batch.size'],
      unitsOf: (name, column) => unitsOfColumn(units, name, column, warn),
      warn,
    })
    const other = this.#names.get(table.name) ?? name
    if (other.toLowerCase() !== name.toLowerCase())
      throw new Error(`${name} and ${other} would map to the same table, because PostgreSQL truncates long names`)
    this.#names.set(table.name, name)
    this.#tables.set(topic, table)
    return table
  }
}

/**
 * Parses the connection settings. As in Confluent's sink, any other key `connection.NAME` is a parameter for the
 * driver. Throws ConfigError.
 */
function addressOf(config: Context['config'], texts: Context['texts']): DatabaseAddress {
  const { 'connection.url': url, 'connection.user': user, 'connection.password': password } = config
  const parameters = [...texts].flatMap(([key, value]) => {
    const name = driverParameter.exec(key)?.[1]
    return name === undefined ? [] : [[name, value] as const]
  })
  try {
    return parseAddress(url, { user: user ?? undefined, password: password ?? undefined, parameters })
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}

/**
 * Change data capture for PostgreSQL: takes a snapshot of the tables, then streams their changes from a replication
 * slot. Accepts Debezium's configs. The slot is created before the first row is read, so an interrupted snapshot can
 * resume where it stopped; rows that changed in the meantime arrive as change events.
 */
import { backoffMs } from '../../../common/backoff.ts'
import {
  ConfigError,
  defineSource,
  type Source,
  type SourceMark,
  type SourcePosition,
  type SourceRecord,
} from '../types.ts'
import { delay } from '../../../io/delay.ts'
import { firstOf } from '../waiting.ts'
import { connectPostgres, loadPg, type PgClient } from './pg.ts'
import { Capture } from './postgres/capture.ts'
import {
  createSlot,
  dropSlot,
  quoted,
  readJson,
  readServer,
  readSlot,
  readState,
  readTables,
  type Server,
  type Slot,
  type Table,
} from './postgres/catalog.ts'
import { followChanges } from './postgres/following.ts'
import { isLogOffset, type LogOffset, findLossReason, type Offset } from './postgres/offsets.ts'
import { planPublications } from './postgres/publications.ts'
import { type Context, Recorder, type Step } from './postgres/recorder.ts'
import { ReplicationStream } from './postgres/replication.ts'
import { postgresSettings } from './postgres/settings.ts'
import { beginSnapshot, readSnapshot, rowSources } from './postgres/snapshot.ts'
import { TypeCatalog } from './postgres/types.ts'
import type { ValueOptions } from './postgres/values.ts'
import { classifyError, isDisconnected } from './sql/error-kinds.ts'
import { postgresTls, type TlsMode } from './sql/tls.ts'

/** The PostgreSQL change data capture connector. See docs/connect.md. */
export const postgresChanges = defineSource({
  name: 'postgres-changes',
  classes: ['io.debezium.connector.postgresql.PostgresConnector'],
  settings: postgresSettings,
  otherKeys:
    /^(plugin\.name|database\.tcpKeepAlive|(database\.|schema\.)history\..*|heartbeat\.interval\.ms|max\.(batch|queue)\.size.*|poll\.interval\.ms|snapshot\.(fetch\.size|max\.threads|locking\.mode|lock\.timeout\.ms|select\.statement\.overrides\..*)|status\.update\.interval\.ms|slot\.(max\.retries|retry\.delay\.ms)|include\.(schema\.changes|unknown\.datatypes))$/,
  async examine(config) {
    const client = await connect(config).catch(() => undefined)
    if (client === undefined) return {}
    const unmatchedIncludes = await readTables(client).then(
      (tables) => new Capture(config).unmatchedIncludes(tables),
      () => [],
    )
    await client.end()
    return unmatchedIncludes.length === 0 ? {} : { 'table.include.list': unmatchedIncludes.join('; ') }
  },
  async open(context) {
    const masked = [...context.texts.keys()].find((key) => /^column\.(mask|truncate)\./.test(key))
    if (masked !== undefined)
      throw new ConfigError(`${masked} is not supported. Use column.exclude.list to omit columns.`)
    const { types } = await loadPg()
    return new PostgresChanges(context, types.getTypeParser(arrayOfText))
  },
})

type Batch = readonly (SourceRecord | SourceMark)[]

const retryMs = { first: 500, max: 30_000 }
/** The interval between status updates, which starts short and grows. */
const reportMs = { first: 1000, max: 10_000 }
/** The interval for checking whether an offset has been committed. */
const storedMs = 10
/**
 * Session options that make value formats independent of server settings, and turn row-level filtering into an error.
 */
const session =
  '-c standard_conforming_strings=on -c timezone=UTC -c datestyle=ISO -c intervalstyle=iso_8601 -c extra_float_digits=3 -c bytea_output=hex -c row_security=off'
const arrayOfText = 1009
/** The settings that select tables. */
const choices = ['schema.include.list', 'schema.exclude.list', 'table.include.list', 'table.exclude.list'] as const

class PostgresChanges implements Source {
  readonly #context: Context
  readonly #parseArray: (text: string) => unknown
  readonly #capture: Capture
  /** The messages in the task's status, keyed by subject. */
  readonly #notes = new Map<string, string>()
  /** The offset of the last batch returned. `#stored` is the offset of the last batch committed. */
  #offset: Offset | undefined
  #stored: Offset | undefined
  #stream: ReplicationStream | undefined
  /** The subjects of the current warnings about publications. Each warning is removed once its cause is gone. */
  #planned: readonly string[] = []
  #hasCreatedSlot = false

  constructor(context: Context, parseArray: (text: string) => unknown) {
    this.#context = context
    this.#parseArray = parseArray
    this.#capture = new Capture(context.config)
    const offset = context.offset(this.#partition)
    // Like Debezium, restart a snapshot that Debezium left incomplete.
    const isPartial =
      Boolean(offset?.['snapshot']) && !(offset?.['last_snapshot_record'] ?? offset?.['snapshot_completed'])
    this.#offset = isPartial ? undefined : (offset as Offset | undefined)
    this.#stored = this.#offset
  }

  /** Reads the snapshot and the changes, and reconnects after transient errors. */
  async *read(signal: AbortSignal): AsyncGenerator<Batch> {
    const { logger, clock, report } = this.#context
    for (let failures = 1; !signal.aborted; failures++) {
      const before = this.#offset
      const connection = new AbortController()
      signal.addEventListener('abort', () => connection.abort(), { signal: connection.signal })
      try {
        const hasEnded = yield* this.#connectAndRead(connection.signal)
        if (hasEnded) return
        continue
      } catch (error) {
        if (signal.aborted) return
        if (/^publication .* does not exist$/.test((error as Error).message))
          throw new ConfigError(
            `A ${(error as Error).message.replace('does not exist', 'was missing')} when rows were changed, so the server cannot send them: drop the replication slot, and delete the connector's offsets for a new snapshot.`,
          )
        if (classifyError(error) !== 'pause') throw error
        if (before !== this.#offset) failures = 1
        const reason = `${isDisconnected(error) ? 'connection to the database lost' : 'the database rejected the request'}: ${(error as Error).message}`
        logger.warn({ reason }, 'cannot read changes; will retry')
        report(reason)
        this.#notes.set('failure', reason)
      } finally {
        connection.abort()
      }
      await delay(clock, backoffMs(failures, retryMs.first, retryMs.max), signal)
    }
  }

  stored(positions: readonly SourcePosition[]): void {
    this.#stored = positions[0]?.offset as Offset | undefined
    if (this.#stream !== undefined && isLogOffset(this.#stored)) this.#stream.stored = this.#stored.lsn
  }

  get #partition() {
    return { server: this.#context.config['topic.prefix'] }
  }

  /**
   * Connects and reads until `signal` is aborted. Returns false if the caller must reconnect because tables have
   * changed.
   */
  async *#connectAndRead(signal: AbortSignal): AsyncGenerator<Batch, boolean> {
    const { config, clock } = this.#context
    const { 'slot.name': name, 'snapshot.mode': mode } = config
    const client = await connect(config)
    whenAborted(signal, () => void client.end().catch(() => undefined))
    this.#stream = undefined
    const replication = await connect(config, { replication: 'database' })
    whenAborted(signal, () => replication.connection.stream.destroy())
    void this.#reportState(client, replication.processID, signal)
    const server = await readServer(replication)
    const slot = await this.#findSlot(client, replication, server)
    const { captured, names, statements, missing } = await this.#plan(client)
    const readsRows = mode !== 'never' && mode !== 'no_data'
    const unread = readsRows && isLogOffset(this.#offset) ? this.#unread(this.#offset, captured, missing) : []
    if (isLogOffset(this.#offset) && unread.length > 0) {
      yield* this.#record([{ events: [], offset: { ...this.#offset, unread: JSON.stringify(unread.map(quoted)) } }])
      // Commit the table list first. Once the tables are in the publication, that list is the only record that they
      // need a snapshot.
      await this.#untilStored(signal)
    }
    for (const text of statements)
      await client.query({ text }).catch((error: unknown) => {
        if (slot === undefined || classifyError(error) !== 'pause' || isDisconnected(error)) throw error
        this.#warn(text, `cannot ${text}: ${(error as Error).message}`)
      })
    await replication.query({ text: beginSnapshot })
    // Creating a slot waits for all transactions that started before the tables were added to the publication.
    let start = slot?.start
    this.#hasCreatedSlot ||= start === undefined
    if (start === undefined) start = await createSlot(client, replication, name)
    else if (unread.length > 0) await createSlot(client, replication, `samsa_${replication.processID}`, 'TEMPORARY')
    // Read the tables again, because they may have changed before the slot's starting point.
    const tables = await readTables(client)
    const byId = new Map(tables.map((table) => [table.id, table]))
    const options = await this.#valueOptions(client, replication)
    const recorder = new Recorder(this.#context, this.#capture, (subject, text) => this.#warn(subject, text), options)
    const { id, timeline } = server
    const choice = JSON.stringify(Object.fromEntries(choices.map((key) => [key, config[key]])))
    const { unread: _, ...begin }: LogOffset = isLogOffset(this.#offset)
      ? this.#offset
      : { lsn: start, transaction: 0, changes: 0 }
    const end: LogOffset = { ...begin, server: id, timeline, choice }
    const isAddition = isLogOffset(this.#offset)
    if (!isAddition || unread.length > 0) {
      const chosen = (isAddition ? unread : readsRows ? captured : []).flatMap(({ id }) => byId.get(id) ?? [])
      const sources = await rowSources(client, recorder, chosen, names, isAddition)
      yield* this.#record(readSnapshot(replication, recorder, sources, tables, this.#offset, end))
    }
    await replication.query({ text: 'commit' })
    await replication.end()
    if (mode === 'initial_only') {
      await this.#releaseSlot(client, signal)
      return true
    }
    // Use a new connection, because the previous one may have cached table definitions newer than the first changes.
    const stream = new ReplicationStream(await connect(config, { replication: 'database' }), clock)
    whenAborted(signal, () => stream.close())
    this.#stream = stream
    const from = isLogOffset(this.#offset) ? { ...end, covered: this.#offset.covered ?? 0 } : end
    stream.start(name, names, from.lsn)
    const others = tables.filter((table) => this.#capture.nameOf(table) === undefined)
    yield* this.#record(followChanges(client, stream, from, new Set(others.map((table) => table.id)), recorder))
    return false
  }

  /** Converts steps to batches. A step without events stores only its offset. */
  async *#record(steps: AsyncIterable<Step<Offset>> | readonly Step<Offset>[]): AsyncGenerator<Batch> {
    for await (const { events, offset } of steps) {
      this.#offset = offset
      const position = { partition: this.#partition, offset }
      yield events.length === 0 ? [{ position }] : events.map((event) => ({ position, ...event }))
    }
  }

  /** Determines which tables to capture, and which statements add them to the publications. */
  async #plan(client: PgClient) {
    const { config } = this.#context
    const tables = await readTables(client)
    for (const [index, warning] of this.#capture.unmatchedIncludes(tables).entries())
      this.#warn(`name ${index}`, warning)
    const captured = tables.filter((table) => !table.isPartitioned && this.#capture.nameOf(table) !== undefined)
    const plan = await planPublications(client, config, tables, captured)
    for (const subject of this.#planned.filter((key) => !plan.warnings.has(key))) this.#notes.delete(subject)
    this.#planned = [...plan.warnings.keys()]
    for (const [subject, text] of plan.warnings) this.#warn(subject, text)
    return { captured, ...plan }
  }

  /** Drops the slot after a snapshot that no streaming follows, because the server would retain its WAL forever. */
  async #releaseSlot(client: PgClient, signal: AbortSignal): Promise<void> {
    const name = this.#context.config['slot.name']
    // A slot that existed before may belong to another connector.
    if (!this.#hasCreatedSlot)
      return this.#warn(
        'slot',
        `slot ${name} retains WAL until it is dropped: select pg_drop_replication_slot('${name}')`,
      )
    await this.#untilStored(signal)
    if (!signal.aborted) await dropSlot(client, name)
  }

  /** Waits until the last batch is committed. */
  async #untilStored(signal: AbortSignal): Promise<void> {
    while (this.#stored !== this.#offset && !signal.aborted) await delay(this.#context.clock, storedMs, signal)
  }

  /** Returns the replication slot, or undefined if a new slot and a new snapshot are needed. */
  async #findSlot(client: PgClient, replication: PgClient, server: Server): Promise<Slot | undefined> {
    const { 'slot.name': name, 'snapshot.mode': mode, 'database.dbname': database } = this.#context.config
    const slot = await readSlot(client, name)
    if (slot !== undefined && (slot.plugin !== 'pgoutput' || slot.database !== database))
      throw new ConfigError(
        `The replication slot ${name} is for ${slot.plugin ?? 'physical replication'} and ${slot.database === null ? 'the whole server' : `the database ${slot.database}`}, not for pgoutput and the database ${database}. Set a different slot.name.`,
      )
    if (!isLogOffset(this.#offset)) {
      // Without the slot, changes to rows that the snapshot has already read are lost, so it must restart.
      if (slot === undefined) this.#offset = undefined
      return slot
    }
    if (mode === 'initial_only' && slot === undefined) return undefined
    const loss = await findLossReason(this.#offset, server, slot, replication)
    if (loss === undefined) return slot
    const reason = `Cannot resume from the replication slot ${name}, so changes have been lost: ${loss}.`
    if (mode !== 'when_needed')
      throw new ConfigError(
        `${reason} Delete the connector's offsets for a new snapshot, or set snapshot.mode=when_needed.`,
      )
    this.#warn(
      'loss',
      `${reason} Taking a new snapshot; rows that were deleted in the meantime remain in downstream copies`,
    )
    this.#offset = undefined
    return slot
  }

  /**
   * Returns the tables that still need a snapshot, because they were only just added to the config or the publications.
   */
  #unread(
    { choice, unread = '[]' }: LogOffset,
    captured: readonly Table[],
    missing: readonly Table[],
  ): readonly Table[] {
    const before =
      choice === undefined ? this.#capture : new Capture({ ...this.#context.config, ...(JSON.parse(choice) as object) })
    const names = new Set([...(JSON.parse(unread) as string[]), ...missing.map(quoted)])
    return captured.filter((table) => names.has(quoted(table)) || before.nameOf(table) === undefined)
  }

  async #valueOptions(client: PgClient, replication: PgClient): Promise<ValueOptions> {
    const { config } = this.#context
    const types = new TypeCatalog()
    await types.read(client)
    // `money` is stored without a decimal point. Only the server's own locale determines its scale.
    const [money] = await readJson<{ readonly digits: number }>(client, 'select scale(0::money::numeric) as digits')
    for (const connection of [client, replication]) await connection.query({ text: "set lc_monetary = 'C'" })
    return {
      decimals: config['decimal.handling.mode'],
      times: config['time.precision.mode'],
      binaries: config['binary.handling.mode'],
      intervals: config['interval.handling.mode'],
      moneyDigits: config['money.fraction.digits'] ?? money?.digits ?? 2,
      types,
      parseArray: this.#parseArray,
    }
  }

  /** Logs a warning and keeps it in the task's status until the task stops. */
  #warn(subject: string, text: string): void {
    if (this.#notes.get(subject) === text) return
    this.#context.logger.warn({ reason: text }, 'some data cannot be captured')
    this.#notes.set(subject, text)
    this.#context.report([...this.#notes.values()].join('; '))
  }

  /**
   * Reports the slot's retained WAL or whatever is blocking the slot's creation, and detects new tables, until `signal`
   * is aborted.
   */
  async #reportState(client: PgClient, backend: number, signal: AbortSignal): Promise<void> {
    const { config, clock, report } = this.#context
    const name = config['slot.name']
    let lastTables: string | undefined
    let last = ''
    for (let reports = 1; !signal.aborted; reports++) {
      const reading = readState(client, name, backend).catch(() => undefined)
      const state = await firstOf(reading, clock, reportMs.max, signal)
      const own =
        state === undefined
          ? 'the database is not responding'
          : state.waitsFor === null
            ? `slot ${name} retains ${state.keeps ?? '0 bytes'} of WAL`
            : `waiting for ${state.waitsFor}`
      if (
        state !== undefined &&
        state.tables !== lastTables &&
        (lastTables === undefined || this.#stream !== undefined)
      ) {
        const plan = lastTables === undefined ? undefined : await this.#plan(client).catch(() => undefined)
        if (plan !== undefined && plan.statements.length > 0) this.#stream?.interrupt()
        lastTables = state.tables
      }
      // Clear the last failure now. If the server were still failing, it would have caused another reconnect by now.
      if (reports === 3) this.#notes.delete('failure')
      const text = [own, ...this.#notes.values()].join('; ')
      if (text !== last && !signal.aborted) report((last = text))
      await delay(clock, backoffMs(reports, reportMs.first, reportMs.max), signal)
    }
  }
}

async function connect(config: Context['config'], extraOptions: object = {}): Promise<PgClient> {
  const tls = {
    mode: config['database.sslmode'] as TlsMode,
    ca: config['database.sslrootcert'] || undefined,
    certificate: config['database.sslcert'] || undefined,
    key: config['database.sslkey'] || undefined,
    keyPassword: config['database.sslpassword'] ?? undefined,
  }
  const client = await connectPostgres(
    {
      kind: 'postgresql',
      host: config['database.hostname'],
      port: config['database.port'],
      database: config['database.dbname'],
      user: config['database.user'] ?? undefined,
      password: config['database.password'] ?? undefined,
      tls: postgresTls(tls, config['database.sslfactory'] ?? undefined),
    },
    { options: session, types: { getTypeParser: () => String }, ...extraOptions },
  )
  // Disable timeouts that are meant for applications, since they would abort every attempt at a long snapshot.
  const text =
    "select set_config(name, '0', false) from pg_settings where name ~ '^(statement|lock|transaction|idle_.*session)_timeout$'"
  await client.query({ text }).catch((error: unknown) => {
    client.connection.stream.destroy()
    throw error
  })
  return client
}

function whenAborted(signal: AbortSignal, work: () => void): void {
  if (signal.aborted) work()
  else signal.addEventListener('abort', work, { once: true })
}

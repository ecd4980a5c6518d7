/**
 * Change data capture for PostgreSQL: takes a snapshot of the tables, then streams their changes from a replication
 * slot. Accepts Debezium's configs. The slot is created before the first row is read, so an interrupted snapshot can
 * resume where it stopped; rows that changed in the meantime arrive as change events.
 */
import { splitList } from '../../../config/define.ts'
import { backoffMs } from '../../../common/backoff.ts'
import { ConfigError, defineSource, type Source, type SourceItem, type SourceMark } from '../types.ts'
import { delay } from '../../../io/delay.ts'
import { loadPg, type PgClient } from './pg.ts'
import { Capture } from './postgres/capture.ts'
import {
  beginSnapshot,
  createSlot,
  dropSlot,
  readLogEnd,
  readServer,
  readSlot,
  readTables,
  type Server,
  type Slot,
  useFreshSnapshot,
} from './postgres/catalog.ts'
import { connect, readValueOptions } from './postgres/connection.ts'
import { Follower } from './postgres/following.ts'
import { repeatSnapshot } from './postgres/gaps.ts'
import { Ledger } from './postgres/ledger.ts'
import { isLogOffset, type LogOffset, findLossReason, type Offset } from './postgres/offsets.ts'
import { type Context, Recorder, type Step } from './postgres/recorder.ts'
import { ReplicationStream } from './postgres/replication.ts'
import { postgresSettings } from './postgres/settings.ts'
import { type Session, SnapshotReader } from './postgres/snapshot.ts'
import { CaptureStatus, checkDelayMs } from './postgres/status.ts'
import { type CaptureTask, readSurvey, Surveyor } from './postgres/surveyor.ts'
import { encodeRequest, requestApplier } from './postgres/user-requests.ts'
import { classifyError, isDisconnected } from './sql/error-kinds.ts'

/** The PostgreSQL change data capture connector. See docs/develop/change-data-capture.md. */
export const postgresChanges = defineSource({
  name: 'postgres-changes',
  classes: ['io.debezium.connector.postgresql.PostgresConnector'],
  settings: postgresSettings,
  ignoredKeys: [
    'plugin.name',
    'database.tcpKeepAlive',
    'database.history.kafka.bootstrap.servers',
    'database.history.kafka.topic',
    'schema.history.internal.kafka.bootstrap.servers',
    'schema.history.internal.kafka.topic',
    'max.batch.size',
    'max.queue.size',
    'max.queue.size.in.bytes',
    'poll.interval.ms',
    'snapshot.fetch.size',
    'snapshot.max.threads',
    'snapshot.locking.mode',
    'snapshot.lock.timeout.ms',
    'slot.max.retries',
    'slot.retry.delay.ms',
    'include.schema.changes',
    'include.unknown.datatypes=true',
    'heartbeat.interval.ms=0',
  ],
  dynamicKeys: (texts) =>
    splitList(texts.get('snapshot.select.statement.overrides') ?? '').map(
      (table) => `snapshot.select.statement.overrides.${table}`,
    ),
  request(config, stored, request, routes) {
    if (config['snapshot.mode'] === 'initial_only')
      throw new ConfigError(
        'A connector with snapshot.mode=initial_only ends after its snapshot. Delete its offsets to start again.',
      )
    return encodeRequest(config, stored, request, routes)
  },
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
    await loadPg()
    return new PostgresChanges(context)
  },
})

type Batch = readonly SourceItem[]

const retryMs = { first: 500, max: 30_000 }
/** The interval for checking whether an offset has been committed. */
const storedMs = 10
const duringSnapshot: Offset = { table: '', key: '[]' }

class PostgresChanges implements Source {
  readonly #context: Context
  readonly #task: CaptureTask
  readonly #partition: { readonly server: string }
  readonly #applyRequests: () => void
  /** The offset of the last batch returned. `#stored` is the offset of the last batch committed. */
  #offset: Offset | undefined
  #stored: Offset | undefined
  #stream: ReplicationStream | undefined
  #hasCreatedSlot = false
  #delivered = 0

  constructor(context: Context) {
    const server = context.config['topic.prefix']
    const ledger: Ledger = new Ledger(server, context.offsets(), (text) => status.log(text))
    const status = new CaptureStatus(context, ledger)
    const applyRequests = requestApplier(context, ledger)
    this.#context = context
    this.#task = { context, capture: new Capture(context.config), ledger, status }
    this.#partition = { server }
    this.#applyRequests = () => applyRequests(context.offsets())
    const offset = context.offset(this.#partition)
    // Like Debezium, restart a snapshot that Debezium left incomplete.
    const isPartial =
      Boolean(offset?.['snapshot']) && !(offset?.['last_snapshot_record'] ?? offset?.['snapshot_completed'])
    this.#offset = isPartial ? undefined : (offset as Offset | undefined)
    this.#stored = this.#offset
  }

  /** Reads the snapshot and the changes, and reconnects after transient errors. */
  async *read(signal: AbortSignal): AsyncGenerator<Batch> {
    const { logger, clock } = this.#context
    for (let failures = 1; !signal.aborted; failures++) {
      const before = this.#delivered
      const connection = new AbortController()
      signal.addEventListener('abort', () => connection.abort(), { signal: connection.signal })
      try {
        for await (const { events, offset, mustCommit } of this.#connectAndRead(connection.signal)) {
          yield this.#batchOf(events, offset)
          if (mustCommit === true) await this.#untilStored(signal)
        }
        if (this.#context.config['snapshot.mode'] === 'initial_only' && this.#task.ledger.pending.size === 0) return
        continue
      } catch (error) {
        if (signal.aborted) return
        if (/^publication .* does not exist$/.test((error as Error).message))
          throw new ConfigError(
            `A ${(error as Error).message.replace('does not exist', 'was missing')} when rows were changed, so the server cannot send them: drop the replication slot, and delete the connector's offsets for a new snapshot.`,
          )
        if (classifyError(error) !== 'pause') throw error
        if (before !== this.#delivered) failures = 1
        const reason = `${isDisconnected(error) ? 'connection to the database lost' : 'the database rejected the request'}: ${(error as Error).message}`
        logger.warn({ reason }, 'cannot read changes; will retry')
        this.#task.status.fail(reason)
      } finally {
        connection.abort()
      }
      await delay(clock, backoffMs(failures, retryMs.first, retryMs.max), signal)
    }
  }

  stored(positions: readonly SourceMark['position'][]): void {
    this.#stored = positions.find(({ partition }) => partition === this.#partition)?.offset as Offset | undefined
    if (this.#stream !== undefined && isLogOffset(this.#stored)) this.#stream.stored = this.#stored.lsn
  }

  /** Builds the batch that commits events with their offset and the ledger's changes. */
  #batchOf(events: Step['events'], offset: Offset): Batch {
    const { ledger, status } = this.#task
    this.#offset = { ...offset }
    this.#delivered += events.length
    const position = { partition: this.#partition, offset: this.#offset }
    const marks = ledger.takeMarks()
    // The progress of a snapshot changes with every batch, and is only reported periodically.
    if (marks.some(({ position }) => events.length === 0 || !('oid' in position.partition))) status.report()
    return [...marks, ...(events.length === 0 ? [{ position }] : events.map((event) => ({ position, ...event })))]
  }

  /** Connects and reads until `signal` is aborted, the connector has finished, or it must reconnect. */
  async *#connectAndRead(signal: AbortSignal): AsyncGenerator<Step> {
    const { context, capture, ledger, status } = this.#task
    const { config } = context
    const client = await connect(config)
    whenAborted(signal, () => void client.end().catch(() => undefined))
    this.#stream = undefined
    const replication = await connect(config, { replication: 'database' })
    whenAborted(signal, () => replication.connection.stream.destroy())
    status.backend = replication.processID
    void status.watch(client, signal)
    const server = await readServer(replication)
    const slot = await this.#findSlot(client, replication, server)
    const isNew = this.#offset === undefined
    const surveyor = new Surveyor(client, this.#task, await readSurvey(client, this.#task))
    const { statements } = surveyor.survey.plan
    if (this.#offset === undefined) ledger.reset()
    else {
      surveyor.apply(this.#offset)
      yield { events: [], offset: this.#offset, mustCommit: statements.length > 0 }
    }
    if (slot === undefined) for (const text of statements) await client.query({ text })
    else await surveyor.publish()
    await surveyor.refresh(this.#offset)
    const options = await readValueOptions(client, config)
    const recorder = new Recorder(
      context,
      capture,
      (name, text) => ledger.addGap({ name, kind: 'missing', text }),
      options,
    )
    const session = { ...this.#task, client, surveyor, recorder }
    const identity = { server: server.id, timeline: server.timeline, choice: capture.choice }
    const isFinite = config['snapshot.mode'] === 'initial_only'
    if (!isLogOffset(this.#offset) || (isFinite && ledger.pending.size > 0)) {
      await replication.query({ text: beginSnapshot })
      // Creating a slot waits for all transactions that started before the tables were added to the publication.
      this.#hasCreatedSlot ||= slot === undefined
      const lsn = slot?.start ?? (await createSlot(client, replication, config['slot.name']))
      const needsWait = slot !== undefined && isNew && statements.length > 0 && ledger.pending.size > 0
      yield* this.#snapshot(
        session,
        replication,
        slot === undefined ? lsn : needsWait ? await useFreshSnapshot(replication) : undefined,
      )
      if (isFinite && ledger.pending.size > 0) return
      const offset = { lsn, transaction: 0, changes: 0, ...identity, covered: await readLogEnd(client) }
      yield { events: [], offset, mustCommit: isFinite }
    }
    await replication.end()
    if (isFinite) return slot === undefined && !this.#hasCreatedSlot ? undefined : this.#releaseSlot(client)
    const { unread: _, ...from } = this.#offset as LogOffset
    yield* this.#follow(session, { ...from, ...identity }, signal)
  }

  /**
   * Reads the tables of the initial snapshot, in a transaction whose view is at the LSN `start`, if that is known.
   * Tables that are skipped here are read during streaming.
   */
  async *#snapshot(session: Session, connection: PgClient, start: number | undefined): AsyncGenerator<Step> {
    const { ledger, context } = session
    const isFinite = context.config['snapshot.mode'] === 'initial_only'
    const reader = new SnapshotReader(session, connection)
    const offset = this.#offset ?? duringSnapshot
    for (const table of ledger.pending.values()) {
      if (table.keys.length > 0 || table.snapshot === undefined) continue
      if (start !== undefined && table.snapshot.rows === 0) {
        const view = await reader.viewOf(table)
        if (view !== undefined) ledger.update(table.id, { snapshot: { ...table.snapshot, view }, insertsFrom: start })
      } else if (reader.hasCustomQuery(table))
        repeatSnapshot(ledger, table, 'a snapshot with a custom query was interrupted')
    }
    yield { events: [], offset }
    for (const table of [...ledger.pending.values()].sort((a, b) => a.id - b.id)) {
      const isReady =
        table.snapshot?.reason === 'initial' && (table.keys.length > 0 || table.snapshot.view !== undefined)
      if (isReady || isFinite) for await (const events of reader.read(table)) yield { events, offset }
    }
  }

  async *#follow(session: Session, from: LogOffset, signal: AbortSignal): AsyncGenerator<Step> {
    const { config, clock } = this.#context
    // Use a new connection, because the previous one may have cached table definitions newer than the first changes.
    const stream = new ReplicationStream(await connect(config, { replication: 'database' }), clock)
    const follower = new Follower(session, stream, from)
    whenAborted(signal, () => stream.close())
    // Starting the stream confirms this position to the server, which is safe only once it is committed.
    await this.#untilStored(signal)
    this.#stream = stream
    stream.start(config['slot.name'], session.surveyor.survey.plan.names, from.lsn)
    void this.#requestChecks(stream, signal)
    whenAborted(signal, () => follower.close())
    try {
      yield* follower.follow(this.#applyRequests)
    } finally {
      follower.close()
    }
  }

  async #requestChecks(stream: ReplicationStream, signal: AbortSignal): Promise<void> {
    for (let checks = 1; !signal.aborted; checks++) {
      await delay(this.#context.clock, checkDelayMs(this.#context, checks), signal)
      stream.requestCheck()
    }
  }

  /** Drops the slot after a snapshot that no streaming follows, because the server would retain its WAL forever. */
  async #releaseSlot(client: PgClient): Promise<void> {
    const name = this.#context.config['slot.name']
    // A slot that existed before may belong to another connector.
    if (!this.#hasCreatedSlot)
      return this.#task.status.warn(
        'slot',
        `slot ${name} retains WAL until it is dropped: select pg_drop_replication_slot('${name}')`,
      )
    await dropSlot(client, name)
  }

  /** Waits until the last batch is committed. Throws if `signal` is aborted. */
  async #untilStored(signal: AbortSignal): Promise<void> {
    while (this.#stored !== this.#offset && !signal.aborted) await delay(this.#context.clock, storedMs, signal)
    signal.throwIfAborted()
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
      if (slot === undefined && this.#offset !== undefined) this.#startOver(`The replication slot ${name} was lost.`)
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
    this.#startOver(reason)
    return slot
  }

  #startOver(reason: string): void {
    const text = `${reason} Taking a new snapshot; rows that were deleted in the meantime remain in downstream copies`
    this.#task.ledger.addGap({ name: '', kind: 'surplus', text })
    this.#offset = undefined
  }
}

function whenAborted(signal: AbortSignal, work: () => void): void {
  if (signal.aborted) work()
  else signal.addEventListener('abort', work, { once: true })
}

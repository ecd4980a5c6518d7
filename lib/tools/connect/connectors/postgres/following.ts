/** Streams changes from a replication slot, and interleaves them with catalog checks and snapshots. */
import type { Timer } from '../../../../common/deps.ts'
import { BackfillJob, chunkRows } from './backfill.ts'
import { dotted, hasDeferrableKey, quoted, readLogEnd } from './catalog.ts'
import type { ChangeEvent, Origin } from './events.ts'
import { duplicateRows, missingRows, outdatedColumn, removedRows, repeatSnapshot } from './gaps.ts'
import type { KnownTable } from './ledger.ts'
import { readMissing } from './missing-values.ts'
import type { LogOffset } from './offsets.ts'
import type { Relation, RowChange } from './pgoutput.ts'
import type { Step } from './recorder.ts'
import { advanceReplacements, watchPartitions } from './replacements.ts'
import type { ReplicationStream, StreamMessage } from './replication.ts'
import { type Route, routeOf } from './routing.ts'
import type { Session } from './snapshot.ts'

/** A table in the stream. Its route is valid for one revision in the ledger, and below the LSN `until`. */
interface StreamedTable {
  readonly relation: Relation
  readonly route?: Route | undefined
  readonly revision?: number | undefined
  readonly until: number
}

const maxCheckPauseMs = 10_000
const replacementMs = 1000

/** Follows one replication stream. The caller must close it. */
export class Follower {
  readonly #session: Session
  readonly #stream: ReplicationStream
  readonly #start: LogOffset
  readonly #tables = new Map<number, StreamedTable>()
  /** Rows that were deleted before their missing values could be read. Their changes up to the delete are skipped. */
  readonly #gone = new Set<string>()
  #events: ChangeEvent[] = []
  #origin: Origin & { readonly lsn: number; readonly txId: number }
  #lsn: number
  #commit: number
  #changes: number
  #covered: number
  #isOpen = false
  #isCheckDue = true
  #hasIdled = false
  #job: BackfillJob | undefined
  #nextStep: Timer | undefined

  constructor(session: Session, stream: ReplicationStream, start: LogOffset) {
    this.#session = session
    this.#stream = stream
    this.#start = start
    this.#origin = { snapshot: 'false', ts_ms: 0, txId: start.transaction, lsn: start.lsn }
    this.#lsn = start.lsn
    this.#commit = start.commit ?? 0
    this.#changes = start.changes
    this.#covered = start.covered ?? 0
  }

  /** Yields change events. `applyRequests` is called at each check. Returns if the stream needs other publications. */
  async *follow(applyRequests: () => void): AsyncGenerator<Step> {
    const { ledger, surveyor } = this.#session
    const publications = surveyor.survey.plan.names.toSorted().join()
    const { clock } = this.#session.context
    let earliestCheck = -Infinity
    let streamed = 0
    for (;;) {
      if (this.#isCheckDue && clock.monotonic() >= earliestCheck) {
        const begun = clock.monotonic()
        yield* this.#check(applyRequests)
        // Checks of a large catalog or a slow server must leave most of the time for changes.
        earliestCheck = clock.monotonic() + Math.min(maxCheckPauseMs, 3 * (clock.monotonic() - begun))
      }
      if (surveyor.survey.plan.names.toSorted().join() !== publications) return
      if (this.#events.length > 0 || this.#hasIdled || ledger.hasMarks) yield this.#step()
      this.#job?.reach(this.#isOpen ? this.#origin.lsn : this.#lsn)
      if (this.#job?.isActive === true && (streamed >= chunkRows || !this.#stream.hasMessages)) {
        streamed = 0
        yield* this.#advance(this.#job)
        continue
      }
      for (const message of await this.#stream.next()) {
        streamed++
        if (!('relationId' in message)) await this.#handle(message)
        else if (this.#changes++ >= this.#sentChanges) {
          if (ledger.pending.size > 0) yield* this.#orderWithSnapshot(message)
          await this.#addChange(message)
        }
      }
    }
  }

  close(): void {
    this.#nextStep?.cancel()
    this.#job?.close()
  }

  /** The number of changes of the current transaction that an earlier connection has delivered. */
  get #sentChanges(): number {
    return this.#origin.txId === this.#start.transaction ? this.#start.changes : 0
  }

  get #offset(): LogOffset {
    const changes = Math.max(this.#changes, this.#sentChanges)
    const position = { lsn: this.#lsn, transaction: this.#origin.txId, commit: this.#commit, changes }
    return { ...this.#start, ...position, covered: this.#covered }
  }

  #step(): Step {
    this.#hasIdled = false
    return { events: this.#events.splice(0), offset: this.#offset }
  }

  async *#check(applyRequests: () => void): AsyncGenerator<Step> {
    const { ledger, surveyor } = this.#session
    this.#isCheckDue = false
    await surveyor.refresh(this.#offset)
    applyRequests()
    await watchPartitions(this.#session)
    yield* this.#replace()
    if (surveyor.survey.plan.statements.length > 0) {
      yield { ...this.#step(), mustCommit: true }
      await surveyor.publish()
      await surveyor.refresh(this.#offset)
    }
    if (this.#job?.isClosed === false) return
    const tables = [...ledger.pending.values()].filter(
      ({ coverage, snapshot }) => coverage !== 'none' || snapshot?.reason !== 'added',
    )
    const job = (this.#job = tables.length === 0 ? undefined : new BackfillJob(this.#session, tables))
    void job?.prepared.then(() => this.#stream.notifyAt(job.start))
  }

  async *#replace(): AsyncGenerator<Step> {
    const { replacements } = this.#session.ledger
    for await (const next of advanceReplacements(this.#session, this.#lsn))
      yield next === 'commit' ? { ...this.#step(), mustCommit: true } : { events: next, offset: this.#offset }
    // A replacement takes a step at each check, so it should not wait for the regular one.
    this.#nextStep?.cancel()
    if (replacements.size > 0)
      this.#nextStep = this.#session.context.clock.after(replacementMs, () => this.#stream.requestCheck())
  }

  async *#advance(job: BackfillJob): AsyncGenerator<Step> {
    if (this.#events.length > 0) yield this.#step()
    for await (const events of job.advance()) yield { events, offset: this.#offset }
    this.#covered = await readLogEnd(this.#session.client)
  }

  /** Makes sure that a change and the unfinished snapshot of its table are delivered in a valid order. */
  async *#orderWithSnapshot({ relationId, kind }: RowChange): AsyncGenerator<Step> {
    const { pending } = this.#session.ledger
    const job = this.#job
    job?.noteTransaction(this.#origin.txId)
    if (job === undefined || pending.get(relationId)?.keys.length !== 0) return
    // Without a key, the snapshot's LSN decides whether it contains this change.
    await job.prepared
    job.reach(this.#origin.lsn)
    if (kind === 'c') return
    // The snapshot has the row's older state, which must come first. Its offsets must not count this change yet.
    this.#changes--
    while (job.isActive && pending.get(relationId)?.snapshot?.view !== undefined) yield* this.#advance(job)
    this.#changes++
  }

  async #handle(message: Exclude<StreamMessage, RowChange>): Promise<void> {
    switch (message.kind) {
      case 'begin':
        this.#origin = { snapshot: 'false', ts_ms: message.time, txId: message.transactionId, lsn: message.lsn }
        this.#commit = message.lsn
        this.#changes = 0
        this.#isOpen = true
        return
      case 'commit':
        this.#lsn = message.end
        this.#isOpen = false
        return
      case 'idle':
        if (this.#isOpen || message.end <= this.#lsn) return
        this.#lsn = message.end
        this.#hasIdled = true
        return
      case 'check':
        this.#isCheckDue = true
        return
      case 'relation':
        return this.#describe(message.relation)
      case 'truncate':
        if (this.#changes >= this.#sentChanges) for (const id of message.relationIds) await this.#truncate(id)
    }
  }

  /** Accepts a table's description. The ledger must then be at least as new, or the table could be unknown in it. */
  async #describe(relation: Relation): Promise<void> {
    const { surveyor } = this.#session
    this.#tables.set(relation.id, { relation, until: 0 })
    await surveyor.include(relation, this.#origin.txId, this.#offset)
  }

  async #routeOf(id: number): Promise<Route | undefined> {
    const table = this.#tables.get(id)
    const { revision, former } = this.#session.ledger.tables.get(id) ?? {}
    const { lsn } = this.#origin
    if (table === undefined || (lsn < table.until && table.revision === revision)) return table?.route
    const route = await routeOf(this.#session, table.relation, lsn)
    const until = former !== undefined && lsn < former.until ? former.until : Infinity
    this.#tables.set(id, { relation: table.relation, route, revision, until })
    return route
  }

  async #truncate(id: number): Promise<void> {
    const { context, ledger } = this.#session
    const route = await this.#routeOf(id)
    const known = ledger.tables.get(id)
    if (known?.name !== undefined && known.name !== route?.name) this.#miss(known, known.name, 'd')
    if (route === undefined) return
    const isPart = route.name !== dotted(route.relation)
    const hasEvent = !isPart && !context.config['skipped.operations'].includes('t')
    if (hasEvent) this.#events.push(route.events.truncation(this.#origin, context.clock.now()))
    // The event deletes no key, so a compacted topic and the queries over it still have the rows.
    const withoutEvent = isPart ? `in ${route.name}` : 'because skipped.operations=t suppresses the event'
    const reason = hasEvent ? 'unless they apply the truncate event' : withoutEvent
    const text = `${quoted(route.relation)} was truncated, but downstream copies keep its rows ${reason}`
    ledger.addGap({ name: route.name, kind: 'surplus', text })
  }

  /** Handles a change that does not reach its table's current topic, because the table had another name then. */
  #miss(table: KnownTable, name: string, kind: RowChange['kind']): void {
    const { ledger, capture } = this.#session
    const { snapshot } = table
    const cause = `${dotted(table)} was changed under another name`
    if (kind !== 'c') ledger.addGap(removedRows(name, cause))
    if (snapshot?.rows === 0 && snapshot.view === undefined) return
    if (!table.isPartitioned && capture.hasSnapshot(table)) repeatSnapshot(ledger, table, cause)
    else ledger.addGap(missingRows(name, cause))
  }

  async #addChange(change: RowChange): Promise<void> {
    const { context, ledger } = this.#session
    if (context.config['skipped.operations'].includes(change.kind)) return
    const route = await this.#routeOf(change.relationId)
    const known = ledger.tables.get(change.relationId)
    if (known?.name !== undefined && known.name !== route?.name) this.#miss(known, known.name, change.kind)
    else if (change.kind === 'c' && known?.keys.length === 0) {
      const awaitsView = known.snapshot !== undefined && known.snapshot.view === undefined
      if (awaitsView || this.#origin.lsn < (known.insertsFrom ?? 0)) return
      // With publish_via_partition_root, an insert does not name its partition, whose snapshot may contain it.
      if (
        known.isPartitioned &&
        [...ledger.pending.values()].some(({ name, snapshot }) => name === known.name && snapshot?.view === undefined)
      )
        ledger.addGap(duplicateRows(known.name ?? '', `${dotted(known)} has no key, and was changed before a snapshot`))
    }
    if (route === undefined) return
    // With a deferrable key, a row can take the key of another row that has yet to move.
    if (known !== undefined && hasDeferrableKey(known) && change.before !== undefined && change.after !== undefined)
      if (route.events.idOf(change.before) !== route.events.idOf(route.events.withOldValues(change).after ?? []))
        ledger.addGap(missingRows(route.name, `an update has changed the deferrable key of ${dotted(known)}`))
    const isPending = known?.isPartitioned === true ? ledger.pending.size > 0 : known?.snapshot !== undefined
    return this.#addRow(route, change, isPending || this.#origin.lsn <= this.#covered)
  }

  /** Adds the events for one change. `mayBeUnseen` means that consumers may not have received the row before. */
  async #addRow({ events, name, relation }: Route, change: RowChange, mayBeUnseen: boolean): Promise<void> {
    const { client, context, ledger, recorder } = this.#session
    const origin = this.#origin
    const row = events.withOldValues(change)
    const missing = events.queryFor(row, mayBeUnseen)
    if (missing === undefined && this.#gone.size === 0) return recorder.add(this.#events, events, row, origin)
    const [before, after = ''] = [row.before, row.after].map((cells) => cells && `${relation.id} ${events.idOf(cells)}`)
    const hasLeft = before !== undefined && before !== after
    if (hasLeft) this.#gone.delete(before)
    if (row.kind === 'c' || hasLeft) this.#gone.delete(after)
    else if (this.#gone.has(after)) return
    if (missing === undefined) return recorder.add(this.#events, events, row, origin)
    const values = await readMissing(
      client,
      ledger.tables.get(relation.id) ?? relation,
      missing,
      origin.txId,
      context.clock,
    )
    if (values?.length === 0)
      for (const column of missing.columns)
        ledger.addGap(
          outdatedColumn(name, column, `${dotted(relation)} was altered before a large value could be read`),
        )
    if (values !== undefined) return recorder.add(this.#events, events, { ...row, after: missing.fill(values) }, origin)
    this.#gone.add(after)
    if (hasLeft) await recorder.add(this.#events, events, { kind: 'd', before: row.before }, origin)
  }
}

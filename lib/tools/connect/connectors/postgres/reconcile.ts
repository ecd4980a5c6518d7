/**
 * Compares the catalog with the ledger. PostgreSQL sends no events for DDL, so every difference that affects rows must
 * lead to a snapshot or a warning here.
 */
import type { Capture } from './capture.ts'
import { dotted, quoted, type Table } from './catalog.ts'
import { isUnread, missingRows, outdatedColumn, removedRows, repeatSnapshot } from './gaps.ts'
import type { KnownTable, Ledger } from './ledger.ts'
import { isLogOffset, type Offset } from './offsets.ts'
import type { PublicationPlan } from './publications.ts'

/** The tables and publications at one moment. */
export interface Survey {
  readonly tables: readonly Table[]
  readonly plan: PublicationPlan
  /** An LSN after every change that the survey reflects. */
  readonly end: number
}

/** Updates the ledger from a survey. `offset` is the connector's current position. */
export function reconcile(ledger: Ledger, capture: Capture, survey: Survey, offset: Offset | undefined): void {
  new Reconciliation(ledger, capture, survey, offset).run()
}

/** Returns whether two definitions of a table have the same name, storage, parents, key and columns. */
export function isSameDefinition(one: Table, other: Table): boolean {
  const text = (table: Table): string =>
    JSON.stringify([quoted(table), table.file, table.attachment, table.ancestors, table.keys, table.columns])
  return text(one) === text(other)
}

const coverages = ['none', 'inserts', 'all']

class Reconciliation {
  readonly #ledger: Ledger
  readonly #capture: Capture
  readonly #survey: Survey
  readonly #offset: Offset | undefined
  readonly #before: ReadonlyMap<number, KnownTable>
  readonly #byName: ReadonlyMap<string, Table>
  /** The filters with which the previous survey was made. */
  readonly #previous: Capture

  constructor(ledger: Ledger, capture: Capture, survey: Survey, offset: Offset | undefined) {
    this.#ledger = ledger
    this.#capture = capture
    this.#survey = survey
    this.#offset = offset
    this.#before = new Map(ledger.tables)
    this.#byName = new Map(survey.tables.map((table) => [quoted(table), table]))
    this.#previous = capture.withChoice(ledger.survey?.choice ?? (isLogOffset(offset) ? offset.choice : undefined))
  }

  run(): void {
    const { tables } = this.#survey
    for (const table of tables) this.#visit(table)
    const ids = new Set(tables.map(({ id }) => id))
    for (const old of this.#before.values()) if (!ids.has(old.id)) this.#drop(old)
    const newestId = tables.reduce((newest, { id }) => Math.max(newest, id), 0)
    this.#ledger.survey = { newestId, choice: this.#capture.choice }
  }

  #visit(table: Table): void {
    const old = this.#before.get(table.id)
    const target = this.#capture.nameOf(table)
    if (target === undefined && old === undefined) return
    const included = table.columns.flatMap(({ name, isGenerated }) =>
      target !== undefined && !isGenerated && this.#capture.hasColumn(target, name) ? name : [],
    )
    const hasChanged = old !== undefined && !isSameDefinition(old, table)
    const next: KnownTable = {
      ...old,
      ...table,
      name: target && dotted(target),
      coverage: this.#survey.plan.coverageOf(table),
      included,
      everIncluded: [...new Set([...(old?.everIncluded ?? []), ...included])],
      revision: (old?.revision ?? 0) + Number(hasChanged),
      isDropped: false,
      ...(hasChanged && { former: this.#formerOf(old) }),
    }
    this.#ledger.put(next)
    if (table.isPartitioned) return
    if (old !== undefined && old.name === next.name) return this.#compare(old, next)
    if (old !== undefined) this.#leave(old, reasonForLeaving(old, next))
    if (next.name === undefined) return
    if (this.#ledger.survey === undefined) this.#adopt(next)
    else if (!this.#isPublishedSinceCreation(table)) this.#enter(next)
  }

  #hasPassed({ former }: KnownTable): boolean {
    return former === undefined || (isLogOffset(this.#offset) && this.#offset.lsn >= former.until)
  }

  #formerOf(old: KnownTable): KnownTable['former'] {
    const { ancestors, keys } = this.#hasPassed(old) ? old : (old.former ?? old)
    return { ancestors: ancestors.length > 0 ? ancestors : old.ancestors, keys, until: this.#survey.end }
  }

  /** Keeps a dropped table until the stream has passed its last change. */
  #drop(old: KnownTable): void {
    if (old.isDropped === true) {
      if (this.#hasPassed(old)) this.#ledger.forget(old.id)
      return
    }
    this.#ledger.update(old.id, { isDropped: true, name: undefined, former: this.#formerOf(old) })
    if (!old.isPartitioned) this.#leave(old, 'was dropped or made unlogged')
  }

  #leave(old: KnownTable, reason: string): void {
    if (old.name === undefined) return
    this.#ledger.update(old.id, { snapshot: undefined, skipsRows: false })
    this.#ledger.addGap(removedRows(old.name, `${dotted(old)} ${reason}`))
  }

  /** Derives a table's state for a new connector, or from an offset of Debezium or Samsa 0.6. */
  #adopt(table: KnownTable): void {
    const offset = this.#offset
    if (isLogOffset(offset)) {
      const isListed = (JSON.parse(offset.unread ?? '[]') as string[]).includes(quoted(table))
      if (isListed || table.coverage === 'none' || this.#previous.nameOf(table) === undefined) this.#enter(table)
      return
    }
    if (!this.#capture.hasSnapshot(table)) return
    if (offset !== undefined && table.coverage === 'none') return this.#enter(table)
    // Samsa 0.6 read the tables in the order of their OIDs.
    const current = this.#byName.get(offset?.table ?? '')?.id ?? 0
    if (table.id > current) this.#ledger.restartSnapshot(table.id, 'initial')
    if (table.id !== current) return
    if (table.keys.length === 0) return repeatSnapshot(this.#ledger, table, 'an upgrade interrupted the snapshot')
    const after = JSON.parse(offset?.key ?? '[]') as string[]
    this.#ledger.update(table.id, { snapshot: { reason: 'initial', rows: 1, after } })
  }

  #isNew({ id }: Table): boolean {
    return id > (this.#ledger.survey?.newestId ?? Infinity) && !this.#before.has(id)
  }

  /** Returns whether the stream contains every row of a new table, so that a snapshot would only add duplicates. */
  #isPublishedSinceCreation(table: Table): boolean {
    const isRewritten = table.file !== table.id || table.columns.some(({ hasBackfill }) => hasBackfill)
    if (!this.#isNew(table) || (isRewritten && !table.isPartitioned)) return false
    if (this.#survey.plan.isForAll) return true
    const parent = table.ancestors[0] && this.#byName.get(quoted(table.ancestors[0]))
    if (parent === undefined || !table.isCreatedAsPartition) return false
    const known = this.#before.get(parent.id)
    if (known === undefined) return this.#isPublishedSinceCreation(parent)
    return known.coverage !== 'none' && known.attachment === parent.attachment
  }

  /** Handles a table whose existing rows are not in the topic of its name. */
  #enter(table: KnownTable): void {
    const wasSelected = this.#ledger.survey !== undefined && this.#previous.nameOf(table) !== undefined
    // The rows of a new table were inserted while the connector existed, so every snapshot mode needs them.
    if (this.#capture.hasSnapshot(table) || (wasSelected && this.#isNew(table)))
      return this.#ledger.restartSnapshot(table.id, 'added')
    this.#ledger.update(table.id, { skipsRows: table.coverage === 'none' })
    const cause = `${dotted(table)} was renamed or attached, and the config excludes its snapshot`
    if (wasSelected) this.#ledger.addGap(missingRows(table.name ?? '', cause))
  }

  #compare(old: KnownTable, next: KnownTable): void {
    const { name, id, snapshot } = next
    if (name === undefined) return
    const ledger = this.#ledger
    const isWider = coverages.indexOf(next.coverage) > coverages.indexOf(old.coverage)
    if (isWider && old.skipsRows === true) return ledger.update(id, { skipsRows: false })
    const isReattached = old.attachment !== next.attachment && name !== dotted(next)
    if (isWider || isReattached) {
      const cause = `some changes of ${dotted(next)} were not published`
      if (!isUnread(old) || old.coverage !== 'none') ledger.addGap(removedRows(name, cause))
      if (snapshot !== undefined || this.#capture.hasSnapshot(next)) return repeatSnapshot(ledger, next, cause)
      ledger.addGap(missingRows(name, cause))
    }
    // The insert-only publication does not send truncations.
    if (old.coverage === 'inserts' && old.file !== next.file)
      ledger.addGap(removedRows(name, `${dotted(next)} was truncated or rewritten`))
    const hasOtherKey = keyText(old) !== keyText(next)
    if (hasOtherKey && next.keys.length > 0) ledger.addGap(removedRows(name, `the key of ${dotted(next)} has changed`))
    const columns = changedColumns(old, next)
    const hasLostPosition = hasOtherKey || (next.keys.length === 0 && old.file !== next.file)
    if (snapshot !== undefined && (hasLostPosition || (columns.length > 0 && (next.keys.length > 0 || isUnread(next)))))
      return repeatSnapshot(ledger, next, `${dotted(next)} was altered during its snapshot`)
    for (const column of columns)
      ledger.addGap(outdatedColumn(name, column, 'a column was added, renamed or converted'))
  }
}

function reasonForLeaving(old: KnownTable, next: KnownTable): string {
  if (old.attachment !== next.attachment) return old.attachment === '' ? 'was attached' : 'was detached'
  return dotted(old) === dotted(next) ? 'is no longer captured in its topic' : `was renamed to ${dotted(next)}`
}

function keyText({ keys, columns }: Table): string {
  return JSON.stringify(keys.map((key) => [key, columns.find(({ name }) => name === key)?.typeId]))
}

/** Returns the captured columns in which existing rows may have other values than their last events had. */
function changedColumns(old: KnownTable, next: KnownTable): readonly string[] {
  const isRewritten = old.file !== next.file
  return next.columns.flatMap(({ name, number, typeId, version, labels, hasBackfill }) => {
    if (!next.included.includes(name)) return []
    const before = old.columns.find((column) => column.number === number)
    if (before === undefined) return hasBackfill || isRewritten || old.everIncluded.includes(name) ? name : []
    const isConverted = before.typeId !== typeId || (isRewritten && before.version !== version)
    const hasLostLabel = before.labels?.some((label) => labels?.includes(label) !== true) === true
    return isConverted || hasLostLabel || before.name !== name || !old.included.includes(name) ? name : []
  })
}

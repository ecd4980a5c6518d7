/** Decides the topic and the key of a streamed change, from the table's name at that time and from the ledger. */
import { dotted, type TableName } from './catalog.ts'
import type { TableEvents } from './events.ts'
import { missingRows, outdatedColumn, removedRows } from './gaps.ts'
import type { KnownTable } from './ledger.ts'
import type { Relation } from './pgoutput.ts'
import type { Session } from './snapshot.ts'

/** The destination of a table's changes. */
export interface Route {
  /** The captured name, as SCHEMA.TABLE. */
  readonly name: string
  readonly relation: Relation
  readonly events: TableEvents
}

/** Returns the route of a change that was committed at `lsn`, or undefined if its table was not captured then. */
export async function routeOf(session: Session, relation: Relation, lsn: number): Promise<Route | undefined> {
  const { capture, ledger, recorder, status, client } = session
  const known = ledger.tables.get(relation.id)
  const former = known?.former !== undefined && lsn < known.former.until ? known.former : undefined
  const parent = known === undefined ? lostParent(session, relation, lsn) : undefined
  const ancestries = [
    former?.ancestors ?? known?.ancestors,
    known?.ancestors ?? (parent && [parent, ...parent.ancestors]),
  ]
  const [target] = ancestries.flatMap((ancestors) => (ancestors && capture.nameOf({ ...relation, ancestors })) ?? [])
  const captured = target ?? capture.nameOf(relation)
  if (captured === undefined) return undefined
  const name = dotted(captured)
  if (known?.name !== name && known?.former === undefined)
    ledger.addGap(removedRows(name, `${dotted(relation)} was renamed, detached or dropped`))
  if (known?.name === name && known.snapshot?.rows !== 0) reportRenamedColumns(session, relation, known, captured)
  await recorder.loadTypes(client, relation.columns)
  const { schema, table } = captured
  // The key of a table that was dropped before a survey saw it is unknown, but consumers expect the key of its topic.
  const owner = known ?? parent ?? [...ledger.tables.values()].findLast((other) => dotted(other) === name)
  const events = recorder.eventsOf({ ...relation, schema, table }, keysOf(relation, owner, former?.keys))
  if (events.unsentKeys !== undefined) status.warn(`keys of ${name}`, events.unsentKeys)
  return { name, relation, events }
}

/** With replica identity FULL the stream does not mark the key columns, and it never gives their order. */
function keysOf(
  { isFull, columns }: Relation,
  known: KnownTable | undefined,
  former: readonly string[] = [],
): readonly string[] {
  const identity = columns.flatMap(({ name, isIdentity }) => (isIdentity === true ? name : []))
  const isMarked = !isFull && identity.length > 0
  const fits = (keys: readonly string[]): boolean =>
    keys.length > 0 && keys.every((key) => identity.includes(key)) && (isFull || keys.length === identity.length)
  const current = known?.keys ?? []
  return [former, current].find(fits) ?? (isMarked ? identity : current.filter((key) => existed(key)))

  function existed(key: string): boolean {
    return [...columns, ...(known?.columns.filter(({ isGenerated }) => isGenerated) ?? [])].some(
      ({ name }) => name === key,
    )
  }
}

/** Reports the columns that a change may have under a name that no survey has seen. */
function reportRenamedColumns(
  { capture, ledger }: Session,
  { columns }: Relation,
  known: KnownTable,
  target: TableName,
): void {
  const seen = new Set([...known.everIncluded, ...known.columns.map(({ name }) => name)])
  const unseen = columns.find(({ name }) => !seen.has(name) && capture.hasColumn(target, name))
  if (unseen === undefined) return
  for (const column of known.included.filter((included) => columns.every(({ name }) => name !== included)))
    ledger.addGap(outdatedColumn(dotted(target), column, `column ${unseen.name} was renamed or dropped`))
}

/**
 * Finds the parent of a partition that was created and then dropped or detached between two surveys. The stream does
 * not name parents, so the result is certain only if no other table can have published these columns.
 */
function lostParent({ capture, ledger, surveyor }: Session, relation: Relation, lsn: number): KnownTable | undefined {
  const { survey, firstSeen } = surveyor
  const current = survey.tables.find(({ id }) => id === relation.id)
  const wasUnseen = current === undefined || (relation.id > firstSeen.afterId && lsn < firstSeen.at)
  if (!wasUnseen && !survey.plan.isExclusive) return undefined
  const own = capture.nameOf(relation)
  const parents = [...ledger.tables.values()].filter((table) => {
    if (!table.isPartitioned || table.coverage === 'none') return false
    const name = capture.nameOf({ ...relation, ancestors: [table, ...table.ancestors] })
    const columns = new Set([...table.everIncluded, ...table.columns.map((column) => column.name)])
    return (
      name !== undefined &&
      dotted(name) !== (own && dotted(own)) &&
      relation.columns.every((column) => columns.has(column.name))
    )
  })
  const names = new Set(parents.map((table) => table.name ?? dotted(table)))
  if (wasUnseen && survey.plan.isExclusive && names.size === 1) return parents[0]
  for (const name of names)
    ledger.addGap(
      missingRows(name, `changes of ${dotted(relation)}, which may have been a partition, could not be assigned`),
    )
  return undefined
}

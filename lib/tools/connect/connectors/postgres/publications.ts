/**
 * Plans the connector's publications. PostgreSQL rejects an application's UPDATE and DELETE statements on a table that
 * is in a publication of these operations, unless the table has a usable replica identity. Tables without one therefore
 * go into a second, insert-only publication.
 */
import { ConfigError } from '../../types.ts'
import type { PgClient } from '../pg.ts'
import {
  literal,
  quote,
  quoted,
  readJson,
  readPublished,
  type Published,
  type Table,
  type TableName,
} from './catalog.ts'
import type { Context } from './recorder.ts'

/** The changes of a table that the publications contain. */
export type Coverage = 'none' | 'inserts' | 'all'

/** The changes that a connector's publications need. */
export interface PublicationPlan {
  /** The publications that exist once the statements have run. */
  readonly names: readonly string[]
  /** The SQL to run. An entry with several statements must run as one transaction. */
  readonly statements: readonly string[]
  /** Whether a publication is for all tables. This and the next members describe the current state. */
  readonly isForAll: boolean
  /** Whether the publications contain only captured tables. */
  readonly isExclusive: boolean
  /** Returns the published changes of a table or, for a partitioned table, of its future partitions. */
  coverageOf(table: Table): Coverage
  /** Returns the column list and row filter of a table. */
  entryOf(table: Table): Published | undefined
  /** Warnings for the user, keyed by subject. */
  readonly warnings: ReadonlyMap<string, string>
}

interface Publication {
  readonly name: string
  readonly isForAll: boolean
  readonly hasUpdates: boolean
  /** Whether stored generated columns are published, which is possible from PostgreSQL 18 on. */
  readonly hasGenerated: boolean
}

/** A table in a publication. */
interface Member extends TableName {
  readonly publication: string
}

/** The state of the database that a plan is based on. */
interface Situation {
  /** The names of the main publication and of the insert-only publication. */
  readonly main: string
  readonly insertions: string
  readonly existing: readonly Publication[]
  /** The tables that were added to the two publications by name. */
  readonly members: readonly Member[]
  /** All tables whose changes the two publications contain, including partitions and the tables of whole schemas. */
  readonly published: readonly Published[]
  readonly tables: readonly Table[]
  readonly captured: ReadonlySet<Table>
  /** Whether the database has another replication slot, whose reader may use the same publications. */
  readonly isShared: boolean
  readonly isSuperuser: boolean
  /** Returns why a table cannot be in the main publication, and what to do about it. */
  readonly obstacleOf: (table: Table) => Obstacle | undefined
}

interface Obstacle {
  readonly reason: string
  readonly advice: string
}

/** Plans the publications for `captured`, which are the tables that store the captured rows. */
export async function planPublications(
  client: PgClient,
  config: Context['config'],
  tables: readonly Table[],
  captured: readonly Table[],
): Promise<PublicationPlan> {
  const { 'publication.name': main, 'publication.autocreate.mode': mode } = config
  const situation = await readSituation(client, config, tables, captured)
  const { existing, obstacleOf } = situation
  const names = existing.map(({ name }) => name)
  if (!names.includes(main) && mode === 'disabled')
    throw new ConfigError(
      `Publication ${main} does not exist, and publication.autocreate.mode=disabled forbids creating it.`,
    )
  const warnings = new Map<string, string>()
  for (const table of captured) {
    const { reason, advice } = obstacleOf(table) ?? {}
    if (reason !== undefined)
      warnings.set(quoted(table), `${quoted(table)} ${reason}, so only its new rows are copied: ${advice}`)
  }
  const isFixed = mode === 'disabled' || existing.some(({ isForAll }) => isForAll)
  if (isFixed || (names.includes(main) && !names.includes(situation.insertions)))
    for (const [subject, text] of blockedWrites(situation)) warnings.set(subject, text)
  const state = { ...currentState(situation), warnings }
  if (isFixed) return { names, statements: [], ...state }
  if (!names.includes(main) && mode === 'all_tables' && situation.isSuperuser) {
    const keyless = tables.find((table) => !table.isPartitioned && obstacleOf(table) !== undefined)
    const statements = [`create publication ${quote(main)} for all tables`]
    if (keyless === undefined) return { names: [main], statements, ...state }
    warnings.set(
      'all tables',
      `publication ${main} contains only the captured tables, because a publication for all tables would make updates of ${quoted(keyless)} fail`,
    )
  }
  return { ...planMembers(situation), ...state }
}

function currentState({
  existing,
  members,
  published,
  tables,
  captured,
}: Situation): Omit<PublicationPlan, 'names' | 'statements' | 'warnings'> {
  const contains = containsIn([...members, ...published])
  const entries = new Map(published.map((entry) => [quoted(entry), entry]))
  const isForAll = existing.some((publication) => publication.isForAll)
  const coverageOf = (table: Table): Coverage => {
    const own = existing.filter((publication) => publication.isForAll || contains(publication.name, table))
    return own.length === 0 ? 'none' : own.some(({ hasUpdates }) => hasUpdates) ? 'all' : 'inserts'
  }
  return {
    isForAll,
    isExclusive:
      !isForAll && tables.every((table) => table.isPartitioned || captured.has(table) || coverageOf(table) === 'none'),
    coverageOf,
    entryOf: (table) => [table, ...table.ancestors].flatMap((name) => entries.get(quoted(name)) ?? [])[0],
  }
}

async function readSituation(
  client: PgClient,
  { 'publication.name': main, 'slot.name': slot }: Context['config'],
  tables: readonly Table[],
  captured: readonly Table[],
): Promise<Situation> {
  const insertions = `${main.slice(0, 50)}_insertions`
  const both = `(${literal(main)}, ${literal(insertions)})`
  const existing = await readJson<Publication>(
    client,
    `select pubname as name, puballtables as "isForAll", pubupdate or pubdelete as "hasUpdates",
        coalesce(to_jsonb(p) ->> 'pubgencols' = 's', false) as "hasGenerated"
      from pg_publication p where pubname in ${both}`,
  )
  const members = await readJson<Member>(
    client,
    `select p.pubname as publication, n.nspname as schema, c.relname as table from pg_publication p
      join pg_publication_rel r on r.prpubid = p.oid join pg_class c on c.oid = r.prrelid join pg_namespace n on n.oid = c.relnamespace
      where p.pubname in ${both}`,
  )
  const [{ version, isShared, isSuperuser } = { version: 0, isShared: true, isSuperuser: false }] = await readJson<
    Pick<Situation, 'isShared' | 'isSuperuser'> & { readonly version: number }
  >(
    client,
    `select current_setting('server_version_num')::int / 10000 as version,
      exists (select from pg_replication_slots where database = current_database() and slot_name <> ${literal(slot)}) as "isShared",
      exists (select from pg_roles where rolname = current_user and rolsuper) as "isSuperuser"`,
  )
  const published = (await readPublished(client)).filter(({ publication }) => [main, insertions].includes(publication))
  const hasGenerated = existing.some((publication) => publication.name === main && publication.hasGenerated)
  const obstacleOf = (table: Table): Obstacle | undefined =>
    keyObstacle(table) ?? (version < 18 ? undefined : generatedObstacle(table, main, hasGenerated))
  const state = { existing, members, published, isShared, isSuperuser }
  return { main, insertions, tables, captured: new Set(captured), obstacleOf, ...state }
}

/**
 * Returns why a table has no usable replica identity, or undefined if it has one. A partitioned table needs a primary
 * key, because its future partitions inherit no other replica identity.
 */
function keyObstacle(table: Table): Obstacle | undefined {
  const { identity, hasUsableKey, keys, isPartitioned } = table
  if (isPartitioned ? identity === 'default' && hasUsableKey : identity === 'full' || hasUsableKey) return undefined
  const reason =
    identity === 'nothing'
      ? 'has no replica identity'
      : keys.length > 0
        ? 'has only a deferrable or invalid key'
        : 'has no key'
  return { reason, advice: `alter table ${quoted(table)} replica identity full` }
}

/** Checks for an unpublished generated column in a table's replica identity, which PostgreSQL 18 and later reject. */
function generatedObstacle(table: Table, publication: string, hasGenerated: boolean): Obstacle | undefined {
  const unpublished = table.columns.filter(
    ({ name, isGenerated, isVirtual }) =>
      isGenerated && (isVirtual || !hasGenerated) && (table.identity === 'full' || table.keys.includes(name)),
  )
  if (unpublished[0] === undefined) return undefined
  return {
    reason: `has the generated column ${quote(unpublished[0].name)} in its replica identity`,
    advice: unpublished.some(({ isVirtual }) => isVirtual)
      ? `add a primary key, and alter table ${quoted(table)} replica identity default`
      : `alter publication ${quote(publication)} set (publish_generated_columns = stored)`,
  }
}

/** Returns a test for whether a publication contains a table, directly or through a table that it is a partition of. */
function containsIn(members: readonly Member[]): (publication: string, table: Table) => boolean {
  const names = new Set(members.map((member) => member.publication + quoted(member)))
  return (publication, table) => [table, ...table.ancestors].some((name) => names.has(publication + quoted(name)))
}

/** Warns about the tables whose updates fail because of a publication that the connector does not manage. */
function blockedWrites({ main, existing, members, published, tables, obstacleOf }: Situation): Map<string, string> {
  const contains = containsIn([...members, ...published])
  const hasUpdates = existing.some((publication) => publication.name === main && publication.hasUpdates)
  return new Map(
    tables.flatMap((table) => {
      const obstacle = hasUpdates && !table.isPartitioned && contains(main, table) ? obstacleOf(table) : undefined
      if (obstacle === undefined) return []
      const text = `PostgreSQL rejects updates of ${quoted(table)}, because that table is in the publication ${main} and ${obstacle.reason}: ${obstacle.advice}`
      return [[quoted(table), text]]
    }),
  )
}

/** Maps the name of each table to the tables that store its rows: the table itself, or its partitions. */
function leavesByName(tables: readonly Table[]): (name: TableName) => readonly Table[] {
  const leaves = new Map<string, Table[]>()
  for (const table of tables.filter(({ isPartitioned }) => !isPartitioned))
    for (const name of [table, ...table.ancestors].map(quoted))
      if (leaves.get(name)?.push(table) === undefined) leaves.set(name, [table])
  return (name) => leaves.get(quoted(name)) ?? []
}

/**
 * Plans which tables to add and to drop. Tables are dropped only from a pair of publications that a connector has
 * created, and only if they are in the wrong one or no reader can need them. Both publications are created together,
 * because PostgreSQL looks up a publication as of the time of each change.
 */
function planMembers(situation: Situation): Pick<PublicationPlan, 'names' | 'statements'> {
  const { main, insertions, existing, members, published, tables, captured, isShared, obstacleOf } = situation
  const exists = (name: string): boolean => existing.some((publication) => publication.name === name)
  const isManaged = !exists(main) || exists(insertions)
  const byName = new Map(tables.map((table) => [quoted(table), table]))
  const leavesOf = leavesByName(tables)
  const homeOf = (table: Table): string => (obstacleOf(table) === undefined ? main : insertions)
  /**
   * Whether a table and all its partitions belong in a publication. For the main publication, its future partitions
   * must qualify too.
   */
  const belongsIn = (publication: string, name: TableName): boolean =>
    [publication === main ? (byName.get(quoted(name)) ?? []) : [], leavesOf(name)]
      .flat()
      .every((table) => homeOf(table) === publication)
  const isNeeded = (name: TableName): boolean => isShared || leavesOf(name).every((table) => captured.has(table))
  const dropped = members.filter((member) => isManaged && !(belongsIn(member.publication, member) && isNeeded(member)))
  const [contained, loses] = [containsIn([...members, ...published]), containsIn(dropped)]
  const keeps = containsIn(members.filter((member) => !dropped.includes(member)))
  const staysPublished = (table: Table): boolean =>
    [main, homeOf(table)].some((name) => keeps(name, table) || (contained(name, table) && !loses(name, table)))
  const isDropped = (table: Table): boolean => loses(main, table) || loses(insertions, table)
  const isWanted = (table: Table): boolean =>
    (captured.has(table) || (isShared && isDropped(table))) && (isManaged || homeOf(table) === main)
  const absent = tables.filter((table) => !table.isPartitioned && isWanted(table) && !staysPublished(table))
  const [added, replacements] = [new Map<string, Member>(), new Map<string, Member>()]
  for (const table of absent) {
    const publication = homeOf(table)
    // A partitioned table is added as a whole if possible, so that its future partitions are included from the start.
    const whole = table.ancestors.findLast((name) => belongsIn(publication, name) && leavesOf(name).every(isWanted))
    const { schema, table: name } = whole ?? table
    const group = leavesOf(whole ?? table).some(isDropped) ? replacements : added
    group.set(quoted(whole ?? table), { publication, schema, table: name })
  }
  const both = [main, insertions]
  const alter = (action: 'add' | 'drop', changed: readonly Member[]): readonly string[] =>
    both.flatMap((name) => tableList(name, changed).map((list) => `alter publication ${quote(name)} ${action} ${list}`))
  const additions = both.flatMap((name) => {
    const own = [...added.values()].filter(({ publication }) => publication === name)
    if (exists(name) || !isManaged) return alter('add', own)
    const clauses = tableList(name, own).map((list) => ` for ${list}`)
    return `create publication ${quote(name)}${clauses.join('')}${name === main ? '' : " with (publish = 'insert')"}`
  })
  // Tables are dropped and replaced in one transaction, so that no change falls between the two steps.
  const repair = [...alter('drop', dropped), ...alter('add', [...replacements.values()])].join('; ')
  return {
    names: isManaged ? both : [main],
    statements: [...(exists(main) ? additions : [additions.join('; ')]), ...(repair === '' ? [] : [repair])],
  }
}

/**
 * Returns the TABLE clause for the members of one publication, if it has any. ONLY excludes inheriting tables, which do
 * not inherit the primary key. It has no effect on partitions.
 */
function tableList(publication: string, members: readonly Member[]): readonly string[] {
  const names = members.flatMap((member) => (member.publication === publication ? `only ${quoted(member)}` : []))
  return names.length === 0 ? [] : [`table ${names.join(', ')}`]
}

/**
 * Makes a topic equal to its table: a new snapshot sends every row, and then every key that it has not sent is deleted.
 * Each step is stored in the ledger, so a replacement continues after a restart.
 */
import type { Deletion, SourceRoutes } from '../../types.ts'
import type { PgClient } from '../pg.ts'
import { dotted, readFlushedEnd } from './catalog.ts'
import { topicOfName } from './events.ts'
import { removedRows, repeatSnapshot } from './gaps.ts'
import type { KnownTable, Ledger, Replacement } from './ledger.ts'
import type { Context } from './recorder.ts'

type Config = Context['config']

interface Session {
  readonly context: Context
  readonly ledger: Ledger
  readonly client: PgClient
}

const tablesOf = (ledger: Ledger, name: string): readonly KnownTable[] =>
  [...ledger.tables.values()].filter((table) => table.name === name && !table.isPartitioned)

const capturedNames = (ledger: Ledger): readonly string[] => [
  ...new Set([...ledger.tables.values()].flatMap(({ name }) => name ?? [])),
]

/** Returns why a snapshot of a captured name does not contain everything that belongs into its topic. */
export function replacementProblem(
  config: Config,
  ledger: Ledger,
  { topicOf, otherWriters }: SourceRoutes,
  name: string,
): string | undefined {
  const routed = (own: string): string | undefined => topicOf(topicOfName(config['topic.prefix'], own))
  const [topic, tables] = [routed(name), tablesOf(ledger, name)]
  if (tables.some(({ keys }) => keys.length === 0)) return 'it has no key'
  if (topic === undefined) return 'a transform chooses the topic of each record'
  const overrides = config['snapshot.select.statement.overrides']
  if ([name, ...tables.map(dotted)].some((own) => overrides.includes(own))) return 'its snapshot has a custom query'
  const table = capturedNames(ledger).find((other) => other !== name && routed(other) === topic)
  const [connector] = otherWriters(topic)
  if (table === undefined && connector === undefined) return undefined
  return `${table ?? `connector ${connector}`} also writes to topic ${topic}`
}

/** Warns about the topics that have gained partitions, because their keys then move. Throws KafkaError. */
export async function watchPartitions({ context: { config, topics }, ledger }: Session): Promise<void> {
  const keyed = new Set([...ledger.tables.values()].flatMap(({ name, keys }) => (keys.length > 0 ? (name ?? []) : [])))
  const routes = [...keyed].map((name) => [name, topics.topicOf(topicOfName(config['topic.prefix'], name))] as const)
  const counts = await topics.partitionCounts(routes.flatMap(([, topic]) => topic ?? []))
  for (const [name, topic = ''] of routes)
    if ((counts.get(topic) ?? 0) > (ledger.partitionCounts[topic] ?? Infinity))
      ledger.addGap(removedRows(name, `topic ${topic} has got more partitions`))
  // A topic that is missing from one response must not lose its count.
  const known = routes.flatMap(([, topic = '']) => {
    const count = counts.get(topic) ?? ledger.partitionCounts[topic]
    return count === undefined ? [] : [[topic, count] as const]
  })
  ledger.partitionCounts = Object.fromEntries(known)
}

/** Begins the replacement of a captured name, or begins it again. */
export function requestReplacement(ledger: Ledger, name: string, topic: string): void {
  ledger.setReplacement(name, { name, topic, lsn: 0 })
}

/**
 * Takes the next step of each replacement that is due. `lsn` is the position up to which all transactions have been
 * streamed. `commit` stands for a point at which everything before it must be committed.
 */
export async function* advanceReplacements(
  session: Session,
  lsn: number,
): AsyncGenerator<readonly Deletion[] | 'commit'> {
  const { ledger, client, context } = session
  for (const replacement of [...ledger.replacements.values()]) {
    const { name, topic, ends } = replacement
    const tables = tablesOf(ledger, name)
    if (replacement.lsn === 0) ledger.setReplacement(name, { ...replacement, lsn: await readFlushedEnd(client) })
    else if (ends === undefined && lsn >= replacement.lsn) {
      yield 'commit'
      ledger.setReplacement(name, { ...replacement, ends: await context.topics.ends(topic) })
      for (const table of tables) repeatSnapshot(ledger, table, 'a new snapshot was requested')
      ledger.removeGapsOf(name)
    } else if (ends !== undefined && tables.every(({ snapshot }) => snapshot === undefined)) {
      yield 'commit'
      yield* deleteStaleKeys(session, { ...replacement, ends })
    }
  }
}

async function* deleteStaleKeys(
  { ledger, context }: Session,
  replacement: Replacement & Required<Pick<Replacement, 'ends'>>,
): AsyncGenerator<readonly Deletion[]> {
  const { name, topic, ends } = replacement
  // The table may have been renamed or dropped before its snapshot was complete, or the config may have changed.
  const problem =
    tablesOf(ledger, name).length === 0
      ? 'it is no longer captured'
      : replacementProblem(context.config, ledger, context.topics, name)
  if (problem !== undefined) ledger.addGap(removedRows(name, `${name} was not replaced, because ${problem}`))
  else
    for await (const deletions of context.topics.deletionsBefore(topic, ends)) {
      if (deletions.length > 0) ledger.setReplacement(name, { ...replacement, hasDeletions: true })
      yield deletions
    }
  if (ledger.replacements.get(name)?.hasDeletions === true)
    for (const table of tablesOf(ledger, name)) repeatSnapshot(ledger, table, 'keys were deleted')
  ledger.setReplacement(name, undefined)
}

/** Finds the topics that a mirror command selects, and their state in the target. All functions throw Failure. */
import { listGroups } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { exit, Failure, noSuchTopic, similarName, usageFailure } from '../../common/failure.ts'
import { type Migration, readMigrations } from '../../mirror/read-migrations.ts'
import type { Route } from '../../mirror/route.ts'
import { failureIn, isolateFailures, type TopicFailure } from '../../mirror/topic-failure.ts'
import type { TopicState } from '../../topic-changes/plan.ts'
import { readTopicStates } from '../../topic-changes/topic-states.ts'
import { say } from '../shared/output.ts'
import { joinedTopics, requireRenamed } from '../shared/renames.ts'
import type { RouteFlags } from './flags.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'

/** The sources whose hidden topics were reported. A running mirror selects its topics repeatedly. */
const announced = new WeakSet<Cluster>()

/** A topic of the source. */
export interface SelectedTopic extends Migration {
  readonly source: TopicState
  readonly target: TopicState | undefined
}

export interface Selection {
  /** The topics, sorted by name. */
  readonly topics: readonly SelectedTopic[]
  /** The failures of the selected topics that cannot be read. */
  readonly failures: readonly TopicFailure[]
}

/** Reads the selected topics. The `earlier` names were selected before, so they are not typos if they are gone. */
export async function selectTopics(
  route: Route,
  flags: RouteFlags,
  timeoutMs: number,
  earlier: readonly string[] = [],
): Promise<Selection> {
  const { source, target, rename } = route
  const list = (cluster: Cluster, names: readonly string[] | null) =>
    cluster.retry(timeoutMs, () => cluster.metadata(names))
  const [listed, { clusterId: targetId }] = await Promise.all([
    list(source, flags.topics === undefined ? null : []),
    list(target, []),
  ])
  const all = [...new Set(flags.topics ?? listed.topics.flatMap(({ name, internal }) => (internal ? [] : name)))].sort()
  if (flags.topics === undefined && !announced.has(source)) {
    noteGap(await topicsGap(source, 'userTopics', timeoutMs))
    announced.add(source)
  }
  const included = all.filter((name) => flags.exclude?.includes(name) !== true)
  if (earlier.length === 0) requireRenamed(flags.rename, all)
  const selected = listed.clusterId === targetId ? withoutCopies(included, route, flags) : included
  // Two topics with one target would share one position, and skip records.
  const [joined] = joinedTopics(selected, rename)
  if (joined !== undefined)
    throw usageFailure(`${joined[1].join(' and ')} would both become ${joined[0]}.`, 'Give each topic a distinct name.')
  const states = new Map<string, Pick<SelectedTopic, 'source' | 'target'>>()
  const gone = new Map<string, boolean>()
  const unreadable = await isolateFailures(selected, async (names) => {
    const originals = await readTopicStates(source, names, timeoutMs)
    const copies = await readTopicStates(target, names.map(rename), timeoutMs)
    for (const name of names) {
      const [original, copy] = [originals.get(name), copies.get(rename(name))]
      if (original !== undefined) states.set(name, { source: original, target: copy })
      else if (flags.topics !== undefined) gone.set(name, copy !== undefined || earlier.includes(name))
    }
  })
  const deleted = Array.from(gone, ([name, hasExisted]) => {
    const failure = noSuchTopic(name, { advice: '"samsa topic list" shows the topics of the source.' })
    if (!hasExisted) throw failure.with({ missing: undefined })
    return failureIn(name, failure)
  })
  const names = [...states.keys()]
  const copied = new Set(names.filter((name) => states.get(name)?.target !== undefined))
  const migrations = await readMigrations(route, { sourceId: listed.clusterId, targetId, names, copied }, timeoutMs)
  const topics = migrations.map((migration) => ({ ...migration, ...states.get(migration.name) }) as SelectedTopic)
  return { topics, failures: [...unreadable, ...deleted] }
}

/** Returns the selected topics for a command that changes all of them or none. */
export async function requireTopics(
  route: Route,
  flags: RouteFlags,
  obstacleOf: (topic: SelectedTopic) => TopicFailure | undefined,
  timeoutMs: number,
): Promise<readonly SelectedTopic[]> {
  const { topics, failures } = await selectTopics(route, flags, timeoutMs)
  const [failure] = [...failures, ...topics.flatMap((topic) => obstacleOf(topic) ?? [])]
  if (failure !== undefined) throw failure
  return topics
}

/** Returns the effective value of a config, or an empty string. */
export function configOf({ configs }: TopicState, config: string): string {
  return configs.find(({ name }) => name === config)?.value ?? ''
}

/** Returns a string that changes whenever a running copy of these topics becomes outdated. */
export function layoutOf(topics: readonly SelectedTopic[]): string {
  return JSON.stringify(topics.map(({ name, reservation, source }) => [name, reservation, source.replicas.length]))
}

/** Excludes the copies when mirroring within one cluster, because they would otherwise be copied endlessly. */
function withoutCopies(names: readonly string[], { rename }: Route, flags: RouteFlags): readonly string[] {
  if (flags.rename === undefined)
    throw usageFailure('source and target are the same cluster.', 'Use --rename to copy topics within one cluster.')
  const copies = new Set(names.map(rename))
  const sources = names.filter((name) => !copies.has(name))
  const copy = names.find((name) => copies.has(name))
  if (copy !== undefined && (sources.length === 0 || flags.topics !== undefined))
    throw usageFailure(
      `topic "${copy}" would be copied onto itself endlessly.`,
      'Within one cluster, give each topic a different name with --rename, and exclude the copies with --topics.',
    )
  return sources
}

/** Rejects an unknown group in `--groups`. It only warns of an unknown topic in `--exclude`, which may appear later. */
export async function checkNames({ source }: Route, { groups, exclude }: RouteFlags, timeoutMs: number): Promise<void> {
  const excluded = exclude === undefined ? [] : (await source.retry(timeoutMs, () => source.metadata(exclude))).topics
  for (const { name, error } of excluded)
    if (error === 'UNKNOWN_TOPIC_OR_PARTITION' || error === 'INVALID_TOPIC_EXCEPTION')
      say(`samsa: warning: --exclude names "${name}", which is not a topic of the source.`)
  if (groups === undefined) return
  const ids = (await listGroups(source, timeoutMs)).map(({ groupId }) => groupId)
  const missing = groups.find((id) => !ids.includes(id))
  if (missing === undefined) return
  throw new Failure(exit.notFound, `group "${missing}" does not exist in the source, or you may not describe it.`, {
    advice: similarName(missing, ids) ?? '"samsa group list" shows the groups of the source.',
  })
}

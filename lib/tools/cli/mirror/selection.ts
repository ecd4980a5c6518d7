/** Finds the topics that a mirror command selects, and their state in the target. All functions throw Failure. */
import { listGroups } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { groupByTopic } from '../../../client/topic-partition.ts'
import { restoringConfig } from '../../../common/backup.ts'
import { zeroUuid } from '../../../common/ids.ts'
import { exit, Failure, noSuchTopic, similarName, usageFailure } from '../../common/failure.ts'
import { type CutoverMark, readCutoverMarks, reservationFor, type Route } from '../../mirror/route.ts'
import type { TopicState } from '../../topics-file/plan.ts'
import { readTopicStates } from '../../topics-file/topic-states.ts'
import { joinedTopics, requireRenamed } from '../shared/renames.ts'
import type { RouteFlags } from './flags.ts'
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'

/** A topic of the source. */
export interface SelectedTopic {
  readonly name: string
  readonly source: TopicState
  readonly target: TopicState | undefined
  /** The reservation of a copy that keeps the offsets of this topic. */
  readonly reservation: string
  /** The state in the target. An `open` topic accepts producers, and a `foreign` one has another reservation. */
  readonly state: 'missing' | 'reserved' | 'cut-over' | 'open' | 'foreign'
  /** The ends at which the topic was cut over. */
  readonly marks: readonly CutoverMark[]
  /** The ends at which the topic was cut over in the opposite direction. */
  readonly returnMarks: readonly CutoverMark[]
}

/** Returns the selected topics, sorted by name. */
export async function selectTopics(
  route: Route,
  flags: RouteFlags,
  timeoutMs: number,
): Promise<readonly SelectedTopic[]> {
  const { source, target, rename, groupId } = route
  const idOf = async (cluster: Cluster) => (await cluster.retry(timeoutMs, () => cluster.metadata([]))).clusterId
  const [sourceId, targetId] = await Promise.all([idOf(source), idOf(target)])
  const states = await readTopicStates(source, flags.topics ?? null, timeoutMs)
  const missing = flags.topics?.find((name) => !states.has(name))
  if (missing !== undefined)
    throw noSuchTopic(missing, { advice: '"samsa topic list" shows the topics of the source.' }).with({
      missing: undefined,
    })
  const all = [...states.keys()].sort()
  requireRenamed(flags.rename, all)
  const names = sourceId === targetId ? withoutCopies(all, route, flags) : all
  // Two topics with one target would share one position, and skip records.
  const [joined] = joinedTopics(names, rename)
  if (joined !== undefined)
    throw usageFailure(`${joined[1].join(' and ')} would both become ${joined[0]}.`, 'Give each topic a distinct name.')
  const copies = await readTopicStates(target, names.map(rename), timeoutMs)
  // This config is hidden unless a request names it.
  const reservations = await describeTopicsConfigs(target, [...copies.keys()], [restoringConfig], timeoutMs)
  const unknown = [...copies.keys()].find((name) => !reservations.has(name))
  if (unknown !== undefined)
    throw new Failure(exit.unreachable, `the target does not report the configs of topic "${unknown}".`)
  // Marks are written before a topic is released, so they are read after its configs.
  const marksIn = async (cluster: Cluster) =>
    groupByTopic(copies.size === 0 ? [] : await readCutoverMarks(cluster, groupId, timeoutMs))
  const [forward, backward] = await Promise.all([marksIn(target), marksIn(source)])
  return names.map((name) => {
    const reservation = reservationFor(sourceId, source.knownTopic(name)?.id ?? zeroUuid)
    const origin = reservationFor(targetId, target.knownTopic(rename(name))?.id ?? zeroUuid)
    const marks = forward.get(rename(name))?.filter((mark) => mark.reservation === reservation) ?? []
    const returnMarks = backward.get(name)?.filter((mark) => mark.reservation === origin) ?? []
    const topic = { name, source: states.get(name) as TopicState, target: copies.get(rename(name)), reservation, marks }
    return { ...topic, returnMarks, state: stateOf(topic, reservations.get(rename(name))?.[0]?.value ?? '') }
  })
}

function stateOf(
  { target, reservation, marks }: Pick<SelectedTopic, 'target' | 'reservation' | 'marks'>,
  actual: string,
): SelectedTopic['state'] {
  if (target === undefined) return 'missing'
  if (actual !== '') return actual === reservation ? 'reserved' : 'foreign'
  return marks.length > 0 ? 'cut-over' : 'open'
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

/** Rejects a group of `--groups` that the source does not list. */
export async function requireGroups({ source }: Route, { groups }: RouteFlags, timeoutMs: number): Promise<void> {
  if (groups === undefined) return
  const ids = (await listGroups(source, timeoutMs)).map(({ groupId }) => groupId)
  const missing = groups.find((id) => !ids.includes(id))
  if (missing === undefined) return
  throw new Failure(exit.notFound, `group "${missing}" does not exist in the source, or you may not describe it.`, {
    advice: similarName(missing, ids) ?? '"samsa group list" shows the groups of the source.',
  })
}

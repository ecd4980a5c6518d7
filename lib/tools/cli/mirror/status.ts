/** `samsa mirror status`: compares both clusters, whether or not a mirror is running. */
import { sizesOnBrokers } from '../../../client/reassign/assignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { groupByTopic, partitionKey } from '../../../client/topic-partition.ts'
import { bytes, count } from '../../../common/quantities.ts'
import { exit, Failure, failureOf } from '../../common/failure.ts'
import { divergence } from '../../mirror/exact-copy.ts'
import { type GroupState, groupStateTexts, readGroupStates } from '../../mirror/group-states.ts'
import { markedEnd, type MigrationState, obstacleTo } from '../../mirror/migration-state.ts'
import { hasOpenTransaction, lagOf, type PartitionProgress, readProgress } from '../../mirror/progress.ts'
import { partitionName, type Route } from '../../mirror/route.ts'
import type { TopicFailure } from '../../mirror/topic-failure.ts'
import { print, printJson, say, table, reportFailure } from '../shared/output.ts'
import { warningText, withAdvice } from './advice.ts'
import { withRoute } from './clusters.ts'
import type { RouteFlags } from './flags.ts'
import { checkNames, type SelectedTopic, selectTopics } from './selection.ts'

/** The key `state` has a more general name for these states, on which scripts rely. */
const generalStates: Readonly<Partial<Record<MigrationState, MigrationState>>> = {
  recreated: 'foreign',
  unverified: 'cut-over',
  diverged: 'cut-over',
  'rolled-back': 'cut-over',
  original: 'open',
  returning: 'open',
}

const generalState = ({ state }: SelectedTopic): MigrationState => generalStates[state] ?? state

/** The state of a topic. A null value is unknown. */
interface TopicStatus {
  readonly topic: string
  readonly state: MigrationState
  /** The exact state. */
  readonly phase: MigrationState
  /** Whether a mirror leaves the topic out until its problem is solved. */
  readonly parked: boolean
  /** The reason why the topic is parked. */
  readonly reason: string | null
  readonly lag: number | null
  readonly sourceBytes: number | null
  readonly targetBytes: number | null
  readonly partitions: readonly { readonly partition: number; readonly lag: number | null }[]
}

/** Prints the status. It fails if anything is unknown, or if a copy differs from its source. */
export function mirrorStatus(flags: RouteFlags): Promise<number> {
  return withRoute(flags, 'reads', async (route, timeoutMs) => {
    await checkNames(route, flags, timeoutMs)
    const { topics: selected, failures: unreadable } = await selectTopics(route, flags, timeoutMs)
    const partitions = await readPartitions(route, selected, timeoutMs)
    const parked = new Map(parkingFailures(selected, partitions).map((failure) => [failure.topic, failure]))
    const topics = (await topicStatuses(route, selected, partitions, timeoutMs)).map((status) => ({
      ...status,
      parked: parked.has(status.topic),
      reason: parked.get(status.topic)?.message ?? null,
    }))
    const findings = topics.flatMap((status) => findingOf(status, parked.get(status.topic), flags) ?? [])
    const failures = [
      ...unreadable.map((failure) => withAdvice(failure, flags)),
      ...findings.filter(({ exitCode }) => exitCode !== exit.ok).sort((a, b) => b.exitCode - a.exitCode),
    ]
    const groups = await readGroupStates(route, partitions, timeoutMs).catch((error: unknown) => {
      const failure = failureOf(error)
      failures.push(failure.with({ message: `the groups are unknown: ${failure.message}` }))
      return null
    })
    for (const { group, state } of groups ?? [])
      if (state === 'unknown') failures.push(new Failure(exit.unreachable, `the state of group "${group}" is unknown.`))
    const openTransactions = partitions
      .filter(hasOpenTransaction)
      .map(({ topic, partition, source }) => ({ topic, partition, offset: source?.stable }))
    const problems = failures.map(({ message }) => message)
    if (flags.json === true)
      printJson({ lag: unreadable.length > 0 ? null : lagOf(partitions), topics, groups, openTransactions, problems })
    else {
      printTables(topics, groups ?? [])
      for (const open of openTransactions)
        print(`A transaction is open in ${partitionName(open)}, from offset ${open.offset} on.`)
    }
    for (const finding of findings) if (finding.exitCode === exit.ok) say(warningText(finding))
    for (const failure of failures) reportFailure(failure, flags)
    return failures[0]?.exitCode ?? exit.ok
  })
}

/** Measures topics in any state. The position of a topic that was cut over is its end at that time. */
async function readPartitions(
  route: Route,
  selected: readonly SelectedTopic[],
  timeoutMs: number,
): Promise<readonly PartitionProgress[]> {
  const byName = new Map(selected.map((topic) => [topic.name, { ...topic, state: generalState(topic) }]))
  const measured = await readProgress(
    route,
    [...byName.keys()],
    (name) => byName.get(name)?.state !== 'open',
    timeoutMs,
  )
  return measured.map((progress) => {
    const { state, marks } = byName.get(progress.topic) as SelectedTopic
    if (state === 'reserved' || state === 'open') return progress
    return { ...progress, position: state === 'foreign' ? undefined : markedEnd(marks, progress.partition) }
  })
}

async function topicStatuses(
  { source, target, rename }: Route,
  selected: readonly SelectedTopic[],
  partitions: readonly PartitionProgress[],
  timeoutMs: number,
): Promise<readonly Omit<TopicStatus, 'parked' | 'reason'>[]> {
  const names = selected.map(({ name }) => name)
  const [sourceSizes, targetSizes] = await Promise.all([
    topicSizes(source, names, timeoutMs),
    topicSizes(target, names.map(rename), timeoutMs),
  ])
  const byTopic = groupByTopic(partitions)
  return selected.map((migration) => {
    const [topic, state] = [migration.name, generalState(migration)]
    const own = byTopic.get(topic) ?? []
    return {
      topic,
      state,
      phase: migration.state,
      lag: lagOf(own),
      sourceBytes: sourceSizes.get(topic) ?? null,
      targetBytes: state === 'missing' ? 0 : (targetSizes.get(rename(topic)) ?? null),
      partitions: own.map((progress) => ({ partition: progress.partition, lag: lagOf([progress]) })),
    }
  })
}

/** Returns the size of one copy of each topic for which all partitions are known. */
async function topicSizes(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, number>> {
  const partitions = names.flatMap(
    (topic) => cluster.knownTopic(topic)?.partitions.map((info) => ({ topic, ...info })) ?? [],
  )
  const largest = new Map<string, number>()
  for (const size of await sizesOnBrokers(cluster, partitions, timeoutMs))
    largest.set(partitionKey(size), Math.max(size.sizeBytes, largest.get(partitionKey(size)) ?? 0))
  const sums = Array.from(
    groupByTopic(partitions),
    ([topic, own]) => [topic, own.reduce((sum, one) => sum + (largest.get(partitionKey(one)) ?? NaN), 0)] as const,
  )
  return new Map(sums.filter(([, sum]) => !Number.isNaN(sum)))
}

function parkingFailures(
  selected: readonly SelectedTopic[],
  partitions: readonly PartitionProgress[],
): readonly TopicFailure[] {
  const truncated = groupByTopic(
    partitions.filter(({ source, target }) => (target?.end ?? 0) > (source?.end ?? Infinity)),
  )
  return selected.flatMap((topic) => {
    const partition = topic.state === 'reserved' ? truncated.get(topic.name)?.[0] : undefined
    return obstacleTo('status', topic) ?? topic.parked ?? (partition === undefined ? [] : divergence(partition))
  })
}

/** Returns the reason why a topic needs attention, if there is one. Exit code 0 makes it a warning. */
function findingOf(status: TopicStatus, parked: TopicFailure | undefined, flags: RouteFlags): Failure | undefined {
  const exitCode = exitCodeOf(status, parked)
  if (parked !== undefined) return new Failure(exitCode, parked.message, { advice: withAdvice(parked, flags).advice })
  if (exitCode === exit.ok) return undefined
  if (exitCode === exit.conflict)
    return new Failure(exitCode, `topic "${status.topic}" has grown in the source after its cutover.`)
  const advice = 'A leader does not respond, or the target has no position that fits the source.'
  return new Failure(exitCode, `the lag of topic "${status.topic}" is unknown.`, { advice })
}

/** The exit code describes the copy, not the mirror: a parked topic that is only behind counts like any other lag. */
function exitCodeOf({ state, lag }: TopicStatus, parked: TopicFailure | undefined): number {
  if (state === 'foreign') return exit.conflict
  if (lag === null) return exit.unreachable
  return (state === 'cut-over' ? lag > 0 : parked?.remedy === 'reset') ? exit.conflict : exit.ok
}

function printTables(topics: readonly TopicStatus[], groups: readonly GroupState[]): void {
  const shown = (value: number | null, format: (value: number) => string) =>
    value === null ? 'unknown' : format(value)
  const rows = topics.map(({ topic, phase, parked, lag, sourceBytes, targetBytes }) => [
    topic,
    parked ? `${phase},parked` : phase,
    shown(lag, count),
    shown(sourceBytes, bytes),
    shown(targetBytes, bytes),
  ])
  print(table(['TOPIC', 'STATE', 'LAG', 'SOURCE', 'TARGET'], rows))
  const groupRows = groups.map(({ group, state }) => [group, state, groupStateTexts[state]])
  if (groups.length > 0) print(`\n${table(['GROUP', 'STATE', 'MEANING'], groupRows)}`)
}

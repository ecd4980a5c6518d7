/** `samsa explain`: the history of partitions from the metadata log, their state, and what to do about problems. */
import type { ExplainFlags } from './flags.ts'
import {
  describeHistory,
  type HistoryEvent,
  isHistoryUnsupported,
  type CurrentPartition,
  type TopicHistory,
} from '../../../client/admin/history.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { describeEvents } from '../../../client/admin/history-text.ts'
import { listStalledReplicas } from '../../../client/admin/stalled-replicas.ts'
import { exit, Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { print, printAdvice, printJson, say, type Style, styled } from '../shared/output.ts'
import { clockTime, localDay, plural, ranges } from '../../../common/quantities.ts'
import { quarantineWarnings } from '../../../common/quarantine-text.ts'
import type { TopicOrPartition } from '../shared/parsers.ts'
import { diagnose, type Health, healthOf, stallsOf, type TextContext } from './diagnosis.ts'
import { describeLongTransaction, longTransactions } from './open-transactions.ts'
import { withHealth } from '../../../client/health/collector.ts'
import { localProcesses } from '../../local-cluster/local-processes.ts'
import { clusterFlagsOf, problemLines, warningLines } from '../shared/health-text.ts'
import { resolveTarget } from '../target/resolve.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import type { Assessment } from '../../../common/health/assessment.ts'
import type { Problem } from '../../../common/health/problem.ts'
import type { Warning } from '../../../common/health/warning.ts'

/** The maximum number of unhealthy partitions that are described individually. */
const maxProblems = 10

/**
 * Explains a topic, a partition, or (after the word "group") a group. The exit code is 0 regardless of the findings.
 */
export async function explain(
  subject: TopicOrPartition,
  group: string | undefined,
  flags: ExplainFlags,
): Promise<void> {
  if (group === undefined) return explainTopic(subject, flags)
  if (subject.topic !== 'group' || subject.partition !== undefined)
    throw usageFailure(
      `unexpected argument "${group}".`,
      `Use "samsa explain TOPIC", or "samsa explain group ${group}".`,
    )
  return (await import('./group.ts')).explainGroupCommand(group, flags)
}

/** Prints the events, oldest first, and a diagnosis. */
async function explainTopic({ topic, partition }: TopicOrPartition, flags: ExplainFlags): Promise<void> {
  const target = await resolveTarget(flags)
  const local = await localProcesses(target.state)
  const startCommand = (id: number): string | undefined =>
    local.some((node) => node.id === id) ? `samsa chaos start ${id}${dirFlag(flags.dir)}` : undefined
  return withDiagnosedCluster(flags, async (cluster, timeoutMs) => {
    if (topic === 'quorum' && partition === undefined && !(await hasTopic(cluster, topic, timeoutMs)))
      return (await import('./quorum.ts')).explainQuorum(cluster, flags, timeoutMs)
    const since = flags.since ?? -1
    const query = { topic, partition, since, maxEvents: flags.max }
    const options = { timeoutMs, requiredFetch: 'recent', local } as const
    const { health, nodes, history } = await withHealth(cluster, options, async (observation) => ({
      ...observation,
      history: await describeHistory(cluster, query, timeoutMs, observation.client ?? cluster).catch(
        (error: unknown) => {
          throw historyFailure(topic, error)
        },
      ),
    }))
    const { isCurrent } = health
    const transactions = isCurrent ? await longTransactions(cluster, { topic, partition }) : []
    const quarantine = nodes
      .flatMap((node) => node.quarantine)
      .filter((log) => log.topic === topic && log.partition === (partition ?? log.partition))
    const leaders = history.partitions.map((current) => current.state.leader ?? -1).filter((leader) => leader >= 0)
    const stalledReplicas = (await listStalledReplicas(cluster, topic, leaders)).filter(
      (stall) => stall.partition === (partition ?? stall.partition),
    )
    const replicas = new Set(history.partitions.flatMap((current) => current.state.replicas ?? []))
    const isRelevant = ({ nodes: ids }: Problem | Warning): boolean => ids.some((id) => replicas.has(id) || !isCurrent)
    const problems = health.problems.filter(isRelevant)
    const context = { topic, stalledReplicas, nodes: health.nodes, startCommand, formatTime: clockTime }
    if (flags.json === true)
      printJson({
        ...toJson(topic, history, context),
        isCurrent,
        transactions,
        quarantine,
        stalledReplicas,
        problems,
        health,
      })
    else {
      show(topic, history, since, context, isCurrent)
      const [clusterFlags, warnings] = [clusterFlagsOf(target), health.warnings?.filter(isRelevant) ?? null]
      if (isCurrent) for (const line of problemLines(problems, clusterFlags)) print(line)
      for (const line of warningLines({ ...health, warnings }, clusterFlags)) print(line)
      for (const line of transactions.flatMap(describeLongTransaction)) printAdvice(line)
      for (const line of quarantineWarnings(quarantine)) print(styled(line, 'yellow'))
    }
    if (isCurrent || flags.json === true) return
    warnOutdated(history, health)
    for (const line of problemLines(problems, clusterFlagsOf(target))) say(`  ${line}`)
  })
}

async function hasTopic(cluster: Cluster, name: string, timeoutMs: number): Promise<boolean> {
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata([name]))
  return topics.some(({ partitions }) => partitions.length > 0)
}

function historyFailure(topic: string, error: unknown): Failure {
  return isHistoryUnsupported(error)
    ? new Failure(exit.failed, 'this cluster does not provide partition history. Only Samsa clusters do.', {
        cause: error,
      })
    : failureOf(error, topic)
}

function warnOutdated({ answeredBy }: TopicHistory, { problems }: Assessment): void {
  const text = problems.some(({ kind }) => kind === 'noController')
    ? `A majority of the voters is not responding. This is the last state known to ${answeredBy}, and no leader can change until a majority is available.`
    : `The state of the quorum is unknown. This is the last state known to ${answeredBy}.`
  say(styled(`\n${text}`, 'red', process.stderr))
}

function show(topic: string, history: TopicHistory, since: number, context: TextContext, isCurrent: boolean): void {
  const { events, partitions, logStart, isCutOff } = history
  const heading =
    partitions.length === 0
      ? `${topic} (deleted)`
      : partitions.length === 1 && partitions[0] !== undefined
        ? `${topic}/${partitions[0].partition}`
        : `${topic}, ${plural(partitions.length, 'partition')}`
  print(styled(heading, 'bold'))
  if (isCutOff)
    print(styled('  … older events are omitted: use --max for more, or TOPIC/PARTITION for one partition', 'dim'))
  else if (logStart !== null && logStart.offset > 0 && since < 0) {
    const which = events.some(({ offset }) => offset < logStart.offset) ? 'some older' : 'older'
    const place = `before offset ${logStart.offset} of the metadata log`
    print(styled(`  … ${which} events, ${place}, are no longer available`, 'dim'))
  }
  for (const line of eventLines(events, partitions.length !== 1)) print(line)
  if (events.length === 0) say(since < 0 ? 'The metadata log has no events for this topic.' : 'No events since then.')
  if (partitions.length > 0) printAdvice(`\n${diagnosisText(history, context, isCurrent)}`)
  else print(`\nTo see who deleted it, search the logs of all brokers for "DeleteTopics: ${topic}".`)
}

interface EventLine {
  readonly day: string
  readonly place: string
  readonly text: string
  readonly partitions: number[]
  readonly style: Style | undefined
}

/** Formats one line per event. Partitions that have the same event at the same time share a line. */
function eventLines(events: readonly HistoryEvent[], hasPartitionColumn: boolean): readonly string[] {
  const lines: EventLine[] = []
  for (const { event, text, style } of describeEvents(events)) {
    const partition = 'partition' in event ? event.partition : undefined
    const time = event.timestamp < 0 ? '--:--:--.---' : clockTime(event.timestamp)
    const place = `${time}  ${styled(`@${event.offset}`.padEnd(7), 'dim')}`
    const same = lines.find((line) => line.place === place && line.text === text)
    if (same !== undefined && partition !== undefined) same.partitions.push(partition)
    else {
      const day = event.timestamp < 0 ? '' : localDay(event.timestamp)
      lines.push({ day, place, text, style, partitions: partition === undefined ? [] : [partition] })
    }
  }
  const width = Math.min(20, Math.max(0, ...lines.map(({ partitions }) => ranges(partitions).length)))
  let currentDay = ''
  return lines.flatMap(({ day, place, text, style, partitions }) => {
    const column = hasPartitionColumn ? `${ranges(partitions).padEnd(width)}  ` : ''
    const line = `  ${place} ${column}${style === undefined ? text : styled(text, style)}`
    if (day === '' || day === currentDay) return [line]
    currentDay = day
    return [day, line]
  })
}

function diagnosisText(history: TopicHistory, context: TextContext, isCurrent: boolean): string {
  const { partitions, minInsyncReplicas } = history
  const [only] = partitions
  const now = isCurrent ? 'Now' : 'Last known'
  // Advice based on stale state would be misleading, so only the problems of the nodes have any.
  const lines = (some: readonly CurrentPartition[], prefix: string | undefined) =>
    diagnosisLines(some, history, context, prefix, isCurrent)
  if (partitions.length === 1 && only !== undefined) return lines([only], `${now}: `).join('\n')
  const conditionOf = (current: CurrentPartition): Condition => {
    const health = healthOf(current, minInsyncReplicas)
    return health === 'healthy' && stallsOf(current, context).length > 0 ? 'stalled' : health
  }
  const rank = (current: CurrentPartition): number => conditions.indexOf(conditionOf(current))
  const unhealthy = partitions.filter((current) => conditionOf(current) !== 'healthy').sort((a, b) => rank(a) - rank(b))
  if (unhealthy.length === 0)
    return `${now}: ${styled('all partitions have a leader, and all replicas are in sync', isCurrent ? 'green' : 'dim')}.`
  const counts = conditions.flatMap((condition) => {
    const count = partitions.filter((current) => conditionOf(current) === condition).length
    return count === 0 ? [] : [`${count} ${conditionTexts[condition]}`]
  })
  const left = unhealthy.length - maxProblems
  const more =
    left > 0
      ? [`… and ${plural(left, 'more partition')} with problems. Show one with "samsa explain ${context.topic}/N".`]
      : []
  return [`${now}: ${counts.join(', ')}.`, ...lines(unhealthy.slice(0, maxProblems), undefined), ...more].join('\n')
}

/** A partition is `stalled` if its ISR is complete, but has a stalled member. */
type Condition = Health | 'stalled'

const conditions: readonly Condition[] = ['offline', 'underMinIsr', 'stalled', 'underReplicated', 'healthy']
const conditionTexts: Readonly<Record<Condition, string>> = {
  offline: 'without a leader',
  underMinIsr: 'under min.insync.replicas',
  stalled: 'with a stalled replica',
  underReplicated: 'under-replicated',
  healthy: 'healthy',
}

/** Formats the state of each partition, grouping partitions that have the same advice. */
function diagnosisLines(
  partitions: readonly CurrentPartition[],
  history: TopicHistory,
  context: TextContext,
  prefix: string | undefined,
  hasAdvice: boolean,
): readonly string[] {
  const groups = new Map<string, { readonly states: string[]; readonly advice: readonly string[] }>()
  for (const partition of partitions) {
    const diagnosis = diagnose(partition, history, context)
    const advice = hasAdvice ? diagnosis.advice : []
    const group = groups.get(advice.join('\n')) ?? { states: [], advice }
    groups.set(advice.join('\n'), group)
    group.states.push(
      `${prefix ?? `${context.topic}/${partition.partition}: `}${styled(diagnosis.text, hasAdvice ? diagnosis.style : 'dim')}`,
    )
  }
  return [...groups.values()].flatMap(({ states, advice }) => [...states, ...advice.map((line) => `  ${line}`)])
}

function toJson(topic: string, history: TopicHistory, context: TextContext) {
  const { events, partitions, minInsyncReplicas, ...others } = history
  return {
    topic,
    ...others,
    minInsyncReplicas,
    events: describeEvents(events).map(({ event, text }) => ({
      ...event,
      time: event.timestamp < 0 ? null : new Date(event.timestamp).toISOString(),
      text,
    })),
    partitions: partitions.map((current) => {
      const { health, text, advice } = diagnose(current, history, context)
      return { ...current, health, text, advice }
    }),
  }
}

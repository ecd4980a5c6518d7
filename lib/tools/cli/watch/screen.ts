/** Lays out the screen of `samsa watch`. Every state is also a word, so that colours are never needed. */
import { eventText } from '../../../client/events/event-text.ts'
import type { Observation } from '../../../client/health/collector.ts'
import { faultText } from '../../../common/fault-text.ts'
import type { NodeId } from '../../../common/ids.ts'
import type { MetadataEvent } from '../../../common/metadata-events.ts'
import { problemsOf } from '../../../common/partition-problems.ts'
import { clockTime, count, duration, localDay, plural } from '../../../common/quantities.ts'
import { visible } from '../../common/visible-text.ts'
import { stateCell } from '../shared/health-text.ts'
import { fittingTable, styled } from '../shared/output.ts'
import type { LiveCluster } from './live-cluster.ts'
import type { LoadResults } from './load.ts'

/** Everything that the screen shows. */
export interface View extends Pick<LiveCluster, 'observation' | 'described' | 'rates' | 'events'> {
  readonly selected: NodeId | undefined
  readonly load: LoadResults | undefined
  /** The command or the result of the last key. */
  readonly message: string
  readonly hasActions: boolean
}

/** The size of the screen, in characters. */
export interface Size {
  readonly columns: number
  readonly rows: number
}

/** Returns at most `rows` lines. The nodes come first, and the partitions and the events share the rest. */
export function screenOf(view: View, size: Size): readonly string[] {
  const { observation, load, message, hasActions } = view
  const keys = hasActions ? '↑↓ select  k kill  p pause  i isolate  r repair  l load  q quit' : '↑↓ select  q quit'
  const footer = [
    ...(load === undefined ? [] : [loadText(load)]),
    visible(message).replaceAll('\n', ' '),
    styled(keys, 'dim'),
  ]
  if (observation === undefined) return ['Connecting…']
  const available = size.rows - footer.length
  const head = [headline(observation), ...nodeLines(view, observation, size.columns, Math.max(3, available - 10))]
  const problems = observation.health.problems.map(({ summary }) => visible(summary))
  if (problems.length > 0) head.push(styled(`Problems: ${[...new Set(problems)].join('; ')}`, 'red'))
  const left = Math.max(0, available - head.length - 2)
  const partitions = partitionLines(view, size.columns, Math.floor(left / 2))
  const events = eventLines(view.events, size.columns, left - partitions.length)
  const body = [...head, '', ...partitions, '', ...events].slice(0, Math.max(1, available))
  return [...body, ...Array<string>(Math.max(0, available - body.length)).fill(''), ...footer].slice(0, size.rows)
}

function headline({ health, quorum }: Observation): string {
  const { rating, isCurrent } = health
  const state = styled(rating.toUpperCase(), rating === 'healthy' ? 'green' : rating === 'outage' ? 'red' : 'yellow')
  if (quorum === null)
    return `${state}  ${rating === 'outage' && !isCurrent ? 'No active controller was found.' : 'The quorum is not visible.'}`
  const { leaderId, leaderEpoch, highWatermark } = quorum
  return `${state}  Controller: node ${leaderId}, epoch ${leaderEpoch}, committed offset ${count(highWatermark)}`
}

function nodeLines(
  { selected, rates }: View,
  observation: Observation,
  columns: number,
  limit: number,
): readonly string[] {
  const { nodes, quorum, health, partitions } = observation
  const first = Math.max(0, nodes.findIndex(({ id }) => id === selected) + 1 - limit)
  const rows = nodes.slice(first, first + limit).map(({ id, process, faults }) => {
    const [voter, observer] = [quorum?.voters, quorum?.observers].map((all) => all?.find((other) => other.id === id))
    const role = id === quorum?.leaderId ? 'leader' : voter ? 'follower' : observer ? 'observer' : '-'
    const offset = (voter ?? observer)?.logEndOffset ?? -1
    const rate = rates.get(id)
    return [
      `${id === selected ? '>' : ' '} ${id}`,
      process === 'paused' || process === 'stopped' ? styled(process, 'yellow') : stateCell(health, id),
      role,
      offset < 0 ? '-' : count(offset),
      partitions === null ? '-' : count(partitions.filter(({ leader }) => leader === id).length),
      ...(rate === undefined ? ['-', '-'] : [count(rate.recordsIn), count(rate.recordsOut)]),
      faultText(faults ?? []),
    ]
  })
  const heading = ['NODE', 'STATE', 'QUORUM', 'OFFSET', 'LEADS', 'IN/S', 'OUT/S', 'FAULTS']
  const hidden = nodes.length - rows.length
  const table = fittingTable(['OUT/S', 'OFFSET', 'IN/S'], heading, rows, columns).split('\n')
  return hidden === 0 ? table : [...table, `… ${plural(hidden, 'more node')}`]
}

const problemTexts = {
  offline: 'no leader',
  underMinIsr: 'below min ISR',
  underReplicated: 'under-replicated',
} as const
const problemOrder = Object.keys(problemTexts) as readonly (keyof typeof problemTexts)[]

/** The partitions of an observation in the order of the screen, which a key or an event need not compute again. */
const ordered = new WeakMap<Observation, readonly (readonly string[])[]>()

function partitionRows({ partitions }: Observation, limit: number): readonly (readonly string[])[] {
  const numbers = new Map<string, number>()
  const ranked = (partitions ?? []).map((facts) => {
    const [problems, index] = [problemsOf(facts, facts.minInsyncReplicas), numbers.get(facts.topic) ?? 0]
    numbers.set(facts.topic, index + 1)
    const problem = problemOrder.find((name) => problems[name])
    const rank = problem === undefined ? problemOrder.length : problemOrder.indexOf(problem)
    return { facts, index, problem, rank: 2 * rank + Number(facts.topic.startsWith('__')) }
  })
  ranked.sort((a, b) => a.rank - b.rank || (a.facts.topic < b.facts.topic ? -1 : Number(a.facts.topic > b.facts.topic)))
  return ranked
    .slice(0, limit)
    .map(({ facts: { topic, leader, isr, replicas }, index, problem }) => [
      topic === ''
        ? '(hidden)'
        : `${visible(topic.length > 30 ? `${topic.slice(0, 14)}…${topic.slice(-15)}` : topic)}/${index}`,
      leader < 0 ? 'none' : String(leader),
      isr.toSorted((a, b) => a - b).join(','),
      replicas.join(','),
      problem === undefined ? '' : styled(problemTexts[problem], problem === 'underReplicated' ? 'yellow' : 'red'),
    ])
}

function partitionLines({ observation, described }: View, columns: number, limit: number): readonly string[] {
  const partitions = described?.partitions ?? null
  if (described === undefined || partitions === null)
    return ['The partitions are unknown, because no broker describes them.']
  if (partitions.length === 0) return ['There are no topics.']
  const all = ordered.get(described) ?? partitionRows(described, 200)
  ordered.set(described, all)
  const isCurrent = described === observation && described.health.isCurrent
  const rows = all.slice(0, Math.max(1, partitions.length < limit ? limit : limit - 2))
  const heading = [isCurrent ? 'PARTITION' : 'PARTITION (LAST KNOWN)', 'LEADER', 'ISR', 'REPLICAS', 'PROBLEM']
  const table = fittingTable(['REPLICAS'], heading, rows, columns).split('\n')
  const hidden = partitions.length - rows.length
  return hidden === 0 ? table : [...table, `… ${plural(hidden, 'more partition')}`]
}

/** The sentences of the events on the screen. One event may have thousands of partitions. */
const sentences = new WeakMap<MetadataEvent, ReturnType<typeof eventText>>()

function eventLines(events: View['events'], columns: number, limit: number): readonly string[] {
  if (events === undefined) return ['This cluster provides no events.']
  const lines = events.slice(-limit).flatMap((event) => {
    const { text, style } = sentences.get(event) ?? eventText(event)
    sentences.set(event, { text, style })
    const time = event.timestamp < 0 ? '' : eventTime(event.timestamp)
    const parts = visible(text).match(new RegExp(`\\S.{0,${Math.max(10, columns - 14)}}(?=\\s|$)|\\S+`, 'g')) ?? []
    return [parts.map((part, index) => `${(index === 0 ? time : '').padEnd(12)} ${style ? styled(part, style) : part}`)]
  })
  let used = 1
  const fitting = lines.slice(lines.findLastIndex(({ length }) => (used += length) > limit) + 1)
  return [styled('EVENTS', 'bold'), ...(fitting.length > 0 ? fitting : lines.slice(-1)).flat()].slice(0, limit)
}

/** Formats a time of today with milliseconds, and an earlier one with its month and day instead. */
function eventTime(timestamp: number): string {
  const [day, time] = [localDay(timestamp), clockTime(timestamp)]
  return day === localDay(Date.now()) ? time : `${day.slice(5)} ${time.slice(0, 5)}`
}

/** Formats the results of a load. */
export function loadText({ acknowledged, lost, anomalies, longestPauseMs }: LoadResults): string {
  const problems = [`${count(lost)} lost`, ...(anomalies === 0 ? [] : [plural(anomalies, 'anomaly', 'anomalies')])]
  const losses = styled(problems.join(', '), lost + anomalies === 0 ? 'green' : 'red')
  return `Load: ${plural(acknowledged, 'record')} acknowledged, ${losses}, longest pause ${duration(longestPauseMs)}`
}

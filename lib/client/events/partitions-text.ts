/** Describes an event that has changed partitions. A single partition gets the same sentence as in its history. */
import { enumeration } from '../../common/enumeration.ts'
import type { NodeId } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import {
  type ChangedTopic,
  hasSameNodes,
  type LogPosition,
  partitionChangesOf,
  type PartitionsEvent,
  type SharedChange,
  without,
} from '../../common/metadata-events.ts'
import { plural, ranges } from '../../common/quantities.ts'
import { causeOf, describeEvent, type EventText } from '../admin/history-text.ts'

/** Partitions are named if their names are no longer than this, and are otherwise counted. */
const maxNamesLength = 50

/** Describes the changes of one event in one sentence. */
export function partitionsText(event: PartitionsEvent & LogPosition): EventText {
  const { changes } = event
  const cause = { ...event, because: event.because ?? -1 }
  const [only] = countOf(changes.flatMap(({ topics }) => topics)) === 1 ? partitionChangesOf(event) : []
  if (only !== undefined && only.before !== null) {
    const { topic, partition, before, after, leaderEpoch } = only
    // Without any other change, the event exists because the same leader has a new epoch.
    const previousEpoch = JSON.stringify(before) === JSON.stringify(after) ? leaderEpoch - 1 : undefined
    const { text, style } = describeEvent({ ...cause, ...only, before, kind: 'changed' }, previousEpoch)
    return { text: `${topic}/${partition}: ${text}`, style }
  }
  const effects = effectsOf(changes)
  const left = [...new Set(changes.flatMap(({ before, after }) => without(before?.isr ?? [], after.isr)))]
  const joined = [...new Set(changes.flatMap(({ before, after }) => without(after.isr, before?.isr ?? [])))]
  const leaders = [...new Set(changes.map(({ before }) => before?.leader ?? null))]
  const subject = effects.length === 1 && left.length + joined.length === 1 ? (left[0] ?? joined[0]) : undefined
  const why = causeOf(
    { ...cause, before: { leader: leaders.length === 1 ? (leaders[0] ?? null) : null } },
    subject,
    left,
    joined,
  )
  const lossy = changes.filter(({ election }) => election === 'unclean' || election === 'lastKnown')
  const loss = lossy.length === 0 ? '' : `; RECORDS MAY BE LOST in ${partitionNames(lossy)}`
  const isSevere = lossy.length > 0 || changes.some(({ after }) => after.leader < 0)
  // The names of the partitions are an enumeration too.
  const text = effects.length < 2 ? effects.join('') : `${effects.slice(0, -1).join(', ')}, and ${effects.at(-1)}`
  return {
    text: `${text.charAt(0).toUpperCase()}${text.slice(1)}${why === undefined ? '' : `: ${why}`}${loss}.`,
    style: isSevere ? 'red' : event.kind === 'leader' ? 'yellow' : undefined,
  }
}

function effectsOf(changes: readonly SharedChange[]): readonly string[] {
  const [leading, leaving, joining] = [0, 1, 2].map(() => new Map<NodeId, SharedChange[]>()) as [ByNode, ByNode, ByNode]
  const others = new Map<string, SharedChange[]>()
  for (const change of changes) {
    const { after, before: known } = change
    const before = known ?? after
    if (before.leader !== after.leader) addTo(leading, after.leader, change)
    for (const id of without(before.isr, after.isr)) addTo(leaving, id, change)
    for (const id of without(after.isr, before.isr)) addTo(joining, id, change)
    const isMoving = after.addingReplicas.length + after.removingReplicas.length > 0
    const isMoved = before.replicas.join() !== after.replicas.join()
    const hasNewPlan = isMoved || !hasSameNodes(before.removingReplicas, after.removingReplicas)
    if (hasNewPlan) addTo(others, isMoving ? 'a reassignment started for' : 'the replicas changed for', change)
    else if (before.leader === after.leader && hasSameNodes(before.isr, after.isr)) {
      const isSame = JSON.stringify(before) === JSON.stringify(after)
      addTo(others, isSame ? 'a new leader epoch started for' : 'the eligible leaders changed for', change)
    }
  }
  const describe = (byNode: ByNode, effect: (id: NodeId) => string): readonly string[] =>
    [...byNode].sort(([a], [b]) => a - b).map(([id, some]) => `${effect(id)} ${partitionNames(some)}`)
  return [
    ...describe(leading, (id) => (id < 0 ? 'there is no leader for' : `node ${id} became leader of`)),
    ...Array.from(others, ([effect, some]) => `${effect} ${partitionNames(some)}`),
    ...describe(leaving, (id) => `node ${id} left the ISR of`),
    ...describe(joining, (id) => `node ${id} joined the ISR of`),
  ]
}

type ByNode = Map<NodeId, SharedChange[]>

/** Returns the number of partitions. */
export function countOf(topics: readonly ChangedTopic[]): number {
  return topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
}

function partitionNames(changes: readonly SharedChange[]): string {
  const topics = changes.flatMap((change) => change.topics)
  const byName = new Map<string, number[]>()
  for (const { topic, partitions } of topics) for (const [index] of partitions) addTo(byName, topic, index)
  const [first = ''] = byName.keys()
  const names = byName.size > 3 ? undefined : enumeration(Array.from(byName, ([name, all]) => `${name}/${ranges(all)}`))
  if (names !== undefined && names.length <= maxNamesLength) return names
  return `${plural(countOf(topics), 'partition')} of ${byName.size === 1 ? first : plural(byName.size, 'topic')}`
}

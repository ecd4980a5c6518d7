/**
 * Builds the timeline entries that the metadata log does not provide: injected faults, and the changes of a cluster
 * without events, such as Apache Kafka. Both follow from the differences between two snapshots.
 */
import { type TimelineEntry, timelineEntry } from '../../../client/events/event-text.ts'
import { faultText } from '../../../common/fault-text.ts'
import { type EventBody, observedRoles, type SharedChange } from '../../../common/metadata-events.ts'
import type { ClusterEvent, ClusterEventKind } from '../../../common/traffic.ts'
import type { PartitionHistory } from '../../http/api/topics.ts'
import { partitionName, type Picture } from './picture.ts'

/** An entry in the timeline. */
export interface Moment extends TimelineEntry {
  /** The partition, such as "orders/0", if the entry comes from the partition's history. */
  readonly partition?: string
  /** A short label for the marker in charts. Entries without one are not marked. */
  readonly mark?: string
}

/** A marker in charts. */
export type Mark = Omit<Moment, 'text'>

/** Returns the markers for the events that a node has recorded with its traffic. */
export function marksOf(events: readonly ClusterEvent[]): readonly Mark[] {
  return events.flatMap(({ at, kind, nodeId }) => {
    const byKind: Readonly<Partial<Record<ClusterEventKind, Omit<Mark, 'at'>>>> = {
      fenced: { tone: 'bad', mark: `node ${nodeId} fenced` },
      unfenced: { tone: 'good', mark: `node ${nodeId} up` },
      controller: { tone: 'plain', mark: 'election' },
      leads: { tone: 'plain', mark: 'new leaders' },
      offline: { tone: 'bad', mark: 'offline' },
    }
    const known = Object.hasOwn(byKind, kind) ? byKind[kind as ClusterEventKind] : undefined
    return known === undefined ? [] : [{ at, ...known }]
  })
}

/** Returns the entries for the changes from `before` to `after`. Nodes and partitions that are new produce none. */
export function momentsBetween(before: Picture, after: Picture): readonly Moment[] {
  const { at: timestamp, hasEvents } = after
  const events = hasEvents ? [] : [...nodeEvents(before, after), ...partitionEvents(before, after)]
  const entries = events.map((event) => timelineEntry({ ...event, offset: -1, timestamp }, timestamp))
  return [...faultMoments(before, after), ...entries]
}

/** Merges a partition's history into the timeline, replacing any earlier history entries of that partition. */
export function withHistory(moments: readonly Moment[], history: PartitionHistory): readonly Moment[] {
  const partition = partitionName(history)
  const entries = history.events.flatMap(({ at, text, style }): readonly Moment[] => {
    const isShown = moments.some((moment) => moment.at === at && moment.text === `${partition}: ${text}`)
    return isShown ? [] : [{ at, text, tone: style === 'red' ? 'bad' : 'plain', partition }]
  })
  return [...moments.filter((moment) => moment.partition !== partition), ...entries].sort((a, b) => a.at - b.at)
}

function changedNodes({ cluster: before }: Picture, { cluster: after }: Picture) {
  const previous = new Map(before === after ? [] : before?.nodes.map((node) => [node.id, node]))
  return (after?.nodes ?? []).flatMap((now) => {
    const then = previous.get(now.id)
    return then === undefined ? [] : [{ id: now.id, now, then }]
  })
}

function faultMoments(before: Picture, after: Picture): readonly Moment[] {
  return changedNodes(before, after).flatMap(({ id, now: { fenced, faults }, then }): readonly Moment[] => {
    // The faults of a fenced node are unknown.
    if (fenced || then.fenced) return []
    const [{ at }, what] = [after, faultText(faults)]
    if (faults.length > then.faults.length)
      return [{ at, tone: 'bad', text: `Node ${id} has a fault: ${what}.`, mark: `node ${id}: ${what}` }]
    if (faults.length > 0 || then.faults.length === 0) return []
    return [{ at, tone: 'good', text: `Node ${id} no longer has any faults.`, mark: `node ${id} repaired` }]
  })
}

function nodeEvents(before: Picture, after: Picture): readonly EventBody[] {
  const events = changedNodes(before, after).flatMap(({ id, now: { fenced }, then }): readonly EventBody[] =>
    fenced === then.fenced ? [] : [{ kind: 'node', nodeId: id, change: fenced ? 'fenced' : 'unfenced', reason: null }],
  )
  const { leaderId: nodeId = -1, leaderEpoch: epoch = -1 } = after.cluster?.quorum ?? {}
  const isElection = before.cluster !== undefined && nodeId >= 0 && epoch > (before.lastQuorum?.leaderEpoch ?? -1)
  return isElection ? [...events, { kind: 'election', nodeId, epoch, previousNodeId: null, reason: null }] : events
}

/** Returns one event for all partitions that have changed. */
function partitionEvents(before: Picture, after: Picture): readonly EventBody[] {
  if (after.partitions === before.partitions) return []
  const changes = [...after.partitions].flatMap(([name, now]): readonly SharedChange[] => {
    const then = before.partitions.get(name) ?? now
    if (now.leader === then.leader && now.isr.toSorted().join() === then.isr.toSorted().join()) return []
    const topics = [{ topic: now.topic, topicId: '', partitions: [[now.partition, now.leaderEpoch, -1] as const] }]
    return [{ before: observedRoles(then), after: observedRoles(now), election: null, topics }]
  })
  return changes.length === 0 ? [] : [{ kind: 'leader', reason: null, because: null, fencing: null, changes }]
}

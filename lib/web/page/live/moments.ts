/**
 * Builds timeline entries from the differences between two snapshots: node failures, leader changes and ISR changes.
 */
import { plural } from '../../../common/quantities.ts'
import type { ClusterEvent, ClusterEventKind } from '../../../common/traffic.ts'
import type { PartitionHistory } from '../../http/api/topics.ts'
import { partitionName, type Picture } from './picture.ts'
import { faultText } from '../../../common/fault-text.ts'

/** An entry in the timeline. */
export interface Moment {
  readonly at: number
  readonly text: string
  readonly tone: 'bad' | 'good' | 'plain'
  /** The partition, such as "orders/0", if the entry comes from the partition's history. */
  readonly partition?: string
  /** A short label for the marker in charts. Entries without one are not marked. */
  readonly mark?: string
}

type Report = (tone: Moment['tone'], text: string, mark?: string) => void

const namedPartitions = 3

const fencedText = (id: number): string => `Node ${id} is fenced: it is down or cannot reach the controller.`
const electionText = (id: number, epoch: number): string => `Node ${id} was elected controller for epoch ${epoch}.`

/** Converts the events that a node has recorded. Events of a kind that this release does not know are omitted. */
export function momentsOf(events: readonly ClusterEvent[]): readonly Moment[] {
  return events.flatMap(({ at, kind, nodeId, count }) => {
    const partitions = plural(count, 'partition')
    const byKind: Readonly<Record<ClusterEventKind, Omit<Moment, 'at'>>> = {
      fenced: { tone: 'bad', text: fencedText(nodeId), mark: `node ${nodeId} fenced` },
      unfenced: { tone: 'good', text: `Node ${nodeId} is up.`, mark: `node ${nodeId} up` },
      controller: { tone: 'plain', text: electionText(nodeId, count), mark: 'election' },
      leads: { tone: 'plain', text: `Node ${nodeId} became the leader of ${partitions}.`, mark: 'new leaders' },
      offline: { tone: 'bad', text: `There is no leader for ${partitions}.`, mark: 'offline' },
      leftIsr: { tone: 'bad', text: `Node ${nodeId} is no longer in sync with ${partitions}.` },
      joinedIsr: { tone: 'good', text: `Node ${nodeId} is in sync with ${partitions}.` },
    }
    return Object.hasOwn(byKind, kind) ? [{ at, ...byKind[kind as ClusterEventKind] }] : []
  })
}

/** Returns the entries for the changes from `before` to `after`. Nodes and partitions that are new produce none. */
export function momentsBetween(before: Picture, after: Picture): readonly Moment[] {
  const moments: Moment[] = []
  const report: Report = (tone, text, mark) => moments.push({ at: after.at, text, tone, ...(mark && { mark }) })
  if (after.cluster !== before.cluster) nodeMoments(before, after, report)
  if (after.partitions !== before.partitions) partitionMoments(before, after, report)
  return moments
}

/** Merges a partition's history into the timeline, replacing any earlier history entries of that partition. */
export function withHistory(moments: readonly Moment[], history: PartitionHistory): readonly Moment[] {
  const partition = partitionName(history)
  const entries = history.events.map(({ at, text, style }): Moment => {
    return { at, text, tone: style === 'red' ? 'bad' : 'plain', partition }
  })
  return [...moments.filter((moment) => moment.partition !== partition), ...entries].sort((a, b) => a.at - b.at)
}

function nodeMoments({ cluster: before, lastQuorum }: Picture, { cluster: after }: Picture, report: Report): void {
  const previousNodes = new Map(before?.nodes.map((node) => [node.id, node]))
  for (const { id, fenced, faults } of after?.nodes ?? []) {
    const then = previousNodes.get(id)
    if (then === undefined) continue
    if (fenced && !then.fenced) report('bad', fencedText(id))
    if (!fenced && then.fenced) report('good', `Node ${id} is back.`)
    // The faults of a fenced node are unknown.
    if (fenced || then.fenced) continue
    if (faults.length > then.faults.length)
      report('bad', `Node ${id} has a fault: ${faultText(faults)}.`, `node ${id}: ${faultText(faults)}`)
    if (faults.length === 0 && then.faults.length > 0)
      report('good', `Node ${id} no longer has any faults.`, `node ${id} repaired`)
  }
  const { leaderId = -1, leaderEpoch = -1 } = after?.quorum ?? {}
  if (before !== undefined && leaderId >= 0 && leaderEpoch > (lastQuorum?.leaderEpoch ?? -1))
    report('plain', electionText(leaderId, leaderEpoch))
}

/** Reports one entry for all partitions that had the same change. */
function partitionMoments(before: Picture, after: Picture, report: Report): void {
  const left = new Map<number, string[]>()
  const joined = new Map<number, string[]>()
  const led = new Map<number, string[]>()
  const add = (to: Map<number, string[]>, id: number, name: string): void =>
    void to.set(id, [...(to.get(id) ?? []), name])
  for (const [name, now] of after.partitions) {
    const then = before.partitions.get(name)
    if (then === undefined || then === now) continue
    if (now.leader !== then.leader) add(led, now.leader, partitionName(now))
    for (const id of then.isr) if (!now.isr.includes(id)) add(left, id, name)
    for (const id of now.isr) if (!then.isr.includes(id)) add(joined, id, name)
  }
  for (const [id, names] of left) report('bad', `Node ${id} is no longer in sync with ${listed(names)}.`)
  for (const [id, names] of led)
    if (id < 0) report('bad', `${listed(names)}: no leader, so writes are not possible.`)
    else report('plain', `Node ${id} now leads ${listed(names)}.`)
  for (const [id, names] of joined) report('good', `Node ${id} is in sync again with ${listed(names)}.`)
}

function listed(names: readonly string[]): string {
  const more = names.length - namedPartitions
  if (more > 1) return `${names.slice(0, namedPartitions).join(', ')} and ${more} more`
  return names.join(', ').replace(/, ([^,]*)$/, ' and $1')
}

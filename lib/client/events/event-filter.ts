/** Selects events by time, kind, topic and node. */
import type { NodeId, Timestamp } from '../../common/ids.ts'
import {
  hasSameNodes,
  type MetadataEvent,
  type PartitionsEvent,
  type SharedChange,
  withPartitions,
} from '../../common/metadata-events.ts'

/** An event must meet every condition that is set, and any one value of a list. */
export interface EventFilter {
  readonly since?: Timestamp | undefined
  readonly until?: Timestamp | undefined
  readonly kinds?: readonly string[] | undefined
  readonly topics?: readonly { readonly topic: string; readonly partition?: number | undefined }[] | undefined
  readonly nodes?: readonly NodeId[] | undefined
}

/** Returns the part of an event that the filter selects. A gap is always selected, because it may hide any event. */
export function selectedPart(event: MetadataEvent, filter: EventFilter): MetadataEvent | undefined {
  const { since = -1, until = Infinity, kinds, topics, nodes } = filter
  if (event.kind === 'gap') return event
  if (event.timestamp >= 0 && (event.timestamp < since || event.timestamp > until)) return undefined
  const hasKind = kinds?.includes(event.kind) !== false
  const hasNode = (ids: readonly (NodeId | null)[]): boolean => nodes?.some((id) => ids.includes(id)) !== false
  if (event.kind === 'leader' || event.kind === 'isr' || event.kind === 'reassignment')
    return withPartitions(event, ({ topic, partitions }, change) => {
      if (kinds?.some((kind) => isOfKind(kind, event, change)) === false) return []
      if (!hasNode([event.because, ...changedNodes(change)])) return []
      const named = topics?.filter((other) => other.topic === topic)
      return partitions.filter(([index]) => named?.some(({ partition = index }) => partition === index) !== false)
    })
  const hasTopic = topics?.some(({ topic }) => topic === topicOf(event)) !== false
  return hasKind && hasTopic && hasNode(nodesOf(event)) ? event : undefined
}

/** One event can change the leaders, the ISRs and the replicas of partitions. */
function isOfKind(kind: string, event: PartitionsEvent, { before, after }: SharedChange): boolean {
  if (kind === 'leader') return before?.leader !== after.leader
  if (kind === event.kind) return true
  if (kind === 'isr') return !hasSameNodes(before?.isr ?? [], after.isr)
  return kind === 'reassignment' && before?.replicas.join() !== after.replicas.join()
}

/** Returns the nodes whose role in a partition has changed. */
function changedNodes({ before, after }: SharedChange): readonly NodeId[] {
  const roleOf = (id: NodeId, roles: SharedChange['before']): string =>
    [roles?.leader === id, roles?.isr.includes(id), roles?.replicas.includes(id), roles?.elr.includes(id)].join()
  return [...(before?.replicas ?? []), ...after.replicas].filter((id) => roleOf(id, before) !== roleOf(id, after))
}

function topicOf(event: MetadataEvent): string | undefined {
  if (event.kind === 'topic') return event.topic
  if (event.kind === 'config' && event.resourceType === 'topic') return event.resourceName
  const isOnOneTopic = event.kind === 'acl' && event.acl.resourceType === 'topic' && event.acl.patternType === 'literal'
  return isOnOneTopic ? event.acl.resourceName : undefined
}

function nodesOf(event: MetadataEvent): readonly (NodeId | null)[] {
  if (event.kind === 'election') return [event.nodeId, event.previousNodeId]
  if (event.kind === 'voters') return [...event.added, ...event.removed, ...event.moved]
  if (event.kind === 'node') return [event.nodeId]
  const isOfOneNode = event.kind === 'config' && event.resourceType === 'broker' && event.resourceName !== ''
  return isOfOneNode ? [Number(event.resourceName)] : []
}

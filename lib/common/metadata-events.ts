/**
 * The events of the committed metadata log. Each node derives the same events from the same entries, and stores and
 * sends them as JSON. Reasons are plain strings, because later releases may add values, and whole kinds of events.
 */
import type { Acl } from './acls.ts'
import type { Epoch, LeaderEpoch, NodeId, Offset, PartitionEpoch, Timestamp, TopicId } from './ids.ts'

/** A position in the metadata log. The timestamp is -1 if it is unknown. */
export interface LogPosition {
  readonly offset: Offset
  readonly timestamp: Timestamp
}

/** The leader, which is -1 if there is none, and the replicas of a partition. */
export interface PartitionRoles {
  readonly leader: NodeId
  readonly replicas: readonly NodeId[]
  readonly isr: readonly NodeId[]
  readonly elr: readonly NodeId[]
  readonly lastKnownElr: readonly NodeId[]
  readonly addingReplicas: readonly NodeId[]
  readonly removingReplicas: readonly NodeId[]
}

/** Returns the roles that a Metadata response shows, for a change that was observed without its event. */
export function observedRoles({
  leader,
  isr,
  replicas = [],
}: Pick<PartitionRoles, 'leader' | 'isr'> & Partial<Pick<PartitionRoles, 'replicas'>>): PartitionRoles {
  return { leader, replicas, isr, elr: [], lastKnownElr: [], addingReplicas: [], removingReplicas: [] }
}

/** Partitions of one topic, each with its epochs after the change. */
export interface ChangedTopic {
  readonly topic: string
  readonly topicId: TopicId
  readonly partitions: readonly (readonly [partition: number, LeaderEpoch, PartitionEpoch])[]
}

/** A change that several partitions share. `before` is null for new partitions. */
export interface SharedChange {
  readonly before: PartitionRoles | null
  readonly after: PartitionRoles
  /** The set from which a new leader was elected. */
  readonly election: string | null
  readonly topics: readonly ChangedTopic[]
}

/** The election of an active controller. Only its epoch is known if the controller runs release 0.8.0 or earlier. */
export interface ElectionEvent {
  readonly kind: 'election'
  readonly epoch: Epoch
  readonly nodeId: NodeId | null
  readonly previousNodeId: NodeId | null
  readonly reason: string | null
}

/** A change of a broker's registration. */
export interface NodeEvent {
  readonly kind: 'node'
  readonly nodeId: NodeId
  readonly change:
    | 'registered'
    | 'restarted'
    | 'fenced'
    | 'unfenced'
    | 'unregistered'
    | 'shuttingDown'
    | 'diskFailed'
    | 'diskRecovered'
  readonly reason: string | null
}

/** The creation or deletion of a topic, or the creation of further partitions. */
export interface TopicEvent {
  readonly kind: 'topic'
  readonly topic: string
  readonly topicId: TopicId
  readonly change: 'created' | 'expanded' | 'deleted'
  readonly changes: readonly SharedChange[]
}

/** All changes of partitions that have the same cause. */
export interface PartitionsEvent {
  readonly kind: 'leader' | 'isr' | 'reassignment'
  readonly reason: string | null
  /** The node to which `reason` refers. */
  readonly because: NodeId | null
  /** The reason why that node was fenced. */
  readonly fencing: string | null
  readonly changes: readonly SharedChange[]
}

/** A change of a config. A value is null if the config is not set. The values of a secret are both null. */
export interface ConfigEvent {
  readonly kind: 'config'
  readonly resourceType: 'topic' | 'broker' | 'group'
  /** The name is empty for the defaults of all brokers. */
  readonly resourceName: string
  readonly name: string
  readonly oldValue: string | null
  readonly value: string | null
  readonly isSecret: boolean
}

/** A change of a quota. In the entity, null stands for the default user, client id or address. */
export interface QuotaEvent {
  readonly kind: 'quota'
  readonly entity: { readonly user?: string | null; readonly clientId?: string | null; readonly ip?: string | null }
  readonly name: string
  readonly oldValue: number | null
  readonly value: number | null
}

/** An event without its position. */
export type EventBody =
  | ElectionEvent
  | NodeEvent
  | TopicEvent
  | PartitionsEvent
  | ConfigEvent
  | QuotaEvent
  | {
      readonly kind: 'voters'
      readonly added: readonly NodeId[]
      readonly removed: readonly NodeId[]
      /** The voters that have a new address. */
      readonly moved: readonly NodeId[]
      readonly voters: readonly NodeId[]
    }
  | { readonly kind: 'acl'; readonly change: 'created' | 'deleted'; readonly acl: Acl }
  | {
      readonly kind: 'user'
      readonly user: string
      readonly mechanism: string
      readonly change: 'created' | 'replaced' | 'deleted'
    }
  | { readonly kind: 'feature'; readonly name: string; readonly oldLevel: number; readonly level: number }
  /** The records of an entry, without their secrets. They are sent instead of its events on request. */
  | { readonly kind: 'records'; readonly epoch: Epoch; readonly records: readonly { readonly type: string }[] }
  /** The events below `endOffset` are no longer stored, or the node has received a snapshot instead of them. */
  | { readonly kind: 'gap'; readonly endOffset: Offset }

/** An event. One entry of the log may have several, or none. */
export type MetadataEvent = LogPosition & EventBody

/** The kinds by which users can select events. */
export const eventKinds = [
  'election',
  'voters',
  'node',
  'topic',
  'leader',
  'isr',
  'reassignment',
  'config',
  'acl',
  'quota',
  'user',
  'feature',
] as const satisfies readonly EventBody['kind'][]

/** The change of one partition. */
export interface PartitionChange extends Omit<SharedChange, 'topics'>, Omit<ChangedTopic, 'partitions'> {
  readonly partition: number
  readonly leaderEpoch: LeaderEpoch
  readonly partitionEpoch: PartitionEpoch
}

/** Lists the change of each partition of an event. */
export function partitionChangesOf({ changes }: Pick<PartitionsEvent, 'changes'>): PartitionChange[] {
  return changes.flatMap(({ before, after, election, topics }) =>
    topics.flatMap(({ topic, topicId, partitions }) =>
      partitions.map(([partition, leaderEpoch, partitionEpoch]) => {
        return { topic, topicId, partition, leaderEpoch, partitionEpoch, before, after, election }
      }),
    ),
  )
}

/** Reduces an event to the partitions that `select` returns for each topic. Returns undefined if none is left. */
export function withPartitions<Event extends Pick<PartitionsEvent, 'changes'>>(
  event: Event,
  select: (topic: ChangedTopic, change: SharedChange) => ChangedTopic['partitions'],
): Event | undefined {
  const changes = event.changes.flatMap((change) => {
    const topics = change.topics.flatMap((topic) => {
      const partitions = select(topic, change)
      return partitions.length === 0 ? [] : [{ ...topic, partitions }]
    })
    return topics.length === 0 ? [] : [{ ...change, topics }]
  })
  return changes.length === 0 ? undefined : { ...event, changes }
}

/** Returns the nodes of `all` that are not in `some`. */
export function without(all: readonly NodeId[], some: readonly NodeId[]): readonly NodeId[] {
  return all.filter((id) => !some.includes(id))
}

/** Whether two lists have the same nodes, in any order. */
export function hasSameNodes(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && without(a, b).length === 0
}

/** Combines the records that one entry has for topics and partitions into a few events. */
import { type NodeId, partitionKey, type TopicId } from '../../common/ids.ts'
import {
  type ChangedTopic,
  hasSameNodes,
  type PartitionRoles,
  type PartitionsEvent,
  type SharedChange,
  type TopicEvent,
} from '../../common/metadata-events.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../metadata/image.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../metadata/records.ts'

type Topics = Map<TopicId, ChangedTopic['partitions'][number][]>

/** Collects the partitions that have the same change. */
class SharedChanges {
  readonly list: (SharedChange & { readonly topics: ChangedTopic[] })[] = []
  readonly #byKey = new Map<string, { readonly topics: ChangedTopic[]; readonly byId: Topics }>()

  add({ topicId, name }: TopicImage, before: PartitionImage | undefined, after: PartitionImage, election?: string) {
    const change = { before: before === undefined ? null : rolesOf(before), after: rolesOf(after), election }
    const key = JSON.stringify(change)
    const shared = this.#byKey.get(key) ?? { topics: [], byId: new Map() as Topics }
    if (shared.topics.length === 0) this.list.push({ ...change, election: election ?? null, topics: shared.topics })
    this.#byKey.set(key, shared)
    const partitions = shared.byId.get(topicId) ?? []
    if (partitions.length === 0) shared.topics.push({ topic: name, topicId, partitions })
    shared.byId.set(topicId, partitions)
    partitions.push([after.partition, after.leaderEpoch, after.partitionEpoch])
  }
}

/** The events of one entry. Add all of its records in order, and then call `finish`. */
export class PartitionEvents {
  readonly #before: MetadataImage
  readonly #after: MetadataImage
  readonly #created = new Map<TopicId, SharedChanges>()
  readonly #byCause = new Map<string, Pick<PartitionsEvent, 'reason' | 'because'> & { changes: SharedChanges }>()
  readonly #changed = new Set<string>()
  readonly #fencings = new Map<NodeId | null, string | undefined>()

  constructor(before: MetadataImage, after: MetadataImage) {
    this.#before = before
    this.#after = after
  }

  /** Returns the event of a topic, to which the following records add their partitions. */
  add(record: MetadataRecord): readonly TopicEvent[] {
    if (record.type === 'fenceBroker') this.#fencings.set(record.brokerId, record.reason)
    if (record.type === 'partitionChange') this.#change(record)
    if (record.type === 'partition') return this.#create(record.topicId, record.partition)
    if (record.type === 'topic') return this.#create(record.topicId, undefined)
    const deleted = record.type === 'removeTopic' ? this.#before.topicsById.get(record.topicId) : undefined
    return deleted === undefined ? [] : [topicEvent(deleted, 'deleted', [])]
  }

  finish(): readonly PartitionsEvent[] {
    return Array.from(this.#byCause.values(), ({ reason, because, changes: { list: changes } }) => {
      const fencing = (reason === 'brokerFenced' ? this.#fencings.get(because) : undefined) ?? null
      return { kind: kindOf(reason, changes), reason, because, fencing, changes }
    })
  }

  #create(topicId: TopicId, index: number | undefined): readonly TopicEvent[] {
    const topic = this.#after.topicsById.get(topicId)
    if (topic === undefined) return []
    const isFirst = !this.#created.has(topicId)
    const changes = this.#created.get(topicId) ?? new SharedChanges()
    this.#created.set(topicId, changes)
    const partition = topic.partitions[index ?? -1]
    if (partition !== undefined) changes.add(topic, undefined, partition)
    return isFirst ? [topicEvent(topic, index === undefined ? 'created' : 'expanded', changes.list)] : []
  }

  #change(record: PartitionChangeRecord): void {
    const { topicId, partition, reason = null, because = null, election } = record
    const topic = this.#after.topicsById.get(topicId)
    const [before, after] = [this.#before.topicsById.get(topicId)?.partitions[partition], topic?.partitions[partition]]
    // Further records for the same partition only raise its leader epoch.
    if (topic === undefined || before === undefined || after === undefined || this.#changed.has(partitionKey(record)))
      return
    this.#changed.add(partitionKey(record))
    // The controller writes a record that changes nothing to invalidate older requests.
    if (before.leaderEpoch === after.leaderEpoch && isSame(before, after)) return
    const key = `${reason} ${because}`
    const cause = this.#byCause.get(key) ?? { reason, because, changes: new SharedChanges() }
    this.#byCause.set(key, cause)
    cause.changes.add(topic, before, after, election)
  }
}

function topicEvent(topic: TopicImage, change: TopicEvent['change'], changes: TopicEvent['changes']): TopicEvent {
  return { kind: 'topic', topic: topic.name, topicId: topic.topicId, change, changes }
}

function rolesOf({ leader, replicas, isr, elr, lastKnownElr, addingReplicas, removingReplicas }: PartitionRoles) {
  return { leader, replicas, isr, elr, lastKnownElr, addingReplicas, removingReplicas }
}

function kindOf(reason: string | null, changes: readonly SharedChange[]): PartitionsEvent['kind'] {
  if (changes.some(({ before, after }) => before?.leader !== after.leader)) return 'leader'
  const isMoved = changes.some(({ before, after }) => before?.replicas.join() !== after.replicas.join())
  return isMoved || reason?.startsWith('reassignment') === true ? 'reassignment' : 'isr'
}

/** Only the order of `replicas` matters, because the first replica is the preferred leader. */
function isSame(a: PartitionRoles, b: PartitionRoles): boolean {
  const sets = ['isr', 'elr', 'lastKnownElr', 'addingReplicas', 'removingReplicas'] as const
  return a.replicas.join() === b.replicas.join() && sets.every((name) => hasSameNodes(a[name], b[name]))
}

/**
 * Replays records of the metadata log onto an image. This is the only way in which any node, including the active
 * controller, changes its metadata.
 */
import { assert, unreachable } from '../../common/assert.ts'
import type { BrokerEpoch, Epoch, NodeId, Offset, ProducerId, TopicId, Uuid } from '../../common/ids.ts'
import {
  type BrokerImage,
  configKey,
  emptyImage,
  type MetadataDelta,
  type MetadataImage,
  type PartitionImage,
  producerIdBlock,
  type TopicImage,
  type VotersImage,
} from './image.ts'
import { MapDraft } from './layered-map.ts'
import type {
  ConfigRecord,
  ExtensionRecord,
  MetadataRecord,
  PartitionChangeRecord,
  PartitionRecord,
} from './records.ts'
import { SecurityDraft, userCreationExtension } from './security-image.ts'
import { SuccessorsDraft } from './successors.ts'
import { complete, forEachStep, type Steps } from '../../common/steps.ts'
import { isLossyElection, type LossMark, lossMarkExtension, lossMarkOf } from './record-loss.ts'
import { addRetry, retryExtension, retryOf } from './retried-calls.ts'

/** The new image, and what has changed in it. */
export interface ReplayResult {
  readonly image: MetadataImage
  readonly delta: MetadataDelta
}

/** An entry of the metadata log: an atomic group of records, and its epoch. */
export interface RecordGroup {
  readonly epoch: Epoch
  readonly records: readonly MetadataRecord[]
}

/**
 * Replays the entries that start at `image.endOffset`. Throws AssertionError if a record is inconsistent with the
 * image, which indicates a bug.
 */
export function replay(image: MetadataImage, groups: Iterable<RecordGroup>): ReplayResult {
  return complete(replayInSteps(image, groups))
}

/** Like `replay`, with one step for each record. */
export function* replayInSteps(image: MetadataImage, groups: Iterable<RecordGroup>): Steps<ReplayResult> {
  const draft = new Draft(image)
  for (const group of groups) yield* draft.applyGroup(group)
  return draft.finish(draft.endOffset, draft.epoch)
}

/** Creates the image of a snapshot that ends at `endOffset`. */
export function* imageOf(records: Iterable<MetadataRecord>, endOffset: Offset, epoch: Epoch): Steps<MetadataImage> {
  const draft = new Draft(emptyImage, endOffset - 1)
  yield* forEachStep(records, (record) => draft.apply(record))
  return draft.finish(endOffset, epoch).image
}

/** Applies a change to a partition. */
export function applyPartitionChange(before: PartitionImage, change: PartitionChangeRecord): PartitionImage {
  const lossEpoch = isLossyElection(change) ? before.leaderEpoch + 1 : before.lossEpoch
  const after = {
    partition: before.partition,
    replicas: change.replicas ?? before.replicas,
    isr: change.isr ?? before.isr,
    leader: change.leader ?? before.leader,
    leaderEpoch: before.leaderEpoch + (change.leader === undefined ? 0 : 1),
    partitionEpoch: before.partitionEpoch + 1,
    elr: change.elr ?? before.elr,
    lastKnownElr: change.lastKnownElr ?? before.lastKnownElr,
    addingReplicas: change.addingReplicas ?? before.addingReplicas,
    removingReplicas: change.removingReplicas ?? before.removingReplicas,
  }
  return lossEpoch === undefined ? after : { ...after, lossEpoch }
}

/** An image under construction. */
class Draft {
  readonly #base: MetadataImage
  /** The last offset of the snapshot, if the records come from one. */
  readonly #snapshotOffset: Offset | undefined
  /** Offset of the current or next entry. */
  endOffset: Offset
  epoch: Epoch
  readonly #brokers: MapDraft<NodeId, BrokerImage>
  readonly #topicsById: MapDraft<TopicId, TopicImage>
  readonly #topicsByName: MapDraft<string, TopicImage>
  readonly #successors: SuccessorsDraft
  readonly #configs: MapDraft<string, ReadonlyMap<string, string>>
  #features: Map<string, number> | undefined
  #nextProducerId: ProducerId
  #firstIdAfterLoss: ProducerId | undefined
  #voters: VotersImage
  #security: SecurityDraft | undefined
  #retriedCalls: Map<Uuid, number> | undefined
  /** The partitions of changed topics. */
  readonly #partitions = new Map<TopicId, PartitionImage[]>()
  /** The configs of changed resources. */
  readonly #resources = new Map<string, Map<string, string>>()
  readonly #changedBrokers = new Set<NodeId>()
  readonly #changedTopics = new Set<TopicId>()
  readonly #deletedTopics: TopicImage[] = []
  readonly #changedConfigs = new Set<string>()

  constructor(base: MetadataImage, snapshotOffset?: Offset) {
    this.#base = base
    this.#snapshotOffset = snapshotOffset
    this.endOffset = base.endOffset
    this.epoch = base.epoch
    this.#brokers = new MapDraft(base.brokers)
    this.#topicsById = new MapDraft(base.topicsById)
    this.#topicsByName = new MapDraft(base.topicsByName)
    this.#successors = new SuccessorsDraft(base.successors)
    this.#configs = new MapDraft(base.configs)
    this.#nextProducerId = base.nextProducerId
    this.#firstIdAfterLoss = base.firstIdAfterLoss
    this.#voters = base.voters
  }

  *applyGroup({ epoch, records }: RecordGroup): Steps {
    assert(epoch >= this.epoch, `epoch ${epoch} after epoch ${this.epoch} at offset ${this.endOffset}`)
    yield* forEachStep(records, (record) => this.apply(record))
    this.endOffset++
    this.epoch = epoch
  }

  apply(record: MetadataRecord): void {
    switch (record.type) {
      case 'registerBroker': {
        const { type: _, brokerEpoch, ...broker } = record
        return this.#setBroker({ ...broker, brokerEpoch: (brokerEpoch ?? this.endOffset) as BrokerEpoch })
      }
      case 'fenceBroker':
        return this.#setBroker({ ...this.#broker(record.brokerId, record.brokerEpoch), fenced: record.fenced })
      case 'brokerState': {
        const { isDiskFull, isShuttingDown } = record
        return this.#setBroker({ ...this.#broker(record.brokerId, record.brokerEpoch), isDiskFull, isShuttingDown })
      }
      case 'unregisterBroker':
        this.#broker(record.brokerId, record.brokerEpoch)
        this.#changedBrokers.add(record.brokerId)
        this.#brokers.delete(record.brokerId)
        return
      case 'topic':
        return this.#addTopic(record.topicId, record.name)
      case 'removeTopic':
        return this.#removeTopic(record.topicId)
      case 'partition':
        return this.#addPartition(record)
      case 'partitionChange':
        return this.#changePartition(record)
      case 'config':
        return this.#setConfig(record)
      case 'extension':
        return this.#applyExtension(record)
      case 'producerIds':
        assert(
          record.nextProducerId >= this.#nextProducerId,
          `the next producer id decreases to ${record.nextProducerId}`,
        )
        this.#nextProducerId = record.nextProducerId
        if (record.brokerId >= 0) this.#firstIdAfterLoss ??= record.nextProducerId - producerIdBlock
        return
      case 'featureLevel':
        this.#features ??= new Map(this.#base.features)
        this.#features.set(record.name, record.level)
        return
      case 'voters':
        this.#voters = { offset: record.offset ?? this.endOffset, voters: record.voters }
        return
      case 'acl':
      case 'removeAcl':
      case 'scramCredential':
      case 'removeScramCredential':
      case 'clientQuota':
        this.#security ??= new SecurityDraft(this.#base.security)
        return this.#security.apply(record, this.#snapshotOffset ?? this.endOffset)
      case 'noOp':
        return
      default:
        return unreachable(record)
    }
  }

  finish(endOffset: Offset, epoch: Epoch): ReplayResult {
    for (const [topicId, partitions] of this.#partitions) this.#setTopic({ ...this.#topic(topicId), partitions })
    for (const [key, values] of this.#resources) {
      if (values.size === 0) this.#configs.delete(key)
      else this.#configs.set(key, values)
    }
    const base = this.#base
    const image: MetadataImage = {
      endOffset,
      epoch,
      brokers: this.#brokers.finish(),
      topicsById: this.#topicsById.finish(),
      topicsByName: this.#topicsByName.finish(),
      successors: this.#successors.finish(),
      configs: this.#configs.finish(),
      nextProducerId: this.#nextProducerId,
      firstIdAfterLoss: this.#firstIdAfterLoss,
      features: this.#features ?? base.features,
      voters: this.#voters,
      security: this.#security?.finish() ?? base.security,
      retriedCalls: this.#retriedCalls ?? base.retriedCalls,
    }
    const delta = {
      brokers: this.#changedBrokers,
      topics: this.#changedTopics,
      deletedTopics: this.#deletedTopics,
      configs: this.#changedConfigs,
    }
    return { image, delta }
  }

  #broker(brokerId: NodeId, brokerEpoch: BrokerEpoch): BrokerImage {
    const broker = this.#brokers.get(brokerId)
    assert(broker?.brokerEpoch === brokerEpoch, `broker ${brokerId} is not registered with epoch ${brokerEpoch}`)
    return broker
  }

  #setBroker(broker: BrokerImage): void {
    this.#changedBrokers.add(broker.brokerId)
    this.#brokers.set(broker.brokerId, broker)
  }

  #topic(topicId: TopicId): TopicImage {
    const topic = this.#topicsById.get(topicId)
    assert(topic !== undefined, `there is no topic ${topicId}`)
    return topic
  }

  #setTopic(topic: TopicImage): void {
    this.#topicsById.set(topic.topicId, topic)
    this.#topicsByName.set(topic.name, topic)
    this.#changedTopics.add(topic.topicId)
  }

  #addTopic(topicId: TopicId, name: string): void {
    assert(!this.#topicsById.has(topicId), `topic id ${topicId} is already in use`)
    assert(!this.#topicsByName.has(name), `topic ${name} already exists`)
    this.#setTopic({ topicId, name, partitions: [] })
  }

  #removeTopic(topicId: TopicId): void {
    const topic = this.#topic(topicId)
    const partitions = this.#partitions.get(topicId) ?? topic.partitions
    this.#changedTopics.add(topicId)
    this.#topicsById.delete(topicId)
    this.#topicsByName.delete(topic.name)
    this.#partitions.delete(topicId)
    this.#deletedTopics.push({ ...topic, partitions })
    for (const { replicas } of partitions) this.#successors.remove(replicas)
    const key = configKey('topic', topic.name)
    this.#resources.delete(key)
    if (this.#configs.has(key)) {
      this.#configs.delete(key)
      this.#changedConfigs.add(key)
    }
  }

  #partitionsDraft(topicId: TopicId): PartitionImage[] {
    const draft = this.#partitions.get(topicId)
    if (draft !== undefined) return draft
    const copy = [...this.#topic(topicId).partitions]
    this.#partitions.set(topicId, copy)
    return copy
  }

  #addPartition({ type: _, topicId, ...partition }: PartitionRecord): void {
    const partitions = this.#partitionsDraft(topicId)
    assert(
      partition.partition === partitions.length,
      `partition ${partition.partition} of topic ${topicId} is out of order`,
    )
    partitions.push(partition)
    this.#successors.add(partition.replicas)
  }

  /** Skips the extensions of later releases. */
  #applyExtension(record: ExtensionRecord): void {
    if (record.name === lossMarkExtension) this.#markLoss(lossMarkOf(record))
    else if (record.name === userCreationExtension) this.#security?.restoreCreation(record)
    else if (record.name === retryExtension)
      addRetry((this.#retriedCalls ??= new Map(this.#base.retriedCalls)), retryOf(record))
  }

  #markLoss({ topicId, partition, lossEpoch }: LossMark): void {
    const partitions = this.#partitionsDraft(topicId)
    const before = partitions[partition]
    assert(before !== undefined, `topic ${topicId} has no partition ${partition}`)
    partitions[partition] = { ...before, lossEpoch }
  }

  #changePartition(record: PartitionChangeRecord): void {
    const partitions = this.#partitionsDraft(record.topicId)
    const before = partitions[record.partition]
    assert(before !== undefined, `topic ${record.topicId} has no partition ${record.partition}`)
    partitions[record.partition] = applyPartitionChange(before, record)
    if (isLossyElection(record) && this.#topic(record.topicId).name === '__transaction_state')
      this.#firstIdAfterLoss = undefined
    if (record.replicas === undefined) return
    this.#successors.remove(before.replicas)
    this.#successors.add(record.replicas)
  }

  #setConfig({ resourceType, resourceName, name, value }: ConfigRecord): void {
    const key = configKey(resourceType, resourceName)
    let values = this.#resources.get(key)
    if (values === undefined) {
      values = new Map(this.#configs.get(key))
      this.#resources.set(key, values)
    }
    if (value === undefined) values.delete(name)
    else values.set(name, value)
    this.#changedConfigs.add(key)
  }
}

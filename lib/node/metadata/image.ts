/**
 * The state of the cluster at one offset of the metadata log. An image is immutable. Replaying records creates a new
 * image that shares the unchanged parts.
 */
import type { BrokerEpoch, Epoch, NodeId, Offset, ProducerId, TopicId, LeaderEpoch } from '../../common/ids.ts'
import type { ConfigResourceType, MetadataVoter, PartitionRecord, RegisterBrokerRecord } from './records.ts'
import { emptySecurity, type SecurityImage } from './security-image.ts'
import type { SuccessorCounts } from './successors.ts'
import type { RetriedCalls } from './retried-calls.ts'

/**
 * A registered broker. If its disk is full or it is shutting down, it leads only if no other replica can, and joins no
 * ISR.
 */
export interface BrokerImage extends Omit<RegisterBrokerRecord, 'type' | 'brokerEpoch'> {
  readonly brokerEpoch: BrokerEpoch
}

/** A partition. */
export interface PartitionImage extends Omit<PartitionRecord, 'type' | 'topicId'> {
  /** The leader epoch of the last election that may have lost acknowledged records, if there was one. */
  readonly lossEpoch?: LeaderEpoch | undefined
}

/** A topic; `partitions[i].partition` is i. */
export interface TopicImage {
  readonly topicId: TopicId
  readonly name: string
  readonly partitions: readonly PartitionImage[]
}

/** The voter set and the offset of its entry. */
export interface VotersImage {
  readonly offset: Offset
  readonly voters: readonly MetadataVoter[]
}

/** The state of the cluster. */
export interface MetadataImage {
  /** End offset (exclusive) and epoch of the last applied entry. */
  readonly endOffset: Offset
  readonly epoch: Epoch
  readonly brokers: ReadonlyMap<NodeId, BrokerImage>
  readonly topicsById: ReadonlyMap<TopicId, TopicImage>
  readonly topicsByName: ReadonlyMap<string, TopicImage>
  /** An index that is derived from the replica lists of all partitions. */
  readonly successors: SuccessorCounts
  /** The configs of each resource, keyed by `configKey`. Resources without configs are absent. */
  readonly configs: ReadonlyMap<string, ReadonlyMap<string, string>>
  readonly nextProducerId: ProducerId
  /**
   * The first producer id that was allocated after the last possible loss in the transaction log, if there is one yet.
   * `nextProducerId` at the time of the loss would not do, because a restored quorum has forgotten allocations.
   */
  readonly firstIdAfterLoss: ProducerId | undefined
  readonly features: ReadonlyMap<string, number>
  /** The latest committed voter set. Before the first one is committed, it is empty and has offset -1. */
  readonly voters: VotersImage
  readonly security: SecurityImage
  readonly retriedCalls: RetriedCalls
}

/** Size of a block of producer ids, as in Kafka. */
export const producerIdBlock = 1000

/** Key of a resource in `MetadataImage.configs`. */
export function configKey(resourceType: ConfigResourceType, resourceName: string): string {
  return `${resourceType}/${resourceName}`
}

/** The image before the first record. */
export const emptyImage: MetadataImage = {
  endOffset: 0,
  epoch: 0,
  brokers: new Map(),
  topicsById: new Map(),
  topicsByName: new Map(),
  successors: new Map(),
  configs: new Map(),
  nextProducerId: 0,
  firstIdAfterLoss: undefined,
  features: new Map(),
  voters: { offset: -1, voters: [] },
  security: emptySecurity,
  retriedCalls: new Map(),
}

/** The keys of everything that changed. The image has the new state for each key, unless it was deleted. */
export interface MetadataDelta {
  readonly brokers: ReadonlySet<NodeId>
  /** Topics that were created or deleted, or that have a changed partition. */
  readonly topics: ReadonlySet<TopicId>
  /** The last state of deleted topics. */
  readonly deletedTopics: readonly TopicImage[]
  /** The changed keys of `MetadataImage.configs`. */
  readonly configs: ReadonlySet<string>
  /**
   * Set if a snapshot has replaced the image. Anything missing from a snapshot may have been lost rather than deleted.
   */
  readonly isSnapshot?: true
}

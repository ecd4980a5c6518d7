/**
 * Looks up the topics, partitions and brokers that requests refer to in the metadata image, and returns Kafka's errors
 * if they do not exist.
 */
import type { AclOperation } from '../../../../common/acls.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import { type LeaderEpoch, type NodeId, type TopicId, type TopicPartition, zeroUuid } from '../../../../common/ids.ts'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../../../metadata/image.ts'
import type { Endpoint } from '../../../metadata/records.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { authorize } from '../../security/authorization.ts'

/** A topic by name or, in newer versions, by id. */
export interface TopicReference {
  readonly name: string
  readonly topicId: TopicId
}

/** The result of a lookup, or its error. */
export type Resolved<T> =
  | { readonly found: T; readonly error: 'NONE' }
  | { readonly found: undefined; readonly error: ErrorName }

/**
 * Finds a topic and authorizes `operation` on it. `byId` is true if the request identifies topics by id. An
 * unauthorized name gets the same error whether or not the topic exists.
 */
export function findTopic(
  image: MetadataImage,
  reference: TopicReference,
  byId: boolean,
  context: RequestContext,
  operation: AclOperation,
): Resolved<TopicImage> {
  const topic = byId
    ? reference.topicId === zeroUuid
      ? undefined
      : image.topicsById.get(reference.topicId)
    : image.topicsByName.get(reference.name)
  if (byId && topic === undefined) return { found: undefined, error: 'UNKNOWN_TOPIC_ID' }
  if (!authorize(context, operation, { type: 'topic', name: topic?.name ?? reference.name }))
    return { found: undefined, error: 'TOPIC_AUTHORIZATION_FAILED' }
  return topic === undefined
    ? { found: undefined, error: 'UNKNOWN_TOPIC_OR_PARTITION' }
    : { found: topic, error: 'NONE' }
}

/** Finds a partition of a topic, or passes on the topic's error. */
export function findPartition(topic: Resolved<TopicImage>, index: number): Resolved<PartitionImage> {
  if (topic.found === undefined) return topic
  const partition = topic.found.partitions[index]
  return partition === undefined
    ? { found: undefined, error: 'UNKNOWN_TOPIC_OR_PARTITION' }
    : { found: partition, error: 'NONE' }
}

/** Returns the brokers that have this listener and are either unfenced or in `besides`, sorted by id. */
export function liveBrokers(
  image: MetadataImage,
  listener: string,
  besides?: ReadonlySet<number>,
): readonly (BrokerImage & { readonly endpoint: Endpoint })[] {
  const live: (BrokerImage & { readonly endpoint: Endpoint })[] = []
  for (const broker of image.brokers.values()) {
    const endpoint = endpointOf(broker, listener)
    if ((!broker.fenced || besides?.has(broker.brokerId) === true) && endpoint !== undefined)
      live.push({ ...broker, endpoint })
  }
  return live.sort((a, b) => a.brokerId - b.brokerId)
}

/** Returns a broker's endpoint for a listener. */
export function endpointOf(broker: BrokerImage, listener: string): Endpoint | undefined {
  return broker.endpoints.find((endpoint) => endpoint.listener === listener)
}

/** Whether the broker's replicas are offline. */
export function isOffline(image: MetadataImage, brokerId: number): boolean {
  const broker = image.brokers.get(brokerId)
  return broker === undefined || broker.fenced
}

/**
 * Returns the current leader for a Produce or Fetch response if a leader change explains the error (KIP-951). Also adds
 * it to `leaders`, whose endpoints the response includes.
 */
export function currentLeader(
  image: MetadataImage,
  { topicId, partition }: TopicPartition,
  error: ErrorName,
  leaders: Set<NodeId>,
): { readonly leaderId: NodeId; readonly leaderEpoch: LeaderEpoch } | undefined {
  if (error !== 'NOT_LEADER_OR_FOLLOWER' && error !== 'FENCED_LEADER_EPOCH') return undefined
  const partitionImage = image.topicsById.get(topicId)?.partitions[partition]
  if (partitionImage === undefined) return undefined
  leaders.add(partitionImage.leader)
  return { leaderId: partitionImage.leader, leaderEpoch: partitionImage.leaderEpoch }
}

/** Endpoints of new leaders for Produce and Fetch responses (KIP-951), without brokers that lack the listener. */
export function nodeEndpoints(
  image: MetadataImage,
  nodeIds: Iterable<number>,
  listener: string,
): { readonly nodeId: number; readonly host: string; readonly port: number; readonly rack: string | null }[] {
  const endpoints = []
  for (const nodeId of nodeIds) {
    const broker = image.brokers.get(nodeId)
    const endpoint = broker === undefined ? undefined : endpointOf(broker, listener)
    if (endpoint !== undefined)
      endpoints.push({ nodeId, host: endpoint.host, port: endpoint.port, rack: broker?.rack ?? null })
  }
  return endpoints
}

/**
 * Returns the controller id that is reported to clients. This is the node itself, because every node forwards requests
 * to the active controller. If clients knew the real controller, they would keep using it after a crash until their
 * next metadata refresh, which librdkafka delays. If this node is fenced, the result is the first unfenced broker, or
 * -1. Kafka returns a random broker.
 */
export function controllerOf({ quorum: { image }, nodeId }: Pick<Services, 'quorum' | 'nodeId'>): number {
  if (image.brokers.get(nodeId)?.fenced === false) return nodeId
  const live = [...image.brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId)
  return live.length === 0 ? -1 : Math.min(...live)
}

/**
 * Looks up the topics, partitions and brokers that requests refer to in the metadata image, and returns Kafka's errors
 * if they do not exist.
 */
import type { AclOperation } from '../../../../common/acls.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import { type TopicId, zeroUuid } from '../../../../common/ids.ts'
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
 * Returns the controller id that is reported to clients. This is the node itself, because every node forwards requests
 * to the active controller. If clients knew the real controller, they would keep using it after a crash until their
 * next metadata refresh, which librdkafka delays. If this node is fenced or cut off, the result is the first other
 * unfenced broker, or -1. Kafka returns a random broker.
 */
export function controllerOf({
  quorum: { image },
  nodeId,
  isCutOff,
}: Pick<Services, 'quorum' | 'nodeId' | 'isCutOff'>): number {
  if (image.brokers.get(nodeId)?.fenced === false && isCutOff?.() !== true) return nodeId
  const live = [...image.brokers.values()].flatMap(({ brokerId, fenced }) =>
    fenced || brokerId === nodeId ? [] : brokerId,
  )
  return live.length === 0 ? -1 : Math.min(...live)
}

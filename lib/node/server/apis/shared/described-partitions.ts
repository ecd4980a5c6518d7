/**
 * Describes the partitions of a topic for Metadata responses, once for each change. The same frozen array is returned
 * to every client, so the encoder also encodes it only once.
 */
import { errorCode, type ErrorName } from '../../../../common/errors.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../../metadata/image.ts'
import type { ResponseInput } from '../../../../protocol/schema.ts'
import type { metadata } from '../../../../protocol/schemas/03-metadata.ts'
import type { RequestContext } from '../../handler.ts'
import { endpointOf, isOffline } from './topics.ts'

type Described = ResponseInput<typeof metadata>['topics'][number]['partitions']
type Client = Pick<RequestContext, 'listener' | 'apiVersion'>

/** From this version on, a leader without the client's listener has its own error code. */
const firstVersionWithListenerError = 6

/** The descriptions of the current topics. An entry is dropped with its topic image, or when a broker changes. */
export class DescribedPartitions {
  #brokers: MetadataImage['brokers'] | undefined
  /** One cache for each listener and each range of versions that are described alike. */
  readonly #caches = new Map<string, WeakMap<TopicImage, Described>>()

  /** Returns a function that describes the topics of `image` for a client. */
  describer(image: MetadataImage, client: Client): (topic: TopicImage) => Described {
    if (image.brokers !== this.#brokers) this.#caches.clear()
    this.#brokers = image.brokers
    const { listener, apiVersion } = client
    const key = `${listener} ${apiVersion === 0} ${apiVersion < firstVersionWithListenerError}`
    const cache = this.#caches.get(key) ?? new WeakMap<TopicImage, Described>()
    this.#caches.set(key, cache)
    return (topic) => {
      let described = cache.get(topic)
      if (described === undefined) {
        described = Object.freeze(topic.partitions.map((partition) => describe(image, partition, client)))
        cache.set(topic, described)
      }
      return described
    }
  }
}

const noReplicas: readonly number[] = []

function describe(image: MetadataImage, partition: PartitionImage, client: Client): Described[number] {
  const { leader, replicas, isr } = partition
  const isDown = (replica: number): boolean => isOffline(image, replica)
  const offlineReplicas = replicas.some(isDown) ? replicas.filter(isDown) : noReplicas
  const error = leaderError(image, leader, client)
  // Version 0 has no list of offline replicas, so offline replicas are omitted from the replica list and the ISR.
  const omitsOffline = client.apiVersion === 0 && offlineReplicas.length > 0
  return {
    errorCode: errorCode(error === 'NONE' && omitsOffline ? 'REPLICA_NOT_AVAILABLE' : error),
    partitionIndex: partition.partition,
    leaderId: error === 'NONE' ? leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: omitsOffline ? replicas.filter((replica) => !isDown(replica)) : replicas,
    isrNodes: omitsOffline ? isr.filter((replica) => !isDown(replica)) : isr,
    offlineReplicas,
  }
}

function leaderError(image: MetadataImage, leader: number, { listener, apiVersion }: Client): ErrorName {
  const broker = image.brokers.get(leader)
  if (broker === undefined || broker.fenced) return 'LEADER_NOT_AVAILABLE'
  if (endpointOf(broker, listener) !== undefined) return 'NONE'
  return apiVersion >= firstVersionWithListenerError ? 'LISTENER_NOT_FOUND' : 'LEADER_NOT_AVAILABLE'
}

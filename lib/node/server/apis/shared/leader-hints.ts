/** Reports new leaders in the responses to Produce and Fetch requests (KIP-951). */
import type { ErrorName } from '../../../../common/errors.ts'
import type { LeaderEpoch, NodeId, TopicPartition } from '../../../../common/ids.ts'
import type { MetadataImage } from '../../../metadata/image.ts'
import type { Services } from '../../handler.ts'
import { endpointOf } from './topics.ts'

/** The broker that responds. */
export type Responder = Pick<Services, 'quorum' | 'nodeId'>

/** The hints of one response. */
export class LeaderHints {
  readonly #image: MetadataImage
  readonly #nodeId: NodeId
  readonly #leaders = new Set<NodeId>()

  constructor({ quorum, nodeId }: Responder) {
    this.#image = quorum.image
    this.#nodeId = nodeId
  }

  /** Returns the current leader if a leader change explains the error. */
  leaderOf(
    { topicId, partition }: TopicPartition,
    error: ErrorName,
  ): { readonly leaderId: NodeId; readonly leaderEpoch: LeaderEpoch } | undefined {
    if (error !== 'NOT_LEADER_OR_FOLLOWER' && error !== 'FENCED_LEADER_EPOCH') return undefined
    const partitionImage = this.#image.topicsById.get(topicId)?.partitions[partition]
    if (partitionImage === undefined) return undefined
    const { leader, leaderEpoch } = partitionImage
    // A leader that is cut off does not know its successor. If it named itself, librdkafka would retry here instead of
    // requesting metadata.
    if (leader === this.#nodeId && error === 'NOT_LEADER_OR_FOLLOWER') return undefined
    this.#leaders.add(leader)
    return { leaderId: leader, leaderEpoch }
  }

  /** Returns the endpoints of the leaders that were named, without brokers that lack the listener. */
  endpoints(
    listener: string,
  ): { readonly nodeId: number; readonly host: string; readonly port: number; readonly rack: string | null }[] {
    const endpoints = []
    for (const nodeId of this.#leaders) {
      const broker = this.#image.brokers.get(nodeId)
      const endpoint = broker === undefined ? undefined : endpointOf(broker, listener)
      if (endpoint !== undefined)
        endpoints.push({ nodeId, host: endpoint.host, port: endpoint.port, rack: broker?.rack ?? null })
    }
    return endpoints
  }
}

/** The part of the metadata quorum (lib/node/quorum) that a broker uses; tests and simulators implement only this. */
import type { ErrorName } from '../../common/errors.ts'
import type { BrokerEpoch, NodeId, ProducerId, TopicPartition } from '../../common/ids.ts'
import type { MetadataDelta, MetadataImage } from '../metadata/image.ts'
import type { IsrProposal as PartitionIsrProposal } from '../replication/isr.ts'

/** The metadata that this node has replayed, and a broker's requests to the controller. */
export interface MetadataQuorum {
  readonly image: MetadataImage
  /**
   * Calls `listener` after every metadata change, until the returned function is called. If the listener returns a
   * promise, further changes normally wait for it.
   */
  subscribe(listener: (delta: MetadataDelta, image: MetadataImage) => unknown): () => void
  /** Allocates a block of producer ids. Throws ApiError. */
  request(request: {
    readonly kind: 'allocateProducerIds'
    readonly brokerId: NodeId
    readonly brokerEpoch: BrokerEpoch
  }): Promise<ProducerIdBlock>
  /** Changes the ISR of partitions that this node leads. Throws ApiError. */
  request(request: {
    readonly kind: 'alterPartition'
    readonly brokerId: NodeId
    readonly brokerEpoch: BrokerEpoch
    readonly partitions: readonly IsrProposal[]
  }): Promise<{ readonly partitions: readonly IsrResponse[] }>
}

/** The ISR that the leader of a partition requests. */
export interface IsrProposal extends TopicPartition, PartitionIsrProposal {}

/** The controller's response for one partition. */
export interface IsrResponse extends TopicPartition {
  readonly failed: { readonly error: ErrorName; readonly message: string } | undefined
}

/** Consecutive producer ids. */
export interface ProducerIdBlock {
  readonly first: ProducerId
  readonly count: number
}

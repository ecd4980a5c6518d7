/** AllocateProducerIds: allocates blocks of producer ids to brokers. */
import type { MetadataImage } from '../metadata/image.ts'
import { registeredBroker } from './brokers.ts'
import type { Decision } from './decision.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'

/** Size of a block, as in Kafka. */
const producerIdBlock = 1000

/**
 * In each epoch of the metadata quorum, producer ids start at a multiple of this number. A voter that was rolled back
 * to a disk snapshot can make the quorum lose its latest allocations, and the batches of a producer with a reused id
 * could be discarded as duplicates.
 */
const producerIdsPerEpoch = 1_000_000

/** Allocates a block of producer ids. Throws ApiError BROKER_ID_NOT_REGISTERED, STALE_BROKER_EPOCH. */
export function allocateProducerIds(
  image: MetadataImage,
  { brokerId, brokerEpoch }: Extract<DecidedRequest, { kind: 'allocateProducerIds' }>,
): Decision<ControllerResponses['allocateProducerIds']> {
  registeredBroker(image, brokerId, brokerEpoch)
  const first = Math.max(image.nextProducerId, (image.epoch - 1) * producerIdsPerEpoch)
  return {
    records: [{ type: 'producerIds', brokerId, nextProducerId: first + producerIdBlock }],
    atomic: true,
    response: { first, count: producerIdBlock },
  }
}

/** AllocateProducerIds: allocates blocks of producer ids to brokers. */
import type { MetadataImage } from '../metadata/image.ts'
import { registeredBroker } from './brokers.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import { generationOf, generationSize } from '../../common/generations.ts'

/** Size of a block, as in Kafka. */
const producerIdBlock = 1000

/**
 * A restore makes the quorum forget its latest allocations and epochs, and the batches of a producer with a reused id
 * could be discarded as duplicates. Every restore is followed by an election, so after the first epoch, a block starts
 * at the number of microseconds since 2020. The epoch is a second lower bound, in case the clock is wrong.
 */
const firstTimestamp = 1_577_836_800_000
const producerIdsPerEpoch = 1_000_000
/** A later time is an error of the clock, and would use up the ids that a number can represent. */
const maxMillis = 2 ** 42
/**
 * The number of ids that a recovery skips. The bound by time skips them too, because it would not protect a counter
 * that is ahead of it from the next restore.
 */
export const producerIdsPerRecovery = 100_000_000

/** Allocates a block of producer ids. Throws ApiError BROKER_ID_NOT_REGISTERED, STALE_BROKER_EPOCH. */
export function allocateProducerIds(
  image: MetadataImage,
  { brokerId, brokerEpoch }: Extract<DecidedRequest, { kind: 'allocateProducerIds' }>,
  { now = 0 }: DecisionInputs,
): Decision<ControllerResponses['allocateProducerIds']> {
  registeredBroker(image, brokerId, brokerEpoch)
  const millis = Math.floor(now - firstTimestamp)
  const skipped = generationOf(image.epoch) * producerIdsPerRecovery
  const byTime = image.epoch > 1 && millis < maxMillis ? millis * producerIdBlock + skipped : 0
  const first = Math.max(image.nextProducerId, ((image.epoch % generationSize) - 1) * producerIdsPerEpoch, byTime)
  return {
    records: [{ type: 'producerIds', brokerId, nextProducerId: first + producerIdBlock }],
    atomic: true,
    response: { first, count: producerIdBlock },
  }
}

/** AllocateProducerIds: allocates blocks of producer ids to brokers. */
import { type MetadataImage, producerIdBlock } from '../metadata/image.ts'
import { registeredBroker } from './brokers.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import { generationOf, generationSize } from '../../common/generations.ts'

/**
 * The start of 2020, for the time-based lower bound on producer ids. A quorum that is restored from a backup forgets
 * its latest allocations, and the batches of a producer with a reused id could be discarded as duplicates. Every
 * restore causes an election, so after the first Raft epoch, a block starts no lower than the number of microseconds
 * since this time. The epoch gives a second lower bound, in case the clock is wrong.
 */
const firstTimestamp = 1_577_836_800_000
const producerIdsPerEpoch = 1_000_000
/** A clock this far past `firstTimestamp` is wrong, and is ignored so that producer ids stay safe integers. */
const maxMillis = 2 ** 42
/**
 * The number of producer ids that `samsa quorum recover` skips. The time-based lower bound is raised by the same
 * amount, because it prevents the reuse of ids after a restore only while it is ahead of all allocated ids.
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

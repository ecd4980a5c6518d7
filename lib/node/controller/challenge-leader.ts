/** Handles a follower's report that its leader is missing records which the follower has. */
import type { MetadataImage } from '../metadata/image.ts'
import { canLead } from './broker-state.ts'
import { registeredBroker } from './brokers.ts'
import { type Decision, type DecisionInputs, itemError } from './decision.ts'
import type { ItemError } from './item-error.ts'
import { leaderRules } from './leader-rules.ts'
import { minInSyncOf, partitionChange, type PartitionTarget } from './partition-change.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'

type Request = Extract<DecidedRequest, { kind: 'challengeLeader' }>
type Result = Decision<ControllerResponses['challengeLeader']>

/**
 * Processes a follower's challenge. A leader that is missing committed records is removed from the ISR and ELR, and the
 * usual rules elect the next leader.
 *
 * If the records are not known to be committed, the leader may be complete. The follower then replaces the leader only
 * while the ISR is too small for any record to be committed, because only then is the follower's log certain to include
 * everything that the leader has committed. Otherwise, ELECTION_NOT_NEEDED tells the follower to truncate. Throws
 * ApiError for a stale broker epoch.
 */
export function challengeLeader(
  image: MetadataImage,
  { brokerId, brokerEpoch, challenge }: Request,
  { config }: DecisionInputs,
): Result {
  registeredBroker(image, brokerId, brokerEpoch)
  const topic = image.topicsById.get(challenge.topicId)
  const partition = topic?.partitions[challenge.partition]
  if (topic === undefined || partition?.replicas.includes(brokerId) !== true)
    return rejected(itemError('UNKNOWN_TOPIC_OR_PARTITION', `broker ${brokerId} has no replica of this partition`))
  const { leader, leaderEpoch, partitionEpoch, isr } = partition
  if (leaderEpoch !== challenge.leaderEpoch || leader === -1 || leader === brokerId)
    return rejected(itemError('FENCED_LEADER_EPOCH', `the leader epoch is ${leaderEpoch}`))
  const rules = leaderRules(image, config)
  const change = (target: PartitionTarget, reason: 'leaderLackedRecords' | 'longerLog'): Result => ({
    records: [partitionChange(rules, topic, partition, target, { reason, because: brokerId })],
    atomic: true,
    response: { failed: undefined },
  })
  // The other ISR members replicated the leader's log, so they are missing the same records, unless the challenger is
  // itself in the ISR.
  if (challenge.isCommitted)
    return change({ incomplete: isr.includes(brokerId) ? [leader] : isr }, 'leaderLackedRecords')
  if (isr.length > 1 || isr.length >= minInSyncOf(rules, topic.name, partition))
    return rejected(itemError('ELECTION_NOT_NEEDED', 'the leader is able to commit records'))
  if (partitionEpoch !== challenge.partitionEpoch)
    return rejected(itemError('INVALID_UPDATE_VERSION', `the partition epoch is ${partitionEpoch}`))
  if (!canLead(rules.brokerState(brokerId)))
    return rejected(itemError('INELIGIBLE_REPLICA', `broker ${brokerId} is not able to lead yet`))
  return change({ successor: brokerId }, 'longerLog')
}

function rejected(failed: ItemError): Result {
  return { records: [], atomic: true, response: { failed } }
}

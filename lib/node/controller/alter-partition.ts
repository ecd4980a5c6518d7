/**
 * AlterPartition (KIP-497): a leader changes the ISR. The request must be based on the current leader and partition
 * epochs, and on the members' current broker epochs (KIP-841, KIP-903). An accepted ISR is written even if it is
 * unchanged: the new partition epoch invalidates delayed duplicates of the request.
 */
import type { NodeId } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { registeredBroker } from './brokers.ts'
import { corruptionProblem } from './corrupt-replicas.ts'
import { type Decision, type DecisionInputs, itemError } from './decision.ts'
import { rulesWithVerdicts, type LeaderRules } from './leader-rules.ts'
import { partitionChange } from './partition-change.ts'
import { completeReassignment } from './reassignment.ts'
import type { ItemError } from './item-error.ts'
import type { ControllerResponses, DecidedRequest, IsrChange, IsrMember } from './requests.ts'

type Request = Extract<DecidedRequest, { kind: 'alterPartition' }>

/** Changes the ISR of each partition independently. Throws ApiError BROKER_ID_NOT_REGISTERED or STALE_BROKER_EPOCH. */
export function alterPartition(
  image: MetadataImage,
  { brokerId, brokerEpoch, partitions }: Request,
  inputs: DecisionInputs,
): Decision<ControllerResponses['alterPartition']> {
  registeredBroker(image, brokerId, brokerEpoch)
  const rules = rulesWithVerdicts(image, inputs)
  const records: MetadataRecord[] = []
  const seen = new Set<string>()
  const results = partitions.map((change) => {
    const { topicId, partition } = change
    const topic = image.topicsById.get(topicId)
    const current = topic?.partitions[partition]
    const name = `${topicId}/${partition}`
    const failed = seen.has(name)
      ? itemError('INVALID_REQUEST', 'the partition is listed more than once')
      : validateIsrChange(image, rules, brokerId, current, change)
    seen.add(name)
    if (failed === undefined && topic !== undefined && current !== undefined) {
      const isr = change.isr.map(({ id }) => id)
      const completion = completeReassignment(
        current,
        isr,
        rules.minInSync(topic.name),
        (id) => rules.brokerState(id) === 'active',
      )
      // The leader repeats a rejected change, so the reassignment completes after the repair.
      const problem = completion && corruptionProblem(inputs.isCorrupt, topicId, current, completion)
      if (problem !== undefined && isr.length > current.isr.length)
        return { topicId, partition, failed: itemError('INELIGIBLE_REPLICA', problem) }
      const step = problem === undefined ? completion : undefined
      if (step !== undefined) markReached('an ISR change advances a reassignment', brokerId)
      const { replicas, addingReplicas, removingReplicas } = step ?? current
      const cause = { reason: step === undefined ? 'leaderAsked' : 'reassignmentStep', because: brokerId } as const
      records.push(partitionChange(rules, topic, current, { isr, replicas, addingReplicas, removingReplicas }, cause))
    }
    return { topicId, partition, failed }
  })
  return { records, atomic: false, response: { partitions: results } }
}

function validateIsrChange(
  image: MetadataImage,
  rules: LeaderRules,
  brokerId: NodeId,
  current: PartitionImage | undefined,
  change: IsrChange,
): ItemError | undefined {
  if (current === undefined) return itemError('UNKNOWN_TOPIC_OR_PARTITION', 'there is no such partition')
  const { leaderEpoch, partitionEpoch } = change
  const isr = change.isr.map(({ id }) => id)
  if (leaderEpoch < current.leaderEpoch)
    return itemError(
      'FENCED_LEADER_EPOCH',
      `leader epoch ${leaderEpoch} is stale; the current epoch is ${current.leaderEpoch}`,
    )
  if (current.leader !== brokerId || leaderEpoch > current.leaderEpoch)
    return itemError('INVALID_REQUEST', `broker ${brokerId} does not lead the partition in epoch ${leaderEpoch}`)
  if (partitionEpoch !== current.partitionEpoch)
    return itemError(
      'INVALID_UPDATE_VERSION',
      `partition epoch ${partitionEpoch} is stale; the current epoch is ${current.partitionEpoch}`,
    )
  if (!isr.includes(brokerId)) return itemError('INVALID_REQUEST', 'the ISR must include the leader')
  if (new Set(isr).size !== isr.length || isr.some((id) => !current.replicas.includes(id)))
    return itemError(
      'INVALID_REQUEST',
      `in-sync replicas [${isr.join()}] are not among the replicas [${current.replicas.join()}]`,
    )
  const why = change.isr
    .map((member) => ineligibilityReason(image, rules, current, member))
    .find((problem) => problem !== undefined)
  return why === undefined ? undefined : itemError('INELIGIBLE_REPLICA', why)
}

/**
 * Returns the reason why a broker may not join the ISR, if any. Current members do not need to be active, because the
 * leader must be able to resend the current ISR.
 */
function ineligibilityReason(
  { brokers }: MetadataImage,
  rules: LeaderRules,
  { isr }: PartitionImage,
  { id, brokerEpoch }: IsrMember,
): string | undefined {
  const state = rules.brokerState(id)
  const registered = brokers.get(id)?.brokerEpoch
  if (state === 'fenced' || registered === undefined) return `broker ${id} is fenced`
  if (brokerEpoch !== -1 && brokerEpoch !== registered)
    return `broker ${id} has epoch ${registered}, but the leader sent epoch ${brokerEpoch}`
  if (state === 'active' || isr.includes(id)) return undefined
  return state === 'shuttingDown' ? `broker ${id} is shutting down` : `the disk of broker ${id} is full`
}

/** Removes replicas with corrupt or offline logs from the ISR, and moves leadership to a complete replica. */
import type { NodeId } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { PartitionChangeRecord } from '../metadata/records.ts'
import { registeredBroker } from './brokers.ts'
import type { IsCorrupt } from './corrupt-replicas.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import { leaderRules, type LeaderRules } from './leader-rules.ts'
import { minInSyncOf, partitionChange } from './partition-change.ts'
import type { Resignation } from './recovery-requests.ts'
import type { DecidedRequest } from './requests.ts'

type Request = Extract<DecidedRequest, { kind: 'resignReplicas' }>

/**
 * Handles each partition independently. The broker retries resignations that have no effect. An accepted resignation is
 * written even if it changes only the partition epoch, because the new epoch signals to the broker that it may reset
 * the log. Throws ApiError for a stale broker epoch.
 */
export function resignReplicas(
  image: MetadataImage,
  { brokerId, brokerEpoch, replicas }: Request,
  { config, isCorrupt }: DecisionInputs,
): Decision<object> {
  registeredBroker(image, brokerId, brokerEpoch)
  const rules = leaderRules(image, config)
  const distinct = new Map(replicas.map((replica) => [`${replica.topicId}/${replica.partition}`, replica]))
  const records = [...distinct.values()].flatMap(
    (replica) => changeFor(image, rules, brokerId, replica, isCorrupt) ?? [],
  )
  return { records, atomic: false, response: {} }
}

function changeFor(
  image: MetadataImage,
  rules: LeaderRules,
  id: NodeId,
  resignation: Resignation,
  isCorrupt: IsCorrupt | undefined,
): PartitionChangeRecord | undefined {
  const topic = image.topicsById.get(resignation.topicId)
  const partition = topic?.partitions[resignation.partition]
  if (topic === undefined || partition?.partitionEpoch !== resignation.partitionEpoch) return undefined
  if (!partition.replicas.includes(id)) return undefined
  const target = { isr: partition.isr.filter((other) => other !== id), lost: { id, isWiped: false } }
  const cause = { reason: 'brokerLostLog', because: id } as const
  const change = partitionChange(rules, topic, partition, target, cause)
  const { leader = partition.leader, isr = partition.isr } = change
  // If no complete replica can lead, ignore the resignation, because the intact part of this log is the best copy
  // available.
  if (leader === -1 || leader === id) return undefined
  if (!resignation.isWritable) return change
  // A replica with unreadable batches stays in sync, unless it must copy its log and writes can continue meanwhile.
  const isCounted = partition.isr.includes(id) || partition.elr.includes(id)
  if (resignation.needsNewCopy && (!isCounted || isr.length >= minInSyncOf(rules, topic.name, partition))) return change
  const successor = target.isr.find(
    (other) =>
      rules.brokerState(other) === 'active' &&
      !rules.isInMaintenance(other) &&
      isCorrupt?.(other, topic.topicId, partition.partition) !== true,
  )
  if (partition.leader !== id || successor === undefined) return undefined
  return partitionChange(rules, topic, partition, { leader: successor }, cause)
}

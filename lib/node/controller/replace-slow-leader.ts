/**
 * Moves leadership away from a broker that is slow, demoted or cut off from its followers, to a replica that has proven
 * to be better connected (docs/adr/0007-partial-failures.md).
 */
import type { NodeId } from '../../common/ids.ts'
import { type Floor, meetsFloor } from '../../common/replica-floor.ts'
import type { Steps } from '../../common/steps.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { PartitionChangeRecord } from '../metadata/records.ts'
import { type VerdictsOf, withoutProbations } from './broker-verdicts.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import { type LeaderRules, rulesWithVerdicts } from './leader-rules.ts'
import { partitionChange, type PartitionTarget } from './partition-change.ts'
import type { DecidedRequest } from './requests.ts'

type Request = Extract<DecidedRequest, { kind: 'replaceSlowLeader' }>

/** Hands over each partition that the broker leads, if it is unfit or cannot meet the floor, and a successor can. */
export function* replaceSlowLeader(
  image: MetadataImage,
  { brokerId }: Request,
  inputs: DecisionInputs,
): Steps<Decision<object>> {
  const { verdictsOf = () => undefined, demoted = [] } = inputs
  const currentOf = withoutProbations(verdictsOf)
  const records: PartitionChangeRecord[] = []
  const decision = { records, atomic: false, response: {} }
  const reported = currentOf(brokerId)
  if (reported === undefined) return decision
  // If several brokers are slow, the cause may be the load, which would follow the leaderships.
  const isSlow = [...image.brokers.keys()].every((id) => (currentOf(id)?.own === 'slow') === (id === brokerId))
  const mustLeave = isSlow || demoted.includes(brokerId)
  const rules = rulesWithVerdicts(image, inputs)
  const isAlive = (id: NodeId): boolean => rules.brokerState(id) !== 'fenced'
  const slowPeers = reported.slowPeers.filter(isAlive)
  const cause = { reason: isSlow ? 'leaderSlow' : 'leaderCutOff', because: brokerId } as const
  const rackOf = (id: NodeId): string | undefined => image.brokers.get(id)?.rack
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      const { leader, replicas, addingReplicas, isr } = partition
      if (leader !== brokerId || !(mustLeave || replicas.some((id) => slowPeers.includes(id)))) continue
      const establishedReplicas = replicas.length - addingReplicas.length
      const floor = { minInSyncReplicas: rules.minInSync(topic.name), establishedReplicas, spread: isr, rackOf }
      const reached = replicas.filter((id) => isAlive(id) && !slowPeers.includes(id))
      // A probation yields if there is no successor otherwise.
      const target =
        mustLeave || !meetsFloor(reached, floor)
          ? (handover(partition, floor, rules, verdictsOf, demoted) ??
            handover(partition, floor, rules, currentOf, demoted))
          : undefined
      if (target !== undefined) records.push(partitionChange(rules, topic, partition, target, cause))
      yield
    }
  }
  return decision
}

function handover(
  { leader, replicas, isr, elr }: PartitionImage,
  floor: Floor,
  rules: LeaderRules,
  verdictsOf: VerdictsOf,
  demoted: readonly NodeId[],
): PartitionTarget | undefined {
  // The ELR is empty unless the ISR is too small for the high watermark to advance, so its members are complete too.
  const candidates = [...isr, ...elr]
    .filter((id) => id !== leader && rules.brokerState(id) === 'active' && !demoted.includes(id))
    .map((candidate) => ({ candidate, connected: wellConnected(candidate, replicas, verdictsOf) }))
    .sort(
      (a, b) =>
        Number(isr.includes(b.candidate)) - Number(isr.includes(a.candidate)) ||
        b.connected.length - a.connected.length,
    )
  for (const { candidate, connected } of candidates) {
    // A node in maintenance mode would pass the leadership on to any fit replica, whose links may be unproven.
    if (rules.isInMaintenance(candidate) && isr.some((id) => id !== candidate && rules.isUnfit?.(id) !== true)) continue
    if (!meetsFloor(connected, floor)) continue
    if (!isr.includes(candidate)) return { successor: candidate }
    const others = isr.filter((id) => id !== leader)
    return { leader: candidate, isr: !connected.includes(leader) && meetsFloor(others, floor) ? others : isr }
  }
  return undefined
}

/** Returns the candidate and the replicas with which it can replicate promptly, according to both ends of each link. */
function wellConnected(candidate: NodeId, replicas: readonly NodeId[], verdictsOf: VerdictsOf): readonly NodeId[] {
  const reported = verdictsOf(candidate)
  if (reported?.own !== 'good') return []
  return replicas.filter((id) => {
    const other = verdictsOf(id)
    const agrees = other?.own === 'good' && !other.slowPeers.includes(candidate)
    return id === candidate || (agrees && reported.goodPeers.includes(id))
  })
}

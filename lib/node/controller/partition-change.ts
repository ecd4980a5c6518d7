/**
 * Chooses the leader, ISR and ELR of a partition. Every change to them goes through this module, which maintains these
 * invariants:
 *
 * - The leader is alive and in sync. Fenced brokers are not in the ISR, except for its last member if ELR is disabled.
 * - If any replica in the ISR or ELR may lead, the partition has a leader.
 * - A broker in maintenance mode leads only if no other active broker is in sync and fit to lead.
 * - Replicas in the ELR have all acknowledged records (KIP-966). They left the ISR when it shrank below
 *   min.insync.replicas, and the high watermark has not advanced since. The ELR is therefore empty when the ISR is
 *   large enough.
 * - Replicas that may have lost records are in neither list until they have caught up. Such a replica leads only after
 *   a log comparison (best-replica.ts), or if it is the only replica. For example, if the last member of the ISR loses
 *   its page cache and is elected again, the other replicas truncate the acknowledged records that it has lost.
 */
import type { NodeId, TopicId } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import type { PartitionImage } from '../metadata/image.ts'
import type { ElectionKind, PartitionChangeReason, PartitionChangeRecord } from '../metadata/records.ts'
import type { LeaderRules } from './leader-rules.ts'
import { firstLeaderCandidate } from './broker-state.ts'

/** A replica that has restarted without some of the data that it had stored. */
export interface LostReplica {
  readonly id: NodeId
  /** Whether the data directory is new or an older copy. Both cases are treated as a loss of all data. */
  readonly isWiped: boolean
}

/** The requested change. Fields that are not set keep their value, as far as the rules allow. */
export interface PartitionTarget {
  /** The requested ISR. Brokers that are not allowed in the ISR are left out. */
  readonly isr?: readonly NodeId[]
  readonly replicas?: readonly NodeId[]
  readonly addingReplicas?: readonly NodeId[]
  readonly removingReplicas?: readonly NodeId[]
  readonly lost?: LostReplica
  /** The requested leader, which is elected only if it is in sync and active. */
  readonly leader?: NodeId
  /** Replicas that are known to be missing committed records. */
  readonly incomplete?: readonly NodeId[]
  /** A replica outside the ISR that replaces the current leader. It must have all committed records. */
  readonly successor?: NodeId
  /** The replica to elect if no complete replica is available. Any records that it is missing are lost. */
  readonly best?: { readonly id: NodeId; readonly election: 'lastKnown' | 'unclean' } | undefined
}

/** The reason for a change, shown to operators. */
export interface Cause {
  readonly reason: PartitionChangeReason | undefined
  readonly because?: NodeId
}

/** The topic of the partition. */
export interface TopicName {
  readonly topicId: TopicId
  readonly name: string
}

const noNodes: readonly NodeId[] = []

/**
 * Creates the record that moves a partition to the requested state, as far as the rules allow. The record may change
 * nothing except the partition epoch, which `hasChanges` detects.
 */
export function partitionChange(
  rules: LeaderRules,
  { topicId, name }: TopicName,
  partition: PartitionImage,
  target: PartitionTarget,
  cause: Cause,
): PartitionChangeRecord {
  const after = nextState(rules, name, partition, target)
  const isMoved = after.leader !== partition.leader
  return {
    type: 'partitionChange',
    topicId,
    partition: partition.partition,
    leader: isMoved ? after.leader : undefined,
    isr: ifChanged(partition.isr, after.isr),
    replicas:
      target.replicas === undefined || target.replicas.join() === partition.replicas.join()
        ? undefined
        : target.replicas,
    elr: ifChanged(partition.elr, after.elr),
    lastKnownElr: ifChanged(partition.lastKnownElr, after.lastKnownElr),
    addingReplicas: ifChanged(partition.addingReplicas, target.addingReplicas ?? partition.addingReplicas),
    removingReplicas: ifChanged(partition.removingReplicas, target.removingReplicas ?? partition.removingReplicas),
    reason: cause.reason,
    because: cause.because,
    election: isMoved ? after.election : undefined,
  }
}

/** Whether a record changes more than the partition epoch. */
export function hasChanges({
  leader,
  isr,
  replicas,
  elr,
  lastKnownElr,
  addingReplicas,
  removingReplicas,
}: PartitionChangeRecord): boolean {
  return [leader, isr, replicas, elr, lastKnownElr, addingReplicas, removingReplicas].some(
    (field) => field !== undefined,
  )
}

/** Returns `after` if its members differ from those in `before`, in any order, or else undefined. */
function ifChanged(before: readonly NodeId[], after: readonly NodeId[]): readonly NodeId[] | undefined {
  return before.length === after.length && after.every((id) => before.includes(id)) ? undefined : after
}

interface NextState extends Pick<PartitionImage, 'isr' | 'elr' | 'lastKnownElr' | 'leader'> {
  readonly election: ElectionKind | undefined
}

function nextState(rules: LeaderRules, topic: string, partition: PartitionImage, target: PartitionTarget): NextState {
  const { replicas = partition.replicas, lost, incomplete = noNodes } = target
  const isWiped = (id: NodeId): boolean => incomplete.includes(id) || (id === lost?.id && lost.isWiped)
  // Without ELR, the partition waits for its last ISR member even if that member has lost some records. It stops
  // waiting only if the member has lost all its data.
  const isLost = (id: NodeId): boolean => isWiped(id) || (id === lost?.id && rules.hasElr)
  const isr = inSync(
    rules,
    replicas.filter((id) => (target.isr ?? partition.isr).includes(id) && !isLost(id)),
  )
  const held = (id: NodeId): boolean => (partition.isr.includes(id) || partition.elr.includes(id)) && !isLost(id)
  const elr = rules.hasElr ? replicas.filter((id) => held(id) && !isr.includes(id)) : noNodes
  const last = partition.leader === -1 ? partition.lastKnownElr : [partition.leader]
  const lastKnownElr = rules.hasElr ? last.filter((id) => replicas.includes(id) && !isWiped(id)) : noNodes
  const elected = elect(rules, topic, partition, { ...target, replicas }, { isr, elr, lastKnownElr })
  const minIsr = minInSyncOf(rules, topic, {
    replicas,
    addingReplicas: target.addingReplicas ?? partition.addingReplicas,
  })
  const eligible = (counted: readonly NodeId[]): readonly NodeId[] =>
    counted.length >= minIsr || !rules.hasElr ? noNodes : [...isr, ...elr].filter((id) => !counted.includes(id))
  switch (elected?.election) {
    case undefined:
      return { leader: -1, isr, elr: eligible(isr), lastKnownElr, election: undefined }
    case 'inSync':
      return { ...avoidingMaintenance(rules, isr, elected), isr, elr: eligible(isr), lastKnownElr: noNodes }
    case 'eligible':
      markReached('an eligible leader replica is elected', elected.leader)
      return { ...elected, isr: [elected.leader], elr: eligible([elected.leader]), lastKnownElr: noNodes }
    // The new leader's log now defines what is acknowledged. Other replicas may have extra records, but will truncate
    // them.
    case 'lastKnown':
    case 'unclean':
      markReached('a replica that may lack committed records is elected', elected.leader)
      return { ...elected, isr: [elected.leader], elr: noNodes, lastKnownElr: noNodes }
  }
}

/** Replaces a leader that is in maintenance mode with another in-sync replica, if there is one. */
function avoidingMaintenance<Elected extends { readonly leader: NodeId }>(
  { brokerState: stateOf, isInMaintenance, isUnfit }: LeaderRules,
  isr: readonly NodeId[],
  elected: Elected,
): Elected {
  if (!isInMaintenance(elected.leader)) return elected
  const successor = isr.find((id) => stateOf(id) === 'active' && !isInMaintenance(id) && isUnfit?.(id) !== true)
  return { ...elected, leader: successor ?? elected.leader }
}

/** Returns the effective min.insync.replicas. As on the leader, replicas that are being added are not counted. */
export function minInSyncOf(
  rules: LeaderRules,
  topic: string,
  { replicas, addingReplicas }: Pick<PartitionImage, 'replicas' | 'addingReplicas'>,
): number {
  return Math.min(rules.minInSync(topic), replicas.length - addingReplicas.length)
}

/** Returns the members that are allowed in the ISR. */
function inSync({ brokerState: stateOf, hasElr }: LeaderRules, members: readonly NodeId[]): readonly NodeId[] {
  const live = members.filter((id) => stateOf(id) !== 'fenced')
  if (live.some((id) => stateOf(id) === 'active')) return live.filter((id) => stateOf(id) !== 'diskFull')
  return live.length > 0 || hasElr ? live : members
}

type ReplicaLists = Pick<PartitionImage, 'isr' | 'elr' | 'lastKnownElr'>

/** Elects a leader: from the ISR, then from the ELR, then the replica with the best log. */
function elect(
  rules: LeaderRules,
  topic: string,
  { leader }: PartitionImage,
  target: PartitionTarget & { readonly replicas: readonly NodeId[] },
  { isr, elr, lastKnownElr }: ReplicaLists,
): { readonly leader: NodeId; readonly election: ElectionKind } | undefined {
  const { brokerState: stateOf } = rules
  const isActive = (id: NodeId): boolean => stateOf(id) === 'active'
  if (target.successor !== undefined) return { leader: target.successor, election: 'eligible' }
  if (target.leader !== undefined && isr.includes(target.leader) && isActive(target.leader))
    return { leader: target.leader, election: 'inSync' }
  if (isr.includes(leader) && stateOf(leader) !== 'fenced')
    return { leader: isActive(leader) ? leader : (isr.find(isActive) ?? leader), election: 'inSync' }
  const counted = firstLeaderCandidate(isr, stateOf)
  if (counted !== undefined) return { leader: counted, election: 'inSync' }
  const eligible = firstLeaderCandidate(elr, stateOf)
  if (eligible !== undefined) return { leader: eligible, election: 'eligible' }
  if (target.best !== undefined) return { leader: target.best.id, election: target.best.election }
  // A partition with a single replica needs no log comparison.
  const only = target.replicas.length === 1 ? firstLeaderCandidate(target.replicas, stateOf) : undefined
  if (only === undefined) return undefined
  if (lastKnownElr.includes(only)) return { leader: only, election: 'lastKnown' }
  return rules.isUnclean(topic) ? { leader: only, election: 'unclean' } : undefined
}

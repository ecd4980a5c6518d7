/**
 * Partition reassignment (KIP-455). During a reassignment, `replicas` lists the target replicas in their final order,
 * followed by the replicas to remove. When all added replicas are in sync, the old replicas are removed in one step.
 */
import type { NodeId } from '../../common/ids.ts'
import type { PartitionImage } from '../metadata/image.ts'

/**
 * The state after one reassignment step. `leader` is undefined if it is unchanged. Removed replicas are in none of the
 * lists.
 */
export interface ReassignmentChange {
  readonly replicas: readonly NodeId[]
  readonly isr: readonly NodeId[]
  readonly elr: readonly NodeId[]
  readonly lastKnownElr: readonly NodeId[]
  readonly addingReplicas: readonly NodeId[]
  readonly removingReplicas: readonly NodeId[]
  readonly leader: NodeId | undefined
}

/** Whether the partition is being reassigned. */
export function isReassigning({ addingReplicas, removingReplicas }: PartitionImage): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

/** Returns the replicas that the partition will have once any current reassignment completes. */
export function targetReplicas({ replicas, removingReplicas }: PartitionImage): readonly NodeId[] {
  return replicas.filter((id) => !removingReplicas.includes(id))
}

/** Returns the replicas that the partition had before any current reassignment, in no particular order. */
export function originalReplicas({ replicas, addingReplicas }: PartitionImage): readonly NodeId[] {
  return replicas.filter((id) => !addingReplicas.includes(id))
}

/**
 * Completes a reassignment if all added replicas are in `isr`, and enough target replicas are in sync: `minInSync`, or
 * all of them if there are fewer. Otherwise returns undefined. If the leader is removed, the first in-sync replica for
 * which `mayLead` is true takes over.
 */
export function completeReassignment(
  partition: PartitionImage,
  isr: readonly NodeId[],
  minInSync = 1,
  mayLead: (id: NodeId) => boolean = () => true,
): ReassignmentChange | undefined {
  if (!isReassigning(partition)) return undefined
  const target = targetReplicas(partition)
  const staying = target.filter((id) => isr.includes(id))
  if (staying.length < Math.max(1, Math.min(minInSync, target.length))) return undefined
  if (partition.addingReplicas.some((id) => !staying.includes(id))) return undefined
  return withReplicas(partition, { replicas: target, isr, addingReplicas: [], removingReplicas: [] }, mayLead)
}

/**
 * Starts a reassignment to `target`, or changes the target of the current reassignment. Replicas that were added only
 * for the old target are removed immediately. Returns undefined if that would leave no in-sync replica, no leader, or
 * no replica with all records.
 */
export function startReassignment(
  partition: PartitionImage,
  target: readonly NodeId[],
  mayLead: (id: NodeId) => boolean,
): ReassignmentChange | undefined {
  const original = originalReplicas(partition)
  const removingReplicas = original.filter((id) => !target.includes(id))
  const addingReplicas = target.filter((id) => !original.includes(id))
  return withReplicas(
    partition,
    { replicas: [...target, ...removingReplicas], isr: partition.isr, addingReplicas, removingReplicas },
    mayLead,
  )
}

/**
 * Cancels a reassignment and immediately removes the added replicas. Returns undefined in the same cases as
 * `startReassignment`.
 */
export function cancelReassignment(
  partition: PartitionImage,
  mayLead: (id: NodeId) => boolean,
): ReassignmentChange | undefined {
  const replicas = originalReplicas(partition)
  return withReplicas(partition, { replicas, isr: partition.isr, addingReplicas: [], removingReplicas: [] }, mayLead)
}

type Lists = Pick<ReassignmentChange, 'replicas' | 'isr' | 'addingReplicas' | 'removingReplicas'>

function withReplicas(
  partition: PartitionImage,
  { replicas, isr: counted, ...reassignment }: Lists,
  mayLead: (id: NodeId) => boolean,
): ReassignmentChange | undefined {
  const remains = (id: NodeId): boolean => replicas.includes(id)
  const isr = replicas.filter((id) => counted.includes(id))
  const elr = partition.elr.filter((id) => remains(id) && !isr.includes(id))
  const lastKnownElr = partition.lastKnownElr.filter((id) => remains(id) && !isr.includes(id))
  const change = { replicas, isr, elr, lastKnownElr, ...reassignment, leader: undefined }
  const holders = counted.length + partition.elr.length > 0 ? [...counted, ...partition.elr] : partition.lastKnownElr
  if (holders.length > 0 && !holders.some(remains)) return undefined
  // No ISR member is removed, so no election is needed. A partition without a leader or ISR stays that way.
  if (counted.every(remains) && (partition.leader === -1 || remains(partition.leader))) return change
  if (isr.includes(partition.leader)) return change
  const leader = isr.find(mayLead)
  return leader === undefined ? undefined : { ...change, leader }
}

/** The smallest set of replicas that the cluster relies on when it works around a slow broker. */
import type { NodeId } from './ids.ts'

/** The properties of a partition that determine its floor. */
export interface Floor {
  readonly minInSyncReplicas: number
  /** The number of replicas, excluding those that a reassignment is adding. */
  readonly establishedReplicas: number
  /** If these replicas span several racks, the floor includes two racks. */
  readonly spread: readonly NodeId[]
  readonly rackOf: (id: NodeId) => string | undefined
}

/** Whether `members` include `min.insync.replicas`, a majority of the replicas, and two racks. */
export function meetsFloor(members: readonly NodeId[], floor: Floor): boolean {
  const { minInSyncReplicas, establishedReplicas, spread, rackOf } = floor
  const majority = Math.floor(establishedReplicas / 2) + 1
  if (members.length < Math.max(Math.min(minInSyncReplicas, establishedReplicas), majority)) return false
  const racksOf = (ids: readonly NodeId[]): number => new Set(ids.map(rackOf)).size
  return racksOf(members) >= Math.min(2, racksOf(spread))
}

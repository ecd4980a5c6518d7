/** Explains why reassignments cannot finish. */
import { fullDisks } from '../../../client/admin/log-dirs.ts'
import type { ReassignmentView } from '../../../client/admin/reassignment-progress.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'

/** The conditions that keep reassignments from finishing. */
export interface Obstacles {
  /** Target brokers that are not running. */
  readonly down: readonly number[]
  /** Brokers that cannot store their new replicas. */
  readonly full: readonly number[]
  /** The number of partitions without a leader to copy from. */
  readonly offline: number
}

/** Finds the obstacles of the reassignments. Throws ResponseError and ClientError. */
export async function findObstacles(
  cluster: Cluster,
  views: readonly ReassignmentView[],
  timeoutMs: number,
): Promise<Obstacles> {
  if (views.length === 0) return { down: [], full: [], offline: 0 }
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const targets = new Set(views.flatMap(({ replicas, removing }) => replicas.filter((id) => !removing.includes(id))))
  const full = await cluster.retry(timeoutMs, () => fullDisks(cluster))
  return {
    down: [...targets].filter((id) => !brokers.some((broker) => broker.id === id && !broker.fenced)),
    full: full.filter((id) => views.some(({ adding }) => adding.includes(id))),
    offline: views.filter(({ leader }) => leader === null).length,
  }
}

/** Whether a reassignment copies nothing at the moment. */
export function isBlocked({ leader, adding }: ReassignmentView, { down, full }: Obstacles): boolean {
  return leader === null || adding.some((id) => down.includes(id) || full.includes(id))
}

/** Describes the most important obstacle, such as `waiting for node 4 to start`, or returns undefined. */
export function obstacleText({ down, full, offline }: Obstacles): string | undefined {
  if (full.length > 0) return `the disk of ${nodeNames(full)} is full`
  if (down.length > 0) return `waiting for ${nodeNames(down)} to start`
  return offline === 0 ? undefined : `waiting for ${plural(offline, 'partition')} to get a leader`
}

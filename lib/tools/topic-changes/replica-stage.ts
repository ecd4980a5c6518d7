/** The stage that changes the replication factor of topics. */
import { alterReassignments, requestMoves } from '../../client/admin/reassignments.ts'
import type { Cluster } from '../../client/cluster.ts'
import { checkPlan } from '../../client/reassign/plan-check.ts'
import type { Move } from '../../client/reassign/planner.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import type { Stage } from '../common/change.ts'
import { assignmentsOf, requestedMoves, shortageFailure } from '../reassign/requested-plan.ts'

/** Starts the reassignments to a replication factor. It must follow `partitionStage`, to include new partitions. */
export function replicaStage(cluster: Cluster, names: readonly string[], factor: number, timeoutMs: number): Stage {
  return {
    part: 'replicas',
    names,
    isIrreversible: true,
    isAtomic: false,
    async validate(topics) {
      // The API has no dry run, but an empty request checks the permission.
      if ((await resizingMoves(cluster, topics, factor, timeoutMs)).length > 0)
        await alterReassignments(cluster, [], timeoutMs)
    },
    async perform(topics, settle) {
      const moves = await resizingMoves(cluster, topics, factor, timeoutMs)
      const rejections = await requestMoves(cluster, moves, timeoutMs)
      for (const move of moves)
        if (rejections.has(partitionKey(move))) settle(move.topic, rejections.get(partitionKey(move)))
    },
  }
}

/**
 * Returns the moves that give topics a replication factor. A reassignment in progress continues if it leads to that
 * factor. Throws Failure if the moves do not fit on the disks.
 */
async function resizingMoves(
  cluster: Cluster,
  topics: readonly string[],
  replicationFactor: number,
  timeoutMs: number,
): Promise<readonly Move[]> {
  const targets = await assignmentsOf(cluster, topics, timeoutMs, 'removing')
  const wrong = new Set(targets.filter(({ replicas }) => replicas.length !== replicationFactor).map(partitionKey))
  if (wrong.size === 0) return []
  const planned = await requestedMoves(cluster, { topics, replicationFactor }, timeoutMs)
  const moves = planned.filter((move) => wrong.has(partitionKey(move)))
  const { shortages } = await checkPlan(cluster, moves, 'allAtOnce', timeoutMs)
  if (shortages.length > 0) throw shortageFailure(shortages, 'allAtOnce')
  return moves
}

/** Predicts which moves the cluster would reject, for `samsa reassign execute --dry-run`. */
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Move } from '../../../client/reassign/planner.ts'

/** Returns the errors for moves whose partition or broker does not exist, keyed by partition. */
export async function expectedRejections(
  cluster: Cluster,
  moves: readonly Move[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, ResponseError>> {
  const { brokers, answeredBy } = await describeCluster(cluster, timeoutMs)
  const ids = new Set(brokers.map(({ id }) => id))
  return new Map(
    moves.flatMap((move) => {
      const absent = move.replicas.find((id) => !ids.has(id))
      const error =
        move.before.length === 0
          ? new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', answeredBy)
          : absent === undefined
            ? undefined
            : new ResponseError('INVALID_REPLICA_ASSIGNMENT', answeredBy, `Broker ${absent} does not exist.`)
      return error === undefined ? [] : [[partitionKey(move), error] as const]
    }),
  )
}

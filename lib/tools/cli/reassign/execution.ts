/** Requests reassignments, and waits for them. */
import type { Cluster } from '../../../client/cluster.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { ResponseError } from '../../../client/errors.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure, protocolError } from '../../common/failure.ts'
import { Progress } from '../shared/output.ts'
import type { Move } from '../../reassign/planner.ts'
import { viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { overallProgress } from './progress.ts'

/** The state of a move. `elsewhere` means that the reassignment ended with replicas other than the requested ones. */
export type MoveState = 'done' | 'underWay' | 'elsewhere'

/** States by partition key. */
export type MoveStates = ReadonlyMap<string, MoveState>

/** Returns the keys of the partitions whose move is in the given state. */
export function keysIn(states: MoveStates, state: MoveState): readonly string[] {
  return [...states].flatMap(([key, is]) => (is === state ? [key] : []))
}

const pollMs = 500

/** How long `elsewhere` must persist to be trusted, because the responding broker may have stale metadata. */
const confirmationMs = 3000

/** Waits up to `waitMs` for the moves to finish, and shows their progress. */
export async function waitForMoves(
  cluster: Cluster,
  moves: readonly Move[],
  waitMs: number,
  timeoutMs: number,
): Promise<MoveStates> {
  const keys = new Set(moves.map(partitionKey))
  const progress = new Progress()
  const startedAt = performance.now()
  let elsewhereSince: number | undefined
  for (;;) {
    const views = (await viewReassignments(cluster, timeoutMs)).filter((view) => keys.has(partitionKey(view)))
    const states = await statesOf(cluster, moves, new Set(views.map(partitionKey)), timeoutMs)
    const now = performance.now()
    elsewhereSince = keysIn(states, 'elsewhere').length === 0 ? undefined : (elsewhereSince ?? now)
    const isUnconfirmed = elsewhereSince !== undefined && now - elsewhereSince < confirmationMs
    if (!isUnconfirmed && (views.length === 0 || now - startedAt >= waitMs)) {
      progress.clear()
      return states
    }
    progress.show(() => overallProgress(views))
    await cluster.delay(pollMs)
  }
}

async function statesOf(
  cluster: Cluster,
  moves: readonly Move[],
  underWay: ReadonlySet<string>,
  timeoutMs: number,
): Promise<MoveStates> {
  const { topics } = await cluster.retry(timeoutMs, () =>
    cluster.metadata([...new Set(moves.map(({ topic }) => topic))]),
  )
  const replicas = new Map(
    topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((info) => [partitionKey({ topic, partition: info.partition }), info.replicas.join()]),
    ),
  )
  return new Map(
    moves.map((move) => {
      const key = partitionKey(move)
      return [key, underWay.has(key) ? 'underWay' : replicas.get(key) === move.replicas.join() ? 'done' : 'elsewhere']
    }),
  )
}

/** Creates the failure for the first of `count` rejected moves. */
export function rejectionFailure([key, error]: readonly [string, ResponseError], count: number): Failure {
  const more = count === 1 ? '' : ` (${plural(count - 1, 'other was', 'others were')} rejected too)`
  const exitCode =
    error.error === 'UNKNOWN_TOPIC_OR_PARTITION'
      ? exit.notFound
      : error.error.endsWith('AUTHORIZATION_FAILED')
        ? exit.denied
        : exit.failed
  return new Failure(exitCode, `cannot reassign ${formatPartitionKey(key)}: ${error.message}${more}`, {
    detail: protocolError(error),
    cause: error,
  })
}

/** Formats a partition key as `orders/0`. */
export function formatPartitionKey(key: string): string {
  return key.replace(/-(\d+)$/, '/$1')
}

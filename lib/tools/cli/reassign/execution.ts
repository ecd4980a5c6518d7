/** Requests reassignments, and waits for them. */
import type { Cluster } from '../../../client/cluster.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { ResponseError } from '../../../client/errors.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure, protocolError } from '../../common/failure.ts'
import { Progress, say } from '../shared/output.ts'
import type { Move } from '../../../client/reassign/planner.ts'
import { viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { findObstacles, obstacleText } from './obstacles.ts'
import { CatchUpWatch, overallProgress, stalledText } from './progress.ts'

/** The state of a move. `elsewhere` means that the reassignment ended with replicas other than the requested ones. */
export type MoveState = 'done' | 'underWay' | 'elsewhere'

/** States by partition key. */
export type MoveStates = ReadonlyMap<string, MoveState>

/** Returns the keys of the partitions whose move is in the given state. */
export function keysIn(states: MoveStates, state: MoveState): readonly string[] {
  return [...states].flatMap(([key, is]) => (is === state ? [key] : []))
}

const pollMs = 500

/**
 * How long to keep polling if a move seems to have ended with other replicas than requested, or with new replicas that
 * are not in sync. The responding broker may have stale metadata.
 */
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
  const catchUp = new CatchUpWatch()
  let doubtfulSince: number | undefined
  let shownObstacle: string | undefined
  for (;;) {
    const views = (await viewReassignments(cluster, timeoutMs)).filter((view) => keys.has(partitionKey(view)))
    const { states, isDoubtful } = await statesOf(cluster, moves, new Set(views.map(partitionKey)), timeoutMs)
    const now = performance.now()
    doubtfulSince = isDoubtful ? (doubtfulSince ?? now) : undefined
    const isUnconfirmed = doubtfulSince !== undefined && now - doubtfulSince < confirmationMs
    if (!isUnconfirmed && (views.length === 0 || now - startedAt >= waitMs)) {
      progress.clear()
      return states
    }
    const obstacle =
      obstacleText(await findObstacles(cluster, views, timeoutMs)) ??
      (catchUp.isStalled(views, now) ? stalledText : undefined)
    if (obstacle !== undefined && obstacle !== shownObstacle) {
      progress.clear()
      say(`${overallProgress(views)}; ${obstacle}.`)
    }
    shownObstacle = obstacle
    progress.show(() => overallProgress(views))
    await cluster.delay(pollMs)
  }
}

async function statesOf(
  cluster: Cluster,
  moves: readonly Move[],
  underWay: ReadonlySet<string>,
  timeoutMs: number,
): Promise<{ readonly states: MoveStates; readonly isDoubtful: boolean }> {
  const { topics } = await cluster.retry(timeoutMs, () =>
    cluster.metadata([...new Set(moves.map(({ topic }) => topic))]),
  )
  const infos = new Map(
    topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((info) => [partitionKey({ topic, partition: info.partition }), info]),
    ),
  )
  const states = new Map<string, MoveState>()
  let isDoubtful = false
  for (const move of moves) {
    const key = partitionKey(move)
    const { replicas = [], isr = [] } = infos.get(key) ?? {}
    const state = underWay.has(key) ? 'underWay' : replicas.join() === move.replicas.join() ? 'done' : 'elsewhere'
    states.set(key, state)
    // A move that only adds replicas shows the requested replica list from the start, so check the ISR too.
    const lacksRecords = move.replicas.some((id) => !move.before.includes(id) && !isr.includes(id))
    isDoubtful ||= state === 'elsewhere' || (state === 'done' && lacksRecords)
  }
  return { states, isDoubtful }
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

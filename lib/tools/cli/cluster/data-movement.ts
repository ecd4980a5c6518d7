/** Runs the reassignments of `samsa cluster rebalance` and `samsa cluster decommission` to completion. */
import { describeCluster } from '../../../client/admin/topics.ts'
import { requestMoves } from '../../../client/admin/reassignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { bytes, plural } from '../../../common/quantities.ts'
import type { Move } from '../../../client/reassign/planner.ts'
import { rejectionFailure } from '../reassign/execution.ts'
import { type ReassignmentView, viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { overallProgress } from '../reassign/progress.ts'
import { removeThrottle, setThrottle } from '../reassign/throttle.ts'
import { quorumHealth } from '../shared/cluster-health.ts'
import { Progress, say } from '../shared/output.ts'

/** The reassignments to start, and the reassignments to wait for. */
export interface Movement {
  readonly moves: readonly Move[]
  /** The limit in bytes per second and broker. */
  readonly throttle: number | undefined
  /** Selects the reassignments to wait for, which may have been started by an earlier run of the command. */
  readonly isAwaited: (reassignment: ReassignmentView) => boolean
}

const pollMs = 500
/** The interval between progress lines if standard error is not a terminal, as in the log of a job. */
const logIntervalMs = 10_000

/** Summarizes moves as `12 partitions, copying 3.0 GB`. */
export function movesText(moves: readonly Move[]): string {
  const copied = moves.reduce(
    (sum, { before, replicas, sizeBytes = 0 }) =>
      sum + sizeBytes * replicas.filter((id) => !before.includes(id)).length,
    0,
  )
  return `${plural(moves.length, 'partition')}, copying ${bytes(copied)}`
}

/** Starts the moves, and shows their progress until they have finished. Throws Failure if a move is rejected. */
export async function moveData(
  cluster: Cluster,
  { moves, throttle, isAwaited }: Movement,
  timeoutMs: number,
): Promise<void> {
  if (moves.length > 0) say(`Reassigning ${movesText(moves)}.`)
  if (throttle !== undefined) await setThrottle(cluster, throttle, moves, timeoutMs)
  // A topic may have been deleted since the plan was made.
  const rejections = [...(await requestMoves(cluster, moves, timeoutMs))].filter(
    ([, { error }]) => error !== 'UNKNOWN_TOPIC_OR_PARTITION',
  )
  if (rejections[0] !== undefined) throw rejectionFailure(rejections[0], rejections.length)
  // Wait until all brokers know the new reassignments, because each progress request may go to a different broker.
  if (moves.length > 0) await awaitMetadata(cluster, timeoutMs)
  const progress = new Progress()
  let loggedAt = performance.now()
  let hasMoved = moves.length > 0 || throttle !== undefined
  for (;;) {
    const all = await viewReassignments(cluster, timeoutMs)
    const awaited = all.filter(isAwaited)
    if (awaited.length === 0) {
      progress.clear()
      if (hasMoved) await awaitMetadata(cluster, timeoutMs)
      if (all.length === 0 && hasMoved) await removeThrottle(cluster, timeoutMs)
      return
    }
    hasMoved = true
    const text = `${overallProgress(awaited)}${await obstacleText(cluster, awaited, timeoutMs)}`
    progress.show(() => text)
    if (!process.stderr.isTTY && performance.now() - loggedAt >= logIntervalMs) {
      say(text)
      loggedAt = performance.now()
    }
    await cluster.delay(pollMs)
  }
}

/** Waits until all live brokers have fetched the committed metadata. */
export async function awaitMetadata(cluster: Cluster, timeoutMs: number): Promise<void> {
  await quorumHealth(cluster, 'new', timeoutMs)
}

/** Explains why reassignments cannot make progress, or returns an empty string. */
async function obstacleText(cluster: Cluster, views: readonly ReassignmentView[], timeoutMs: number): Promise<string> {
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const needed = new Set(views.flatMap(({ replicas, removing }) => replicas.filter((id) => !removing.includes(id))))
  const down = [...needed].filter((id) => !brokers.some((broker) => broker.id === id && !broker.fenced))
  if (down.length > 0) return `; waiting for ${nodeNames(down)} to start`
  const offline = views.filter(({ leader }) => leader === null).length
  return offline === 0 ? '' : `; waiting for ${plural(offline, 'partition')} to get a leader`
}

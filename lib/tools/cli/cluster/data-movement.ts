/**
 * Runs the moves of `samsa cluster rebalance` and `samsa cluster decommission` to completion, a few at a time. The
 * waiting moves are not stored anywhere, because both commands plan them again when they resume.
 */
import { awaitAgreement } from '../../../client/admin/broker-agreement.ts'
import { describeDisks } from '../../../client/admin/log-dirs.ts'
import { type ReassignmentView, viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { requestMoves } from '../../../client/admin/reassignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { nextMoves, shortages, shortageText } from '../../../client/reassign/admission.ts'
import { runningMove } from '../../../client/reassign/plan-check.ts'
import { addedBrokers, type Move } from '../../../client/reassign/planner.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { bytes, count, plural } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import { rejectionFailure } from '../reassign/execution.ts'
import { findObstacles, isBlocked, obstacleText } from '../reassign/obstacles.ts'
import { CatchUpWatch, overallProgress, stalledText } from '../reassign/progress.ts'
import { removeThrottle, setThrottle } from '../reassign/throttle.ts'
import { quorumHealth } from '../shared/cluster-health.ts'
import { Progress, say } from '../shared/output.ts'

/** The reassignments to start, and the reassignments to wait for. */
export interface Movement {
  readonly moves: readonly Move[]
  /** The limit in bytes per second and broker. */
  readonly throttle: number | undefined
  /** The maximum number of partitions that one broker sends or receives at the same time. */
  readonly concurrentMoves: number
  /** Selects the reassignments to wait for, which may have been started by an earlier run of the command. */
  readonly isAwaited: (reassignment: ReassignmentView) => boolean
}

const pollMs = 250
/** The interval between progress lines if standard error is not a terminal, as in the log of a job. */
const logIntervalMs = 10_000
/** How long moves wait for space while no other move is running. Brokers delete old replicas in the background. */
const spaceWaitMs = 60_000

/** Summarizes moves as `12 partitions, copying 3.0 GB`. */
export function movesText(moves: readonly Move[]): string {
  const copied = moves.reduce((sum, move) => sum + (move.sizeBytes ?? 0) * addedBrokers(move).length, 0)
  return `${plural(moves.length, 'partition')}, copying ${bytes(copied)}`
}

/**
 * Starts the moves, and shows their progress until they have finished. Throws Failure if a move is rejected, or if a
 * disk has no room for it.
 */
export async function moveData(cluster: Cluster, movement: Movement, timeoutMs: number): Promise<void> {
  const { moves, throttle, isAwaited } = movement
  if (moves.length > 0) say(`Reassigning ${movesText(moves)}.`)
  if (throttle !== undefined) await setThrottle(cluster, throttle, moves, timeoutMs)
  const [log, catchUp] = [new ProgressLog(), new CatchUpWatch()]
  let pending = moves
  let hasMoved = moves.length > 0 || throttle !== undefined
  let isConfirmed = !hasMoved
  let movedAt = performance.now()
  try {
    for (;;) {
      const all = await viewReassignments(cluster, timeoutMs)
      const awaited = all.filter(isAwaited)
      if (pending.length + awaited.length === 0) {
        if (isConfirmed) {
          if (all.length === 0 && hasMoved) await removeThrottle(cluster, timeoutMs)
          // Another broker may not have applied the last move yet, and the user's next command may ask that one.
          const topics = [...new Set(moves.map(({ topic }) => topic))]
          return topics.length === 0 ? undefined : void (await awaitAgreement(cluster, topics, '', timeoutMs))
        }
        // The list may have come from a broker that does not know the newest reassignments yet.
        await awaitMetadata(cluster, timeoutMs)
        isConfirmed = true
        continue
      }
      ;[hasMoved, isConfirmed] = [true, false]
      const obstacles = await findObstacles(cluster, all, timeoutMs)
      const full = obstacles.full.filter((id) => awaited.some(({ adding }) => adding.includes(id)))
      if (full.length > 0) throw fullDiskFailure(full)
      const running = all.filter((view) => !isBlocked(view, obstacles)).map(runningMove)
      const { waiting, shortage } = await startNext(cluster, pending, running, movement.concurrentMoves, timeoutMs)
      const now = performance.now()
      if (all.length > 0 || waiting.length < pending.length) movedAt = now
      if (shortage !== undefined && now - movedAt >= spaceWaitMs) throw noSpaceFailure(waiting, shortage)
      pending = waiting
      const obstacle =
        obstacleText(obstacles) ??
        (catchUp.isStalled(awaited, now) ? stalledText : shortage && `waiting for disk space. ${shortage}`)
      const queued = pending.length === 0 ? '' : `; ${count(pending.length)} more to start`
      log.show(`${overallProgress(awaited)}${queued}${obstacle === undefined ? '' : `; ${obstacle}`}`)
      await cluster.delay(pollMs)
    }
  } finally {
    log.clear()
  }
}

/** Starts the moves that are admitted now. Returns the others, and a message if none runs for lack of space. */
async function startNext(
  cluster: Cluster,
  pending: readonly Move[],
  running: readonly Move[],
  concurrentMoves: number,
  timeoutMs: number,
): Promise<{ readonly waiting: readonly Move[]; readonly shortage?: string }> {
  if (pending.length === 0) return { waiting: [] }
  const disks = await describeDisks(cluster, timeoutMs)
  // The partitions may have grown since the plan was made.
  const sizeOf = (move: Move): number =>
    Math.max(...move.before.map((id) => disks.get(id)?.replicaBytes.get(partitionKey(move)) ?? move.sizeBytes ?? 0))
  const queue = { pending: pending.map((move) => ({ ...move, sizeBytes: sizeOf(move) })), running }
  const next = new Set(nextMoves(queue, disks, concurrentMoves))
  // A topic may have been deleted since the plan was made.
  const rejections = [...(await requestMoves(cluster, [...next], timeoutMs))].filter(
    ([, { error }]) => error !== 'UNKNOWN_TOPIC_OR_PARTITION',
  )
  if (rejections[0] !== undefined) throw rejectionFailure(rejections[0], rejections.length)
  const waiting = queue.pending.filter((move) => !next.has(move))
  if (next.size + running.length > 0) return { waiting }
  return { waiting, shortage: shortageText(shortages(queue, disks, 'allAtOnce')) }
}

function fullDiskFailure(ids: readonly number[]): Failure {
  return new Failure(exit.failed, `the moves to ${nodeNames(ids)} cannot finish, because the disk is full.`, {
    advice: 'Free some space, or remove the new replicas with "samsa reassign cancel". Then run this command again.',
  })
}

function noSpaceFailure(waiting: readonly Move[], shortage: string): Failure {
  return new Failure(
    exit.failed,
    `${plural(waiting.length, 'move')} no longer fit${waiting.length === 1 ? 's' : ''}. ${shortage}`,
    {
      advice: 'Run this command again, which makes a new plan from the current sizes.',
    },
  )
}

/** Shows progress on a terminal, and otherwise logs it at intervals. */
class ProgressLog {
  readonly #progress = new Progress()
  #loggedAt = performance.now()

  show(text: string): void {
    this.#progress.show(() => text)
    if (process.stderr.isTTY || performance.now() - this.#loggedAt < logIntervalMs) return
    say(text)
    this.#loggedAt = performance.now()
  }

  clear(): void {
    this.#progress.clear()
  }
}

/** Waits until all live brokers have fetched the committed metadata. */
export async function awaitMetadata(cluster: Cluster, timeoutMs: number): Promise<void> {
  await quorumHealth(cluster, 'new', timeoutMs)
}

/** Checks a plan against the disks and racks of a cluster. */
import { describeDisks } from '../admin/log-dirs.ts'
import { type ReassignmentView, viewReassignments } from '../admin/reassignment-progress.ts'
import { describeCluster } from '../admin/topics.ts'
import type { Cluster } from '../cluster.ts'
import { partitionKey } from '../topic-partition.ts'
import { type Pace, rackLosses, type Shortage, shortages } from './admission.ts'
import { addedBrokers, type Move } from './planner.ts'

/** The problems of a plan. */
export interface PlanCheck {
  readonly shortages: readonly Shortage[]
  readonly rackLosses: readonly Move[]
  /** The live brokers that would receive replicas, but have not reported their free space. */
  readonly unchecked: readonly number[]
}

/** Checks the moves together with the reassignments in progress. Throws ResponseError and ClientError. */
export async function checkPlan(
  cluster: Cluster,
  moves: readonly Move[],
  pace: Pace,
  timeoutMs: number,
): Promise<PlanCheck> {
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const losses = rackLosses(moves, new Map(brokers.map(({ id, rack }) => [id, rack])))
  const receivers = new Set(moves.flatMap(addedBrokers))
  if (receivers.size === 0) return { shortages: [], rackLosses: losses, unchecked: [] }
  const disks = await describeDisks(cluster, timeoutMs)
  const running = (await viewReassignments(cluster, timeoutMs)).map(runningMove)
  // A plan from a file has no sizes, and the sizes in a plan from a client may be stale.
  const pending = moves.map((move) => {
    const sizes = move.before.map((id) => disks.get(id)?.replicaBytes.get(partitionKey(move)) ?? 0)
    return { ...move, sizeBytes: Math.max(move.sizeBytes ?? 0, ...sizes) }
  })
  return {
    shortages: shortages({ pending, running }, disks, pace),
    rackLosses: losses,
    unchecked: brokers.flatMap(({ id, fenced }) => (receivers.has(id) && !fenced && !disks.has(id) ? id : [])),
  }
}

/** Describes a reassignment in progress as a move, with its leader as the first old replica. */
export function runningMove(view: ReassignmentView): Move {
  const { topic, partition, replicas, adding, removing, leader, leaderBytes } = view
  const before = replicas.filter((id) => !adding.includes(id))
  return {
    topic,
    partition,
    before: before.sort((a, b) => Number(b === leader) - Number(a === leader)),
    replicas: replicas.filter((id) => !removing.includes(id)),
    sizeBytes: leaderBytes ?? 0,
  }
}

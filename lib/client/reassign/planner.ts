/**
 * Plans the replicas of partitions for given brokers and a replication factor. Moves as few replicas as possible; only
 * balancing moves replicas that could stay. Pure and deterministic.
 */
import { balanceLeaders } from './balance-leaders.ts'
import { balanceReplicas } from './balance-replicas.ts'
import { balanceSuccessors } from './balance-successors.ts'
import { type Draft, lowest, Placement, type PlanBroker, sizeUnitBytes } from './placement.ts'
import { rotateLeaders } from './rotate-leaders.ts'

/** The replicas of a partition, the preferred leader first. */
export interface Assignment {
  readonly topic: string
  readonly partition: number
  readonly replicas: readonly number[]
  /** The size of one replica. A partition without a size is planned as if it were empty. */
  readonly sizeBytes?: number
}

/** The requirements of a plan. */
export interface PlanGoal {
  /**
   * The target brokers. Replicas on any other broker are moved. There must be at least as many brokers as the
   * replication factor.
   */
  readonly brokers: readonly PlanBroker[]
  /** The new replication factor, or undefined to keep each partition's current one. */
  readonly replicationFactor: number | undefined
  /** Whether to also balance replicas, bytes, leaders and their successors, and spread each partition across racks. */
  readonly isBalanced: boolean
}

/** A partition whose replica list changes, including changes to the order only. */
export interface Move extends Assignment {
  readonly before: readonly number[]
}

/** Returns the brokers that must copy the partition of a move. */
export function addedBrokers({ before, replicas }: Move): readonly number[] {
  return replicas.filter((id) => !before.includes(id))
}

/** Returns the partitions whose replicas must change, in input order. */
export function planMoves(partitions: readonly Assignment[], goal: PlanGoal): readonly Move[] {
  const ids = new Set(goal.brokers.map(({ id }) => id))
  const planned = partitions.map((assignment) => {
    const { topic, replicas, sizeBytes = 0 } = assignment
    const size = Math.floor(sizeBytes / sizeUnitBytes)
    const draft: Draft = { topic, before: replicas, size, replicas: replicas.filter((id) => ids.has(id)) }
    return { assignment, draft }
  })
  const drafts = planned.map(({ draft }) => draft)
  const placement = new Placement(goal.brokers, drafts)
  // The largest partitions are placed first, so that the smaller ones can even out the differences.
  for (const draft of drafts.toSorted((a, b) => b.size - a.size))
    fit(placement, draft, goal.replicationFactor ?? draft.before.length)
  if (goal.isBalanced) {
    balanceReplicas(placement, drafts)
    do {
      balanceLeaders(placement, drafts)
      balanceSuccessors(placement)
    } while (rotateLeaders(placement))
  }
  return planned.flatMap(({ assignment, draft: { before, replicas } }) =>
    before.join() === replicas.join() ? [] : { ...assignment, before, replicas },
  )
}

/** Gives a partition the right number of replicas. Keeps the preferred leader if possible. */
function fit(placement: Placement, draft: Draft, replicationFactor: number): void {
  while (draft.replicas.length > replicationFactor) {
    const worst = lowest(draft.replicas.slice(1), (id) => [
      -placement.rackMates(draft, id),
      -placement.load(id).hosted.of(draft.topic).size,
      -placement.load(id).hosted.all.size,
      -draft.replicas.indexOf(id),
    ])
    placement.assign(
      draft,
      draft.replicas.filter((id) => id !== worst),
    )
  }
  const leaderStays = draft.replicas[0] === draft.before[0]
  while (draft.replicas.length < replicationFactor)
    placement.assign(draft, [...draft.replicas, placement.bestNewBroker(draft, undefined).id])
  if (leaderStays) return
  const leader = lowest(draft.replicas, (id) => [
    draft.before.includes(id) ? 0 : 1,
    placement.load(id).led.all.size - (id === draft.replicas[0] ? 1 : 0),
    draft.replicas.indexOf(id),
  ])
  placement.makePreferred(draft, leader)
}

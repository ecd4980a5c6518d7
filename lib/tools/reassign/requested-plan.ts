/** Builds a reassignment plan from command-line flags, and validates the flags against the cluster. */
import { describeCluster } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { cordonedBrokers, describeDisks } from '../../client/admin/log-dirs.ts'
import { existingTopics } from '../common/existing-topics.ts'
import { type Pace, type Shortage, shortageText } from '../../client/reassign/admission.ts'
import { currentAssignments, withSizes } from '../../client/reassign/assignments.ts'
import { withRoom } from '../../client/reassign/disk-space.ts'
import { exit, Failure, usageFailure } from '../common/failure.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import { plural } from '../../common/quantities.ts'
import type { PlanBroker } from '../../client/reassign/placement.ts'
import { type Assignment, type Move, planMoves } from '../../client/reassign/planner.ts'

/** Flags that describe a plan. */
export interface PlanFlags {
  readonly topics?: readonly string[]
  readonly brokers?: readonly number[]
  readonly drain?: readonly number[]
  readonly replicationFactor?: number
  /** Whether to plan as if the reassignments in progress had completed, so that their copies are not wasted. */
  readonly resumes?: true
}

/** Whether any flag requests a plan. */
export function requestsPlan({ topics, brokers, drain, replicationFactor }: PlanFlags): boolean {
  return [topics, brokers, drain, replicationFactor].some((flag) => flag !== undefined)
}

/** Returns the moves that satisfy the flags. Throws Failure. */
export async function requestedMoves(cluster: Cluster, flags: PlanFlags, timeoutMs: number): Promise<readonly Move[]> {
  const { topics: names, drain = [], replicationFactor } = flags
  const current = await assignmentsOf(cluster, names ?? null, timeoutMs, flags.resumes ? 'removing' : 'adding')
  // A running reassignment whose target includes a drained broker is planned from that target. The others are planned
  // from their origin, so that a repeated drain still has moves to wait for.
  const targets = await assignmentsOf(cluster, names ?? null, timeoutMs, 'removing')
  const redirected = byPartition(targets.filter(({ replicas }) => replicas.some((id) => drain.includes(id))))
  const partitions = current.map((assignment) => redirected.get(partitionKey(assignment)) ?? assignment)
  const brokers = await targetBrokers(cluster, flags, partitions, timeoutMs)
  const maxReplicas = replicationFactor ?? Math.max(0, ...partitions.map(({ replicas }) => replicas.length))
  if (maxReplicas > brokers.length) {
    const which = partitions.find(({ replicas }) => replicas.length === maxReplicas)
    const what =
      replicationFactor === undefined && which !== undefined
        ? `${which.topic}/${which.partition} has ${plural(maxReplicas, 'replica')}`
        : `--replication-factor ${maxReplicas} needs ${maxReplicas} brokers`
    throw new Failure(exit.failed, `${what}, but ${describeBrokers(brokers)}.`, {
      advice: 'Start more nodes, or use a lower --replication-factor.',
    })
  }
  const moves = planMoves(await withSizes(cluster, partitions, timeoutMs), {
    brokers: withRoom(brokers, await describeDisks(cluster, timeoutMs), partitions),
    replicationFactor,
    isBalanced: drain.length === 0 && replicationFactor === undefined,
  })
  const origins = byPartition(current)
  // If the origin already satisfies the flags, a reassignment that leads away from them must still be reverted.
  const [moved, planned] = [byPartition(moves), byPartition(partitions)]
  const reverted = targets
    .filter(
      ({ replicas }) =>
        replicas.length !== (replicationFactor ?? replicas.length) ||
        replicas.some((id) => flags.brokers?.includes(id) === false),
    )
    .flatMap((target) => (moved.has(partitionKey(target)) ? [] : (planned.get(partitionKey(target)) ?? [])))
    .map((origin): Move => ({ ...origin, before: origin.replicas }))
  return [...moves, ...reverted].map((move) => ({
    ...move,
    before: origins.get(partitionKey(move))?.replicas ?? move.before,
  }))
}

function byPartition(assignments: readonly Assignment[]): ReadonlyMap<string, Assignment> {
  return new Map(assignments.map((assignment) => [partitionKey(assignment), assignment]))
}

/**
 * Returns the moves that take all replicas off the leaving brokers, in addition to the reassignments in progress. Other
 * replicas stay in place even if their broker is down, because it may only be restarting. Throws Failure.
 */
export async function decommissionMoves(
  cluster: Cluster,
  leaving: readonly number[],
  timeoutMs: number,
): Promise<readonly Move[]> {
  const partitions = await assignmentsOf(cluster, null, timeoutMs, 'removing')
  const registered = (await describeCluster(cluster, timeoutMs)).brokers
  const cordoned = await cluster.retry(timeoutMs, () => cordonedBrokers(cluster))
  const ids = new Set([...registered.map(({ id }) => id), ...partitions.flatMap(({ replicas }) => replicas)])
  const brokers = [...ids]
    .filter((id) => !leaving.includes(id))
    .map((id): PlanBroker => {
      const broker = registered.find((candidate) => candidate.id === id)
      return { id, rack: broker?.rack ?? null, isClosed: broker?.fenced !== false || cordoned.includes(id) }
    })
  for (const { topic, partition, replicas } of partitions) {
    const usable = brokers.filter(({ id, isClosed }) => isClosed !== true || replicas.includes(id))
    if (usable.length >= replicas.length) continue
    const lower = `samsa reassign execute --topics ${topic} --replication-factor ${usable.length} --wait`
    throw new Failure(
      exit.failed,
      `${topic}/${partition} has ${plural(replicas.length, 'replica')}, but ${describeBrokers(usable)}.`,
      { advice: usable.length === 0 ? 'Start more nodes.' : `Start more nodes, or first run "${lower}".` },
    )
  }
  const disks = await describeDisks(cluster, timeoutMs)
  const goal = { brokers: withRoom(brokers, disks, partitions), replicationFactor: undefined, isBalanced: false }
  return planMoves(await withSizes(cluster, partitions, timeoutMs), goal)
}

/** Creates the failure for a plan that does not fit on the disks. */
export function shortageFailure(shortages: readonly Shortage[], pace: Pace): Failure {
  const batches = pace === 'allAtOnce' ? '\nThis command starts all moves together, so a smaller plan may fit.' : ''
  return new Failure(exit.failed, `the plan does not fit. ${shortageText(shortages)}`, {
    advice: `Add nodes or disk space, or delete records.${batches}`,
  })
}

function describeBrokers(brokers: readonly PlanBroker[]): string {
  return brokers.length === 0
    ? 'no broker is available'
    : `only ${plural(brokers.length, 'broker')} ${brokers.length === 1 ? 'is' : 'are'} available (${brokers.map(({ id }) => id).join(', ')})`
}

/**
 * Returns the assignments of the named topics (or all). For a partition that is being reassigned, `excluded` selects
 * the replicas to leave out, and thus the assignment before or after the reassignment.
 */
export async function assignmentsOf(
  cluster: Cluster,
  names: readonly string[] | null,
  timeoutMs: number,
  excluded: 'adding' | 'removing' = 'adding',
): Promise<readonly Assignment[]> {
  return currentAssignments(cluster, await existingTopics(cluster, names, timeoutMs), timeoutMs, excluded)
}

async function targetBrokers(
  cluster: Cluster,
  { brokers: selected, drain = [] }: PlanFlags,
  partitions: readonly Assignment[],
  timeoutMs: number,
): Promise<readonly PlanBroker[]> {
  const all = (await describeCluster(cluster, timeoutMs)).brokers
  const alive = all.filter(({ fenced }) => !fenced)
  const ids = alive.map(({ id }) => id)
  const absent = selected?.find((id) => !ids.includes(id))
  if (absent !== undefined) {
    const problem = all.some(({ id }) => id === absent)
      ? `broker ${absent} is not alive`
      : `broker ${absent} does not exist`
    throw new Failure(exit.notFound, `${problem}. Live brokers: ${ids.join(', ')}.`)
  }
  // An unregistered broker can still be listed as a replica.
  const unknown = drain.find(
    (id) => !all.some((broker) => broker.id === id) && !partitions.some(({ replicas }) => replicas.includes(id)),
  )
  if (unknown !== undefined)
    throw new Failure(
      exit.notFound,
      `broker ${unknown} does not exist. Brokers: ${all.map(({ id }) => id).join(', ')}.`,
    )
  const both = selected?.find((id) => drain.includes(id))
  if (both !== undefined)
    throw usageFailure(`broker ${both} is in both --brokers and --drain.`, 'Remove it from one of them.')
  const cordoned = await cluster.retry(timeoutMs, () => cordonedBrokers(cluster))
  const unavailable = selected?.find((id) => cordoned.includes(id))
  if (unavailable !== undefined)
    throw new Failure(exit.conflict, `broker ${unavailable} is cordoned, so it accepts no new replicas.`, {
      advice: `To uncordon it, run "samsa config unset broker ${unavailable} cordoned.log.dirs".`,
    })
  const excluded = new Set([...drain, ...cordoned])
  return alive
    .filter(({ id }) => !excluded.has(id) && (selected?.includes(id) ?? true))
    .map(({ id, rack }) => ({ id, rack }))
}

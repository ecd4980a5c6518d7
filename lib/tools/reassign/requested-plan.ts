/** Builds a reassignment plan from command-line flags, and validates the flags against the cluster. */
import { describeCluster } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { existingTopics } from '../common/existing-topics.ts'
import { reassignmentsIfSupported } from '../../client/admin/reassignments.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import { exit, Failure, usageFailure } from '../common/failure.ts'
import { plural } from '../../common/quantities.ts'
import { type Assignment, type Move, type PlanBroker, planMoves } from './planner.ts'

/** Flags that describe a plan. */
export interface PlanFlags {
  readonly topics?: readonly string[]
  readonly brokers?: readonly number[]
  readonly drain?: readonly number[]
  readonly replicationFactor?: number
}

/** Whether any flag requests a plan. */
export function requestsPlan({ topics, brokers, drain, replicationFactor }: PlanFlags): boolean {
  return [topics, brokers, drain, replicationFactor].some((flag) => flag !== undefined)
}

/** Returns the moves that satisfy the flags. Throws Failure. */
export async function requestedMoves(cluster: Cluster, flags: PlanFlags, timeoutMs: number): Promise<readonly Move[]> {
  const { topics: names, drain = [], replicationFactor } = flags
  const partitions = await assignmentsOf(cluster, names ?? null, timeoutMs)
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
  return planMoves(partitions, {
    brokers,
    replicationFactor,
    isBalanced: drain.length === 0 && replicationFactor === undefined,
  })
}

function describeBrokers(brokers: readonly PlanBroker[]): string {
  return brokers.length === 0
    ? 'no broker is available'
    : `only ${plural(brokers.length, 'broker')} ${brokers.length === 1 ? 'is' : 'are'} available (${brokers.map(({ id }) => id).join(', ')})`
}

/** Returns the current assignments of the named topics (or all), excluding replicas that a reassignment is adding. */
export async function assignmentsOf(
  cluster: Cluster,
  names: readonly string[] | null,
  timeoutMs: number,
): Promise<readonly Assignment[]> {
  const topics = await existingTopics(cluster, names, timeoutMs)
  const adding = new Map(
    (await reassignmentsIfSupported(cluster, timeoutMs)).map((reassignment) => [
      partitionKey(reassignment),
      reassignment.adding,
    ]),
  )
  return [...topics]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition, replicas }) => {
        const added = adding.get(partitionKey({ topic, partition })) ?? []
        return { topic, partition, replicas: replicas.filter((id) => !added.includes(id)) }
      }),
    )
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
  return alive
    .filter(({ id }) => !drain.includes(id) && (selected?.includes(id) ?? true))
    .map(({ id, rack }) => ({ id, rack }))
}

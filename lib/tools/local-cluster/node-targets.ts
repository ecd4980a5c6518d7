/** Asks the running brokers of a local cluster which nodes are the controller, the leaders and the coordinators. */
import type { Cluster } from '../../client/cluster.ts'
import { describeQuorum } from '../../client/admin/quorum.ts'
import type { ClusterState, NodeState } from './cluster-state.ts'
import { exit, Failure, failureOf, similarName } from '../common/failure.ts'
import { findProcesses } from './processes.ts'
import { clientOf } from './node-client.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'

/** How long to wait for more responses after the first, because a partitioned node may report a stale leader. */
const moreResponsesMs = 500

/** The id of the active controller. Throws Failure if it is unknown. */
export async function activeController(state: ClusterState, timeoutMs: number): Promise<number> {
  const result = await queryBrokers(state, timeoutMs, async (cluster) => {
    const { leaderId, leaderEpoch } = await describeQuorum(cluster, timeoutMs)
    if (leaderId < 0) throw new Error('no leader')
    return { id: leaderId, epoch: leaderEpoch }
  })
  const newest = result.responses.toSorted((a, b) => b.epoch - a.epoch)[0]
  if (newest !== undefined) return newest.id
  throw new Failure(exit.unreachable, 'no broker knows an active controller.', {
    advice: '"samsa status" shows why. You can select a node by its id.',
    cause: result.error,
  })
}

/** Returns the leader of each partition of a topic, or -1 if it has none. Throws Failure. */
export async function partitionLeaders(
  state: ClusterState,
  topic: string,
  timeoutMs: number,
): Promise<readonly number[]> {
  const { responses, error } = await queryBrokers(state, timeoutMs, (cluster) => cluster.topic(topic))
  if (responses.length === 0) throw await withSimilarTopic(failureOf(error, topic), state, timeoutMs)
  const leaders: Leader[] = []
  for (const { partition, leader, leaderEpoch } of responses.flatMap(({ partitions }) => partitions))
    if (leaderEpoch > (leaders[partition]?.epoch ?? -Infinity)) leaders[partition] = { id: leader, epoch: leaderEpoch }
  return leaders.map(({ id }) => id)
}

/** Asks any broker for the coordinator of a group. */
export function findCoordinator(cluster: Cluster, groupId: string, timeoutMs: number): Promise<number> {
  return cluster.retry(timeoutMs, () => new GroupCoordinator(cluster, groupId).nodeId())
}

/** Returns the coordinator that most brokers name, because the response has no epoch. */
export async function groupCoordinator(state: ClusterState, groupId: string, timeoutMs: number): Promise<number> {
  const { responses, error } = await queryBrokers(state, timeoutMs, (cluster) =>
    findCoordinator(cluster, groupId, timeoutMs),
  )
  const votesFor = (id: number): number => responses.filter((response) => response === id).length
  const [id] = [...responses].sort((a, b) => votesFor(b) - votesFor(a))
  if (id === undefined) throw failureOf(error)
  return id
}

async function withSimilarTopic(failure: Failure, state: ClusterState, timeoutMs: number): Promise<Failure> {
  const { missing, advice } = failure
  if (missing === undefined) return failure
  const { responses } = await queryBrokers(state, timeoutMs, (cluster) => cluster.metadata(null))
  const names = responses[0]?.topics.map(({ name }) => name) ?? []
  return failure.with({ advice: similarName(missing.name, names) ?? advice })
}

interface Leader {
  readonly id: number
  readonly epoch: number
}

/** Queries every running broker separately. Resolves when all have responded, or shortly after the first response. */
async function queryBrokers<T>(
  state: ClusterState,
  timeoutMs: number,
  request: (cluster: Cluster) => Promise<T>,
): Promise<{ readonly responses: readonly T[]; readonly error: unknown }> {
  const brokers = await runningBrokers(state)
  const responses: T[] = []
  let error: unknown = new Failure(exit.unreachable, 'no broker is running.', {
    advice: '"samsa status" shows the nodes.',
  })
  const clusters = brokers.map((node) => clientOf([node], timeoutMs))
  await new Promise<void>((resolve) => {
    let left = clusters.length
    let timer: NodeJS.Timeout | undefined
    const done = (): void => {
      if (--left > 0) return
      clearTimeout(timer)
      resolve()
    }
    if (left === 0) resolve()
    for (const cluster of clusters) {
      request(cluster)
        .then(
          (response) => {
            responses.push(response)
            timer ??= setTimeout(resolve, moreResponsesMs)
          },
          (failure: unknown) => {
            error = failure
          },
        )
        .finally(done)
    }
  })
  for (const cluster of clusters) cluster.close()
  return { responses, error }
}

/** The brokers whose processes are running and not paused. */
export async function runningBrokers(state: ClusterState): Promise<readonly NodeState[]> {
  const processes = await findProcesses(state)
  return state.nodes.filter(({ id, port }) => port !== null && processes.get(id)?.paused === false)
}

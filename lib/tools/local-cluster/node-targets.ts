/** Resolves the names of nodes in `samsa chaos`: ids, and the selectors in `targetWords`. */
import { randomInt } from 'node:crypto'
import type { Cluster } from '../../client/cluster.ts'
import { describeQuorum } from '../../client/admin/quorum.ts'
import { type ClusterState, type NodeState, requireNode } from './cluster-state.ts'
import { exit, Failure, failureOf, noSuchPartition, similarName, usageFailure } from '../common/failure.ts'
import { findProcesses } from './processes.ts'
import { clientOf } from './node-client.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'

/** The node selectors other than ids, with descriptions for shell completion. */
export const targetWords: Readonly<Record<string, string>> = {
  controller: 'the active controller',
  random: 'a random node to which the action applies',
  'leader:': 'the leader of TOPIC/PARTITION',
  'coordinator:': 'the coordinator of GROUP',
  all: 'every node',
}

/** The nodes that `random` chooses from. */
export type RandomCandidates = 'running' | 'runningBroker' | 'paused' | 'down'

/** How long to wait for more responses after the first, because a partitioned node may report a stale leader. */
const moreResponsesMs = 500

/** Resolves selectors to nodes, without duplicates and sorted by id. Throws Failure. */
export async function targetNodes(
  words: readonly string[],
  state: ClusterState,
  timeoutMs: number,
  candidates: RandomCandidates = 'running',
): Promise<readonly NodeState[]> {
  const ids = new Set<number>()
  for (const word of words) {
    const leader = /^leader:(.+?)(?:\/(\d{1,9}))?$/.exec(word)
    if (word === 'all') for (const { id } of state.nodes) ids.add(id)
    else if (word === 'controller') ids.add(await activeController(state, timeoutMs))
    else if (word === 'random') ids.add(await randomNode(state, candidates))
    else if (/^coordinator:./.test(word))
      ids.add(await groupCoordinator(state, word.replace('coordinator:', ''), timeoutMs))
    else if (leader !== null)
      ids.add(
        await partitionLeader(
          state,
          leader[1] ?? '',
          leader[2] === undefined ? undefined : Number(leader[2]),
          timeoutMs,
        ),
      )
    else if (/^\d{1,10}$/.test(word)) ids.add(requireNode(state, Number(word)).id)
    else {
      const list = state.nodes.map(({ id }) => id).join(', ')
      throw usageFailure(
        `"${word}" is not a node.`,
        `Use an id (${list}), "controller" for the active one, "leader:TOPIC/PARTITION", "coordinator:GROUP", "random" or "all".`,
      )
    }
  }
  return state.nodes.filter(({ id }) => ids.has(id))
}

/** The id of the active controller. Throws Failure if it is unknown. */
export async function activeController(state: ClusterState, timeoutMs: number): Promise<number> {
  const result = await queryBrokers(state, timeoutMs, async (cluster) => {
    const { leaderId, leaderEpoch } = await describeQuorum(cluster, timeoutMs)
    if (leaderId < 0) throw new Error('no leader')
    return { id: leaderId, epoch: leaderEpoch }
  })
  const newest = newestOf(result.responses)
  if (newest !== undefined) return newest.id
  throw new Failure(exit.unreachable, 'no broker knows an active controller.', {
    advice: '"samsa status" shows why. You can select a node by its id.',
    cause: result.error,
  })
}

/** Returns the leader of a partition. The partition number may be omitted if the topic has only one. */
async function partitionLeader(
  state: ClusterState,
  topic: string,
  requested: number | undefined,
  timeoutMs: number,
): Promise<number> {
  const partition = requested ?? 0
  const result = await queryBrokers(state, timeoutMs, async (cluster) => {
    const { partitions } = await cluster.topic(topic)
    if (requested === undefined && partitions.length > 1)
      throw usageFailure(
        `topic "${topic}" has ${partitions.length} partitions.`,
        `Specify one, such as leader:${topic}/0.`,
      )
    const info = partitions[partition]
    if (info === undefined) throw noSuchPartition(topic, partition, partitions.length)
    return { id: info.leader, epoch: info.leaderEpoch }
  })
  const newest = newestOf(result.responses)
  if (newest === undefined) throw await withSimilarTopic(failureOf(result.error, topic), state, timeoutMs)
  if (newest.id >= 0) return requireNode(state, newest.id).id
  throw new Failure(exit.unreachable, `partition ${partition} of topic "${topic}" has no leader at the moment.`, {
    advice: 'You can select a node by its id.',
  })
}

/** Asks any broker for the coordinator of a group. */
export function findCoordinator(cluster: Cluster, groupId: string, timeoutMs: number): Promise<number> {
  return cluster.retry(timeoutMs, () => new GroupCoordinator(cluster, groupId).nodeId())
}

/** Returns the coordinator that most brokers name, because the response has no epoch. */
async function groupCoordinator(state: ClusterState, groupId: string, timeoutMs: number): Promise<number> {
  const { responses, error } = await queryBrokers(state, timeoutMs, (cluster) =>
    findCoordinator(cluster, groupId, timeoutMs),
  )
  const votesFor = (id: number): number => responses.filter((response) => response === id).length
  const [id] = [...responses].sort((a, b) => votesFor(b) - votesFor(a))
  if (id === undefined) throw failureOf(error)
  return requireNode(state, id).id
}

async function withSimilarTopic(failure: Failure, state: ClusterState, timeoutMs: number): Promise<Failure> {
  const { missing, advice } = failure
  if (missing === undefined) return failure
  const { responses } = await queryBrokers(state, timeoutMs, (cluster) => cluster.metadata(null))
  const names = responses[0]?.topics.map(({ name }) => name) ?? []
  return failure.with({ advice: similarName(missing.name, names) ?? advice })
}

async function randomNode(state: ClusterState, candidates: RandomCandidates): Promise<number> {
  const processes = await findProcesses(state)
  const eligible = state.nodes.filter(({ id, port }) => {
    const process = processes.get(id)
    if (candidates === 'down') return process === undefined
    if (candidates === 'paused') return process?.paused === true
    return process?.paused === false && (candidates === 'running' || port !== null)
  })
  const chosen = eligible.length === 0 ? undefined : eligible[randomInt(eligible.length)]
  if (chosen !== undefined) return chosen.id
  const kind = {
    running: 'node is running',
    runningBroker: 'broker is running',
    paused: 'node is paused',
    down: 'node is down',
  }
  throw new Failure(exit.conflict, `no ${kind[candidates]}, so "random" cannot choose one.`)
}

interface Leader {
  readonly id: number
  readonly epoch: number
}

function newestOf(leaders: readonly Leader[]): Leader | undefined {
  return leaders.reduce<Leader | undefined>(
    (newest, leader) => (newest === undefined || leader.epoch > newest.epoch ? leader : newest),
    undefined,
  )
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

/**
 * Advice for a cluster that has grown to three or more nodes, but still has the settings and replica counts of a
 * smaller cluster.
 */
import type { Cluster } from '../../../client/cluster.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import { describeQuorum } from '../../../client/admin/quorum.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { plural } from '../../../common/quantities.ts'

const timeoutMs = 5000

/** Returns one line per suggested change, skipping settings that the user set. Throws ResponseError or ClientError. */
export async function growthAdvice(state: ClusterState): Promise<readonly string[]> {
  const brokers = state.nodes.filter(({ port }) => port !== null)
  if (brokers.length < 3) return []
  return queryNodes(state.nodes, timeoutMs, async (cluster) => [
    ...(await replicaAdvice(cluster, state)),
    ...(brokers.length === state.nodes.length ? await voterAdvice(cluster, state) : []),
    ...(await emptyBrokerAdvice(cluster, state)),
  ])
}

const [minIsrKey, replicationKey] = ['min.insync.replicas', 'default.replication.factor'] as const

async function replicaAdvice(cluster: Cluster, { dir, nodes, settings }: ClusterState): Promise<readonly string[]> {
  const firstBroker = nodes.find(({ port }) => port !== null)
  const configs = await describeConfigs(cluster, { type: 'broker', name: String(firstBroker?.id) }, timeoutMs, [
    minIsrKey,
    replicationKey,
  ])
  const valueOf = (key: string): number => Number(configs.find(({ name }) => name === key)?.value)
  const isBelow = (key: string, minimum: number): boolean =>
    valueOf(key) < minimum && !settings.some((setting) => setting.startsWith(`${key}=`))
  return [
    ...(isBelow(replicationKey, 3)
      ? [
          `New topics get only ${plural(valueOf(replicationKey), 'replica')}. To give them 3, restart the nodes: "samsa down${dirFlag(dir)}", then "samsa up${dirFlag(dir)}".`,
        ]
      : []),
    ...(isBelow(minIsrKey, 2)
      ? [
          `Writes with acks=all need only 1 in-sync replica. To require 2: "samsa config set cluster min.insync.replicas=2${dirFlag(dir)}".`,
        ]
      : []),
  ]
}

async function voterAdvice(cluster: Cluster, { dir, nodes }: ClusterState): Promise<readonly string[]> {
  const voters = (await describeQuorum(cluster, timeoutMs)).voters.map(({ id }) => id)
  if (voters.length > 2) return []
  const others = nodes
    .map(({ id }) => id)
    .filter((id) => !voters.includes(id))
    .slice(0, 3 - voters.length)
  const commands = others.map((id) => `"samsa quorum add-voter ${id}${dirFlag(dir)}"`).join(', ')
  const only = voters.length === 1 ? 'is the only voter' : 'are the only voters'
  return [
    `${voters.length === 1 ? 'Node' : 'Nodes'} ${voters.join(' and ')} ${only}: while ${voters.length === 1 ? 'it' : 'either'} is down, metadata cannot change. To add voters: ${commands}.`,
  ]
}

/** Suggests a reassignment, because partitions do not move to new brokers automatically. */
async function emptyBrokerAdvice(cluster: Cluster, { dir, nodes }: ClusterState): Promise<readonly string[]> {
  const ids = nodes.filter(({ port }) => port !== null).map(({ id }) => id)
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  const replicas = topics.flatMap(({ partitions }) => partitions.flatMap((partition) => partition.replicas))
  const empty = ids.filter((id) => !replicas.includes(id))
  if (empty.length === 0 || replicas.length < ids.length) return []
  const [names, have, them] = empty.length === 1 ? ['Node', 'has', 'it'] : ['Nodes', 'have', 'them']
  return [
    `${names} ${empty.join(' and ')} ${have} no partitions yet. To move some to ${them}: "samsa reassign execute --brokers ${ids.join()} --wait${dirFlag(dir)}".`,
  ]
}

/** Detects bootstrap addresses of different clusters, of which a client would use an arbitrary one. */
import { reportTimeoutMs } from '../../../client/admin/health.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import { Cluster } from '../../../client/cluster.ts'
import { KafkaError } from '../../../client/errors.ts'
import { type Address, formatAddress } from '../../../common/address.ts'
import type { Assessment } from '../../../common/health/assessment.ts'
import type { Problem } from '../../../common/health/problem.ts'
import { addTo } from '../../../common/lists.ts'

/** Asks each bootstrap address for its cluster id, and returns a problem if the responses differ. */
export async function findMixedBootstrap(cluster: Cluster): Promise<Problem | undefined> {
  const { bootstrap } = cluster.options
  if (bootstrap.length < 2) return undefined
  const responses = await Promise.all(
    bootstrap.map(async (address) => ({ address, id: await clusterIdAt(address, cluster) })),
  )
  const addresses = new Map<string, string[]>()
  for (const { address, id } of responses) if (id !== null) addTo(addresses, id, formatAddress(address))
  if (addresses.size < 2) return undefined
  const summary = `The bootstrap addresses belong to ${addresses.size} different clusters`
  const list = Array.from(addresses, ([id, own]) => `${own.join()} (cluster ${id})`).join(', ')
  const message = `${summary}: ${list}. Use the addresses of only one. To run one cluster in several terminals, see docs/operate/clusters.md.`
  return { kind: 'mixedBootstrap', nodes: [], summary, message, command: null }
}

/** Adds the result of `findMixedBootstrap` to the health of the cluster that has responded first. */
export function withMixedBootstrap(health: Assessment, problem: Problem | undefined): Assessment {
  if (problem === undefined) return health
  return {
    ...health,
    rating: health.rating === 'healthy' ? 'degraded' : health.rating,
    problems: [problem, ...health.problems],
  }
}

async function clusterIdAt(address: Address, { options, deps }: Cluster): Promise<string | null> {
  const timeouts = { connectTimeoutMs: reportTimeoutMs, requestTimeoutMs: reportTimeoutMs }
  const client = new Cluster({ ...options, ...timeouts, bootstrap: [address] }, deps)
  try {
    return (await describeCluster(client, 0)).clusterId
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    return null
  } finally {
    client.close()
  }
}

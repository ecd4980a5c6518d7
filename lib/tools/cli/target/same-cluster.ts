/** Decides whether two targets are one cluster, which can have many addresses. */
import { parseBootstrap } from '../../../client/bootstrap.ts'
import { Cluster, type MetadataView } from '../../../client/cluster.ts'
import { KafkaError } from '../../../client/errors.ts'
import { type Address, formatAddress } from '../../../common/address.ts'
import { toolClientIds } from '../../../common/client-faults.ts'
import { runningBrokers } from '../../local-cluster/node-targets.ts'
import type { Target } from './resolve.ts'

/** Returns false if the clusters differ, or if that cannot be ruled out because one does not respond. */
export async function isSameCluster(a: Target, b: Target, timeoutMs: number): Promise<boolean> {
  if (a.state !== undefined && b.state !== undefined) return a.state.dir === b.state.dir
  if (overlap(await addressesOf(a), await addressesOf(b))) return true
  if (b.state !== undefined) return (await metadataOf(a, timeoutMs))?.clusterId === b.state.clusterId
  if (a.state !== undefined) return (await metadataOf(b, timeoutMs))?.clusterId === a.state.clusterId
  const [first, second] = await Promise.all([metadataOf(a, timeoutMs), metadataOf(b, timeoutMs)])
  if (first === undefined || second === undefined) return false
  // Only the id of a local cluster is known to be random. Other ids are often copied with a config file.
  return first.clusterId === second.clusterId && overlap(first.brokers, second.brokers)
}

/** Omits the stopped nodes of a local cluster, because another cluster may be using their ports. */
async function addressesOf({ state, addresses }: Target): Promise<readonly Address[]> {
  if (state !== undefined) return (await runningBrokers(state)).map(({ host, port }) => ({ host, port: port ?? 0 }))
  const parsed = parseBootstrap(addresses)
  return typeof parsed === 'string' ? [] : parsed
}

function overlap(first: readonly Address[], second: readonly Address[]): boolean {
  const keyOf = ({ host, port }: Address): string =>
    formatAddress({ host: host.toLowerCase().replace(/^localhost$/, '127.0.0.1'), port })
  const keys = new Set(first.map(keyOf))
  return second.some((address) => keys.has(keyOf(address)))
}

async function metadataOf(target: Target, timeoutMs: number): Promise<MetadataView | undefined> {
  const bootstrap = await addressesOf(target)
  if (bootstrap.length === 0) return undefined
  const times = { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs }
  const cluster = new Cluster({ bootstrap, clientId: toolClientIds.control, ...times }, await target.credentials())
  try {
    return await cluster.metadata([])
  } catch (error) {
    if (error instanceof KafkaError) return undefined
    throw error
  } finally {
    cluster.close()
  }
}

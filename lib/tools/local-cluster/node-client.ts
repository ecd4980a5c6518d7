/** Creates clients for the nodes of a local cluster. On a secure cluster, they authenticate as the admin user. */
import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { clientDeps } from '../../client/api/open-cluster.ts'
import { Cluster } from '../../client/cluster.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { toolClientIds } from '../../common/client-faults.ts'
import { parseClientConfig } from '../common/client-config.ts'
import { isMissing, readFailure } from '../common/failure.ts'
import { clientConfigPath } from './cluster-files.ts'
import type { NodeState } from './cluster-state.ts'

/** A node's client address, and its data directory if it belongs to a local cluster. */
export type NodeAddress = Pick<NodeState, 'host' | 'port'> & Partial<Pick<NodeState, 'dataDir'>>

/** Creates a client that bootstraps from these nodes. The caller must close it. */
export function clientOf(nodes: readonly NodeAddress[], timeoutMs: number): Cluster {
  const dataDir = nodes.find((node) => node.dataDir !== undefined)?.dataDir
  const deps = dataDir === undefined ? clientDeps() : localClientDeps(dirname(dataDir))
  const bootstrap = nodes.flatMap(({ host, port }) => (port === null ? [] : [{ host, port }]))
  const options = { clientId: toolClientIds.control, connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs }
  return new Cluster({ ...options, bootstrap }, deps)
}

/** Runs `request` with a temporary client for these nodes. */
export async function queryNodes<T>(
  nodes: readonly NodeAddress[],
  timeoutMs: number,
  request: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const cluster = clientOf(nodes, timeoutMs)
  try {
    return await request(cluster)
  } finally {
    cluster.close()
  }
}

/** Returns the connection settings for the cluster in `dir`, with the admin credentials if it is a secure cluster. */
export function localClientDeps(dir: string): ClientDeps {
  const path = clientConfigPath(dir, 'admin')
  let text: Buffer
  try {
    text = readFileSync(path)
  } catch (error) {
    if (isMissing(error)) return clientDeps()
    throw readFailure(path, error)
  }
  if (cachedConfig?.path !== path || !cachedConfig.text.equals(text))
    cachedConfig = { path, text, deps: parseClientConfig(path, text) }
  return cachedConfig.deps
}

/** The last parsed admin config. It is cached because SCRAM key derivation is slow and commands connect repeatedly. */
let cachedConfig: { readonly path: string; readonly text: Buffer; readonly deps: ClientDeps } | undefined

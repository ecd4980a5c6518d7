/** Opens the schema registry that belongs to a cluster. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { RegistryClient } from './registry-client.ts'
import { SchemaDecoder } from './schema-decoder.ts'
import { clusterTransport, ownTransport, urlTransport } from './transport.ts'

/** The default timeout of registry requests, which is long enough for the leader of `_schemas` to fail over. */
export const registryTimeoutMs: Millis = 30_000

/** Returns a client for the registry at `url`, or else for the cluster's own registry. Throws TypeError. */
export function openRegistry(cluster: Cluster, url?: string, timeoutMs = registryTimeoutMs): RegistryClient {
  return new RegistryClient(url === undefined ? ownTransport(cluster, timeoutMs) : urlTransport(url, timeoutMs))
}

/** Returns a decoder that uses the registry at `url`, or else the cluster's own registry. Throws TypeError. */
export function openDecoder(cluster: Cluster, url?: string, timeoutMs?: Millis): SchemaDecoder {
  return new SchemaDecoder(openRegistry(cluster, url, timeoutMs), cluster.deps.clock)
}

/** Returns a client for the built-in registry, even if the cluster has a separate one. */
export function openBuiltInRegistry(cluster: Cluster, timeoutMs: Millis): RegistryClient {
  return new RegistryClient(clusterTransport(cluster, timeoutMs))
}

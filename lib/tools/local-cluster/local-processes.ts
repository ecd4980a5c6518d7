/** Observes the nodes of a local cluster through the operating system, which also works when they are down. */
import { statfs } from 'node:fs/promises'
import type { LocalProcess } from '../../client/health/collector.ts'
import type { ClusterState } from './cluster-state.ts'
import { findProcesses } from './processes.ts'
import { downState } from './readiness.ts'

/** Returns the process and the disk of each node, or nothing if the cluster is not local. */
export async function localProcesses(state: ClusterState | undefined): Promise<readonly LocalProcess[]> {
  if (state === undefined) return []
  const processes = await findProcesses(state)
  return Promise.all(
    state.nodes.map(async (node) => {
      const volume = await statfs(node.dataDir).catch(() => null)
      return {
        id: node.id,
        address: node.port === null ? null : { host: node.host, port: node.port },
        process: downState(node, processes.get(node.id)) ?? 'running',
        disk: volume && { totalBytes: volume.bsize * volume.blocks, freeBytes: volume.bsize * volume.bavail },
      }
    }),
  )
}

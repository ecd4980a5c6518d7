/** Reports the state of node processes to chaos runs. */
import { resourceUsage } from '../../platform/resource-usage.ts'
import type { NodeUsage } from '../chaos/core/mixed/statistics.ts'
import type { ProcessState } from '../chaos/deps.ts'
import type { ClusterState } from '../local-cluster/cluster-state.ts'
import { findProcesses } from '../local-cluster/processes.ts'

/** Returns the state of each node's process, keyed by node id. */
export async function processesOf(state: ClusterState): Promise<ReadonlyMap<number, ProcessState>> {
  const processes = await findProcesses(state)
  return new Map(
    state.nodes.map(({ id }) => {
      const process = processes.get(id)
      return [id, process === undefined ? 'gone' : process.paused ? 'paused' : 'running']
    }),
  )
}

/** Measures the data directory and the process of each node. */
export function usageOf({ nodes }: ClusterState): Promise<readonly NodeUsage[]> {
  return Promise.all(nodes.map(({ pid, dataDir }) => resourceUsage(pid ?? undefined, dataDir)))
}

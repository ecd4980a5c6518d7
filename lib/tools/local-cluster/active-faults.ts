/** Reads the injected faults of a local cluster. Every command needs them, but not the code that injects them. */
import { injectFaults } from '../../client/admin/faults.ts'
import type { Fault } from '../../common/faults.ts'
import type { ClusterState } from './cluster-state.ts'
import { queryNodes } from './node-client.ts'
import { runningBrokers } from './node-targets.ts'

/** Returns the faults of each broker that responds, keyed by node id. */
export async function activeFaults(
  state: ClusterState,
  timeoutMs: number,
): Promise<ReadonlyMap<number, readonly Fault[]>> {
  const faultsByNode = new Map<number, readonly Fault[]>()
  await Promise.all(
    (await runningBrokers(state)).map(async (node) => {
      const faults = await queryNodes([node], timeoutMs, (cluster) => injectFaults(cluster, {})).catch(() => undefined)
      if (faults !== undefined) faultsByNode.set(node.id, faults)
    }),
  )
  return faultsByNode
}

/**
 * Moves nodes to the end of the list if a fault may make their metadata stale: they are cut off, or have a full disk.
 */
export function upToDateFirst<T extends { readonly id: number }>(
  nodes: readonly T[],
  faults: ReadonlyMap<number, readonly Fault[]>,
): readonly T[] {
  const isStale = ({ id }: T): boolean =>
    faults.get(id)?.some(({ kind }) => kind === 'cut' || kind === 'reject' || kind === 'diskFull') === true
  return [...nodes.filter((node) => !isStale(node)), ...nodes.filter(isStale)]
}

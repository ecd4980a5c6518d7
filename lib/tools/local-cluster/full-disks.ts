/** Finds nodes with full disks, and describes them. */
import { statfs } from 'node:fs/promises'
import { isDiskFull } from '../../client/admin/log-dirs.ts'
import type { Fault } from '../../common/faults.ts'
import { nodeNames } from '../../common/enumeration.ts'
import type { NodeState } from './cluster-state.ts'
import { queryNodes } from './node-client.ts'

/** Checks whether each node's disk is full, keyed by node id. Falls back to statfs if a node does not respond. */
export async function queryFullDisks(
  nodes: readonly NodeState[],
  timeoutMs: number,
): Promise<ReadonlyMap<number, boolean>> {
  const results = await Promise.all(
    nodes.map(async (node) => {
      const isFull =
        node.port === null
          ? undefined
          : await queryNodes([node], timeoutMs, async (cluster) => isDiskFull(await cluster.anyBroker())).catch(
              () => undefined,
            )
      const free = isFull === undefined ? await statfs(node.dataDir).catch(() => undefined) : undefined
      return [node.id, isFull ?? (free === undefined ? undefined : free.bavail === 0)] as const
    }),
  )
  return new Map(results.flatMap(([id, isFull]) => (isFull === undefined ? [] : [[id, isFull] as const])))
}

/** Whether "samsa chaos" is simulating the full disk, in which case freeing space does not help. */
export function hasDiskFullFault(faults: readonly Fault[] | null | undefined): boolean {
  return faults?.some(({ kind }) => kind === 'diskFull') === true
}

/** Returns the note to print after a deletion while a disk is full, because the user may be trying to free space. */
export function describeSpaceAfterDeletion(ids: readonly number[]): string | undefined {
  return ids.length === 0
    ? undefined
    : `The disk of ${nodeNames(ids)} is full. The deleted data is freed within seconds.`
}

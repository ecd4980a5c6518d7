/** The cases of the matrix test: every way to start one node of three with the wrong data directory. */
import type { NodeId } from '../../../lib/common/ids.ts'

export const wrongDisks = [
  /** A backup that was taken while the node was stopped. */
  'backup',
  /** A copy of the files of the running node. */
  'file-copy',
  /** A snapshot of the running node's block device, restored without a reboot. The files keep their identity. */
  'snapshot',
  'empty',
  /** An empty directory, and the same `--initial-voters` as at the first start. */
  'empty-same-flags',
  /** A backup on a new machine with another address, while the original node exists too. */
  'clone',
] as const

export type WrongDisk = (typeof wrongDisks)[number]

export interface WrongDiskCase {
  /** Such as "backup/node-2/killed/312/flush". */
  readonly name: string
  readonly disk: WrongDisk
  readonly node: NodeId
  /** The state of the other nodes while the disk is replaced. */
  readonly cluster: 'running' | 'stopped' | 'killed'
  /** The order in which the nodes that are down start again. */
  readonly order: readonly NodeId[]
  /** `log.flush.before.ack` */
  readonly flushes: boolean
}

const nodes: readonly NodeId[] = [1, 2, 3]

function permutations(ids: readonly NodeId[]): readonly (readonly NodeId[])[] {
  if (ids.length <= 1) return [ids]
  return ids.flatMap((first) => permutations(ids.filter((id) => id !== first)).map((rest) => [first, ...rest]))
}

/** All cases. The seed of a case is its position, counted from 1. */
export const wrongDiskCases: readonly WrongDiskCase[] = wrongDisks.flatMap((disk) =>
  nodes.flatMap((node) =>
    (['running', 'stopped', 'killed'] as const).flatMap((cluster) =>
      permutations(cluster === 'running' ? [node] : nodes).flatMap((order) =>
        [false, true].map((flushes) => {
          const name = `${disk}/node-${node}/${cluster}/${order.join('')}/${flushes ? 'flush' : 'default'}`
          return { name, disk, node, cluster, order, flushes }
        }),
      ),
    ),
  ),
)

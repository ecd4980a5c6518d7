/** Plans the nodes of a local cluster and their roles. */

/** The id and roles of a node that has not been created yet. */
export interface PlannedNode {
  readonly id: number
  readonly roles: readonly ('broker' | 'controller')[]
  /** Whether it is a voter of the initial quorum. */
  readonly firstVoter: boolean
}

const defaultVoters = 3

/**
 * Plans the nodes of a new cluster, numbered from 1. Without `controllers`, every node has both roles and the first
 * three are voters. With fewer than three nodes only the first is a voter, because two voters tolerate no more failures
 * than one. With `controllers`, that many dedicated controllers are numbered after the brokers.
 */
export function planCluster(nodes: number, controllers: number | undefined): readonly PlannedNode[] {
  if (controllers === undefined)
    return Array.from({ length: nodes }, (_, index) =>
      combined(index + 1, index < (nodes < defaultVoters ? 1 : defaultVoters)),
    )
  return [
    ...Array.from({ length: nodes }, (_, index): PlannedNode => ({
      id: index + 1,
      roles: ['broker'],
      firstVoter: false,
    })),
    ...Array.from({ length: controllers }, (_, index): PlannedNode => ({
      id: nodes + index + 1,
      roles: ['controller'],
      firstVoter: true,
    })),
  ]
}

/** Nodes to add to a cluster whose highest id is `highestId`. They are not voters. */
export function planAdditions(
  highestId: number,
  count: number,
  hasSeparateControllers: boolean,
): readonly PlannedNode[] {
  return Array.from({ length: count }, (_, index): PlannedNode => {
    const id = highestId + index + 1
    return hasSeparateControllers ? { id, roles: ['broker'], firstVoter: false } : combined(id, false)
  })
}

function combined(id: number, firstVoter: boolean): PlannedNode {
  return { id, roles: ['broker', 'controller'], firstVoter }
}

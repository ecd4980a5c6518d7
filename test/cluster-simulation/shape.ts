/** The kinds of clusters that are simulated. */

/** The nodes of a cluster, and its replication factor. */
export interface Shape {
  /** `process.roles` of the nodes 1, 2, and so on. */
  readonly roles: readonly ('broker' | 'controller' | 'both')[]
  readonly replicas: number
}

export const shapes = {
  'three nodes': { roles: ['both', 'both', 'both'], replicas: 3 },
  'one node': { roles: ['both'], replicas: 1 },
  'four nodes': { roles: ['both', 'both', 'both', 'both'], replicas: 3 },
  'five nodes': { roles: ['both', 'both', 'both', 'both', 'both'], replicas: 3 },
  'dedicated controllers': {
    roles: ['broker', 'broker', 'broker', 'controller', 'controller', 'controller'],
    replicas: 3,
  },
} as const satisfies Readonly<Record<string, Shape>>

export type ShapeName = keyof typeof shapes

/** Returns the replication configs of all nodes: acknowledged records survive the loss of one replica, if possible. */
export function replicationConfigs({ replicas }: Shape): Readonly<Record<string, string>> {
  const [all, least] = [String(replicas), String(Math.max(1, replicas - 1))]
  return {
    'default.replication.factor': all,
    'min.insync.replicas': least,
    'offsets.topic.replication.factor': all,
    'transaction.state.log.replication.factor': all,
    'transaction.state.log.min.isr': least,
  }
}

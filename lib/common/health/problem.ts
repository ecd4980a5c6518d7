/** A problem of a cluster, as the health model reports it. */
import type { NodeId } from '../ids.ts'
import type { PartitionProblems } from '../partition-problems.ts'
import type { nodeConditions, ProblemText } from './node-conditions.ts'

/** A problem. */
export interface Problem extends ProblemText {
  readonly kind:
    | keyof typeof nodeConditions
    | keyof PartitionProblems
    | 'noController'
    | 'fenced'
    | 'slowNode'
    | 'badLink'
    | 'injectedFault'
    | 'unobserved'
    | 'mixedBootstrap'
  /** The node, or both ends of the link. It is empty for a problem of the whole cluster. */
  readonly nodes: readonly NodeId[]
  /** Some of the partitions that are offline or below their minimum, with internal topics last. */
  readonly partitions?: readonly { readonly topic: string; readonly partition: number }[]
}

/** Whether some partitions or the metadata reject writes. */
export function isOutage({ kind }: Problem): boolean {
  return kind === 'noController' || kind === 'offline' || kind === 'underMinIsr'
}

/** Whether the problem is a verdict about a slow node or link. */
export function isSlowness({ kind }: Problem): boolean {
  return kind === 'slowNode' || kind === 'badLink'
}

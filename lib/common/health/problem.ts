/** A problem of a cluster, as the health model reports it. */
import type { NodeId } from '../ids.ts'

/** A problem. */
export interface Problem {
  readonly kind:
    | 'noController'
    | 'fork'
    | 'fenced'
    | 'unresponsive'
    | 'diskFull'
    | 'missingFiles'
    | 'slowNode'
    | 'badLink'
    | 'offline'
    | 'underMinIsr'
    | 'underReplicated'
  /** The node, or both ends of the link. It is empty for a problem of the whole cluster. */
  readonly nodes: readonly NodeId[]
  /** A phrase of a few words. */
  readonly summary: string
  /** Full sentences with the subject, the evidence and the cost. */
  readonly message: string
}

/** Whether some partitions or the metadata cannot be written at all. */
export function isOutage({ kind }: Problem): boolean {
  return kind === 'noController' || kind === 'offline'
}

/** Whether the problem is a verdict about a slow node or link. */
export function isSlowness({ kind }: Problem): boolean {
  return kind === 'slowNode' || kind === 'badLink'
}

/** Builds the observations of the health model. */
import { type HealthFacts, type NodeFacts, notAsked } from '../../lib/common/health/facts.ts'

/** Returns the facts of a cluster with an active controller. Its nodes are healthy, except for the given fields. */
export function factsOf(nodes: readonly Partial<NodeFacts>[], others: Partial<HealthFacts> = {}): HealthFacts {
  const healthy = {
    ...notAsked,
    contact: 'responds',
    address: null,
    rack: null,
    process: null,
    fenced: false,
    isFollowing: true,
  }
  return {
    controller: { kind: 'active', voters: [], silences: [] },
    nodes: nodes.map((node, index) => ({ ...healthy, id: index + 1, ...node })),
    partitions: [],
    forks: [],
    ...others,
  }
}

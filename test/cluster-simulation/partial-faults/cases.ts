/** Draws the clusters and the lasting faults of the matrix in docs/adr/0007-partial-failures.md. */
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import type { Seeded } from '../../support/seed.ts'
import type { Plan } from '../plan.ts'

/** `faults` injects one lasting fault. `noise` injects only disturbances to which the cluster must not react. */
export type PartialMode = 'faults' | 'noise'

export const nodeKinds = [
  'kill',
  'hang',
  'power loss',
  'isolation',
  'only sends',
  'only receives',
  'stalled disk',
  'full disk',
  'slow disk',
  'slow CPU',
  'slow links',
] as const
export const linkKinds = ['cut link', 'one-way link', 'slow link', 'lossy link'] as const

export type PartialKind = (typeof nodeKinds | typeof linkKinds)[number]

/** A cluster and its fault. */
export interface PartialCase {
  readonly mode: PartialMode
  readonly nodes: number
  readonly replicas: number
  readonly minIsr: number
  /** The rack of each node, or none. */
  readonly racks: readonly string[]
  readonly kind: PartialKind
  /** Whether the faulty node, or one end of the link, is the active controller. */
  readonly hitsController: boolean
  /** The delay of a slow disk, or of each direction of a slow link. */
  readonly delayMs: Millis
}

const kinds: readonly PartialKind[] = [...nodeKinds, ...linkKinds]

/** The number of cells in the matrix. The seeds up to this number run each cell on the default cluster. */
export const cellCount = 2 * kinds.length

export function drawCase(mode: PartialMode, choice: Seeded): PartialCase {
  const cell = (choice.seed - 1) % cellCount
  const isDefault = choice.seed <= cellCount
  const nodes = isDefault ? 3 : choice.pick([3, 3, 4, 5])
  const replicas = isDefault ? 3 : choice.pick([2, 3, 3, nodes])
  const rackCount = isDefault ? 0 : choice.pick([0, 0, 2, 3])
  return {
    mode,
    nodes,
    replicas,
    minIsr: isDefault ? 2 : choice.pick([1, 2, 2, Math.max(2, replicas - 1)]),
    racks: rackCount === 0 ? [] : Array.from({ length: nodes }, (_, at) => `rack-${at % rackCount}`),
    kind: kinds[cell % kinds.length] as PartialKind,
    hitsController: cell >= kinds.length,
    delayMs: choice.pick([500, 600, 750, 1000, 1500, 2500, 5000]),
  }
}

/** Returns the longest allowed time between two acknowledgements. Slow paths have the higher limit. */
export function limitOf({ kind, hitsController }: PartialCase): Millis {
  const isSlowPath = kind === 'slow link' || kind === 'lossy link' ? hitsController : kind === 'slow links'
  return isSlowPath || (kind === 'slow CPU' && hitsController) ? 5000 : 3000
}

/** Returns the replicas of the partition that a node leads at first. */
export function replicasOf(leader: NodeId, { nodes, replicas }: PartialCase): readonly NodeId[] {
  return Array.from({ length: replicas }, (_, at) => ((leader - 1 + at) % nodes) + 1)
}

/** Returns a plan with the default timeouts and limits. */
export function partialPlan(plan: Plan, { nodes, minIsr }: PartialCase): Plan {
  return {
    ...plan,
    shape: nodes === 3 ? 'three nodes' : nodes === 4 ? 'four nodes' : 'five nodes',
    configs: {
      'chaos.enabled': 'true',
      'min.insync.replicas': String(minIsr),
      'log.flush.before.ack': String(plan.flushes),
      'samsa.tail.cache.bytes': String(plan.tailCacheBytes),
    },
    limits: { store: plan.limits.store },
    socketBytes: 512 << 10,
    faults: [],
    interruptsStarts: false,
    lastingFault: undefined,
  }
}

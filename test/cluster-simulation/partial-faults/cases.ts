/** Draws the clusters and the lasting faults of the matrix in docs/adr/0007-partial-failures.md. */
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import type { Seeded } from '../../support/seed.ts'
import { cachedPages, type Plan } from '../plan.ts'
import { type FaultKind, faultKinds as kinds } from './faults.ts'

/** `faults` injects one lasting fault. `noise` injects only disturbances to which the cluster must not react. */
export type PartialMode = 'faults' | 'noise'

export interface PartialFault {
  readonly kind: FaultKind
  /** Whether the faulty node, or one end of the link, is the active controller. */
  readonly hitsController: boolean
}

/** A cluster and its fault. */
export interface PartialCase extends PartialFault {
  readonly mode: PartialMode
  readonly nodes: number
  readonly replicas: number
  readonly minIsr: number
  /** The rack of each node, or none. */
  readonly racks: readonly string[]
  /** A fault that begins soon after the first one has healed, while its probation still lasts. */
  readonly second: PartialFault | undefined
  /** The delay of a slow disk, or of each direction of a slow link. */
  readonly delayMs: Millis
}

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
    kind: kinds[cell % kinds.length] as FaultKind,
    hitsController: cell >= kinds.length,
    delayMs: choice.pick([500, 600, 750, 1000, 1500, 2500, 5000]),
    second:
      isDefault || choice.below(2) === 0
        ? undefined
        : { kind: choice.pick(kinds), hitsController: choice.below(2) === 0 },
  }
}

/** Returns the longest allowed time between two acknowledgements. Slow paths have the higher limit. */
export function limitOf({ kind: { isSlowPath }, hitsController }: PartialFault): Millis {
  return isSlowPath === 'always' || (isSlowPath !== undefined && hitsController) ? 5000 : 3000
}

export const javaTimeoutMs: Millis = 30_000

/** Returns the clients' request timeout, which is Java's default unless a node stops responding to them. */
export function requestTimeoutOf({ mode, kind, second }: PartialCase): Millis {
  return mode === 'faults' && (kind.isSilent ?? second?.kind.isSilent) ? 2500 : javaTimeoutMs
}

/** Returns the replicas of the partition that a node leads at first. */
export function replicasOf(leader: NodeId, { nodes, replicas }: PartialCase): readonly NodeId[] {
  return Array.from({ length: replicas }, (_, at) => ((leader - 1 + at) % nodes) + 1)
}

/** Returns a plan with the default timeouts and limits. */
export function partialPlan(plan: Plan, { nodes, minIsr, kind, second }: PartialCase): Plan {
  return {
    ...plan,
    shape: nodes === 3 ? 'three nodes' : nodes === 4 ? 'four nodes' : 'five nodes',
    configs: {
      'chaos.enabled': 'true',
      'samsa.blocking.writes.enable': String(!kind.delaysWrites && !second?.kind.delaysWrites),
      'group.initial.rebalance.delay.ms': '0',
      'min.insync.replicas': String(minIsr),
      'log.flush.before.ack': String(plan.flushes),
      'samsa.tail.cache.bytes': String(plan.tailCacheBytes),
    },
    // With the small sizes of other histories, the drain would throttle this workload.
    limits: { store: { limits: { cachedPages } } },
    socketBytes: 512 << 10,
    faults: [],
    interruptsStarts: false,
    lastingFault: undefined,
  }
}

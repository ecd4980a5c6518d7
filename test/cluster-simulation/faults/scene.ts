/** The parts of a simulation that faults act on. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { SimulatedCluster, SimulatedNode, Trace } from '../cluster.ts'
import type { Internals } from '../invariants/internals.ts'
import type { Operator } from '../operator.ts'
import type { PlannedFault } from '../planned-fault.ts'
import type { Steps } from '../steps.ts'
import type { Machine } from '../world/process.ts'
import type { World } from '../world/world.ts'

export interface Scene {
  readonly world: World
  readonly cluster: SimulatedCluster
  readonly operator: Operator
  readonly internals: Internals
  readonly steps: Steps
  /** The machine that runs all clients except the operator. */
  readonly clients: Machine
  /** The replication factor of all topics. */
  readonly replicas: number
  /** Whether acknowledged records survive if this node loses its unflushed data. */
  readonly mayLosePower: (node: SimulatedNode) => boolean
  readonly trace: Trace
  readonly later: (delayMs: Millis, run: () => void) => void
}

/** Injects a fault into a node, and returns a function that ends the fault. */
export type Injector = (node: SimulatedNode, fault: PlannedFault, scene: Scene) => () => void

/** Maximum time that a fault waits for a disk write. */
export const longestWaitMs: Millis = 1000

export const othersOf = (node: SimulatedNode, { cluster }: Scene): readonly SimulatedNode[] =>
  cluster.nodes.filter((other) => other !== node)

/** Returns a function that ends several faults at once. */
export const endAll = (ends: readonly (() => void)[]) => (): void => {
  for (const end of ends) end()
}

/** Begins and ends the faults of a simulated cluster. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { SimulatedNode } from '../cluster.ts'
import { describeFault, type FaultKind, type PlannedFault } from '../planned-fault.ts'
import { corruptReplicas } from '../corruption/fault.ts'
import { diskFaults } from './disks.ts'
import { linkFaults } from './links.ts'
import { operatorFaults } from './operations.ts'
import { interruptStart, processFaults } from './processes.ts'
import { type Injector, longestWaitMs, type Scene } from './scene.ts'

const injectors: Readonly<Record<FaultKind, Injector>> = {
  ...processFaults,
  ...linkFaults,
  ...diskFaults,
  'corrupt-replicas': corruptReplicas,
  ...operatorFaults,
}

/** Injects a fault immediately, and returns a function that ends it. */
export function inject(fault: PlannedFault, scene: Scene): () => void {
  scene.trace('FAULT', describeFault(fault))
  const end = injectors[fault.kind](scene.cluster.nodes[fault.node] as SimulatedNode, fault, scene)
  return () => {
    scene.trace('FAULT', `${describeFault(fault)} ends`)
    end()
  }
}

/** Schedules the start and the end of each fault. */
export function schedule(faults: readonly PlannedFault[], scene: Scene): void {
  const { cluster, later } = scene
  for (const fault of faults) {
    const { atMs, holdMs, node, afterWriteMs } = fault
    let hasBegun = false
    const once = (): void => {
      if (!hasBegun) later(holdMs, inject(fault, scene))
      hasBegun = true
    }
    if (afterWriteMs !== undefined)
      later(atMs, () => cluster.nodes[node]?.machine.disk.onWrite(() => later(afterWriteMs, once)))
    later(afterWriteMs === undefined ? atMs : atMs + longestWaitMs, once)
  }
}

/** Crashes half of the node startups before `endMs`, including the first ones, which format the data directories. */
export function interruptStarts(scene: Scene, endMs: Millis): void {
  const { cluster, world } = scene
  cluster.onStart = (node) => {
    if (world.events.now < endMs && world.random.below(2) === 0) interruptStart(node, scene)
  }
}

/** Operator actions that disrupt a cluster, both routine operations and mistakes. */
import type { SimulatedNode } from '../cluster.ts'
import type { PlannedFault } from '../planned-fault.ts'
import type { Disk } from '../world/disk.ts'
import { type Injector, othersOf, type Scene } from './scene.ts'

/** Moves all replicas off a node. Returns a function that moves them back. */
function drain(node: SimulatedNode, { cluster, operator, replicas }: Scene): () => void {
  const others = cluster.brokers.map(({ id }) => id).filter((id) => id !== node.id)
  operator.moveReplicas(others.slice(-replicas))
  return () => operator.moveReplicas([...(node.isBroker ? [node.id] : []), ...others].slice(0, replicas))
}

/**
 * Starts a node from an older copy of its disk, or from an empty one. In half of the cases the whole cluster restarts
 * with it, in a random order.
 */
function startFrom(copy: Disk | undefined, node: SimulatedNode, { size }: PlannedFault, scene: Scene): void {
  const { cluster, world, later } = scene
  // Do not restore a corrupt copy, because that would undo the repair that the disk corruption fault has scheduled.
  if (copy?.isDamaged === true) return cluster.start(node)
  cluster.replaceDisk(node, copy)
  for (const restarted of size < 0.5 || copy?.isSnapshot === true ? [node] : cluster.nodes) {
    cluster.kill(restarted)
    later(world.random.below(6000), () => cluster.start(restarted))
  }
}

export const operatorFaults = {
  reassignment: (node, _, scene) => drain(node, scene),
  // The node is down while its replicas are moved away and back, so the other replicas compact without waiting for it.
  'returning-replica'(node, { size }, scene) {
    scene.cluster.kill(node)
    const moveBack = drain(node, scene)
    return () => {
      moveBack()
      scene.later(size * 6000, () => scene.cluster.start(node))
    }
  },
  'new-leaders'(node, _, { operator }) {
    operator.chooseLeaders(node.id)
    return () => undefined
  },
  'rolling-restart'(_, { holdMs }, { operator }) {
    operator.restartAll(holdMs)
    return () => undefined
  },
  'replaced-disk'(node, _, { cluster }) {
    cluster.replaceDisk(node)
    node.hasInitialVoters = false
    return () => cluster.start(node)
  },
  // The node's command line still has `--initial-voters`, so the empty directory gets the id of the old one.
  'wiped-disk'(node, fault, scene) {
    scene.cluster.kill(node)
    return () => {
      // Two empty voters are a majority, which starts a new history. docs/operate/recovery.md describes that limit.
      const isOnlyEmpty = othersOf(node, scene).every((other) => !other.isController || other.hasBeenReady)
      return isOnlyEmpty ? startFrom(undefined, node, fault, scene) : scene.cluster.start(node)
    }
  },
  'restored-backup'(node, fault, scene) {
    let copy: Disk | undefined
    scene.cluster.stop(node, () => {
      copy = node.machine.disk.copy('files')
      scene.internals.forgetWitnesses(node)
      scene.cluster.start(node)
    })
    return () => {
      // Only a voter that knows of a later run can detect the backup. If another voter does not, it can form a majority
      // with the restored one and lose metadata changes, which is a limit that docs/operate/recovery.md describes.
      const isKnown = othersOf(node, scene).every(
        (other) => !other.isController || scene.internals.isWitness(other, node),
      )
      if (copy !== undefined && isKnown) startFrom(copy, node, fault, scene)
    }
  },
  'restored-file-copy'(node, fault, scene) {
    const copy = node.machine.disk.copy('files')
    return () => startFrom(copy, node, fault, scene)
  },
  'restored-snapshot'(node, fault, scene) {
    const copy = node.machine.disk.copy('blocks')
    return () => startFrom(copy, node, fault, scene)
  },
} satisfies Record<string, Injector>

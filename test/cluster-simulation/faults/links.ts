/** Network faults. Each ends independently, so that overlapping faults last as long as planned. */
import type { SimulatedNode } from '../cluster.ts'
import type { PlannedFault } from '../planned-fault.ts'
import { endAll, type Injector, othersOf, type Scene } from './scene.ts'

/** Cuts the links between a node and some others in both directions. Returns a function that heals them. */
export function cutOff(
  node: SimulatedNode,
  others: readonly SimulatedNode[],
  { world: { network } }: Scene,
): () => void {
  return endAll(
    others.flatMap(({ machine }) => [network.cut(machine, node.machine), network.cut(node.machine, machine)]),
  )
}

/** Rejects the connections that a node opens to others, those that it accepts from them, or both. */
function reject(
  node: SimulatedNode,
  others: readonly SimulatedNode[],
  { world: { network, random } }: Scene,
): () => void {
  const direction = random.pick(['in', 'out', 'both', 'both'])
  return endAll(
    others.flatMap(({ machine }) => [
      ...(direction === 'out' ? [] : [network.reject(machine, node.machine)]),
      ...(direction === 'in' ? [] : [network.reject(node.machine, machine)]),
    ]),
  )
}

/** Picks the other end of a link. Both ends still reach the other nodes, but either may be the active controller. */
function otherEnd(node: SimulatedNode, { size, holdMs }: PlannedFault, scene: Scene): SimulatedNode {
  const others = othersOf(node, scene)
  const other = others[Math.floor(size * others.length)] as SimulatedNode
  for (const end of [node, other]) end.cutLinkUntil = Math.max(end.cutLinkUntil, scene.world.events.now + holdMs)
  return other
}

export const linkFaults = {
  isolate: (node, _, scene) => cutOff(node, othersOf(node, scene), scene),
  'one-way'(node, { size }, scene) {
    const { network } = scene.world
    return endAll(
      othersOf(node, scene).map(({ machine }) =>
        size < 0.5 ? network.cut(machine, node.machine) : network.cut(node.machine, machine),
      ),
    )
  },
  'cut-link': (node, fault, scene) => cutOff(node, [otherEnd(node, fault, scene)], scene),
  'rejecting-link': (node, fault, scene) => reject(node, [otherEnd(node, fault, scene)], scene),
  'rejecting-firewall': (node, _, scene) => reject(node, othersOf(node, scene), scene),
  'refusing-port': (node, _, scene) =>
    endAll(othersOf(node, scene).map(({ machine }) => scene.world.network.reject(machine, node.machine))),
  'proxy-restart': (_, __, { world, cluster }) => world.network.stopProxy(cluster.nodes.map(({ machine }) => machine)),
  'slow-network'(node, { size }, scene) {
    const { network } = scene.world
    return endAll(
      othersOf(node, scene).flatMap(({ machine }) => [
        network.slow(machine, node.machine, size * 300),
        network.slow(node.machine, machine, size * 300),
      ]),
    )
  },
  // Requests are held up on connections that their clients have abandoned, and arrive after the retries.
  'clients-cut': (node, { size }, { world: { network }, clients }) =>
    endAll([
      ...(size < 0.7 ? [network.cut(clients, node.machine)] : []),
      ...(size > 0.3 ? [network.cut(node.machine, clients)] : []),
    ]),
  'slow-clients': (_, { size }, { world, cluster, clients }) =>
    endAll(cluster.nodes.map(({ machine }) => world.network.slow(clients, machine, size * 200))),
} satisfies Record<string, Injector>

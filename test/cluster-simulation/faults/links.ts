/** Network faults. Each ends independently, so that overlapping faults last as long as planned. */
import type { SimulatedNode } from '../cluster.ts'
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
  // Both nodes can still reach the rest of the cluster, but either of them may be the active controller.
  'cut-link'(node, { size, holdMs }, scene) {
    const others = othersOf(node, scene)
    const other = others[Math.floor(size * others.length)] as SimulatedNode
    for (const end of [node, other]) end.cutLinkUntil = Math.max(end.cutLinkUntil, scene.world.events.now + holdMs)
    return cutOff(node, [other], scene)
  },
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

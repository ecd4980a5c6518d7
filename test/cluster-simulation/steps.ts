/** The protocol steps of a history: the marks in Samsa's source, and the messages that lost-messages.ts reports. */
import type { NodeId } from '../../lib/common/ids.ts'
import type { SimulatedCluster, SimulatedNode } from './cluster.ts'
import { currentWorld } from './world/world.ts'

/** One occurrence of a step. */
export interface Step {
  readonly name: string
  readonly node: SimulatedNode
  /** The other nodes that the step concerns. */
  readonly peers: readonly NodeId[]
}

/** Called synchronously at every step. Returns true if it waits for no further step. */
type Watcher = (step: Step) => boolean

/** Counts the steps of all nodes, and reports them to the faults that wait for one. */
export class Steps {
  readonly counts = new Map<string, number>()
  readonly #cluster: SimulatedCluster
  readonly #watchers = new Set<Watcher>()

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  /** Reports a step of the current process. Commands and clones run the same code, but are not nodes of the cluster. */
  reach(name: string, peers: readonly NodeId[]): void {
    const { current } = currentWorld().events
    const node = this.#cluster.nodes.find(({ process }) => process === current)
    if (node === undefined) return
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1)
    for (const watcher of [...this.#watchers]) if (watcher({ name, node, peers })) this.#watchers.delete(watcher)
  }

  watch(watcher: Watcher): void {
    this.#watchers.add(watcher)
  }

  /** Calls `call` the next time that the node reaches this step. */
  onNext(node: SimulatedNode, name: string, call: () => void): void {
    this.watch((step) => step.node === node && step.name === name && (call(), true))
  }
}

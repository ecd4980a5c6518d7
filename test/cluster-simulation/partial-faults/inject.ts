/** Injects the lasting fault of a case. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { SimulatedNode } from '../cluster.ts'
import { endAll, othersOf, type Scene } from '../faults/scene.ts'
import type { PartialCase } from './cases.ts'

/** Returns the delay that TCP's retransmissions add to a packet, if a share of all packets is lost. */
export function retransmissionMs(loss: number, roundTripMs: Millis, { world }: Scene): Millis {
  let delayMs = 0
  for (let timeoutMs = 200 + roundTripMs; world.random.below(1000) < loss * 1000; timeoutMs *= 2) delayMs += timeoutMs
  return delayMs
}

/** Injects the fault into `node`, or into its link to `peer`. Returns a function that ends the fault. */
export function inject(
  { kind, delayMs }: PartialCase,
  node: SimulatedNode,
  peer: SimulatedNode,
  scene: Scene,
): () => void {
  const { cluster, world } = scene
  const { network } = world
  const { machine } = node
  const ends = (kind.endsWith('link') ? [peer] : othersOf(node, scene)).map((other) => other.machine)
  const outgoing = ends.map((end) => [machine, end] as const)
  const incoming = ends.map((end) => [end, machine] as const)
  const cut = (links: typeof outgoing) => endAll(links.map((link) => network.cut(...link)))
  const delayBy = (extraMs: () => Millis) =>
    endAll([...outgoing, ...incoming].map((link) => network.degrade(...link, extraMs)))
  switch (kind) {
    case 'kill':
    case 'power loss':
      if (kind === 'kill') cluster.kill(node)
      else cluster.losePower(node, 0)
      return () => cluster.start(node)
    case 'hang':
      node.process?.pause()
      return () => node.process?.resume(world.events.now)
    case 'isolation':
    case 'cut link':
      return cut([...outgoing, ...incoming])
    case 'only sends':
      return cut(incoming)
    case 'only receives':
      return cut(outgoing)
    case 'one-way link':
      return cut(world.random.pick([incoming, outgoing]))
    case 'slow links':
    case 'slow link':
      return delayBy(() => delayMs)
    case 'lossy link':
      return delayBy(() => Math.min(6200, retransmissionMs(0.3, 0, scene)))
    case 'stalled disk':
      return endAll([machine.disk.stall(), slowWrites(node, 1)])
    case 'full disk':
      machine.disk.isFull = true
      return () => void (machine.disk.isFull = false)
    case 'slow disk':
      return slowWrites(node, delayMs)
    case 'slow CPU':
      return starve(node, scene)
  }
}

/** Lets a process run for 100 ms of every 700. */
function starve({ process }: SimulatedNode, { later, world }: Scene): () => void {
  let isOver = false
  const cycle = (): void => {
    if (isOver) return
    process?.pause()
    later(600, () => process?.resume(world.events.now))
    later(700, cycle)
  }
  cycle()
  return () => void (isOver = true)
}

/** Uses the node's own fault, because a simulated disk cannot delay a synchronous write. */
function slowWrites({ running, process }: SimulatedNode, delayMs: Millis): () => void {
  if (process !== undefined) process.hasWaitedForDisk = true
  running?.faults?.inject([{ kind: 'diskSlow', delayMs }])
  return () => running?.faults?.inject([{ kind: 'diskSlow', delayMs: 0 }])
}

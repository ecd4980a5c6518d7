/** The table of lasting faults. Each one runs against all operations, on the active controller and elsewhere. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { SimulatedNode } from '../cluster.ts'
import { endAll, othersOf, type Scene } from '../faults/scene.ts'
import type { Machine } from '../world/process.ts'

/** Returns the delay that TCP's retransmissions add to a packet, if a share of all packets is lost. */
export function retransmissionMs(loss: number, roundTripMs: Millis, { world }: Scene): Millis {
  let delayMs = 0
  for (let timeoutMs = 200 + roundTripMs; world.random.below(1000) < loss * 1000; timeoutMs *= 2) delayMs += timeoutMs
  return delayMs
}

type Direction = readonly [from: Machine, to: Machine]

/** The place of a fault. */
interface Site extends Scene {
  readonly node: SimulatedNode
  readonly outgoing: readonly Direction[]
  readonly incoming: readonly Direction[]
  readonly delayMs: Millis
}

export interface FaultKind {
  readonly name: string
  readonly isOfLink?: true
  /** When the repair itself must pass through the fault, which allows five seconds instead of three. */
  readonly isSlowPath?: 'always' | 'on the controller'
  /** Whether the node stops responding to clients, so that only their own timeouts move them. */
  readonly isSilent?: true
  /** Whether the node may lose all its connections to other nodes, as the last survivor of a cluster does. */
  readonly isolates?: true
  /** Whether the limits hold only without blocking writes. */
  readonly delaysWrites?: true
  /** Returns a function that ends the fault. */
  readonly begin: (site: Site) => () => void
}

const cut = ({ world }: Site, links: readonly Direction[]) => endAll(links.map((link) => world.network.cut(...link)))
const cutBoth = (site: Site) => cut(site, [...site.outgoing, ...site.incoming])
const delayBy = ({ world, outgoing, incoming }: Site, extraMs: () => Millis) =>
  endAll([...outgoing, ...incoming].map((link) => world.network.degrade(...link, extraMs)))
const slowDown = (site: Site) => delayBy(site, () => site.delayMs)

export const faultKinds: readonly FaultKind[] = [
  { name: 'kill', begin: ({ cluster, node }) => (cluster.kill(node), () => cluster.start(node)) },
  {
    name: 'hang',
    isSilent: true,
    begin: ({ node: { process }, world }) => (process?.pause(), () => process?.resume(world.events.now)),
  },
  {
    name: 'power loss',
    isSilent: true,
    begin: ({ cluster, node }) => (cluster.losePower(node, 0), () => cluster.start(node)),
  },
  { name: 'isolation', isolates: true, begin: cutBoth },
  { name: 'only sends', isolates: true, begin: (site) => cut(site, site.incoming) },
  { name: 'only receives', isolates: true, begin: (site) => cut(site, site.outgoing) },
  { name: 'stalled disk', delaysWrites: true, begin: freezeDisk },
  {
    name: 'full disk',
    begin: ({ node: { machine } }) => ((machine.disk.isFull = true), () => void (machine.disk.isFull = false)),
  },
  { name: 'slow disk', delaysWrites: true, begin: ({ node, delayMs }) => slowWrites(node, delayMs) },
  { name: 'slow CPU', isSlowPath: 'on the controller', begin: (site) => starve(site.node, site) },
  { name: 'slow links', isSlowPath: 'always', isolates: true, begin: slowDown },
  {
    name: 'lost large packets',
    isSlowPath: 'on the controller',
    begin: ({ world, outgoing }) => endAll(outgoing.map((link) => world.network.limitPackets(...link, 1400))),
  },
  { name: 'cut link', isOfLink: true, begin: cutBoth },
  {
    name: 'one-way link',
    isOfLink: true,
    begin: (site) => cut(site, site.world.random.pick([site.incoming, site.outgoing])),
  },
  { name: 'slow link', isOfLink: true, isSlowPath: 'on the controller', begin: slowDown },
  {
    name: 'lossy link',
    isOfLink: true,
    isSlowPath: 'on the controller',
    begin: (site) => delayBy(site, () => Math.min(6200, retransmissionMs(0.3, 0, site))),
  },
]

/** Injects a fault into `node`, or into its link to `peer`. Returns a function that ends the fault. */
export function inject(kind: FaultKind, delayMs: Millis, node: SimulatedNode, peer: SimulatedNode, scene: Scene) {
  const ends = (kind.isOfLink ? [peer] : othersOf(node, scene)).map((other) => other.machine)
  const outgoing = ends.map((end) => [node.machine, end] as const)
  const incoming = ends.map((end) => [end, node.machine] as const)
  return kind.begin({ ...scene, node, outgoing, incoming, delayMs })
}

/** Stalls all disk calls. A synchronous write stops the whole process, as it does on a frozen file system. */
function freezeDisk({ node: { machine, process }, world }: Site): () => void {
  const end = machine.disk.stall()
  // Calls in the thread pool take no space while the disk is stalled, so any such call has blocked the event loop.
  machine.disk.onStalledWrite = () => process?.pause()
  return () => {
    machine.disk.onStalledWrite = undefined
    end()
    process?.resume(world.events.now)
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

/** Uses the node's own fault, as `samsa chaos disk-slow` does. */
function slowWrites({ running, process }: SimulatedNode, delayMs: Millis): () => void {
  if (process !== undefined) process.hasWaitedForDisk = true
  running?.faults?.inject([{ kind: 'diskSlow', delayMs }])
  return () => running?.faults?.inject([{ kind: 'diskSlow', delayMs: 0 }])
}

/** How the faults of simulated clusters begin and end. */
import type { Millis } from '../../lib/common/ids.ts'
import type { SimulatedCluster, SimulatedNode, Trace } from './cluster.ts'
import type { Operator } from './operator.ts'
import { describeFault, type FaultKind, type PlannedFault } from './planned-fault.ts'
import type { Disk } from './world/disk.ts'
import type { Network } from './world/network.ts'
import type { Machine } from './world/process.ts'
import type { World } from './world/world.ts'

/** How long a fault waits for a write. */
const longestWaitMs: Millis = 1000

/** What faults happen to. */
export interface Scene {
  readonly world: World
  readonly cluster: SimulatedCluster
  readonly operator: Operator
  /** The machine of all clients but the operator. */
  readonly clients: Machine
  /** Whether acknowledged records are on disks, so that all machines may lose power. */
  readonly flushes: boolean
  readonly trace: Trace
  readonly later: (delayMs: Millis, run: () => void) => void
}

/** Lets each fault begin and end at its time. */
export function schedule(faults: readonly PlannedFault[], scene: Scene): void {
  const { cluster, trace, later } = scene
  const inject = (fault: PlannedFault): void => {
    trace('FAULT', describeFault(fault))
    const end = begin(fault, scene)
    later(fault.holdMs, () => {
      trace('FAULT', `${describeFault(fault)} ends`)
      end()
    })
  }
  for (const fault of faults) {
    const { atMs, node, afterWriteMs } = fault
    let hasBegun = false
    const once = (): void => {
      if (!hasBegun) inject(fault)
      hasBegun = true
    }
    if (afterWriteMs !== undefined)
      later(atMs, () => cluster.nodes[node]?.machine.disk.onWrite(() => later(afterWriteMs, once)))
    later(afterWriteMs === undefined ? atMs : atMs + longestWaitMs, once)
  }
}

/** Lets the fault happen. Answers with what ends it. */
function begin(fault: PlannedFault, scene: Scene): () => void {
  const { kind, size } = fault
  const { world, cluster, operator } = scene
  const node = cluster.nodes[fault.node] as SimulatedNode
  const others = cluster.nodes.filter((each) => each !== node)
  const { network } = world
  const { disk } = node.machine
  // Often nothing of what was not flushed is left, on any machine.
  const survivingShare = Math.max(0, 2 * size - 1)
  // What to do with a damaged store (docs/durability.md).
  const repair = (): void => {
    cluster.replaceDisk(node)
    cluster.start(node)
  }
  switch (kind) {
    case 'kill':
      cluster.kill(node)
      return () => cluster.start(node)
    case 'power':
      cluster.losePower(node, survivingShare)
      return () => cluster.start(node)
    case 'kill-all':
      for (const each of cluster.nodes) cluster.kill(each)
      return () => cluster.startAll()
    case 'power-all':
      for (const each of cluster.nodes) cluster.losePower(each, survivingShare)
      return () => cluster.startAll()
    case 'busy-crash':
      return busyCrash(node, size, scene)
    case 'last-words':
      cutOff(network, node, others)
      // Whatever only this node has told its clients is known to nobody else.
      return () => {
        cluster.kill(node)
        network.heal()
        scene.later(500 + size * 6000, () => cluster.start(node))
      }
    case 'left-behind':
      cutOff(network, node, others)
      // The others have records that this node does not know, and it leads while they are away.
      return () => {
        for (const each of others) cluster.kill(each)
        network.heal()
        others.forEach((each, at) => scene.later(200 + (at + size) * 2000, () => cluster.start(each)))
      }
    case 'replaced-disk':
      cluster.replaceDisk(node)
      return () => cluster.start(node)
    case 'damaged-disk':
      cluster.stop(node, (how) => {
        // What a killed process has just written looks like a write that was cut off.
        if (how === 'stopped') scene.trace(`node ${node.id}`, damage(disk, world))
        cluster.start(node)
      })
      return repair
    case 'rotting-disk': {
      const sizes = journalsOf(disk).map((name) => [name, disk.files.sizeOf(name) ?? 0] as const)
      // Only before newer entries: damage at the very end looks like a write that was cut off.
      scene.later(1500, () => {
        for (const [name, bytes] of sizes.filter(([each, before]) => (disk.files.sizeOf(each) ?? 0) > before))
          for (let flips = 0; flips < 1 + size * 8; flips++)
            scene.trace(`node ${node.id}`, flipBit(disk, name, world.random.below(bytes), world.random.below(8)))
      })
      return repair
    }
    case 'new-leaders':
      operator.chooseLeaders(node.id)
      return () => undefined
    case 'reassignment':
      operator.moveReplicas(others.map(({ id }) => id))
      return () => operator.moveReplicas(cluster.nodes.map(({ id }) => id))
    case 'rolling-restart':
      operator.restartAll(fault.holdMs)
      return () => undefined
    case 'pause': {
      const paused = node.process
      paused?.pause()
      return () => paused?.resume(world.events.now)
    }
    case 'isolate':
    case 'one-way':
    case 'cut-link':
    case 'slow-network':
    case 'clients-cut':
    case 'slow-clients':
      linkFaults[kind](fault, node, others, scene)
      return () => network.heal()
    case 'slow-disk':
      return slowDisk(node.machine, 50 + size * 1000)
    case 'full-disk':
      disk.isFull = true
      return () => void (disk.isFull = false)
    case 'failing-disk':
      disk.files.isFailing = true
      return () => void (disk.files.isFailing = false)
    case 'clock-jump': {
      const jumped = node.process
      if (jumped !== undefined) jumped.wallClockMs += (size - 0.5) * 1_200_000
      return () => void (jumped !== undefined && (jumped.wallClockMs = 0))
    }
    case 'clock-rate': {
      const changed = node.process
      changed?.setClockRate(0.8 + size * 0.4, world.events.now)
      return () => changed?.setClockRate(1, world.events.now)
    }
  }
}

/** Slows all disks down. Answers with what then lets all nodes fail during a write. */
function busyCrash(node: SimulatedNode, size: number, scene: Scene): () => void {
  const { cluster } = scene
  const ends = cluster.nodes.map(({ machine }) => slowDisk(machine, 500 + size * 2000))
  let hasCrashed = false
  const crash = (): void => {
    if (hasCrashed) return
    hasCrashed = true
    for (const each of cluster.nodes) {
      // The other machines keep what was not flushed.
      if (scene.flushes || each.id === 1) cluster.losePower(each, 0)
      else cluster.kill(each)
    }
    for (const end of ends) end()
    scene.later(500 + size * 2000, () => cluster.startAll())
  }
  // After a write has begun, but before it can be on any disk.
  return () => {
    node.machine.disk.onWrite(() => scene.later(40 + size * 100, crash))
    scene.later(longestWaitMs, crash)
  }
}

type LinkFault = (fault: PlannedFault, node: SimulatedNode, others: readonly SimulatedNode[], scene: Scene) => void

const linkFaults = {
  isolate: (_, node, others, { world }) => cutOff(world.network, node, others),
  'one-way'({ size }, node, others, { world: { network } }) {
    for (const { machine } of others) {
      if (size < 0.5) network.cut(machine, node.machine)
      else network.cut(node.machine, machine)
    }
  },
  // Both still reach the third node, but either may be the active controller.
  'cut-link'({ size, holdMs }, node, others, { world }) {
    const other = others[Math.floor(size * others.length)] as SimulatedNode
    cutOff(world.network, node, [other])
    for (const each of [node, other]) each.cutLinkUntil = Math.max(each.cutLinkUntil, world.events.now + holdMs)
  },
  'slow-network'({ size }, node, others, { world: { network } }) {
    for (const { machine } of others) {
      network.slow(machine, node.machine, size * 300)
      network.slow(node.machine, machine, size * 300)
    }
  },
  // Requests wait on connections that their clients have given up, and arrive after the repetitions.
  'clients-cut'({ size }, node, _, { world: { network }, clients }) {
    if (size < 0.7) network.cut(clients, node.machine)
    if (size > 0.3) network.cut(node.machine, clients)
  },
  'slow-clients'({ size }, _, __, { world, cluster, clients }) {
    for (const { machine } of cluster.nodes) world.network.slow(clients, machine, size * 200)
  },
} satisfies Partial<Record<FaultKind, LinkFault>>

function cutOff(network: Network, node: SimulatedNode, others: readonly SimulatedNode[]): void {
  for (const { machine } of others) {
    network.cut(machine, node.machine)
    network.cut(node.machine, machine)
  }
}

/** Answers with what ends it. The disk may be another one by then. */
function slowDisk(machine: Machine, delayMs: Millis): () => void {
  const usual = machine.disk.delayMs
  machine.disk.delayMs = delayMs
  return () => void (machine.disk.delayMs = Math.min(usual, machine.disk.delayMs))
}

const journalsOf = ({ files }: Disk): readonly string[] =>
  files.names.filter((name) => name.endsWith('.journal') && (files.sizeOf(name) ?? 0) > 0)

/** Flips a bit of a file with records, or cuts its end off. Answers with what was done. */
function damage(disk: Disk, { random }: World): string {
  const journals = journalsOf(disk)
  if (journals.length === 0) return 'has no records to damage'
  const name = random.pick(journals)
  const at = random.below(disk.files.sizeOf(name) ?? 0)
  if (random.below(3) > 0) return flipBit(disk, name, at, random.below(8))
  disk.files.open(name).truncate(at)
  return `${name} is cut off at byte ${at}`
}

function flipBit({ files }: Disk, name: string, at: number, bit: number): string {
  const file = files.open(name)
  const byte = Buffer.alloc(1)
  file.readSync(byte, at)
  byte.writeUInt8(byte.readUInt8() ^ (1 << bit))
  void file.write([byte], at, true)
  return `bit ${bit} of byte ${at} of ${name} is flipped`
}

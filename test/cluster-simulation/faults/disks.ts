/** Disk faults: slow, stalled, full, failing and corrupt disks. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Disk } from '../world/disk.ts'
import type { Machine } from '../world/process.ts'
import type { World } from '../world/world.ts'
import type { Injector, Scene } from './scene.ts'

/** Interval at which the kernel writes back and evicts the pages of a failing disk. */
const writeBackMs: Millis = 400

/** Slows down a disk. Returns a function that ends the fault, even if the disk has been replaced by then. */
export function slowDisk(machine: Machine, delayMs: Millis): () => void {
  const usual = machine.disk.delayMs
  machine.disk.delayMs = delayMs
  return () => void (machine.disk.delayMs = Math.min(usual, machine.disk.delayMs))
}

/** Starts the node with an empty disk, as docs/operate/troubleshooting.md recommends for a corrupt store. */
export function repair(node: SimulatedNode, { cluster }: Scene): void {
  cluster.replaceDisk(node)
  node.hasInitialVoters = false
  cluster.start(node)
}

export const diskFaults = {
  'slow-disk': ({ machine }, { size }) => slowDisk(machine, 50 + size * 1000),
  'stalled-disk': ({ machine }) => machine.disk.stall(),
  'full-disk'({ machine: { disk } }) {
    disk.isFull = true
    return () => void (disk.isFull = false)
  },
  // The disk has space again before the controller notices, so retries reach the replica that rolled back their batch.
  'briefly-full-disk'({ machine: { disk } }) {
    disk.isFullOnce = true
    return () => void (disk.isFullOnce = false)
  },
  'failing-disk'({ machine: { disk } }, { size }, { later }) {
    let isOver = false
    const writeBack = (): void => {
      if (isOver) return
      disk.files.writeSome()
      disk.evict(size)
      later(writeBackMs, writeBack)
    }
    disk.files.isFailing = true
    // Half of these faults evict the unwritten pages. The other half leave them in the page cache.
    if (size > 0.5) later(writeBackMs, writeBack)
    return () => {
      isOver = true
      disk.files.isFailing = false
    }
  },
  'damaged-disk'(node, { holdMs }, scene) {
    const { disk } = node.machine
    scene.cluster.stop(node, (how) => {
      // Corrupt the disk only after a graceful shutdown. After a kill, corrupt recent data looks like a torn write.
      if (how === 'stopped') scene.trace(`node ${node.id}`, damage(disk, scene.world))
      scene.cluster.start(node)
    })
    return () => (holdMs === Infinity ? undefined : repair(node, scene))
  },
  'rotting-disk'(node, { size, holdMs }, scene) {
    const { disk } = node.machine
    const { random } = scene.world
    const sizes = recordFilesOf(disk).map((name) => [name, disk.files.sizeOf(name) ?? 0] as const)
    // Corrupt only data that newer entries follow, because corruption at the very end looks like a torn write.
    scene.later(1500, () => {
      for (const [name, bytes] of sizes.filter(([path, before]) => (disk.files.sizeOf(path) ?? 0) > before))
        for (let flips = 0; flips < 1 + size * 8; flips++)
          scene.trace(`node ${node.id}`, flipBit(disk, name, random.below(bytes), random.below(8)))
    })
    return () => (holdMs === Infinity ? undefined : repair(node, scene))
  },
} satisfies Record<string, Injector>

const recordFilesOf = ({ files }: Disk): readonly string[] =>
  files.names.filter((name) => /\.(journal|log)$/.test(name) && (files.sizeOf(name) ?? 0) > 0)

/** Flips a bit in a journal or segment file, or truncates or deletes the file. Returns a description for the trace. */
function damage(disk: Disk, { random }: World): string {
  const names = recordFilesOf(disk)
  if (names.length === 0) return 'has no records to damage'
  const name = random.pick(names)
  const at = random.below(disk.files.sizeOf(name) ?? 0)
  if (random.below(3) > 0) return flipBit(disk, name, at, random.below(8))
  disk.isDamaged = true
  if (name.endsWith('.log') && random.below(2) === 0) {
    disk.files.link(name, undefined)
    return `${name} is deleted`
  }
  disk.files.open(name).truncate(at)
  return `${name} is cut off at byte ${at}`
}

function flipBit(disk: Disk, name: string, at: number, bit: number): string {
  disk.isDamaged = true
  disk.files.open(name).flipBit(at, bit)
  return `bit ${bit} of byte ${at} of ${name} is flipped`
}

/** How V8 collects the garbage of nodes and stream processors. docs/benchmarks.md has the measurements. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Millis } from '../../common/ids.ts'

const growthFlag = (percent: number): string => `--heap-growing-percent=${percent}`
const smallHeapPercent = 200

/**
 * Flags for the process. The garbage is mostly buffers: collections of new objects are short, and helper threads would
 * only compete with LevelDB's. As buffers cause many full collections, these must not drop compiled code, nor the
 * hidden classes that it depends on.
 */
export const nodeFlags: readonly string[] = [
  '--single-threaded-gc',
  '--no-flush-bytecode',
  '--retain-maps-for-n-gc=1000',
  '--max-semi-space-size=4',
  growthFlag(smallHeapPercent),
]

/** Keeps glibc from leaving large freed buffers between small objects: 25 MB less for each stream processor. */
export const allocatorSettings = { MALLOC_MMAP_THRESHOLD_: '131072' }

/**
 * The same for nodes, 13 MB less for each. Pages from the system take CPU time, so the buffers of most requests stay
 * below the size, and the node keeps what it will need again.
 */
export const nodeAllocatorSettings = { MALLOC_MMAP_THRESHOLD_: '524288', MALLOC_TRIM_THRESHOLD_: '4194304' }

const checkMs: Millis = 5000

/**
 * How much the heap may grow before all of it is collected. A small heap grows by a multiple, since buffers count
 * against the limit; a large one only doubles. The allocator keeps most of what the garbage took at its peak.
 */
function growthPercent(heapBytes: number): number {
  return heapBytes < 96 << 20 ? smallHeapPercent : 100
}

/** Adjusts the growth to the size of the heap until the process ends. */
export function limitHeapGrowth(): void {
  let current = 0
  const adjust = (): void => {
    const percent = growthPercent(getHeapStatistics().used_heap_size)
    if (percent !== current) setFlagsFromString(growthFlag(percent))
    current = percent
  }
  // Not at once: the compiled code of the start is saved only while the flags are still those of the start.
  setInterval(adjust, checkMs).unref()
}

/** Shares of a core that a busy node uses at least, and a quiet one at most. */
const busyShare = 0.2
const quietShare = 0.06

/**
 * Collects all garbage when a busy node has become quiet, until the process ends. V8 collects only while new objects
 * are made, so tens of MB of buffers would stay for hours.
 */
export function collectWhenQuiet(): void {
  let wasBusy = false
  let before = process.cpuUsage()
  setInterval(() => {
    const { user, system } = process.cpuUsage(before)
    before = process.cpuUsage()
    const share = (user + system) / 1000 / checkMs
    if (share >= busyShare) wasBusy = true
    if (!wasBusy || share > quietShare) return
    wasBusy = false
    collect()
  }, checkMs).unref()
}

/** Takes about 20 ms. */
function collect(): void {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
  setFlagsFromString('--no-expose-gc')
}

/**
 * For a stream processor, which was started without flags: nearly all of its records are garbage at once, and V8 would
 * let hundreds of MB of them lie.
 */
export function keepHeapSmall(): void {
  for (const flag of ['--semi-space-growth-factor=1', growthFlag(50)]) setFlagsFromString(flag)
}

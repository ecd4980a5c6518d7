/** Which faults a seed has. */
import type { Millis } from '../../lib/common/ids.ts'
import type { Seeded } from '../support/seed.ts'

/** What happens to a node, and ends after a while. */
export const faultKinds = [
  'kill',
  'power',
  'pause',
  'isolate',
  'one-way',
  'cut-link',
  'slow-network',
  'clients-cut',
  'slow-clients',
  'slow-disk',
  'full-disk',
  'failing-disk',
  'clock-jump',
  'clock-rate',
  'kill-all',
  'power-all',
  'last-words',
  'left-behind',
  'busy-crash',
  'replaced-disk',
  'damaged-disk',
  'rotting-disk',
  'reassignment',
  'new-leaders',
  'rolling-restart',
] as const

/** One of `faultKinds`. */
export type FaultKind = (typeof faultKinds)[number]

/** A fault of a schedule. */
export interface PlannedFault {
  readonly atMs: Millis
  readonly holdMs: Millis
  readonly kind: FaultKind
  /** Index of the node. */
  readonly node: number
  /** How bad it is, from 0 to 1. */
  readonly size: number
  /** Begins this long after the next write to the node's disk, when something is under way; undefined: at once. */
  readonly afterWriteMs: Millis | undefined
}

/** What may happen in a history. */
export interface FaultLimits {
  readonly beginMs: Millis
  readonly endMs: Millis
  /** Whether acknowledged records are on disks, so that all machines may lose power. */
  readonly flushes: boolean
}

/** Shortest and longest duration. */
const holds: Readonly<Record<FaultKind, readonly [Millis, Millis]>> = {
  kill: [50, 10_000],
  power: [500, 12_000],
  pause: [200, 20_000],
  isolate: [300, 16_000],
  'one-way': [300, 16_000],
  'cut-link': [1000, 20_000],
  'slow-network': [1000, 15_000],
  'clients-cut': [300, 15_000],
  'slow-clients': [2000, 15_000],
  'slow-disk': [1000, 15_000],
  'full-disk': [1000, 15_000],
  'failing-disk': [500, 8000],
  'clock-jump': [500, 12_000],
  'clock-rate': [3000, 20_000],
  'kill-all': [50, 3000],
  'power-all': [500, 5000],
  'last-words': [300, 14_000],
  'left-behind': [100, 6000],
  'busy-crash': [200, 3000],
  'replaced-disk': [500, 8000],
  'damaged-disk': [1000, 12_000],
  'rotting-disk': [2000, 16_000],
  reassignment: [1000, 20_000],
  'new-leaders': [10, 20],
  'rolling-restart': [100, 2000],
}

/** These lose what was flushed. */
const lossyKinds: ReadonlySet<FaultKind> = new Set(['failing-disk', 'replaced-disk', 'damaged-disk', 'rotting-disk'])

const diskKinds: ReadonlySet<FaultKind> = new Set(['full-disk', 'failing-disk', 'damaged-disk', 'rotting-disk'])

/** Whether the store of the node with this index may report errors after the fault. */
export const harmsDisk = ({ kind, node }: PlannedFault, index: number): boolean => node === index && diskKinds.has(kind)

/**
 * Only one disk loses what was flushed, or only acknowledged: that of the first node. Everything else must survive any
 * number of these faults.
 */
function isAllowed({ kind, node }: PlannedFault, { flushes }: FaultLimits): boolean {
  if (lossyKinds.has(kind)) return node === 0
  if (kind === 'power') return flushes || node === 0
  return kind !== 'power-all' || flushes
}

/** A node that has just recovered often meets the next fault within this time. */
const relapseMs: Millis = 2000
/** Long enough for a cluster to become whole again. */
const longestPauseMs: Millis = 15_000

/** Faults that wait for a write begin within one of these times after it. */
const inFlightMs: readonly Millis[] = [3, 15, 80]

/**
 * Draws a schedule. About half of the kinds are left out, so that frequent faults do not hide rare ones. Many faults
 * begin while something is written, during another one or soon after it: most bugs need that.
 */
export function drawFaults(random: Seeded, limits: FaultLimits): readonly PlannedFault[] {
  const kinds = faultKinds.filter(() => random.below(2) === 0)
  if (kinds.length === 0) return []
  const faults: PlannedFault[] = []
  for (let atMs = limits.beginMs; ;) {
    const last = faults.at(-1)
    const timing = last === undefined ? 'later' : random.pick(['during', 'after', 'later'])
    const holdMs = last?.holdMs ?? 0
    if (timing === 'during') atMs += random.below(holdMs)
    else atMs += holdMs + random.below(timing === 'after' ? relapseMs : longestPauseMs)
    const kind = random.pick(kinds)
    const [least, most] = holds[kind]
    if (atMs + least > limits.endMs) return faults
    const fault = {
      atMs,
      holdMs: Math.min(least + random.below(most - least), limits.endMs - atMs),
      kind,
      node: random.below(3),
      size: random.below(1000) / 1000,
      afterWriteMs: random.below(2) === 0 ? random.below(random.pick(inFlightMs) * 100) / 100 : undefined,
    }
    if (isAllowed(fault, limits)) faults.push(fault)
  }
}

/** The restarts that follow the installation of a new release. Other faults may restart a node sooner. */
export function drawUpgrade(random: Seeded, { beginMs, endMs }: FaultLimits): PlannedFault {
  const atMs = beginMs + random.below((endMs * 2) / 3)
  return { atMs, holdMs: random.below(5000), kind: 'rolling-restart', node: 0, size: 0, afterWriteMs: undefined }
}

/** These happen to all nodes. */
const commonKinds: ReadonlySet<FaultKind> = new Set([
  'kill-all',
  'power-all',
  'busy-crash',
  'rolling-restart',
  'slow-clients',
])

/** In words, for the trace. */
export function describeFault({ kind, node, holdMs }: PlannedFault): string {
  return `${kind}${commonKinds.has(kind) ? '' : ` node ${node + 1}`} for ${holdMs} ms`
}

/** Generates the fault schedule of a seed. */
import type { Millis } from '../../lib/common/ids.ts'
import type { Seeded } from '../support/seed.ts'
import type { Shape } from './shape.ts'

/** The kinds of faults, with their shortest and longest duration. */
const holds = {
  kill: [50, 10_000],
  power: [500, 12_000],
  'interrupted-start': [100, 4000],
  pause: [200, 20_000],
  isolate: [300, 16_000],
  'one-way': [300, 16_000],
  'cut-link': [1000, 20_000],
  'rejecting-link': [300, 20_000],
  'rejecting-firewall': [300, 16_000],
  'refusing-port': [5, 100],
  'proxy-restart': [5, 100],
  'slow-network': [1000, 15_000],
  'clients-cut': [300, 15_000],
  'slow-clients': [2000, 15_000],
  'slow-disk': [1000, 15_000],
  'stalled-disk': [1000, 20_000],
  'full-disk': [1000, 15_000],
  'briefly-full-disk': [100, 4000],
  'failing-disk': [500, 8000],
  'clock-jump': [500, 12_000],
  'clock-rate': [3000, 20_000],
  'kill-all': [50, 3000],
  'power-all': [500, 5000],
  'deposed-leader': [6000, 14_000],
  'last-words': [300, 14_000],
  'left-behind': [100, 6000],
  'lost-leader': [4000, 10_000],
  'busy-crash': [200, 3000],
  'replaced-disk': [500, 8000],
  'wiped-disk': [500, 8000],
  'restored-backup': [3000, 25_000],
  'restored-file-copy': [1000, 25_000],
  'restored-snapshot': [1000, 25_000],
  'damaged-disk': [1000, 12_000],
  'rotting-disk': [2000, 16_000],
  'corrupt-replicas': [10, 20],
  reassignment: [1000, 20_000],
  'returning-replica': [10_000, 25_000],
  'new-leaders': [10, 20],
  'rolling-restart': [100, 2000],
} as const satisfies Readonly<Record<string, readonly [Millis, Millis]>>

/** A kind of temporary fault. */
export type FaultKind = keyof typeof holds

/** The faults that refuse connections to a running node. */
export const refusalKinds = ['rejecting-link', 'rejecting-firewall', 'refusing-port', 'proxy-restart'] as const

/** Only the extensions of a plan draw these faults. */
const addedKinds: readonly string[] = ['lost-leader', 'corrupt-replicas', ...refusalKinds]
const faultKinds = Object.keys(holds).filter((kind) => !addedKinds.includes(kind)) as readonly FaultKind[]

/** One fault in a schedule. */
export interface PlannedFault {
  readonly atMs: Millis
  readonly holdMs: Millis
  readonly kind: FaultKind
  /** Index of the node. */
  readonly node: number
  /** Severity, from 0 to 1. */
  readonly size: number
  /** If set, the fault begins this long after the next write to the node's disk, while that write is in flight. */
  readonly afterWriteMs: Millis | undefined
  /** If set, the fault waits for this kind of protocol step instead of a write (faults/step-faults.ts). */
  readonly step?: string
}

/** Constraints on the faults of a history. */
export interface FaultLimits {
  readonly beginMs: Millis
  readonly endMs: Millis
  /** Whether acknowledged records are flushed, so that all machines may lose power. */
  readonly flushes: boolean
  readonly shape: Shape
  /** Index of the only node that may lose acknowledged records, if there are other replicas. */
  readonly fragileNode: number
}

/** Faults that lose flushed data. */
export const lossyKinds: ReadonlySet<FaultKind> = new Set([
  'replaced-disk',
  'wiped-disk',
  'restored-backup',
  'restored-file-copy',
  'damaged-disk',
  'rotting-disk',
])

/** Faults that lose unflushed data. */
const volatileKinds: ReadonlySet<FaultKind> = new Set(['power', 'failing-disk'])

/** Faults that are chosen more often, because they cause recovery and truncation, where most store bugs are. */
const frequentKinds: ReadonlySet<FaultKind> = new Set(['power', 'interrupted-start', 'deposed-leader'])

/** Faults that need more than one node. */
const clusterKinds: ReadonlySet<FaultKind> = new Set([
  'isolate',
  'one-way',
  'cut-link',
  ...refusalKinds,
  'slow-network',
  'deposed-leader',
  'last-words',
  'left-behind',
  'reassignment',
  'returning-replica',
  'new-leaders',
])

/** Whether acknowledged records survive if the node with this index loses its unflushed data. */
export function mayLosePower(node: number, limits: Omit<FaultLimits, 'beginMs' | 'endMs'>): boolean {
  return limits.flushes || (limits.shape.replicas > 1 && node === limits.fragileNode)
}

/** Whether a complete replica of each partition survives any number of such faults. */
export function isSurvivable(kind: FaultKind, limits: FaultLimits): boolean {
  // A voter that is restored from a snapshot cannot detect its data loss, so this fault is safe only if the other
  // voters have all the metadata.
  if (kind === 'restored-snapshot') return false
  if (lossyKinds.has(kind) || clusterKinds.has(kind)) return limits.shape.replicas > 1
  if (volatileKinds.has(kind)) return mayLosePower(limits.fragileNode, limits)
  return kind !== 'power-all' || limits.flushes
}

export function drawNode(random: Seeded, kind: FaultKind, limits: FaultLimits): number {
  const node = random.below(limits.shape.roles.length)
  const needsFragile =
    lossyKinds.has(kind) ||
    kind === 'failing-disk' ||
    ((kind === 'power' || kind === 'interrupted-start') && !mayLosePower(node, limits))
  return needsFragile ? limits.fragileNode : node
}

/** Draws a fault that begins within a range of times, and ends before the history does. */
export function drawFault(random: Seeded, kind: FaultKind, limits: FaultLimits): PlannedFault {
  const [least, most] = holds[kind]
  const holdMs = least + random.below(most - least)
  const atMs = limits.beginMs + random.below(limits.endMs - limits.beginMs - holdMs)
  const size = random.below(1000) / 1000
  return { atMs, holdMs, kind, node: drawNode(random, kind, limits), size, afterWriteMs: undefined }
}

/** The next fault often hits a node within this time after it has recovered. */
const relapseMs: Millis = 2000
/** Maximum pause between faults, which is long enough for the cluster to recover fully. */
const longestPauseMs: Millis = 15_000

/** Faults that wait for a write begin within one of these times after it. */
const inFlightMs: readonly Millis[] = [3, 15, 80]

/**
 * Generates a fault schedule. About half of the fault kinds are omitted, so that frequent faults do not mask rare ones.
 * Many faults begin during a write, during another fault, or soon after one, because most bugs need such timing.
 */
export function drawFaults(random: Seeded, limits: FaultLimits): readonly PlannedFault[] {
  const kinds = faultKinds
    .filter((kind) => random.below(2) === 0 && isSurvivable(kind, limits))
    .flatMap((kind) => (frequentKinds.has(kind) ? [kind, kind, kind] : [kind]))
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
    faults.push({
      atMs,
      holdMs: Math.min(least + random.below(most - least), limits.endMs - atMs),
      kind,
      node: drawNode(random, kind, limits),
      size: random.below(1000) / 1000,
      afterWriteMs: random.below(2) === 0 ? random.below(random.pick(inFlightMs) * 100) / 100 : undefined,
    })
  }
}

/** Faults during which a cluster must keep working, however long they last. */
const lastingKinds: readonly FaultKind[] = [
  'kill',
  'pause',
  'isolate',
  'one-way',
  'stalled-disk',
  'full-disk',
  'failing-disk',
  'damaged-disk',
  'rotting-disk',
  'replaced-disk',
  'wiped-disk',
  'restored-backup',
  'restored-file-copy',
  'restored-snapshot',
]

/** `last-replica` stops all brokers but one. It needs dedicated controllers, so that the quorum survives. */
export type LastingFault = PlannedFault | 'last-replica'

/** Draws a fault that begins when the cluster has recovered from all others; undefined for a single node. */
export function drawLastingFault(random: Seeded, { shape }: FaultLimits): LastingFault | undefined {
  if (shape.replicas === 1) return undefined
  if (shape.roles.includes('controller') && random.below(2) === 0) return 'last-replica'
  const [kind, node] = [random.pick(lastingKinds), random.below(shape.roles.length)]
  return { atMs: Infinity, holdMs: Infinity, kind, node, size: random.below(1000) / 1000, afterWriteMs: undefined }
}

/** The restarts that follow the installation of a new release. Other faults may restart a node sooner. */
export function drawUpgrade(random: Seeded, { beginMs, endMs }: FaultLimits): PlannedFault {
  const atMs = beginMs + random.below((endMs * 2) / 3)
  return { atMs, holdMs: random.below(5000), kind: 'rolling-restart', node: 0, size: 0, afterWriteMs: undefined }
}

/** Faults that affect all nodes. */
const commonKinds: ReadonlySet<FaultKind> = new Set([
  'kill-all',
  'power-all',
  'busy-crash',
  'rolling-restart',
  'slow-clients',
  'proxy-restart',
  'lost-leader',
  'corrupt-replicas',
])

/** Describes a fault for the trace. */
export function describeFault({ kind, node, holdMs, step }: PlannedFault): string {
  const duration = holdMs === Infinity ? 'that lasts' : `for ${holdMs} ms`
  const trigger = step === undefined ? '' : `, at a ${step} step`
  return `${kind}${commonKinds.has(kind) ? '' : ` node ${node + 1}`} ${duration}${trigger}`
}

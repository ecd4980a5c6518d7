/**
 * The schedule of faults. It depends only on the seed, so that a run can be repeated; which node is the leader or the
 * controller is decided when the fault is injected.
 *
 * Faults follow one another, each on a single node, which three replicas must survive. The exception is `kill-all`,
 * which must not lose records either, since the page cache survives the processes. Some faults are accompanied by a
 * mild one, and some start before the cluster has recovered from the previous one.
 */
import type { Millis } from '../../../common/ids.ts'
import { SeededRandom } from './seeded-random.ts'

/** The node faults that every kind of cluster supports, including one that runs inside a test process. */
export const faultKinds = [
  'kill',
  'pause',
  'stop',
  'isolate',
  'one-way',
  'split',
  'slow',
  'disk-full',
  'disk-slow',
  'skew',
  'kill-all',
] as const

/** The faults that `samsa chaos run` injects by default. They include one bad link, and a node that runs slowly. */
export const defaultRunKinds = [...faultKinds, 'link', 'cpu-slow'] as const

/** Faults that destroy a node's data. A run injects them only on request. */
export const diskLossKinds = ['wipe', 'rollback'] as const

/** A node restarts with an empty directory, or with an earlier copy of its directory. */
export type DiskLossKind = (typeof diskLossKinds)[number]

/** All faults that `samsa chaos run` supports. */
export const runFaultKinds = [...defaultRunKinds, ...diskLossKinds] as const

/** Faults of the user's application: SIGKILL, SIGTERM as in a deployment, and SIGSTOP. */
export const applicationFaultKinds = ['app-kill', 'app-stop', 'app-pause'] as const

/** A node fault. */
export type NodeFaultKind = (typeof defaultRunKinds)[number]

/** A fault that targets an application process. */
export type ApplicationFaultKind = (typeof applicationFaultKinds)[number]

/** A kind of fault. */
export type FaultKind = NodeFaultKind | DiskLossKind | ApplicationFaultKind

/** Whether the fault destroys a node's data. */
export function isDiskLoss(kind: FaultKind): kind is DiskLossKind {
  return diskLossKinds.some((each) => each === kind)
}

/** Returns whether the fault affects the application rather than a node. */
export function isOfApplication(kind: FaultKind): kind is ApplicationFaultKind {
  return applicationFaultKinds.some((each) => each === kind)
}

/**
 * Default run parameters. The rate is high enough to reveal gaps of a few milliseconds, and low enough for three nodes
 * on two cores.
 */
export const runDefaults = { pauseBetween: 1.5, rate: 2000, partitions: 6 } as const

/** Network faults, which need several nodes. */
const networkKinds: readonly string[] = ['isolate', 'one-way', 'split', 'slow', 'link']

/** Fault kinds that do not take a node down, and can therefore accompany another fault. */
const mild: readonly FaultKind[] = ['slow', 'disk-slow', 'skew']

/** Default random faults of `samsa chaos app`. Clients notice them, and a cluster recovers from them quickly. */
export const noticedKinds: readonly FaultKind[] = [
  ...applicationFaultKinds,
  ...(['kill', 'pause', 'stop', 'isolate', 'slow', 'disk-slow'] as const),
]

/** Faults that accompany application faults, so that requests are still in flight when the application dies. */
const delaying: readonly FaultKind[] = ['pause', 'slow', 'disk-slow']

/** The target of a fault: a node or an application process. `place` is an index into the list of nodes or processes. */
export type FaultTarget =
  | { readonly who: 'process'; readonly place: number }
  | { readonly who: 'controller' }
  | { readonly who: 'leader'; readonly partition: number }
  | { readonly who: 'node'; readonly place: number }
  | { readonly who: 'all' }

/** A fault with its kind-specific parameters. */
export interface FaultShape {
  readonly kind: FaultKind
  readonly target: FaultTarget
  readonly direction?: 'in' | 'out'
  readonly delayMs?: Millis
  /** Fraction of frames, 0 to 1. */
  readonly loss?: number
  readonly skewMs?: Millis
  /** The other end of a link, as an index into the other nodes. Without a delay or loss, the link is cut. */
  readonly peerPlace?: number
  /** All nodes are killed before the disk is lost, and a node that has all the data restarts last. */
  readonly isDuringOutage?: boolean
}

/** A fault in the schedule. */
export interface PlannedFault extends FaultShape {
  /** Time since the start of the run. The fault is delayed if the cluster recovers slowly from the previous one. */
  readonly atMs: Millis
  readonly holdMs: Millis
  /** Whether the fault starts without waiting until all replicas are in sync again. */
  readonly hasty: boolean
  /** An accompanying mild fault, which starts a little earlier. */
  readonly with: FaultShape | undefined
}

/** Parameters of a schedule. */
export interface SchedulePlan {
  readonly seed: number
  readonly durationMs: Millis
  /** Mean time between two faults. */
  readonly pauseMs: Millis
  readonly kinds: readonly FaultKind[]
  readonly nodes: number
  readonly partitions: number
  /** The duration of every fault. By default, it is random. */
  readonly holdMs?: Millis | undefined
}

/**
 * Minimum and maximum duration of each fault. The range of `pause` spans the default session timeout. Partial faults
 * outlast the time that a cluster needs to work around them.
 */
const holds: Readonly<Record<FaultKind, readonly [Millis, Millis]>> = {
  kill: [200, 3000],
  pause: [500, 6000],
  stop: [200, 2500],
  isolate: [800, 5000],
  'one-way': [800, 5000],
  split: [800, 5000],
  slow: [1500, 4000],
  'disk-full': [1000, 4000],
  'disk-slow': [1500, 4000],
  skew: [1500, 4000],
  'kill-all': [0, 800],
  link: [4000, 7000],
  'cpu-slow': [4000, 7000],
  wipe: [200, 2000],
  rollback: [200, 2000],
  'app-kill': [100, 2000],
  'app-stop': [0, 1000],
  'app-pause': [500, 8000],
}

/** Removes the network faults if the cluster has only one node. */
export function possibleKinds<Kind extends string>(wanted: readonly Kind[], nodes: number): readonly Kind[] {
  return wanted.filter((kind) => nodes > 1 || !networkKinds.includes(kind))
}

/**
 * Returns each kind once, in random order. Every second fault targets the application, starting with a SIGKILL.
 */
function nextKinds(kinds: readonly FaultKind[], isFirst: boolean, random: SeededRandom): FaultKind[] {
  const ofNodes = random.shuffled(kinds.filter((kind) => !isOfApplication(kind)))
  const ofApplication = kinds.filter(isOfApplication)
  if (ofApplication.length === 0) return ofNodes
  const rounds = Math.max(1, Math.ceil(ofNodes.length / ofApplication.length))
  const own = Array.from({ length: rounds }, () => random.shuffled(ofApplication)).flat()
  const first = own.indexOf('app-kill')
  if (isFirst && first > 0) own.unshift(...own.splice(first, 1))
  return own.flatMap((kind, at) => [kind, ...ofNodes.slice(at, at + 1)])
}

/** Draws a schedule from the seed. Each kind occurs once before any kind repeats. */
export function drawSchedule(plan: SchedulePlan): readonly PlannedFault[] {
  const random = new SeededRandom(plan.seed)
  const kinds = possibleKinds(plan.kinds, plan.nodes)
  const faults: PlannedFault[] = []
  let bag: FaultKind[] = []
  let atMs = plan.pauseMs
  while (kinds.length > 0) {
    if (bag.length === 0) bag = nextKinds(kinds, faults.length === 0, random)
    const kind = bag.shift() as FaultKind
    const [minMs, maxMs] = plan.holdMs === undefined ? holds[kind] : [plan.holdMs, plan.holdMs]
    const drawnMs = random.between(minMs, maxMs)
    // Even a short run should have a fault, so the first one is shortened if necessary.
    const holdMs =
      faults.length === 0 ? Math.max(minMs, Math.min(drawnMs, Math.floor(plan.durationMs - atMs))) : drawnMs
    if (atMs + holdMs > plan.durationMs) break
    const shape = drawFault(kind, plan, random)
    const companions = isOfApplication(kind) ? delaying : mild
    const second = plan.nodes > 1 ? kinds.filter((each) => companions.includes(each) && each !== kind) : []
    const probability = isOfApplication(kind) && faults.length > 0 ? 0.7 : 0.25
    const companion =
      second.length > 0 && random.chance(probability) ? drawFault(random.pick(second), plan, random) : undefined
    faults.push({ ...shape, atMs: Math.round(atMs), holdMs, hasty: random.chance(0.25), with: companion })
    atMs += holdMs + random.between(plan.pauseMs / 2, plan.pauseMs * 1.5)
  }
  return faults
}

function drawFault(kind: FaultKind, plan: SchedulePlan, random: SeededRandom): FaultShape {
  if (isOfApplication(kind)) return { kind, target: { who: 'process', place: random.below(1000) } }
  const target = kind === 'kill-all' ? ({ who: 'all' } as const) : drawTarget(plan, random)
  switch (kind) {
    case 'kill':
    case 'pause':
    case 'stop':
    case 'isolate':
    case 'split':
    case 'disk-full':
    case 'kill-all':
      return { kind, target }
    case 'wipe':
    case 'rollback':
      return { kind, target, isDuringOutage: random.chance(0.5) }
    case 'one-way':
      return { kind, target, direction: random.pick(['in', 'out'] as const) }
    case 'slow':
      return {
        kind,
        target,
        delayMs: random.between(20, 400),
        loss: random.chance(0.5) ? random.between(1, 10) / 100 : 0,
      }
    case 'link': {
      const link = { kind, target, peerPlace: random.below(plan.nodes - 1) }
      const forms = [{}, { direction: 'out' }, { delayMs: random.between(300, 1500) }, { loss: 0.3 }] as const
      return { ...link, ...random.pick(forms) }
    }
    case 'cpu-slow':
      return { kind, target, delayMs: random.between(400, 900) }
    case 'disk-slow':
      return { kind, target, delayMs: random.between(20, 300) }
    case 'skew':
      return { kind, target, skewMs: random.pick([-1, 1] as const) * random.between(1, 600) * 1000 }
  }
}

function drawTarget(plan: SchedulePlan, random: SeededRandom): FaultTarget {
  const which = random.below(10)
  if (which < 4) return { who: 'leader', partition: random.below(plan.partitions) }
  if (which < 6) return { who: 'controller' }
  return { who: 'node', place: random.below(plan.nodes) }
}

/** Formats the parameters of a fault as ` (...)`, or returns '' if it has none. */
export function describeNumbers({ kind, direction, delayMs, loss, skewMs, isDuringOutage }: FaultShape): string {
  if (kind === 'cpu-slow') return ` (pauses of ${delayMs} ms)`
  if (kind === 'link' && (delayMs ?? loss) === undefined) return direction === undefined ? ' (cut)' : ' (cut one way)'
  const parts = [
    ...(direction === undefined ? [] : [direction === 'in' ? 'receives nothing' : 'sends nothing']),
    ...(delayMs === undefined ? [] : [`+${delayMs} ms`]),
    ...(loss === undefined || loss === 0 ? [] : [`${Math.round(loss * 100)}% lost`]),
    ...(skewMs === undefined ? [] : [`clock ${skewMs > 0 ? '+' : '-'}${Math.abs(skewMs) / 1000} s`]),
    ...(isDuringOutage === true ? ['while all nodes are down'] : []),
  ]
  return parts.length === 0 ? '' : ` (${parts.join(', ')})`
}

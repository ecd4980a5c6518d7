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
import { type FaultKind, type FaultParameters, faultsIn, faultTable, isFaultKind } from '../../../common/fault-table.ts'

/** Whether the fault destroys a node's data. */
export function isDiskLoss(kind: FaultKind): boolean {
  return faultTable[kind].scope === 'directory'
}

/** Returns whether the fault affects the application rather than a node. */
export function isOfApplication(kind: FaultKind): boolean {
  return faultTable[kind].scope === 'application'
}

/** The default of `broker.session.timeout.ms`, for which the holds of the fault table are chosen. */
const defaultSessionTimeoutMs: Millis = 2000

/** Returns how much longer a fault must last to outlast this session timeout as often as it outlasts the default. */
export function extraHoldMs(kind: FaultKind, sessionTimeoutMs = defaultSessionTimeoutMs): Millis {
  const needsTimeout = ['pause', 'isolate', 'one-way', 'split', 'link'].includes(kind)
  return needsTimeout ? Math.max(0, sessionTimeoutMs - defaultSessionTimeoutMs) : 0
}

/** The faults that `samsa chaos run` injects by default, and those that it injects only on request. */
export const defaultRunKinds: readonly FaultKind[] = faultsIn('run').filter((kind) => !isDiskLoss(kind))
export const diskLossKinds: readonly FaultKind[] = faultsIn('run').filter(isDiskLoss)

/**
 * Default run parameters. The rate is high enough to reveal gaps of a few milliseconds, and low enough for three nodes
 * on two cores.
 */
export const runDefaults = { seconds: 60, recovery: 30, pauseBetween: 1.5, rate: 2000, partitions: 6 } as const

/** The target of a fault: a node or an application process. `place` is an index into the list of nodes or processes. */
export type FaultTarget =
  | { readonly who: 'process'; readonly place: number }
  | { readonly who: 'controller' }
  | { readonly who: 'leader'; readonly partition: number }
  | { readonly who: 'node'; readonly place: number }
  | { readonly who: 'all' }

/** A fault with its kind-specific parameters. */
export interface FaultShape extends FaultParameters {
  readonly kind: FaultKind
  readonly target: FaultTarget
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

/** Removes the network faults if the cluster has only one node. */
export function possibleKinds<Kind extends string>(wanted: readonly Kind[], nodes: number): readonly Kind[] {
  const isOfNetwork = (kind: string): boolean =>
    isFaultKind(kind) && ['links', 'link', 'sides'].includes(faultTable[kind].scope)
  return wanted.filter((kind) => nodes > 1 || !isOfNetwork(kind))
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
    const [minMs, maxMs] = plan.holdMs === undefined ? faultTable[kind].holdMs : [plan.holdMs, plan.holdMs]
    const drawnMs = random.between(minMs, maxMs)
    // Even a short run should have a fault, so the first one is shortened if necessary.
    const holdMs =
      faults.length === 0 ? Math.max(minMs, Math.min(drawnMs, Math.floor(plan.durationMs - atMs))) : drawnMs
    if (atMs + holdMs > plan.durationMs) break
    const shape = drawFault(kind, plan, random)
    const role = isOfApplication(kind) ? 'delaying' : 'mild'
    const second =
      plan.nodes > 1 ? kinds.filter((each) => faultTable[each].roles?.includes(role) === true && each !== kind) : []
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
  const { scope, draw } = faultTable[kind]
  const target = scope === 'allProcesses' ? ({ who: 'all' } as const) : drawTarget(plan, random)
  return { kind, target, ...draw?.(random, plan.nodes) }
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

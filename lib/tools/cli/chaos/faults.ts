/** `samsa chaos isolate|split|link|slow|cpu-slow|disk-full|disk-slow|skew|heal` */
import type { FaultDirection } from '../../../common/faults.ts'
import {
  defaultDiskDelayMs,
  parseCpuShare,
  parseDelay,
  parseLoss,
  parseSides,
  parseSkew,
} from '../../chaos/fault-values.ts'
import { usageFailure } from '../../common/failure.ts'
import { requireNode, requireState } from '../../local-cluster/cluster-state.ts'
import { targetNodes } from '../../local-cluster/node-targets.ts'
import {
  faultLink,
  faultLinks,
  faultNode,
  type FaultOutcome,
  healNodes,
  splitNodes,
} from '../../local-chaos/fault-injection.ts'
import { defaultCpuShare, type FaultAction, type FaultFlags, type LinkFlags } from './flags.ts'
import { printOutcomes } from './process-commands.ts'

/** Injects a fault into nodes. */
export async function chaosFault(action: FaultAction, words: readonly string[], flags: FaultFlags): Promise<void> {
  const startedAt = performance.now()
  const direction = directionOf(flags)
  if (action === 'slow' && flags.delay === undefined && flags.loss === undefined)
    throw usageFailure('--delay or --loss is required.', 'For example: --delay 200ms, --loss 5%, or both.')
  const delayMs = flags.delay === undefined ? undefined : parseDelay(flags.delay)
  const lossRate = flags.loss === undefined ? 0 : parseLoss(flags.loss)
  const pauseMs = parseCpuShare(flags.share ?? defaultCpuShare)
  const state = await requireState(flags.dir)
  const timeoutMs = flags.timeout * 1000
  const nodes = await targetNodes(words, state, timeoutMs, 'runningBroker')
  await printSettled(
    action,
    nodes.map((node): Promise<FaultOutcome> => {
      switch (action) {
        case 'isolate':
          return faultLinks(state, node, { kind: 'cut' }, direction, timeoutMs)
        case 'slow':
          return faultLinks(state, node, { kind: 'slow', delayMs: delayMs ?? 0, lossRate }, direction, timeoutMs)
        case 'cpu-slow':
          return faultNode(state, node, { kind: 'cpuSlow', delayMs: pauseMs }, timeoutMs)
        case 'disk-full':
          return faultNode(state, node, { kind: 'diskFull' }, timeoutMs)
        case 'disk-slow':
          return faultNode(state, node, { kind: 'diskSlow', delayMs: delayMs ?? defaultDiskDelayMs }, timeoutMs)
      }
    }),
    startedAt,
    flags,
  )
}

/** Cuts, delays or degrades the link between two nodes. */
export async function chaosLink(from: string, to: string, flags: LinkFlags): Promise<void> {
  const startedAt = performance.now()
  const delayMs = flags.delay === undefined ? 0 : parseDelay(flags.delay)
  const lossRate = flags.loss === undefined ? 0 : parseLoss(flags.loss)
  const fault =
    (flags.delay ?? flags.loss) === undefined ? { kind: 'cut' as const } : { kind: 'slow' as const, delayMs, lossRate }
  const state = await requireState(flags.dir)
  const timeoutMs = flags.timeout * 1000
  const ends = [...(await targetNodes([from], state, timeoutMs)), ...(await targetNodes([to], state, timeoutMs))]
  const [first, second] = ends
  if (first === undefined || second === undefined || ends.length > 2 || first.id === second.id)
    throw usageFailure(
      `a link has two different nodes, but "${from}" and "${to}" select ${ends.map(({ id }) => id).join(', ')}.`,
    )
  const outcome = await faultLink(state, [first, second], fault, flags.oneWay === true ? 'out' : 'both', timeoutMs)
  printOutcomes('link', [outcome], startedAt, flags)
}

/** Prints the outcomes of nodes that succeeded, then throws the first failure. */
export async function printSettled(
  action: string,
  pending: readonly Promise<FaultOutcome>[],
  startedAt: number,
  flags: FaultFlags,
): Promise<void> {
  const settled = await Promise.allSettled(pending)
  const done = settled.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
  if (done.length > 0) printOutcomes(action, done, startedAt, flags)
  const failed = settled.find((each) => each.status === 'rejected')
  if (failed !== undefined) throw failed.reason
}

/** Changes the clock of a node by a time such as `+30s`. */
export async function chaosSkew(word: string, time: string, flags: FaultFlags): Promise<void> {
  const startedAt = performance.now()
  const skewMs = parseSkew(time)
  const state = await requireState(flags.dir)
  const timeoutMs = flags.timeout * 1000
  const nodes = await targetNodes([word], state, timeoutMs, 'runningBroker')
  await printSettled(
    'skew',
    nodes.map((node) => faultNode(state, node, { kind: 'skew', skewMs }, timeoutMs)),
    startedAt,
    flags,
  )
}

/** Cuts groups of nodes off from each other: `1,2/3`. */
export async function chaosSplit(sides: string, flags: FaultFlags): Promise<void> {
  const startedAt = performance.now()
  const state = await requireState(flags.dir)
  const groups = parseSides(sides)
  for (const id of groups.flat()) requireNode(state, id)
  printOutcomes('split', await splitNodes(state, groups, flags.timeout * 1000), startedAt, flags)
}

/** Removes all faults of the nodes, or of all nodes if none is named. */
export async function chaosHeal(words: readonly string[], flags: FaultFlags): Promise<void> {
  const startedAt = performance.now()
  const state = await requireState(flags.dir)
  const timeoutMs = flags.timeout * 1000
  const nodes = words.length === 0 ? state.nodes : await targetNodes(words, state, timeoutMs)
  printOutcomes('heal', await healNodes(state, nodes, timeoutMs), startedAt, flags)
}

function directionOf(flags: FaultFlags): FaultDirection {
  if (flags.in === flags.out) return 'both'
  return flags.in === true ? 'in' : 'out'
}

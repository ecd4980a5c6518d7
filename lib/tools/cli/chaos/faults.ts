/** `samsa chaos isolate|split|slow|disk-full|disk-slow|skew|heal` */
import type { FaultDirection } from '../../../common/faults.ts'
import { defaultDiskDelayMs, parseDelay, parseLoss, parseSides, parseSkew } from '../../chaos/fault-values.ts'
import { usageFailure } from '../../common/failure.ts'
import { requireNode, requireState } from '../../local-cluster/cluster-state.ts'
import { targetNodes } from '../../local-cluster/node-targets.ts'
import { faultLinks, faultNode, type FaultOutcome, healNodes, splitNodes } from './fault-injection.ts'
import type { FaultAction, FaultFlags } from './flags.ts'
import { printOutcomes } from './node-actions.ts'

/** Injects a fault into nodes. */
export async function chaosFault(action: FaultAction, words: readonly string[], flags: FaultFlags): Promise<void> {
  const startedAt = performance.now()
  const direction = directionOf(flags)
  if (action === 'slow' && flags.delay === undefined && flags.loss === undefined)
    throw usageFailure('--delay or --loss is required.', 'For example: --delay 200ms, --loss 5%, or both.')
  const delayMs = flags.delay === undefined ? undefined : parseDelay(flags.delay)
  const lossRate = flags.loss === undefined ? 0 : parseLoss(flags.loss)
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

/** The subcommands of `samsa chaos` that inject a fault into running nodes, and `samsa chaos heal`. */
import { usageFailure } from '../../common/failure.ts'
import { faultTargets } from '../../local-chaos/fault-roles.ts'
import type { NodeOutcome } from '../../local-chaos/node-actions.ts'
import { injectFor, repairNodes } from './repairs.ts'
import { printOutcomes } from './process-commands.ts'
import {
  type FaultKind,
  type FaultParameters,
  faultTable,
  type Injection,
  injectionOf,
} from '../../../common/fault-table.ts'
import { parseSides, type FaultOptions, linkEnds, parseFaultOptions } from '../../chaos/fault-values.ts'
import { type FaultOutcome, inject } from '../../local-chaos/fault-injection.ts'
import type { ChaosFlags } from './flags.ts'
import { requireState, type ClusterState } from '../../local-cluster/cluster-state.ts'

/** Injects a fault into the nodes, the link or the sides that the words name. */
export async function chaosFault(
  kind: FaultKind,
  words: readonly string[],
  flags: ChaosFlags & FaultOptions,
): Promise<number> {
  const startedAt = performance.now()
  const parameters = parseFaultOptions(kind, flags, 'flags')
  const state = await requireState(flags.dir)
  const timeoutMs = flags.timeout * 1000
  return injectFor('heal', flags, async () => {
    const injections = await injectionsFor(kind, words, parameters, state, timeoutMs)
    await printSettled(
      kind,
      injections.map((injection) => inject(state, injection, timeoutMs)),
      startedAt,
      flags,
    )
    return injections.flatMap((injection) => (injection.scope === 'sides' ? injection.groups.flat() : injection.node))
  })
}

async function injectionsFor(
  kind: FaultKind,
  words: readonly string[],
  parameters: FaultParameters,
  state: ClusterState,
  timeoutMs: number,
): Promise<readonly Injection[]> {
  const { scope } = faultTable[kind]
  if (scope === 'sides') return words.map((word) => ({ scope, groups: parseSides(word) }))
  if (scope !== 'link')
    return (await faultTargets('heal', words, state, timeoutMs, 'runningBroker')).map(({ id }) =>
      injectionOf(kind, parameters, id),
    )
  const ends = await Promise.all(words.map((word) => faultTargets('heal', [word], state, timeoutMs)))
  const ids = ends.flat().map(({ id }) => id)
  return [injectionOf(kind, parameters, ...linkEnds(words, ids))]
}

/** Prints the outcomes of nodes that succeeded, then throws the first failure. */
export async function printSettled(
  action: string,
  pending: readonly Promise<readonly FaultOutcome[]>[],
  startedAt: number,
  flags: ChaosFlags,
): Promise<void> {
  const settled = await Promise.allSettled(pending)
  const done = settled.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
  if (done.length > 0) printOutcomes(action, done, startedAt, flags)
  const failed = settled.find((each) => each.status === 'rejected')
  if (failed !== undefined) throw failed.reason
}

/** Removes all faults of the nodes, or of all nodes if none is named. */
export async function chaosHeal(words: readonly string[], flags: ChaosFlags & { readonly all?: true }): Promise<void> {
  const startedAt = performance.now()
  if (flags.all === true && words.length > 0) throw usageFailure('--all cannot be combined with a list of nodes.')
  const outcomes: NodeOutcome[] = []
  // A paused node cannot be healed, and a node cannot start while its peers are cut off from it.
  for (const repair of flags.all === true ? (['resume', 'heal', 'start'] as const) : (['heal'] as const)) {
    const repaired = await repairNodes(repair, words.length === 0 ? ['all'] : words, flags)
    outcomes.push(...repaired.filter(({ changed }) => changed || repair === 'heal'))
  }
  printOutcomes('heal', outcomes, startedAt, flags)
}

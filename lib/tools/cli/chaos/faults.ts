/** The subcommands of `samsa chaos` that inject a fault into running nodes, and those that repair nodes. */
import type { FaultKind, Repair } from '../../../common/fault-table.ts'
import { duration } from '../../../common/quantities.ts'
import { onTermination } from '../../../platform/signals.ts'
import { parseClientFault } from '../../chaos/client-fault-options.ts'
import { injectAll, repairNodes, runFault } from '../../chaos/fault-commands.ts'
import type { FaultNodes } from '../../chaos/fault-nodes.ts'
import { type FaultOptions, parseFaultOptions, parseTimeLimit } from '../../chaos/fault-values.ts'
import { selectNodes } from '../../chaos/selectors.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { localNodes } from '../../local-chaos/local-nodes.ts'
import { type NodeOutcome, ready } from '../../local-chaos/node-actions.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { runningBrokers } from '../../local-cluster/node-targets.ts'
import type { DirFlags } from '../shared/base-command.ts'
import { print, printJson, say } from '../shared/output.ts'
import type { ClientFaultFlags } from './client-flags.ts'
import type { ChaosFlags, ProcessFlags } from './flags.ts'

/** How many seconds to wait for concurrent commands to start enough voters for a majority. */
const majorityTimeout = 1

/** Returns the nodes of the cluster that the flags name. Throws Failure. */
export function nodesOf(flags: ProcessFlags): Promise<FaultNodes<NodeOutcome>> {
  return localNodes(flags.dir, { ...flags, majorityTimeout, warn: say })
}

/** Returns a function that prints the outcomes of an action, with the time that has passed since this call. */
export function outcomePrinter(action: string, flags: DirFlags): (outcomes: readonly NodeOutcome[]) => void {
  const startedAt = performance.now()
  return (outcomes) => {
    const tookMs = Math.round(performance.now() - startedAt)
    if (flags.json === true) return printJson({ action, tookMs, nodes: outcomes })
    for (const { id, pid, outcome } of outcomes)
      print(
        `Node ${id}${pid === null ? '' : ` (pid ${pid})`} ${outcome}${outcome === ready ? ` after ${duration(tookMs)}` : ''}.`,
      )
  }
}

/** Injects a fault, and with `--for`, repairs its nodes after that time or after a signal. Returns the exit code. */
export async function chaosFault(
  kind: FaultKind,
  words: readonly string[],
  flags: ProcessFlags & FaultOptions,
): Promise<number> {
  const report = outcomePrinter(kind, flags)
  const parameters = parseFaultOptions(kind, flags, 'flags')
  const nodes = await nodesOf(flags)
  const stop = new AbortController()
  const hold = flags.for === undefined ? undefined : { ms: parseTimeLimit('--for', flags.for), signal: stop.signal }
  const release = hold && onTermination(() => stop.abort())
  const repaired = await runFault(nodes, { kind, words, parameters, hold }, report).finally(release)
  for (const { id, outcome } of repaired) say(`Node ${id} ${outcome}.`)
  return stop.signal.aborted ? exit.interrupted : exit.ok
}

/** Injects a fault between brokers and their clients: into the named nodes, or else into all running brokers. */
export async function chaosClients(effect: string, words: readonly string[], flags: ClientFaultFlags): Promise<void> {
  const report = outcomePrinter('clients', flags)
  const fault = parseClientFault(effect, flags)
  const nodes = await nodesOf(flags)
  const ids =
    words.length === 0
      ? (await runningBrokers(await requireState(flags.dir))).map(({ id }) => id)
      : await selectNodes(nodes, words, 'brokerFault')
  if (ids.length === 0)
    throw new Failure(exit.conflict, 'no broker is running.', { advice: '"samsa status" shows the nodes.' })
  const injections = ids.map((node) => ({ scope: 'node', node, fault }) as const)
  await injectAll(nodes, injections, report)
}

/** Starts or resumes nodes. */
export async function chaosRepair(repair: Repair, words: readonly string[], flags: ProcessFlags): Promise<void> {
  const report = outcomePrinter(repair, flags)
  report(await repairNodes(await nodesOf(flags), repair, words))
}

/** Removes all faults of the nodes, or of all nodes if none is named. */
export async function chaosHeal(words: readonly string[], flags: ChaosFlags & { readonly all?: true }): Promise<void> {
  const report = outcomePrinter('heal', flags)
  if (flags.all === true && words.length > 0) throw usageFailure('--all cannot be combined with a list of nodes.')
  const nodes = await nodesOf(flags)
  const outcomes: NodeOutcome[] = []
  // A paused node cannot be healed, and a node cannot start while its peers are cut off from it.
  for (const repair of flags.all === true ? (['resume', 'heal', 'start'] as const) : (['heal'] as const)) {
    const repaired = await repairNodes(nodes, repair, words.length === 0 ? ['all'] : words)
    outcomes.push(...repaired.filter(({ changed }) => changed || repair === 'heal'))
  }
  report(outcomes)
}

/** `samsa chaos kill|pause|resume|stop|start`, and the output of all commands that act on nodes. */
import { duration } from '../../../common/quantities.ts'
import { actOnNodes, type NodeOutcome, type ProcessAction, ready } from '../../local-chaos/node-actions.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { faultTargets } from '../../local-chaos/fault-roles.ts'
import { exit } from '../../common/failure.ts'
import { injectFor, repairNodes } from './repairs.ts'
import type { DirFlags } from '../shared/base-command.ts'
import { print, printJson, say } from '../shared/output.ts'
import type { ProcessFlags } from './flags.ts'

/** Prints the outcomes; `startedAt` is when the command began, on the monotonic clock. */
export function printOutcomes(
  action: string,
  outcomes: readonly NodeOutcome[],
  startedAt: number,
  flags: DirFlags,
): void {
  const tookMs = Math.round(performance.now() - startedAt)
  if (flags.json === true) return printJson({ action, tookMs, nodes: outcomes })
  for (const { id, pid, outcome } of outcomes)
    print(
      `Node ${id}${pid === null ? '' : ` (pid ${pid})`} ${outcome}${outcome === ready ? ` after ${duration(tookMs)}` : ''}.`,
    )
}

/** Runs the command. */
export async function chaosProcesses(
  action: ProcessAction,
  words: readonly string[],
  flags: ProcessFlags,
): Promise<number> {
  const startedAt = performance.now()
  if (action === 'start' || action === 'resume') {
    printOutcomes(action, await repairNodes(action, words, flags), startedAt, flags)
    return exit.ok
  }
  const repair = action === 'pause' ? 'resume' : 'start'
  return injectFor(repair, flags, async () => {
    const state = await requireState(flags.dir)
    const nodes = await faultTargets(repair, words, state, flags.timeout * 1000)
    const outcomes = await actOnNodes(action, state, nodes, { ...flags, warn: say }, words.includes('all'))
    printOutcomes(action, outcomes, startedAt, flags)
    return outcomes.flatMap(({ id, changed }) => (changed ? id : []))
  })
}

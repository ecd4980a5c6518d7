/** `samsa chaos kill|pause|resume|stop|start`, and the output of all commands that act on nodes. */
import { duration } from '../../../common/quantities.ts'
import { actOnNodes, type NodeOutcome, type ProcessAction, ready } from '../../local-chaos/node-actions.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { targetNodes } from '../../local-cluster/node-targets.ts'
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

/** How many seconds to wait for concurrent commands to start enough voters for a majority. */
const majorityTimeout = 1

/** Runs the command. */
export async function chaosProcesses(
  action: ProcessAction,
  words: readonly string[],
  flags: ProcessFlags,
): Promise<void> {
  const startedAt = performance.now()
  const state = await requireState(flags.dir)
  const candidates = action === 'start' ? 'down' : action === 'resume' ? 'paused' : 'running'
  const nodes = await targetNodes(words, state, flags.timeout * 1000, candidates)
  const outcomes = await actOnNodes(
    action,
    state,
    nodes,
    { ...flags, majorityTimeout, warn: say },
    words.includes('all'),
  )
  printOutcomes(action, outcomes, startedAt, flags)
}

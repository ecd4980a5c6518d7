/** Undoes faults: for `start`, `resume` and `heal`, and at the end of `--for`. */
import type { NodeId } from '../../../common/ids.ts'
import { systemClock } from '../../../common/system-deps.ts'
import { delay } from '../../../io/delay.ts'
import { createDirectory } from '../../../platform/durable-files.ts'
import { historiesPath } from '../../local-chaos/history-file.ts'
import { terminationSignals } from '../../../platform/signals.ts'
import { parseTimeLimit } from '../../chaos/fault-values.ts'
import { exit } from '../../common/failure.ts'
import { healNodes } from '../../local-chaos/fault-injection.ts'
import { forgetRoles, type Repair, repairTargets } from '../../local-chaos/fault-roles.ts'
import { actOnNodes, type NodeOutcome } from '../../local-chaos/node-actions.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { say } from '../shared/output.ts'
import type { ProcessFlags } from './flags.ts'

/** How many seconds to wait for concurrent commands to start enough voters for a majority. */
const majorityTimeout = 1

/** Repairs the nodes that the words select. Throws Failure. */
export async function repairNodes(
  repair: Repair,
  words: readonly string[],
  flags: ProcessFlags,
): Promise<readonly NodeOutcome[]> {
  const [state, timeoutMs] = [await requireState(flags.dir), flags.timeout * 1000]
  const nodes = await repairTargets(repair, words, state, timeoutMs)
  const outcomes = await (repair === 'heal'
    ? healNodes(state, nodes, timeoutMs)
    : actOnNodes(repair, state, nodes, { ...flags, majorityTimeout, warn: say }, words.includes('all')))
  await forgetRoles(repair, state, nodes)
  return outcomes
}

/** Injects a fault, and with `--for`, repairs its nodes after that time or after a signal. Returns the exit code. */
export async function injectFor(
  repair: Repair,
  flags: ProcessFlags,
  inject: () => Promise<readonly NodeId[]>,
): Promise<number> {
  // `samsa exec` treats failovers as intended if this folder exists. A full disk must not prevent the fault.
  await createDirectory(historiesPath((await requireState(flags.dir)).dir)).catch(() => undefined)
  if (flags.for === undefined) return inject().then(() => exit.ok)
  const holdMs = parseTimeLimit('--for', flags.for)
  const stop = new AbortController()
  const interrupt = (): void => stop.abort()
  for (const name of terminationSignals) process.on(name, interrupt)
  try {
    const ids = await inject()
    await delay(systemClock, holdMs, stop.signal)
    for (const { id, outcome } of await repairNodes(repair, ids.map(String), flags)) say(`Node ${id} ${outcome}.`)
    return stop.signal.aborted ? exit.interrupted : exit.ok
  } finally {
    for (const name of terminationSignals) process.off(name, interrupt)
  }
}

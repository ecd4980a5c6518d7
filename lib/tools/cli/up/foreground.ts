/** `samsa up --foreground`. The nodes are the usual background processes, so that all other commands find them. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { nodeNames } from '../../../common/enumeration.ts'
import { exit } from '../../common/failure.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, readState } from '../../local-cluster/cluster-state.ts'
import { withDirectoryLock } from '../../local-cluster/directory-lock.ts'
import { stopNode } from '../../local-cluster/launch.ts'
import { markStopped } from '../../local-cluster/mark-stopped.ts'
import { findProcesses } from '../../local-cluster/processes.ts'
import { hasFailed, isRunningChild, startFailure } from '../../local-cluster/start-failure.ts'
import { inStopOrder } from '../down/down.ts'
import { isWarning } from '../logs/log-lines.ts'
import { followLogs } from '../logs/logs.ts'
import { say } from '../shared/output.ts'
import { rememberLocalCluster } from '../target/local-folders.ts'
import type { Start } from './failed-settings.ts'
import type { UpFlags } from './flags.ts'
import { printEvents } from './foreground-events.ts'
import { onServiceTermination } from '../../../platform/signals.ts'

const logPollMs = 100
const processPollMs = 500
/** The default of `samsa down --grace`. */
const graceMs = 15_000

/**
 * Shows the cluster until a signal arrives, the start fails, or all nodes are stopped. A signal stops the nodes that
 * are shown, and a failure stops only those that this command has started.
 */
export async function runInForeground<Launch extends Start>(
  flags: UpFlags,
  launch: () => Promise<Launch>,
  finish: (start: Launch) => Promise<number>,
): Promise<number> {
  const ending = new AbortController()
  onServiceTermination(() => ending.abort())
  const interrupted = once(ending.signal, 'abort').then(() => exit.ok)
  const showsLogs = flags.logs === true || flags.json === true
  const printLogs = await followLogs(flags, showsLogs ? () => true : isWarning)
  const launchedAt = Date.now()
  const start = await launch()
  const { dir, nodes, bootstrap } = start.state
  const ids = flags.only ?? nodes.map(({ id }) => id)
  const stopped = new AbortController()
  const printing = (async (): Promise<void> => {
    while (!stopped.signal.aborted) await delay(logPollMs).then(() => printLogs(ids))
  })()
  const events = showsLogs ? undefined : printEvents(start.state, launchedAt, stopped.signal)
  const run = async (): Promise<number> => {
    await rememberLocalCluster(dir)
    // A part of a cluster cannot become ready until the user has started a majority.
    const code = flags.only === undefined ? await finish(start) : exit.ok
    if (code !== exit.ok) return code
    const shown = showsLogs ? 'the log' : 'the events and the warnings'
    say(`Showing ${shown} of ${nodeNames(ids)} of the cluster at ${bootstrap}. Press Ctrl-C to stop.`)
    await watchNodes(start.state, ids, ending.signal)
    return exit.ok
  }
  let code: number | undefined
  try {
    code = await Promise.race([interrupted, run()])
    return code
  } finally {
    // If another command has stopped the cluster, any node that runs by now belongs to a later start.
    const own = ending.signal.aborted ? ids : code === exit.ok ? [] : start.started
    ending.abort()
    await stopNodes(start.state, own).finally(() => stopped.abort())
    await Promise.all([printing, events])
  }
}

/** Reports each node that exits, until the cluster is stopped. Throws Failure if a node has rejected its start. */
async function watchNodes(
  { dir, clusterId }: ClusterState,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<void> {
  for (let reported: readonly number[] = []; !signal.aborted; await delay(processPollMs)) {
    const state = await readState(dir)
    if (state?.clusterId !== clusterId || state.nodes.every((node) => node.stopped)) return
    const processes = await findProcesses(state)
    const down = state.nodes.filter(
      (node) => ids.includes(node.id) && !processes.has(node.id) && !isRunningChild({ dir, ...node }),
    )
    for (const node of down) {
      if (reported.includes(node.id) || signal.aborted) continue
      const failure =
        down.length === ids.length && hasFailed({ dir, ...node }) ? await startFailure({ dir, ...node }) : undefined
      if (failure !== undefined) throw failure
      say(`Node ${node.id} has exited. "samsa chaos start ${node.id}${dirFlag(dir)}" restarts it.`)
    }
    reported = down.map(({ id }) => id)
  }
}

async function stopNodes({ dir, clusterId }: ClusterState, ids: readonly number[]): Promise<void> {
  // The lock would create the directory of a cluster that has been wiped.
  if (ids.length === 0 || (await readState(dir)) === undefined) return
  await withDirectoryLock(dir, async () => {
    const state = await readState(dir)
    if (state?.clusterId !== clusterId) return
    for (const stage of await inStopOrder(state))
      await Promise.all(stage.filter(({ id }) => ids.includes(id)).map((node) => stopNode(dir, node, graceMs)))
    await markStopped(state, ids, say)
    say(`Stopped ${nodeNames(ids)}. The data is kept in ${dir}.`)
  })
}

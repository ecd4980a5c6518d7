/** `samsa restart`: a rolling restart of a local cluster. */
import type { Cluster } from '../../../client/cluster.ts'
import { exit, Failure } from '../../common/failure.ts'
import { actOnNodes, pausedFailure } from '../../local-chaos/node-actions.ts'
import { checkAddresses } from '../../local-cluster/advertised-listeners.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { requireNode, requireState, toClusterEntry } from '../../local-cluster/cluster-state.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { activeController } from '../../local-cluster/node-targets.ts'
import { downNodes } from '../../local-cluster/readiness.ts'
import { restoreLeaders } from '../cluster/maintenance.ts'
import { currentVerdict } from '../cluster/safe-to-stop.ts'
import { showPreview } from '../shared/dry-run.ts'
import { print, printJson, say } from '../shared/output.ts'
import type { RestartFlags } from './flags.ts'

const pollMs = 100
const controllerMs = 5000

/** Starts the nodes that are down, and then restarts each other node once it is safe to stop. */
export async function restart(flags: RestartFlags): Promise<void> {
  const state = await requireState(flags.dir)
  await checkAddresses(state)
  const down = await downNodes(state)
  const paused = down.find((node) => node.state === 'paused')
  if (paused !== undefined) throw pausedFailure(paused.id, state.dir)
  const started = down.map(({ id }) => id)
  // The active controller goes last, so that the quorum elects a leader only once. Any order is safe.
  const controller = await activeController(state, controllerMs).catch(() => undefined)
  const restarted = state.nodes
    .map(({ id }) => id)
    .filter((id) => !started.includes(id))
    .sort((a, b) => Number(a === controller) - Number(b === controller))
  if (flags.dryRun === true) {
    const would = [...started.map((id) => `start node ${id}.`), ...restarted.map((id) => `restart node ${id}.`)]
    const json = { ...toClusterEntry(state), started, restarted }
    return showPreview({ json, would, notChecked: ['whether the nodes are safe to stop'] }, flags)
  }
  const report = flags.json === true ? () => undefined : print
  if (started.length > 0) await act('start', started, flags)
  for (const id of started) report(`Node ${id} started.`)
  for (const id of restarted) {
    const { warnings } = await waitFor(currentVerdict, id, 'is not safe to stop', flags)
    for (const warning of warnings) say(`Warning for node ${id}: ${warning}`)
    await act('stop', [id], flags)
    await act('start', [id], flags)
    report(`Node ${id} restarted.`)
  }
  for (const { id } of state.nodes) await waitFor(restoreLeaders, id, 'has not caught up', flags)
  if (flags.json === true) printJson({ ...toClusterEntry(await requireState(flags.dir)), started, restarted })
  else print('All nodes are in sync.')
}

async function act(action: 'start' | 'stop', ids: readonly number[], { dir, timeout }: RestartFlags): Promise<void> {
  const state = await requireState(dir)
  const nodes = ids.map((id) => requireNode(state, id))
  await actOnNodes(action, state, nodes, { timeout, warn: say })
}

/** Repeats a check of a node until it finds no reason to wait. Throws Failure with `problem` at the timeout. */
async function waitFor<Result extends { readonly reasons: readonly string[] }>(
  check: (cluster: Cluster, id: number, timeoutMs: number) => Promise<Result>,
  id: number,
  problem: string,
  { dir, timeout }: RestartFlags,
): Promise<Result> {
  const timeoutMs = Math.ceil(timeout * 1000)
  const deadline = performance.now() + timeoutMs
  return queryNodes((await requireState(dir)).nodes, timeoutMs, async (cluster) => {
    for (; ; await cluster.delay(pollMs)) {
      const result = await check(cluster, id, timeoutMs)
      if (result.reasons.length === 0) return result
      if (performance.now() >= deadline)
        throw new Failure(exit.unreachable, `node ${id} ${problem}. ${result.reasons.join(' ')}`, {
          advice: `"samsa status${dirFlag(dir)}" shows problems and faults. If an outage is acceptable, run "samsa down${dirFlag(dir)}" and "samsa up${dirFlag(dir)}".`,
        })
    }
  })
}

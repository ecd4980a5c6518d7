/** `samsa restart` and `samsa node stop|restart`, which stop the nodes of a local cluster one at a time. */
import type { Cluster } from '../../../client/cluster.ts'
import { exit, Failure } from '../../common/failure.ts'
import { type ActionOptions, actOnNodes, pausedFailure } from '../../local-chaos/node-actions.ts'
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
import type { NodeFlags, RestartFlags } from './flags.ts'

type Restarting = Pick<ActionOptions, 'restarts'>

const pollMs = 100
const progressMs = 5000
const controllerMs = 5000
const force = 'add --force'
const safety = 'whether the nodes are safe to stop'

/** Restarts all nodes. */
export async function restart(flags: RestartFlags): Promise<void> {
  const { nodes } = await requireState(flags.dir)
  const dir = dirFlag(flags.dir)
  await restartNodes(
    nodes.map(({ id }) => id),
    flags,
    `run "samsa down${dir}" and "samsa up${dir}"`,
  )
  if (flags.json !== true && flags.dryRun !== true) print('All nodes are in sync.')
}

/** Restarts some nodes. */
export function nodeRestart(ids: readonly number[], flags: NodeFlags): Promise<void> {
  return restartNodes([...new Set(ids)], flags, force)
}

/** Stops some nodes, each once it is safe to stop. */
export async function nodeStop(named: readonly number[], flags: NodeFlags): Promise<void> {
  const state = await requireState(flags.dir)
  const ids = [...new Set(named)].map((id) => requireNode(state, id).id)
  if (flags.dryRun === true) {
    const would = ids.map((id) => `stop node ${id}.`)
    return showPreview({ json: { stopped: ids }, would, notChecked: [safety] }, flags)
  }
  const down = (await downNodes(state)).flatMap((node) => (node.state === 'paused' ? [] : node.id))
  for (const id of ids) {
    await (down.includes(id) ? act('stop', [id], flags) : stopSafely(id, flags, force))
    if (flags.json !== true) print(down.includes(id) ? `Node ${id} was not running.` : `Node ${id} stopped.`)
  }
  if (flags.json === true) printJson({ stopped: ids })
  else say(`To restart, run "samsa node restart ${ids.join(' ')}${dirFlag(flags.dir)}".`)
}

/** Starts the nodes that are down, and then restarts each other one once it is safe to stop. */
async function restartNodes(ids: readonly number[], flags: NodeFlags, override: string): Promise<void> {
  const state = await requireState(flags.dir)
  for (const id of ids) requireNode(state, id)
  await checkAddresses(state)
  const down = (await downNodes(state)).filter(({ id }) => ids.includes(id))
  const paused = down.find((node) => node.state === 'paused')
  if (paused !== undefined) throw pausedFailure(paused.id, state.dir)
  const started = down.map(({ id }) => id)
  // The active controller goes last, so that the quorum elects a leader only once. Any order is safe.
  const controller = await activeController(state, controllerMs).catch(() => undefined)
  const restarted = ids
    .filter((id) => !started.includes(id))
    .sort((a, b) => Number(a === controller) - Number(b === controller))
  if (flags.dryRun === true) {
    const would = [...started.map((id) => `start node ${id}.`), ...restarted.map((id) => `restart node ${id}.`)]
    const json = { ...toClusterEntry(state), started, restarted }
    return showPreview({ json, would, notChecked: [safety] }, flags)
  }
  const report = flags.json === true ? () => undefined : print
  if (started.length > 0) await act('start', started, flags)
  for (const id of started) report(`Node ${id} started.`)
  for (const id of restarted) {
    await stopSafely(id, { ...flags, restarts: true }, override)
    await act('start', [id], flags)
    report(`Node ${id} restarted.`)
  }
  for (const id of ids) await waitFor(restoreLeaders, id, 'has not caught up', flags)
  if (flags.json === true) printJson({ ...toClusterEntry(await requireState(flags.dir)), started, restarted })
}

/** Stops a node once that is safe. `override` is the advice for stopping it anyway. */
async function stopSafely(id: number, flags: NodeFlags & Restarting, override: string): Promise<void> {
  if (flags.force !== true) {
    const forced = `If an outage is acceptable, ${override}.`
    const { warnings } = await waitFor(currentVerdict, id, 'is not safe to stop', flags, forced)
    for (const warning of warnings) say(`Warning for node ${id}: ${warning}`)
  }
  await act('stop', [id], flags)
}

async function act(
  action: 'start' | 'stop',
  ids: readonly number[],
  { dir, timeout, restarts = false }: RestartFlags & Restarting,
): Promise<void> {
  const state = await requireState(dir)
  const nodes = ids.map((id) => requireNode(state, id))
  await actOnNodes(action, state, nodes, { timeout, restarts, warn: say })
}

/** Repeats a check of a node until it finds no reason to wait. Throws Failure with `problem` at the timeout. */
async function waitFor<Result extends { readonly reasons: readonly string[] }>(
  check: (cluster: Cluster, id: number, timeoutMs: number) => Promise<Result>,
  id: number,
  problem: string,
  { dir, timeout }: RestartFlags,
  remedy = '',
): Promise<Result> {
  const timeoutMs = Math.ceil(timeout * 1000)
  const deadline = performance.now() + timeoutMs
  return queryNodes((await requireState(dir)).nodes, timeoutMs, async (cluster) => {
    for (let shownAt = performance.now(); ; await cluster.delay(pollMs)) {
      const result = await check(cluster, id, timeoutMs)
      if (result.reasons.length === 0) return result
      if (performance.now() - shownAt >= progressMs) {
        say(`Waiting: node ${id} ${problem}. ${result.reasons.join(' ')}`)
        shownAt = performance.now()
      }
      if (performance.now() >= deadline)
        throw new Failure(exit.unreachable, `node ${id} ${problem}. ${result.reasons.join(' ')}`, {
          advice: `"samsa status${dirFlag(dir)}" shows problems and faults. ${remedy}`.trim(),
        })
    }
  })
}

/** Signals and restarts the node processes of a local cluster. */
import { exit, Failure } from '../common/failure.ts'
import { dirFlag } from '../local-cluster/cluster-files.ts'
import { type ClusterState, type NodeState, readState, withNodes } from '../local-cluster/cluster-state.ts'
import { markStopped } from '../local-cluster/mark-stopped.ts'
import { updateState, withDirectoryLock } from '../local-cluster/directory-lock.ts'
import { killNode, startNodes, stopNode } from '../local-cluster/launch.ts'
import { findProcess, setPaused } from '../local-cluster/processes.ts'
import { waitForMajority, waitUntilReady } from '../local-cluster/readiness.ts'

/** An action on a node process. */
export type ProcessAction = 'kill' | 'pause' | 'resume' | 'stop' | 'start'

/** Options of an action. All times are in seconds. */
export interface ActionOptions {
  /** The time that started nodes have to become ready. */
  readonly timeout: number
  /** Defaults to `timeout`. */
  readonly majorityTimeout?: number
  /** The time that a node has to shut down gracefully before it is killed. */
  readonly grace?: number | undefined
  /** Whether a start waits until the nodes are ready, which is the default. */
  readonly wait?: boolean | undefined
  /** Whether a stop is the first half of a restart, so that the cluster does not count as stopped. */
  readonly restarts?: boolean
  readonly warn: (message: string) => void
}

/** The result of an action on one node. */
export interface NodeOutcome {
  readonly id: number
  readonly pid: number | null
  /** The text to print after "Node 1". */
  readonly outcome: string
  readonly changed: boolean
}

/** The outcome for a node that the action changed. */
export function changed({ id, pid }: Pick<NodeState, 'id' | 'pid'>, outcome: string): NodeOutcome {
  return { id, pid, outcome, changed: true }
}

/** The outcome for a node that was already in the requested state. */
export function unchanged({ id, pid }: Pick<NodeState, 'id' | 'pid'>, outcome: string): NodeOutcome {
  return { id, pid, outcome, changed: false }
}

/** The outcome of a node that has started, and has become ready. */
export const ready = 'is ready'

/**
 * Applies the action to all nodes concurrently. Throws Failure, for example if a node that should be paused is down.
 * With `isAll`, such nodes are skipped.
 */
export async function actOnNodes(
  action: ProcessAction,
  state: ClusterState,
  nodes: readonly NodeState[],
  options: ActionOptions,
  isAll = false,
): Promise<readonly NodeOutcome[]> {
  if (action === 'start') return start(state.dir, nodes, options)
  const outcomes = await Promise.all(nodes.map((node) => act(action, state, node, options, isAll)))
  if (action === 'stop' && options.restarts !== true) {
    await withDirectoryLock(state.dir, async () => {
      const now = await readState(state.dir)
      if (now !== undefined)
        await markStopped(
          now,
          nodes.map(({ id }) => id),
          options.warn,
        )
    })
  }
  return outcomes
}

async function act(
  action: Exclude<ProcessAction, 'start'>,
  { dir }: ClusterState,
  node: NodeState,
  options: ActionOptions,
  isAll: boolean,
): Promise<NodeOutcome> {
  switch (action) {
    case 'kill':
      return (await killNode(dir, node)) ? changed(node, 'killed') : unchanged(node, 'was not running')
    case 'stop': {
      const outcome = await stopNode(dir, node, (options.grace ?? 15) * 1000)
      return outcome === 'was not running'
        ? unchanged(node, outcome)
        : changed(node, outcome === 'killed' ? 'did not stop in time and was killed' : 'stopped')
    }
    case 'pause':
    case 'resume':
      if (isAll && (await findProcess({ dir, ...node })) === undefined) return unchanged(node, 'was not running')
      return pauseOrResume(dir, node, action === 'pause')
  }
}

async function pauseOrResume(dir: string, node: NodeState, isPaused: boolean): Promise<NodeOutcome> {
  const found = await findProcess({ dir, ...node })
  if (found === undefined) throw notRunningFailure(node.id, dir)
  if (found.paused === isPaused) return unchanged(node, isPaused ? 'was already paused' : 'was not paused')
  await setPaused(dir, found, isPaused)
  return changed(node, isPaused ? 'paused' : 'resumed')
}

/** Returns the failure for an action that needs a running node. */
export function notRunningFailure(id: number, dir: string): Failure {
  return new Failure(exit.conflict, `node ${id} is not running.`, {
    advice: `Start it with "samsa chaos start ${id}${dirFlag(dir)}".`,
  })
}

/** Returns the failure for an action that needs a node that is not paused. */
export function pausedFailure(id: number, dir: string): Failure {
  return new Failure(exit.conflict, `node ${id} is paused.`, {
    advice: `Resume it with "samsa chaos resume ${id}${dirFlag(dir)}".`,
  })
}

async function start(
  dir: string,
  nodes: readonly NodeState[],
  options: ActionOptions,
): Promise<readonly NodeOutcome[]> {
  const ids = nodes.map(({ id }) => id)
  const { state, started } = await withDirectoryLock(dir, async () => {
    const now = await readState(dir)
    if (now === undefined) throw new Failure(exit.notFound, `the cluster in ${dir} has been removed.`)
    const down: number[] = []
    for (const node of now.nodes) {
      if (!ids.includes(node.id)) continue
      const found = await findProcess({ dir, ...node })
      if (found?.paused === true) throw pausedFailure(node.id, dir)
      if (found === undefined) down.push(node.id)
    }
    return { state: down.length > 0 ? await startNodes(now, down) : now, started: down }
  })
  const isWaiting = options.wait !== false
  if (isWaiting) {
    await waitForMajority(state, ids, (options.majorityTimeout ?? options.timeout) * 1000)
    await waitUntilReady(state, ids, [], options.timeout * 1000)
    if (state.nodes.some(({ id, wasReady }) => started.includes(id) && !wasReady))
      await updateState(dir, (now) => withNodes(now, started, () => ({ wasReady: true })))
  }
  const outcome = isWaiting ? ready : 'is starting'
  return state.nodes
    .filter(({ id }) => ids.includes(id))
    .map((node) => (started.includes(node.id) ? changed(node, outcome) : unchanged(node, 'was already running')))
}

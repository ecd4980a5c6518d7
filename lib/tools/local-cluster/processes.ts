/**
 * Finds and controls the processes of nodes. Where the system has a process table and signals, they are used first:
 * they also work for a node that is suspended, hangs, is still starting, or was started by an earlier release. The
 * node's control channel provides everything that the system does not.
 */
import { setTimeout as delay } from 'node:timers/promises'
import {
  hasProcessTable,
  holdsResources,
  isExiting,
  matchingProcesses,
  type ProcessEntry,
  processEntry,
  processExists,
} from '../../platform/process-table.ts'
import { type ProcessAction, signalFor } from '../../platform/signals.ts'
import { exit, Failure, systemCode } from '../common/failure.ts'
import { askNode, type ChannelName, listChannels } from './control-channel.ts'
import { folderKeyAt } from './folder-identity.ts'

/** A node: the directory of its cluster, its id, and its last known pid. */
export interface NodeRef {
  readonly dir: string
  readonly id: number
  readonly pid: number | null
}

/** The running process of a node. */
export interface ProcessInfo extends ChannelName {
  readonly paused: boolean
  readonly residentBytes: number | null
}

/** Finds the process of a node. Returns undefined if it has exited, even if its pid has been reused. */
export async function findProcess({ dir, id, pid }: NodeRef): Promise<ProcessInfo | undefined> {
  const folderKey = pid !== null && processExists(pid) ? await folderKeyAt(dir) : undefined
  if (pid === null || folderKey === undefined) return undefined
  const channel = { pid, id, folderKey }
  if (!hasProcessTable()) {
    const status = await askNode(channel, 'identify')
    return status && { ...channel, paused: status.paused === true, residentBytes: status.residentBytes ?? null }
  }
  const entry = await processEntry(pid)
  const node = entry && (await nodeIn(entry))
  if (entry === undefined || node?.id !== id || node.folderKey !== folderKey) return undefined
  return { ...channel, paused: entry.isSuspended, residentBytes: entry.residentBytes }
}

/** Finds the processes of these nodes, keyed by node id. Nodes that are not running are omitted. */
export async function findProcesses({
  dir,
  nodes,
}: {
  readonly dir: string
  readonly nodes: readonly Omit<NodeRef, 'dir'>[]
}): Promise<ReadonlyMap<number, ProcessInfo>> {
  const entries = await Promise.all(nodes.map(async (node) => [node.id, await findProcess({ dir, ...node })] as const))
  return new Map(entries.flatMap(([id, info]) => (info === undefined ? [] : [[id, info] as const])))
}

/** A node process started by `samsa up`. Its `folderKey` is empty if its directory cannot be accessed. */
export interface RunningNode extends ChannelName {
  /** The directory of its cluster. */
  readonly dir: string
  /** A path that leads to `dir` even from another container. */
  readonly folder: string
}

/** The command line of a node. Earlier releases do not pass the key of the cluster's directory. */
const nodeCommand = / --config (.*)\/node-(\d+)\.properties(?: .*--folder-key (\w+))?(?: |$)/s

/** Identifies the node that a process runs. The path in its command line is outdated if the directory was renamed. */
async function nodeIn({ pid, command, directory }: ProcessEntry): Promise<RunningNode | undefined> {
  const [, startedIn, id, givenKey] = nodeCommand.exec(command) ?? []
  if (startedIn === undefined) return undefined
  const [dir, folder] = [directory?.path ?? startedIn, directory?.link ?? startedIn]
  const folderKey = (directory === undefined ? givenKey : undefined) ?? (await folderKeyAt(folder)) ?? ''
  return { pid, id: Number(id), folderKey, dir, folder }
}

/**
 * Returns the nodes on this machine that `samsa up` started. Only nodes that pass `isCandidate` are contacted. That
 * function may see an outdated `dir`, or an empty one.
 */
export async function runningNodes(
  isCandidate: (node: RunningNode) => boolean | Promise<boolean> = () => true,
): Promise<readonly RunningNode[]> {
  const nodes = hasProcessTable()
    ? (await matchingProcesses(nodeCommand)).map(async (entry) => {
        const node = await nodeIn(entry)
        if (node === undefined || !(await isCandidate(node))) return undefined
        return entry.directory !== undefined || entry.isSuspended ? node : ((await locate(node)) ?? node)
      })
    : listChannels().map(async (channel) => {
        const node = { ...channel, dir: '', folder: '' }
        return (await isCandidate(node)) ? locate(node) : undefined
      })
  return (await Promise.all(nodes)).filter((node) => node !== undefined)
}

/** Asks a node for the current path of its directory. Returns undefined if the node has no open channel. */
async function locate(node: RunningNode): Promise<RunningNode | undefined> {
  const status = await askNode(node, 'identify')
  return status?.dir ? { ...node, dir: status.dir, folder: status.dir } : status && node
}

/** The running nodes of the cluster in `dir`. */
export async function runningNodesIn(dir: string): Promise<readonly RunningNode[]> {
  const key = await folderKeyAt(dir)
  return runningNodes(({ folderKey }) => folderKey === key)
}

/** Waits up to `timeoutMs` for the process to exit, and returns whether it did. */
export async function waitForExit(node: NodeRef, timeoutMs: number): Promise<boolean> {
  const { pid } = node
  if (pid === null) return true
  const hasExited = async (): Promise<boolean> => (await findProcess(node)) === undefined && !(await isExiting(pid))
  if (!(await waitUntil(timeoutMs, hasExited))) return false
  // Wait only briefly and ignore a timeout, because the pid may belong to another program by now.
  await waitUntil(2000, async () => !(await holdsResources(pid)))
  return true
}

/** Waits for recently killed nodes to exit, because they hold their ports and file locks until then. */
export async function waitForKilledNodes(nodes: readonly Pick<NodeRef, 'pid'>[]): Promise<void> {
  await Promise.all(nodes.map(({ pid }) => waitUntil(10_000, async () => pid === null || !(await isExiting(pid)))))
}

/** Polls `condition` for up to `timeoutMs`, and returns whether it became true. */
export async function waitUntil(timeoutMs: number, condition: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + timeoutMs
  for (let backoffMs = 2; ; backoffMs = Math.min(2 * backoffMs, 50)) {
    if (await condition()) return true
    if (performance.now() > deadline) return false
    await delay(backoffMs)
  }
}

/**
 * Starts an action on a node, ignoring a node that has exited. A signal is sent before this function first yields.
 * Throws Failure if the process belongs to another user.
 */
export async function control(node: ChannelName, action: ProcessAction): Promise<void> {
  const signal = signalFor(action)
  // Without a process table, use the control channel, because a node that was suspended by a signal would be
  // indistinguishable from a hung node.
  if (action !== 'kill' && (signal === undefined || !hasProcessTable())) return void (await askNode(node, action))
  try {
    process.kill(node.pid, signal)
  } catch (error) {
    const code = systemCode(error)
    if (code === 'EPERM')
      throw new Failure(exit.denied, `process ${node.pid} belongs to another user.`, { cause: error })
    if (code !== 'ESRCH') throw error
  }
}

/** Pauses or resumes a node, and waits until it has that state or has exited. Throws Failure. */
export async function setPaused(dir: string, node: ProcessInfo, isPaused: boolean): Promise<void> {
  await control(node, isPaused ? 'pause' : 'resume')
  if (await waitUntil(30_000, async () => (await findProcess({ dir, ...node }))?.paused !== !isPaused)) return
  throw new Failure(exit.failed, `node ${node.id} (pid ${node.pid}) could not be ${isPaused ? 'paused' : 'resumed'}.`)
}

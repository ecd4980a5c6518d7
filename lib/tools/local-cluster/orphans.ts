/** Finds the running nodes and data left behind by a cluster whose state file is missing. */
import { readdir, rm, stat } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { configPath, statePath } from './cluster-files.ts'
import { exit, Failure, systemCode } from '../common/failure.ts'
import { processExists } from '../../platform/process-table.ts'
import { killCommand } from '../../platform/shell.ts'
import { isSameFolder } from './folder-identity.ts'
import { control, type RunningNode, runningNodes, runningNodesIn, waitUntil } from './processes.ts'

/** How long to wait for processes to exit after SIGKILL. */
const exitTimeoutMs = 5000

/** Throws Failure if nodes of the cluster in `dir` are running although its state file is missing. */
export async function rejectRunningOrphans(dir: string): Promise<void> {
  const running = await runningNodesIn(resolve(dir))
  if (running.length === 0) return
  const nodes = running.map(({ id, pid }) => `node ${id} (pid ${pid})`).join(', ')
  throw new Failure(exit.conflict, `${statePath(dir)} is missing, but nodes of that cluster are running: ${nodes}.`, {
    advice: `Restore the file, or stop the nodes: ${killCommand(running.map(({ pid }) => pid))}`,
  })
}

/**
 * Whether the cluster directory that a running node uses has been deleted. The node may have recreated some of its
 * files since. Returns false if the directory is unreachable, as during a network file system outage.
 */
export async function wasDeleted(folder: string, nodeId: number): Promise<boolean> {
  const errorOf = (path: string): Promise<string | undefined> =>
    stat(join(folder, basename(path))).then(() => undefined, systemCode)
  // Every node asks once a second, so the usual result takes only one call.
  const stateError = await errorOf(statePath('.'))
  if (stateError === undefined) return false
  const stats = await stat(folder).catch(() => undefined)
  if (stats === undefined) return false
  return stats.nlink === 0 || (stateError === 'ENOENT' && (await errorOf(configPath('.', nodeId))) === 'ENOENT')
}

/**
 * Kills and returns the nodes whose cluster directory `dir` has been deleted. They have no data left to lose. Nodes of
 * this release would also exit on their own shortly.
 */
export async function killNodesOfDeletedFolder(dir: string): Promise<readonly RunningNode[]> {
  const isHere = async (node: RunningNode): Promise<boolean> =>
    node.dir === `${resolve(dir)} (deleted)` || isSameFolder(node.folder, dir)
  const nodes = await runningNodes(isHere)
  const isGone = await Promise.all(nodes.map(async (node) => (await isHere(node)) && wasDeleted(node.folder, node.id)))
  const orphans = nodes.filter((_, index) => isGone[index])
  for (const node of orphans) await control(node, 'kill')
  await waitUntil(exitTimeoutMs, async () => Promise.resolve(!orphans.some(({ pid }) => processExists(pid))))
  return orphans
}

/** Throws Failure if `dir` holds running nodes or data of a cluster whose state file is missing. */
export async function rejectOrphans(dir: string): Promise<void> {
  await rejectRunningOrphans(dir)
  const folders = (await readdir(dir)).filter((name) => /^node-\d+$/.test(name))
  const data: string[] = []
  for (const name of folders) {
    const isEmpty = (await readdir(join(dir, name))).every((entry) => entry === 'samsa-reserve')
    if (isEmpty) await rm(join(dir, name), { recursive: true, force: true })
    else data.push(name)
  }
  if (data.length === 0) return
  throw new Failure(exit.conflict, `${statePath(dir)} is missing, but node data still exists: ${data.join(', ')}.`, {
    advice: 'Restore the file, remove the directory, or choose another --dir.',
  })
}

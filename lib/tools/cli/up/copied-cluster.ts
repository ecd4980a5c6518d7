/**
 * Turns a copied cluster directory into an independent cluster before its nodes start. A new cluster id prevents its
 * nodes from joining the original cluster, and ports that are in use are replaced.
 */
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { systemRandom } from '../../../common/system-deps.ts'
import { logPath, olderLogPath } from '../../local-cluster/cluster-files.ts'
import {
  bootstrapText,
  type ClusterState,
  type NodeState,
  readState,
  writeState,
} from '../../local-cluster/cluster-state.ts'
import { exit, Failure, failureOfLines } from '../../common/failure.ts'
import { isOriginalFolder, isInside, folderIdentity } from '../../local-cluster/folder-identity.ts'
import { peerListener } from '../../local-cluster/node-config.ts'
import { say } from '../shared/output.ts'

/**
 * If the directory is a copy, turns it into an independent cluster on the ports that `assignPorts` chooses. Otherwise
 * returns the state unchanged. No node of the copy may be running. Throws Failure.
 */
export async function separateIfCopied(
  state: ClusterState,
  assignPorts: () => Promise<readonly NodeState[]>,
): Promise<ClusterState> {
  if (await isOriginalFolder(state.folder, state.dir)) return state
  await rejectLinks(state)
  const separate = await separateOn(await assignPorts(), state)
  await printSeparation(state, separate)
  return separate
}

/** Gives a directory that is known to be a copy a new cluster id and the given nodes. Prints nothing. */
export async function separateOn(nodes: readonly NodeState[], state: ClusterState): Promise<ClusterState> {
  const { dir } = state
  const clusterId = systemRandom.uuid()
  for (const { id, dataDir } of state.nodes) if (existsSync(dataDir)) await separateData(dataDir, id, clusterId, nodes)
  // Rotate the log file, because it may be a hard link to the original cluster's log file.
  for (const { id } of nodes) await rename(logPath(dir, id), olderLogPath(dir, id)).catch(() => undefined)
  const separate = {
    ...state,
    clusterId,
    nodes: nodes.map((node) => ({ ...node, pid: null })),
    bootstrap: bootstrapText(nodes),
    folder: await folderIdentity(dir),
  }
  await writeState(separate)
  return separate
}

async function separateData(
  dataDir: string,
  id: number,
  clusterId: string,
  nodes: readonly NodeState[],
): Promise<void> {
  const { separateCopy } = await import('../../../node/start/disk/copied-data.ts')
  try {
    await separateCopy(dataDir, { clusterId, nodes, peerListener })
  } catch (error) {
    const why = failureOfLines(exit.failed, error)
    throw why.with({ message: `cannot separate the copied data of node ${id} from its original: ${why.message}` })
  }
}

/** Rejects a symlinked data directory, which would still point to the original's data. */
async function rejectLinks({ dir, nodes }: ClusterState): Promise<void> {
  for (const { dataDir } of nodes) {
    if (!existsSync(dataDir) || (await isInside(dir, dataDir))) continue
    throw new Failure(exit.conflict, `${dir} is a copy, but ${dataDir} is a link to data elsewhere.`, {
      advice: 'Replace the link with a copy of that data.',
    })
  }
}

async function printSeparation(before: ClusterState, now: ClusterState): Promise<void> {
  const { path } = before.folder
  const original = path === now.dir ? undefined : await readState(path).catch(() => undefined)
  const what =
    original?.clusterId === before.clusterId
      ? `a copy of the cluster in ${path}`
      : 'a copy, or was moved from another file system'
  say(`${now.dir} is ${what}: it is now a separate cluster with the id ${now.clusterId}.`)
  if (before.bootstrap !== now.bootstrap) say(`Its ports were in use. The new ones are ${now.bootstrap}.`)
  if (before.nodes.some(({ pid, stopped }) => pid !== null && !stopped))
    say('It was copied while its nodes were running, so the most recent writes may be missing.')
}

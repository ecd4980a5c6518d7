/** Copies cluster data to and from the directory of a saved cluster. */
import { cp, rm } from 'node:fs/promises'
import { dataPath, securityPath } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, requireState, writeState } from '../../local-cluster/cluster-state.ts'
import { writeFailure } from '../../common/failure.ts'
import { restrictToOwner } from '../../../platform/files.ts'
import { copyDataDirectory } from '../../local-cluster/node-copies.ts'
import { requireSaved } from './saved-clusters.ts'

/**
 * Copies the data of all nodes. The state file is written last,
 * so that a cluster never exists without its data. Throws Failure.
 */
export async function copyCluster(from: ClusterState, dir: string): Promise<void> {
  const nodes = from.nodes.map((node) => ({
    ...node,
    dataDir: dataPath(dir, node.id),
    pid: null,
    // The original cluster may still be using the HTTP port, so let "samsa up" assign a new one.
    httpPort: null,
    advertisedPorts: undefined,
    stopped: true,
  }))
  try {
    for (const { id, dataDir } of from.nodes) await copyDataDirectory(dataDir, dataPath(dir, id))
    if (from.secure === true) {
      await cp(securityPath(from.dir), securityPath(dir), { recursive: true })
      await restrictToOwner(securityPath(dir))
    }
    await writeState({ ...from, dir, nodes })
  } catch (error) {
    await Promise.all(nodes.map(({ dataDir }) => rm(dataDir, { recursive: true, force: true })))
    throw writeFailure(dir, error)
  }
}

/**
 * Copies a saved cluster into a directory that has no cluster. The copy needs a new identity before it starts. Throws
 * Failure.
 */
export async function copySaved(name: string, dir: string): Promise<ClusterState> {
  const saved = await requireSaved(name)
  await copyCluster(await requireState(saved.dir), dir)
  return requireState(dir)
}

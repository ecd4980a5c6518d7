/** Copies cluster data to and from the directory of a saved cluster. */
import { cp, readFile, rm } from 'node:fs/promises'
import { dataPath, securityPath } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, type NodeState, requireState, writeState } from '../../local-cluster/cluster-state.ts'
import { writeFailure } from '../../common/failure.ts'
import { restrictToOwner } from '../../../platform/files.ts'
import { copyDataDirectory } from '../../local-cluster/node-copies.ts'
import { markPath, requireSaved, type SavedMark } from './saved-clusters.ts'
import { savedPeriodsOf, storeSavedPeriods } from '../../local-cluster/saved-periods.ts'
import { withPeriod } from '../../../common/data-age.ts'

/**
 * Copies the data of all nodes, and passes the copies to `prepare`. The state file is written last, so that a cluster
 * never exists without its data. Throws Failure.
 */
export async function copyCluster(
  from: ClusterState,
  dir: string,
  prepare?: (nodes: readonly NodeState[]) => Promise<void>,
): Promise<void> {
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
    await prepare?.(nodes)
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
  const { agedUntil: from = Date.parse(saved.savedAt) } = JSON.parse(
    await readFile(markPath(saved.dir), 'utf8'),
  ) as SavedMark
  await copyCluster(await requireState(saved.dir), dir, async (nodes) => {
    await storeSavedPeriods(nodes, withPeriod(await savedPeriodsOf(nodes), { from, to: Date.now() }))
  })
  return requireState(dir)
}

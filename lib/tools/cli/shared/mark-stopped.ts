/** Records in the cluster state which nodes were stopped on purpose. */
import { failureOf } from '../../common/failure.ts'
import { type ClusterState, withNodes, writeState } from '../../local-cluster/cluster-state.ts'
import { say } from './output.ts'

/** Marks the nodes as stopped. If the state cannot be written, it only prints a warning. */
export async function markStopped(state: ClusterState, ids: readonly number[]): Promise<void> {
  if (state.nodes.every(({ id, stopped }) => stopped || !ids.includes(id))) return
  try {
    await writeState(withNodes(state, ids, () => ({ stopped: true })))
  } catch (error) {
    say(`${failureOf(error).message} "samsa status" will show the nodes as dead instead of stopped.`)
  }
}

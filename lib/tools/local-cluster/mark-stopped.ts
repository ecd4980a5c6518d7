/** Records in the cluster state which nodes were stopped on purpose. */
import { failureOf } from '../common/failure.ts'
import { type ClusterState, withNodes, writeState } from './cluster-state.ts'

/** Marks the nodes as stopped. If the state cannot be written, it only calls `warn`. */
export async function markStopped(
  state: ClusterState,
  ids: readonly number[],
  warn: (message: string) => void,
): Promise<void> {
  if (state.nodes.every(({ id, stopped }) => stopped || !ids.includes(id))) return
  try {
    await writeState(withNodes(state, ids, () => ({ stopped: true })))
  } catch (error) {
    warn(`${failureOf(error).message} "samsa status" will show the nodes as dead instead of stopped.`)
  }
}

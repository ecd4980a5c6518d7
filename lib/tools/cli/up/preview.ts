/** `samsa up --dry-run`: which nodes would start where, without writing anything. */
import type { UpFlags } from './flags.ts'
import { formatAddress } from '../../../common/address.ts'
import { type NodeState, readState, toClusterEntry } from '../../local-cluster/cluster-state.ts'
import { validateConfigs } from '../../local-cluster/node-config.ts'
import { findProcesses } from '../../local-cluster/processes.ts'
import { showPreview } from '../shared/dry-run.ts'
import { requireSaved } from '../save/saved-clusters.ts'
import { changedCluster, rejectCopyOverCluster } from './changed-cluster.ts'
import { layOut } from './new-cluster.ts'

/** Shows what `samsa up` with these flags would do to the cluster in `dir`, an absolute path. Throws Failure. */
export async function previewUp(dir: string, flags: UpFlags): Promise<void> {
  const existing = await readState(dir)
  rejectCopyOverCluster(existing, flags)
  const saved = flags.from === undefined ? undefined : await requireSaved(flags.from)
  const running = new Set(existing === undefined ? [] : (await findProcesses(existing)).keys())
  const state =
    existing === undefined
      ? await layOut(dir, { ...flags, ...(saved === undefined ? {} : { nodes: saved.nodes }) })
      : await changedCluster(existing, running, flags)
  await validateConfigs(state)
  const starting = state.nodes.filter(({ id }) => !running.has(id))
  const would = starting.map((node) => `start node ${node.id} on ${addressOf(node)}, with its data in ${node.dataDir}.`)
  if (flags.from !== undefined) would.unshift(`copy the saved cluster "${flags.from}".`)
  if (flags.topics !== undefined) would.push(`apply the topics in ${flags.topics}.`)
  const json = { ...toClusterEntry(state), starting: starting.map(({ id }) => id) }
  showPreview({ json, would, notChecked: ['whether the nodes can use their directories'] }, flags)
}

function addressOf({ host, port, peerPort }: NodeState): string {
  return formatAddress({ host, port: port ?? peerPort })
}

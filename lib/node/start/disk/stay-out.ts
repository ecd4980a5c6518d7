/**
 * Takes a node out of its cluster because its data has forked from the cluster's history. The process keeps running, so
 * that no supervisor restarts it in a loop. Nothing is stored, so the next startup compares the histories again.
 */
import type { Timer } from '../../../common/deps.ts'
import { encodeRequest } from '../../quorum/controller-codec.ts'
import { forkReportMs } from '../../quorum/quorum-requests.ts'
import type { Voter } from '../../../../raft/replica.ts'
import type { NodeContext } from '../context.ts'

/** Closes the store and the client listeners, and periodically reports the fork to the voters. */
export function stayOut(context: NodeContext, proof: string, leader?: Voter): void {
  const { settings, view, peers, clock, shutdown } = context
  const { nodeId, dataDir, isController } = settings
  if (shutdown.hasBegun) return
  const flags = isController ? `--data ${dataDir}` : `--data NEW_DIR --node-id CONTROLLER_ID --metadata-from ${dataDir}`
  const message =
    `Node ${nodeId} stays out of the cluster, because its data belongs to another history: ${proof}. ` +
    `To keep the cluster's history, stop node ${nodeId}, set ${dataDir} aside, and start the node with an empty directory. ` +
    'The cluster then lacks the records that only this directory has. ' +
    `To keep the history of node ${nodeId} instead, stop all nodes and run "samsa quorum recover ${flags}".`
  context.logger.error({ dataDir }, message)
  view.add({ fork: message })
  context.listeners?.cut()
  void shutdown.kill()
  const voters = [...(view.parts.replica?.quorum.status().voters ?? []), ...(leader === undefined ? [] : [leader])]
  const header = encodeRequest({ kind: 'reportFork', brokerId: nodeId, message }, forkReportMs)
  let timer: Timer
  const report = (): void => {
    // Send the report to all voters, because only the active controller accepts it, and any voter may be down.
    for (const { id, address } of voters.filter((voter) => voter.id !== nodeId))
      peers
        .request({ nodeId: id, address }, 'controller', { header, attachments: [] }, forkReportMs)
        .catch(() => undefined)
    timer = clock.after(forkReportMs, report)
  }
  report()
  context.ports.push(() => timer.cancel())
}

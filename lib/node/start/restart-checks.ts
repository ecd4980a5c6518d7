/**
 * The checks behind `/in-sync` and `/safe-to-stop`, with which an orchestrator paces a rolling restart. The endpoints
 * need no authentication, so their messages contain no topic names.
 */
import { quorumLiveness } from '../../client/admin/quorum-liveness.ts'
import type { Clock } from '../../common/deps.ts'
import { ApiError } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import { type ClusterSnapshot, type StopVerdict, stopVerdict } from '../../common/stop-safety.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { leaderRules } from '../controller/leader-rules.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'

/** The timeout for a response from the active controller. */
const controllerTimeoutMs: Millis = 2000

/** Returns what the node still has to catch up with, or undefined if it is in sync. */
export function outOfSyncReason(nodeId: NodeId, quorum: NodeQuorum): string | undefined {
  const { leader, isRecovering, isUnverified, isVoter, voters } = quorum.raftStatus()
  if (leader === undefined) return 'There is no active controller.'
  if (isRecovering || isUnverified) return 'The node is catching up with the metadata log.'
  if (!isVoter && voters.some(({ id }) => id === nodeId))
    return 'The node has a new data directory, and has not replaced its previous entry in the voter set.'
  let behind = 0
  // A replica cannot catch up without a leader, and a replica that a reassignment is adding is not needed yet.
  for (const { partitions } of quorum.image.topicsById.values())
    for (const { leader: leaderId, replicas, isr, addingReplicas } of partitions)
      if (leaderId >= 0 && replicas.includes(nodeId) && !isr.includes(nodeId) && !addingReplicas.includes(nodeId))
        behind++
  return behind === 0
    ? undefined
    : `${plural(behind, 'replica of this node is', 'replicas of this node are')} not in sync.`
}

/** Asks the active controller which nodes are alive, and decides whether this node can stop. */
export async function ownStopVerdict(
  nodeId: NodeId,
  quorum: NodeQuorum,
  config: BrokerConfig,
  clock: Clock,
): Promise<StopVerdict> {
  try {
    const describe = () => quorum.request({ kind: 'describeQuorum' }, controllerTimeoutMs)
    const { quorum: view, liveNodes } = await quorumLiveness(describe, 'new', clock)
    if (!liveNodes.has(nodeId) && quorum.image.endOffset < view.highWatermark)
      return { reasons: ['The metadata of this node is out of date.'], warnings: [] }
    const faults = await knownFaults(quorum)
    const { brokers, topicsById } = quorum.image
    const { minInSync } = leaderRules(quorum.image, config)
    return stopVerdict(nodeId, {
      voters: view.voters.map(({ id }) => id),
      unfencedBrokers: [...brokers.values()].flatMap(({ brokerId, fenced }) => (fenced ? [] : brokerId)),
      liveNodes,
      faults,
      partitions: [...topicsById.values()].flatMap(({ name, partitions }) => {
        const minInsyncReplicas = minInSync(name)
        return partitions.map(({ leader, replicas, isr, addingReplicas: adding }) => ({
          name: undefined,
          leader,
          replicas,
          isr,
          adding,
          minInsyncReplicas,
        }))
      }),
    })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { reasons: ['The node has no contact with an active controller.'], warnings: [] }
  }
}

/** Returns the slow brokers and bad links. A controller of an earlier release cannot list them. */
async function knownFaults(quorum: NodeQuorum): Promise<NonNullable<ClusterSnapshot['faults']>> {
  try {
    return (await quorum.request({ kind: 'listFaults' }, controllerTimeoutMs)).faults
  } catch (error) {
    if (error instanceof ApiError && error.error === 'UNSUPPORTED_VERSION') return []
    throw error
  }
}

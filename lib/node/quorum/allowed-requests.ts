/** Restricts the controller requests that other nodes may send. */
import type { ControllerRequest } from '../controller/requests.ts'
import type { PeerIdentity } from '../rpc/types.ts'

/** Whether a node may send this request. A request on behalf of a broker must come from that broker's own node. */
export function isAllowed({ nodeId }: PeerIdentity, request: ControllerRequest): boolean {
  switch (request.kind) {
    case 'registerBroker':
    case 'brokerHeartbeat':
    case 'allocateProducerIds':
    case 'alterPartition':
    case 'reportLogs':
    case 'challengeLeader':
    case 'resignReplicas':
    case 'reportFork':
      return request.brokerId === nodeId
    case 'fenceBroker':
    case 'replaceSlowLeader':
    case 'balanceLeaders':
    case 'compareLogs':
      return false
    default:
      return true
  }
}

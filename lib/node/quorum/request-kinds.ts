/** Classifies the requests to the controller. */
import type { NodeId } from '../../common/ids.ts'
import type { ControllerRequest, QuorumRequest } from '../controller/requests.ts'

/** Whether a request concerns the quorum itself, and is therefore not decided against the metadata. */
export function isQuorumRequest(request: ControllerRequest): request is QuorumRequest {
  switch (request.kind) {
    case 'describeQuorum':
    case 'addVoter':
    case 'removeVoter':
    case 'updateVoter':
    case 'transferLeadership':
    case 'countChanges':
    case 'reportFork':
    case 'listForks':
      return true
    default:
      return false
  }
}

/** Whether a request may change the registration or the fencing of a broker. */
export function concernsRegistration<R extends ControllerRequest>(request: R): request is R & { brokerId: NodeId } {
  return ['registerBroker', 'unregisterBroker', 'brokerHeartbeat', 'fenceBroker'].includes(request.kind)
}

/** The requests that keep the cluster available. Each node has only a few of them in flight. */
const ownKinds: ReadonlySet<ControllerRequest['kind']> = new Set([
  'registerBroker',
  'brokerHeartbeat',
  'fenceBroker',
  'replaceSlowLeader',
  'alterPartition',
  'reportLogs',
  'compareLogs',
  'resignReplicas',
] as const)

/** Whether clients can cause any number of such requests, so that they must not delay or displace the others. */
export function isFromClient({ kind }: ControllerRequest): boolean {
  return !ownKinds.has(kind)
}

/** Whether a request is a change that a client waits for, so that another broker may relay it to the controller. */
export function isForwardedChange(request: ControllerRequest): boolean {
  return isFromClient(request) && !isQuorumRequest(request) && request.kind !== 'challengeLeader'
}

/** Whether a request may change the metadata. */
export function mayChangeMetadata(request: ControllerRequest): boolean {
  if ('validateOnly' in request && request.validateOnly) return false
  return !['describeQuorum', 'countChanges', 'listForks', 'listFaults'].includes(request.kind)
}

/** Returns the broker from which a request takes leaderships because of a fault, if there is one. */
export function faultyBrokerOf(request: ControllerRequest): NodeId | undefined {
  const { kind } = request
  return kind === 'replaceSlowLeader' || kind === 'fenceBroker' || (kind === 'brokerHeartbeat' && request.isDiskFull)
    ? request.brokerId
    : undefined
}

/** Whether a request may take a topic, a permission or a password away from clients. An ACL can also deny access. */
export function isRevocation({ kind }: ControllerRequest): boolean {
  return ['deleteTopics', 'createAcls', 'deleteAcls', 'alterCredentials'].includes(kind)
}

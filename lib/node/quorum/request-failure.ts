/** Explains why a request to the active controller has got no response. */
import { ApiError } from '../../common/errors.ts'
import type { NodeId } from '../../common/ids.ts'
import type { ControllerRequest } from '../controller/requests.ts'
import { noMajority } from './no-majority.ts'
import type { PendingRequest } from './pending-request.ts'
import type { MetadataReplica } from './replica-types.ts'
import type { LocalQuorumStatus } from './types.ts'

/** The state of the requesting node. */
interface Requester extends Pick<MetadataReplica, 'stall' | 'isDiskFull'>, Pick<LocalQuorumStatus, 'voters'> {
  readonly nodeId: NodeId
  readonly isClosed: boolean
}

/** Returns the error of a request that has run out of time. See `Quorum.request` for its meaning. */
export function requestFailure(
  { mayHaveApplied, why }: PendingRequest<ControllerRequest>,
  { nodeId, isClosed, stall, isDiskFull, voters }: Requester,
): ApiError {
  const disk =
    isClosed || stall === undefined
      ? undefined
      : `the disk of node ${nodeId} ${stall === 'full' ? 'is full' : 'has stalled'}, so no change can be stored`
  const reason = isClosed
    ? `node ${nodeId} is stopping`
    : (disk ??
      noMajority(voters) ??
      `${why ?? 'no active controller was found in time'}${isDiskFull ? `; the disk of node ${nodeId} is full` : ''}`)
  if (mayHaveApplied) return new ApiError('REQUEST_TIMED_OUT', `${reason}; the change may or may not have taken effect`)
  return new ApiError(disk === undefined ? 'NOT_CONTROLLER' : 'KAFKA_STORAGE_ERROR', reason)
}

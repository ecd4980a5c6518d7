/** RemoveRaftVoter (81), version 0 (KIP-853): removes a voter from the quorum. Responds after the commit. */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { zeroUuid } from '../../../common/ids.ts'
import { removeRaftVoter } from '../../../protocol/schemas/81-remove-raft-voter.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'

export function removeRaftVoterApi({ quorum, clusterId }: Services): ApiHandler {
  return defineApi({
    schema: removeRaftVoter,
    async handle(request, context) {
      const { voterId, voterDirectoryId } = request
      requireCluster(context, 'alter')
      if (request.clusterId !== null && request.clusterId !== clusterId) {
        throw new ApiError('INCONSISTENT_CLUSTER_ID', `This is cluster ${clusterId}, not ${request.clusterId}.`)
      }
      if (voterId < 0 || voterDirectoryId === zeroUuid)
        throw new ApiError('INVALID_REQUEST', 'The voter node id and directory id are required.')
      await quorum.request(
        { kind: 'removeVoter', id: voterId, directoryId: voterDirectoryId },
        controllerTimeoutMs,
        context,
      )
      return { errorCode: 0, errorMessage: null }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}

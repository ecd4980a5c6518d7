/**
 * AddRaftVoter (80), versions 0–1 (KIP-853). Promotes a caught-up observer to a voter. Responds after the change is
 * committed, even if a v1 client does not require that (`ackWhenCommitted`).
 */
import { formatAddress, parseAddress } from '../../../common/address.ts'
import { ApiError, errorCode } from '../../../common/errors.ts'
import { zeroUuid } from '../../../common/ids.ts'
import { addRaftVoter } from '../../../protocol/schemas/80-add-raft-voter.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'
import { peerListenerName } from './shared/configs.ts'

export function addRaftVoterApi({ quorum, config, clusterId }: Services): ApiHandler {
  return defineApi({
    schema: addRaftVoter,
    async handle(request, context) {
      const { voterId, voterDirectoryId, listeners } = request
      requireCluster(context, 'alter')
      if (request.clusterId !== null && request.clusterId !== clusterId) {
        throw new ApiError('INCONSISTENT_CLUSTER_ID', `This is cluster ${clusterId}, not ${request.clusterId}.`)
      }
      if (voterId < 0 || voterDirectoryId === zeroUuid)
        throw new ApiError('INVALID_REQUEST', 'The voter node id and directory id are required.')
      const name = peerListenerName(config)
      const listener = listeners.find((candidate) => candidate.name === name)
      const address = listener === undefined ? '' : formatAddress(listener)
      if (parseAddress(address) === undefined)
        throw new ApiError('INVALID_REQUEST', `The host and port of the voter's ${name} listener are required.`)
      await quorum.request(
        { kind: 'addVoter', voter: { id: voterId, directoryId: voterDirectoryId, address } },
        controllerTimeoutOf(request.timeoutMs),
        context,
      )
      return { errorCode: 0, errorMessage: null }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}

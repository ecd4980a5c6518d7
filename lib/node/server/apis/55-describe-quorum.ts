/**
 * DescribeQuorum (55), versions 0–2 (KIP-595). The metadata log is partition 0 of the topic __cluster_metadata.
 *
 * v1: the response includes fetch and caught-up timestamps (KIP-836).
 * v2: the response includes directory ids, voter endpoints and error messages (KIP-853).
 */
import { parseAddress } from '../../../common/address.ts'
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { type Millis, zeroUuid } from '../../../common/ids.ts'
import type { QuorumReplica, QuorumView } from '../../controller/requests.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { describeQuorum } from '../../../protocol/schemas/55-describe-quorum.ts'
import { noMajority } from '../../quorum/no-majority.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'
import { messageOf } from './shared/error-messages.ts'
import { peerListenerName } from './shared/configs.ts'

type Response = ResponseInput<typeof describeQuorum>
type PartitionResponse = Response['topics'][number]['partitions'][number]

/** The timeout while a majority of the voters is unreachable. It is short, because no leader can be elected then. */
const noMajorityTimeoutMs: Millis = 500

export function describeQuorumApi({ quorum, config }: Services): ApiHandler {
  return defineApi({
    schema: describeQuorum,
    async handle(request, context) {
      requireCluster(context, 'describe')
      const view = await quorum.request(
        { kind: 'describeQuorum' },
        noMajority(quorum.status().voters) === undefined ? controllerTimeoutMs : noMajorityTimeoutMs,
      )
      return quorumResponse(request, view, peerListenerName(config))
    },
    errorResponse: (_request, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      topics: [],
      nodes: [],
    }),
  })
}

/** Builds the response from the leader's view. `listener` is the name of the peer listener. */
export function quorumResponse(
  request: RequestOf<typeof describeQuorum>,
  view: QuorumView,
  listener: string,
): Response {
  const topics = request.topics.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) =>
      topicName === '__cluster_metadata' && partitionIndex === 0
        ? described(view)
        : failure(partitionIndex, 'UNKNOWN_TOPIC_OR_PARTITION'),
    ),
  }))
  return { errorCode: 0, errorMessage: '', topics, nodes: nodesOf(view, listener) }
}

function described(view: QuorumView): PartitionResponse {
  return {
    partitionIndex: 0,
    errorCode: 0,
    errorMessage: '',
    leaderId: view.leaderId,
    leaderEpoch: view.leaderEpoch,
    highWatermark: view.highWatermark,
    currentVoters: view.voters.map(replicaResponse),
    observers: view.observers.map(replicaResponse),
  }
}

function replicaResponse({
  id,
  directoryId,
  logEndOffset,
  lastFetchTimestamp,
  lastCaughtUpTimestamp,
}: QuorumReplica): PartitionResponse['currentVoters'][number] {
  return {
    replicaId: id,
    replicaDirectoryId: directoryId === '' ? zeroUuid : directoryId,
    logEndOffset,
    lastFetchTimestamp,
    lastCaughtUpTimestamp,
  }
}

/** Lists the voters' endpoints. The only voter of a single-node cluster may have no address, and is then omitted. */
function nodesOf(view: QuorumView, name: string): Response['nodes'] {
  return view.voters.flatMap(({ id, address }) => {
    const parsed = parseAddress(address)
    return parsed === undefined ? [] : [{ nodeId: id, listeners: [{ name, ...parsed }] }]
  })
}

function failure(partitionIndex: number, error: ErrorName, message: string = messageOf(error)): PartitionResponse {
  const none = { leaderId: 0, leaderEpoch: 0, highWatermark: 0, currentVoters: [], observers: [] }
  return { partitionIndex, errorCode: errorCode(error), errorMessage: message, ...none }
}

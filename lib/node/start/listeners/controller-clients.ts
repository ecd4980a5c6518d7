/**
 * Responds to Kafka clients that connect to the peer listener, as they do with `--bootstrap-controller` (KIP-919).
 * They can only describe the quorum and the features, which an operator needs when no broker is up. The listener's TLS
 * settings decide who may connect, and anyone who may connect can already read the whole metadata log.
 */
import { parseAddress } from '../../../common/address.ts'
import { errorCode } from '../../../common/errors.ts'
import type { Uuid } from '../../../common/ids.ts'
import { decodeRequest, encodeResponse } from '../../../protocol/frames.ts'
import { readRequestHeader } from '../../../protocol/request-header.ts'
import { inRange, type RequestOf, type ResponseInput } from '../../../protocol/schema.ts'
import { apiVersions } from '../../../protocol/schemas/18-api-versions.ts'
import { describeQuorum } from '../../../protocol/schemas/55-describe-quorum.ts'
import { describeCluster } from '../../../protocol/schemas/60-describe-cluster.ts'
import { noMajority } from '../../quorum/no-majority.ts'
import type { NodeQuorum } from '../../quorum/quorum.ts'
import { featureFields } from '../../server/apis/18-api-versions.ts'
import { quorumResponse } from '../../server/apis/55-describe-quorum.ts'

/** The node's replica of the metadata log, which exists before the quorum has a leader. */
export interface LocalReplica {
  readonly clusterId: Uuid
  /** The name of the peer listener. */
  readonly listener: string
  readonly quorum: Pick<NodeQuorum, 'image' | 'leader' | 'status' | 'describeIfLeader'>
}

/** The endpoint type with which a client asks for controllers. */
const controllers = 2

const served = [apiVersions, describeQuorum, describeCluster].map(({ key, versions }) => ({
  apiKey: key,
  minVersion: versions.min,
  maxVersion: versions.max,
}))

/** Returns the response to a request, or undefined if the frame is not a request that this listener serves. */
export function respondToKafkaClient(frame: Buffer, replica: LocalReplica): readonly Buffer[] | undefined {
  const key = frame.length < 8 ? undefined : frame.readInt16BE(0)
  if (!served.some(({ apiKey }) => apiKey === key)) return undefined
  const { apiVersion, correlationId, body } = readRequestHeader(frame)
  if (key === apiVersions.key) {
    return inRange(apiVersions.versions, apiVersion)
      ? encodeResponse(apiVersions, apiVersion, correlationId, {
          errorCode: 0,
          apiKeys: served,
          ...featureFields(replica.quorum.image, apiVersion),
        })
      : encodeResponse(apiVersions, 0, correlationId, {
          errorCode: errorCode('UNSUPPORTED_VERSION'),
          apiKeys: served.slice(0, 1),
        })
  }
  if (key === describeQuorum.key) {
    const request = decodeRequest(describeQuorum, apiVersion, body)
    return encodeResponse(describeQuorum, apiVersion, correlationId, describedQuorum(request, replica))
  }
  const { endpointType } = decodeRequest(describeCluster, apiVersion, body)
  return encodeResponse(describeCluster, apiVersion, correlationId, describedControllers(endpointType, replica))
}

/** As in Kafka, only the leader describes the quorum. Clients find the leader with DescribeCluster. */
function describedQuorum(
  request: RequestOf<typeof describeQuorum>,
  { quorum, listener }: LocalReplica,
): ResponseInput<typeof describeQuorum> {
  const view = quorum.describeIfLeader()
  if (view !== undefined) return quorumResponse(request, view, listener)
  const errorMessage =
    quorum.leader === undefined
      ? `the quorum has no leader: ${noMajority(quorum.status().voters) ?? 'no voter has won an election yet'}`
      : `node ${quorum.leader} is the leader of the quorum`
  return { errorCode: errorCode('NOT_LEADER_OR_FOLLOWER'), errorMessage, topics: [], nodes: [] }
}

function describedControllers(
  endpointType: number,
  { quorum, clusterId }: LocalReplica,
): ResponseInput<typeof describeCluster> {
  if (endpointType !== controllers) {
    const errorMessage = 'This is the port of a controller. Use --bootstrap-server with the address of a broker.'
    return { errorCode: errorCode('MISMATCHED_ENDPOINT_TYPE'), errorMessage, endpointType, clusterId: '', brokers: [] }
  }
  const brokers = quorum.status().voters.flatMap(({ id, address }) => {
    const parsed = parseAddress(address)
    return parsed === undefined ? [] : [{ brokerId: id, ...parsed, rack: null, isFenced: false }]
  })
  return { errorCode: 0, endpointType, clusterId, controllerId: quorum.leader ?? -1, brokers }
}

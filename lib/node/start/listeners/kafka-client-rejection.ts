/**
 * Responds to Kafka clients that connect to the peer listener, as they do with `--bootstrap-controller`. That listener
 * serves only nodes, and without an error response the clients would retry until they time out.
 */
import { errorCode } from '../../../common/errors.ts'
import { decodeRequest, encodeResponse, readRequestHeader } from '../../../protocol/frames.ts'
import { inRange } from '../../../protocol/schema.ts'
import { apiVersions } from '../../../protocol/schemas/18-api-versions.ts'
import { describeCluster } from '../../../protocol/schemas/60-describe-cluster.ts'

const errorMessage =
  "This port is for Samsa's nodes. Use --bootstrap-server with the address of a broker: it passes requests on to the controller."

const served = [apiVersions, describeCluster].map(({ key, versions }) => ({
  apiKey: key,
  minVersion: versions.min,
  maxVersion: versions.max,
}))

/** Returns the response to an ApiVersions or DescribeCluster request, or undefined for any other frame. */
export function respondToKafkaClient(frame: Buffer): readonly Buffer[] | undefined {
  const key = frame.length < 8 ? undefined : frame.readInt16BE(0)
  if (key !== apiVersions.key && key !== describeCluster.key) return undefined
  const { apiVersion, correlationId, body } = readRequestHeader(frame)
  if (key === apiVersions.key) {
    return inRange(apiVersions.versions, apiVersion)
      ? encodeResponse(apiVersions, apiVersion, correlationId, { errorCode: 0, apiKeys: served })
      : encodeResponse(apiVersions, 0, correlationId, {
          errorCode: errorCode('UNSUPPORTED_VERSION'),
          apiKeys: served.slice(0, 1),
        })
  }
  const { endpointType } = decodeRequest(describeCluster, apiVersion, body)
  return encodeResponse(describeCluster, apiVersion, correlationId, {
    errorCode: errorCode('MISMATCHED_ENDPOINT_TYPE'),
    errorMessage,
    endpointType,
    clusterId: '',
    brokers: [],
  })
}

/**
 * ApiVersions (18), versions 0–5. The dispatcher responds to unsupported versions.
 *
 * v3: the client's software name and version must match Kafka's pattern, or the response is INVALID_REQUEST.
 * v4: features with a minimum level of 0 are included.
 * v5: the client may name the cluster and the node that it expects. A mismatch means that its connection was misrouted,
 * and the response is REBOOTSTRAP_REQUIRED (KIP-1242).
 */
import { errorCode } from '../../../common/errors.ts'
import { supportedFeatures } from '../../controller/features.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { advertised, apis } from '../../../protocol/apis.ts'
import { apiVersions } from '../../../protocol/schemas/18-api-versions.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'

const softwareName = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/

/** Older clients fail on a minimum level of 0. */
const firstVersionWithLevelZero = 4

export function apiVersionsApi({ quorum, clusterId, nodeId }: Services): ApiHandler {
  const apiKeys = apis.map((schema) => {
    const { min, max } = advertised(schema)
    return { apiKey: schema.key, minVersion: min, maxVersion: max }
  })
  return defineApi({
    schema: apiVersions,
    handle(request, context) {
      const named = softwareName.test(request.clientSoftwareName) && softwareName.test(request.clientSoftwareVersion)
      const expectsNode = request.clusterId !== null
      if ((context.apiVersion >= 3 && !named) || expectsNode !== (request.nodeId !== -1))
        return { errorCode: errorCode('INVALID_REQUEST'), apiKeys: [] }
      if (expectsNode && (request.clusterId !== clusterId || request.nodeId !== nodeId))
        return { errorCode: errorCode('REBOOTSTRAP_REQUIRED'), apiKeys: [] }
      return { errorCode: 0, apiKeys, ...featureFields(quorum.image, context.apiVersion) }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), apiKeys: [] }),
  })
}

/** Returns the fields of a response that list the supported and the finalized features. */
export function featureFields({ features, endOffset }: MetadataImage, apiVersion: number) {
  const supported = supportedFeatures.filter(({ minLevel }) => minLevel > 0 || apiVersion >= firstVersionWithLevelZero)
  return {
    supportedFeatures: supported.map(({ name, minLevel, maxLevel }) => ({
      name,
      minVersion: minLevel,
      maxVersion: maxLevel,
    })),
    finalizedFeaturesEpoch: endOffset,
    finalizedFeatures: [...features].flatMap(([name, level]) =>
      level > 0 ? [{ name, maxVersionLevel: level, minVersionLevel: level }] : [],
    ),
  }
}

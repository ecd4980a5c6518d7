/**
 * ListConfigResources (74), versions 0–1 (KIP-1142). Lists the resources that can have configs. Version 0 lists only
 * client metrics, which Samsa does not support. From v1, an empty list of resource types selects all types.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { configKey, type MetadataImage } from '../../metadata/image.ts'
import { listConfigResources } from '../../../protocol/schemas/74-list-config-resources.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { isResourceType, resourceTypeCode } from './shared/config-resources.ts'

export function listConfigResourcesApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: listConfigResources,
    handle(request, context) {
      requireCluster(context, 'describeConfigs')
      if (context.apiVersion === 0) return { errorCode: 0, configResources: [] }
      const { resourceTypes } = request
      if (!resourceTypes.every(isResourceType)) throw new ApiError('UNSUPPORTED_VERSION')
      const includesType = (type: number) => resourceTypes.length === 0 || resourceTypes.includes(type)
      const { image } = quorum
      const topics = includesType(resourceTypeCode.topic) ? [...image.topicsByName.keys()] : []
      const brokerIds = [...image.brokers.keys()].map(String)
      const groups = includesType(resourceTypeCode.group) ? groupsWithConfigs(image) : []
      const named = (type: number, names: readonly string[]) =>
        names.map((resourceName) => ({ resourceName, resourceType: type }))
      return {
        errorCode: 0,
        configResources: [
          ...named(resourceTypeCode.topic, topics),
          ...named(resourceTypeCode.broker, includesType(resourceTypeCode.broker) ? brokerIds : []),
          ...named(resourceTypeCode.brokerLogger, includesType(resourceTypeCode.brokerLogger) ? brokerIds : []),
          ...named(resourceTypeCode.group, groups),
        ],
      }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), configResources: [] }),
  })
}

/** Lists the groups that have configs, including groups that do not exist yet. */
function groupsWithConfigs({ configs }: MetadataImage): string[] {
  const prefix = configKey('group', '')
  return Array.from(configs.keys()).flatMap((key) => (key.startsWith(prefix) ? [key.slice(prefix.length)] : []))
}

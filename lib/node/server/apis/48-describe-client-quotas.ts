/**
 * DescribeClientQuotas (48), versions 0–1 (KIP-546). Returns the quotas of the entities that match all components of
 * the filter. A strict filter also excludes entities that have additional components.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import type { QuotaEntity, QuotaEntityType } from '../../metadata/security-records.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { describeClientQuotas } from '../../../protocol/schemas/48-describe-client-quotas.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { entityFields, quotaEntityType } from './shared/client-quotas.ts'

type Component = RequestOf<typeof describeClientQuotas>['components'][number]

/** Kafka's match types: an exact name, the default entity, or either of them. */
const matchTypes = { exact: 0, default: 1, any: 2 } as const

export function describeClientQuotasApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: describeClientQuotas,
    handle({ components, strict }, context) {
      requireCluster(context, 'describeConfigs')
      const filter = parseFilter(components)
      const isWanted = (entity: QuotaEntity): boolean =>
        [...filter].every(([type, matches]) => matches(entity[type])) &&
        (!strict || Object.keys(entity).length === filter.size)
      const entries = [...quorum.image.security.quotas.values()]
        .filter(({ entity }) => isWanted(entity))
        .map(({ entity, values }) => ({
          entity: entityFields(entity),
          values: Array.from(values, ([key, value]) => ({ key, value })),
        }))
      return { errorCode: 0, errorMessage: '', entries }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, entries: null }),
  })
}

/** Parses the filter. Throws ApiError for filters that Kafka rejects. */
function parseFilter(components: readonly Component[]) {
  const filter = new Map<QuotaEntityType, (name: string | null | undefined) => boolean>()
  for (const { entityType, matchType, match } of components) {
    if (entityType === '') throw new ApiError('INVALID_REQUEST', 'Invalid empty entity type.')
    const type = quotaEntityType(entityType)
    if (type === undefined) throw new ApiError('UNSUPPORTED_VERSION', `Unsupported entity type ${entityType}`)
    if (filter.has(type))
      throw new ApiError('INVALID_REQUEST', `Entity type ${entityType} cannot appear more than once in the filter.`)
    if (matchType === matchTypes.exact ? match === null : match !== null)
      throw new ApiError('INVALID_REQUEST', `Match type ${matchType} is inconsistent with the match string.`)
    if (matchType === matchTypes.any) filter.set(type, (name) => name !== undefined)
    else if (matchType === matchTypes.exact || matchType === matchTypes.default)
      filter.set(type, (name) => name === match)
    else throw new ApiError('INVALID_REQUEST', `Unknown match type ${matchType}`)
  }
  if (filter.has('ip') && filter.size > 1)
    throw new ApiError('INVALID_REQUEST', 'The entity type ip cannot be combined with user or client-id.')
  return filter
}

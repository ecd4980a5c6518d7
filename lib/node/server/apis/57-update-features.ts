/**
 * UpdateFeatures (57), versions 0–2 (KIP-584). Updates either all features or none. As in Kafka 4, every version
 * reports errors only at the top level.
 *
 * v1: upgrade types and `validateOnly` are supported.
 * v2: the response has no per-feature results (KIP-1022).
 */
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import type { FeatureUpgradeType } from '../../controller/requests.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { updateFeatures } from '../../../protocol/schemas/57-update-features.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'

type Update = RequestOf<typeof updateFeatures>['featureUpdates'][number]

/** Upgrade types, indexed by protocol code. */
const upgradeTypes: readonly (FeatureUpgradeType | undefined)[] = [
  undefined,
  'upgrade',
  'safeDowngrade',
  'unsafeDowngrade',
]

export function updateFeaturesApi({ quorum, broker }: Services): ApiHandler {
  return defineApi({
    schema: updateFeatures,
    async handle(request, context) {
      requireCluster(context, 'alter')
      // If a feature is listed twice, only the last update is used.
      const updatesByFeature = new Map(request.featureUpdates.map((update) => [update.feature, update]))
      const updates = []
      for (const update of updatesByFeature.values()) {
        const upgradeType = upgradeTypeOf(update, context.apiVersion)
        if (upgradeType === undefined)
          throw failed(update.feature, 'INVALID_UPDATE_VERSION', `unknown upgrade type ${update.upgradeType}`)
        updates.push({ name: update.feature, level: update.maxVersionLevel, upgradeType })
      }
      if (updates.length === 0) return { errorCode: 0, errorMessage: null, results: [] }
      // Brokers of older releases do not support transactions, and do not register their supported levels.
      const raised = updatesByFeature.get('transaction.version')?.maxVersionLevel ?? 0
      const current = quorum.image.features.get('transaction.version') ?? 0
      if (raised > current && !(await broker.transactions.isKnownEverywhere()))
        throw failed('transaction.version', 'INVALID_UPDATE_VERSION', 'not every registered broker supports it')
      const { features } = await quorum.request(
        { kind: 'updateFeatures', updates, validateOnly: request.validateOnly },
        controllerTimeoutOf(request.timeoutMs),
        context,
      )
      for (const feature of features)
        if (feature.failed !== undefined) throw failed(feature.name, feature.failed.error, feature.failed.message)
      const results = features.map(({ name }) => ({ feature: name, errorCode: 0, errorMessage: 'NONE' }))
      return { errorCode: 0, errorMessage: null, results }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, results: [] }),
  })
}

function upgradeTypeOf({ allowDowngrade, upgradeType }: Update, version: number): FeatureUpgradeType | undefined {
  if (version === 0) return allowDowngrade ? 'safeDowngrade' : 'upgrade'
  return upgradeTypes[upgradeType]
}

function failed(feature: string, error: ErrorName, message: string): ApiError {
  return new ApiError(error, `No feature was updated, because ${feature} cannot be updated: ${message}`)
}

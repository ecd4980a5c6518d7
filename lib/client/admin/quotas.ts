/** Lists and changes client quotas (KIP-546). All functions throw ResponseError and ClientError. */
import type { Millis } from '../../common/ids.ts'
import { describeClientQuotas } from '../../protocol/schemas/48-describe-client-quotas.ts'
import { alterClientQuotas } from '../../protocol/schemas/49-alter-client-quotas.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode } from '../errors.ts'
import { retryChange } from './changes.ts'

/** The user or client id that a quota applies to. A null name denotes the default for that entity type. */
export type QuotaEntity = readonly { readonly entityType: string; readonly entityName: string | null }[]

/** The quotas of one entity. */
export interface EntityQuotas {
  readonly entity: QuotaEntity
  readonly values: readonly { readonly key: string; readonly value: number }[]
}

/** Returns all configured quotas. */
export async function listQuotas(cluster: Cluster, timeoutMs: Millis): Promise<readonly EntityQuotas[]> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const response = await connection.request(describeClientQuotas, { components: [], strict: false })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describeConfigs' })
    return response.entries ?? []
  })
}

/**
 * Sets the given quotas of an entity and leaves its other quotas unchanged. An undefined value removes a quota. With
 * `validateOnly`, nothing is changed.
 */
export async function setQuotas(
  cluster: Cluster,
  entity: QuotaEntity,
  values: ReadonlyMap<string, number | undefined>,
  timeoutMs: Millis,
  validateOnly = false,
): Promise<void> {
  const ops = Array.from(values, ([key, value]) => ({ key, value: value ?? 0, remove: value === undefined }))
  await retryChange(cluster, timeoutMs, async (connection) => {
    const { entries } = await connection.request(alterClientQuotas, {
      entries: [{ entity, ops }],
      validateOnly,
    })
    for (const { errorCode, errorMessage } of entries)
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alterConfigs' })
  })
}

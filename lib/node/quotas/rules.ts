/** Determines which quota applies to a client, and which other clients share it. */
import { type ClientQuotas, quotaKey } from '../metadata/security-image.ts'
import type { QuotaEntity } from '../metadata/security-records.ts'

/** The quota types that Kafka defines. */
export type QuotaKey =
  | 'producer_byte_rate'
  | 'consumer_byte_rate'
  | 'request_percentage'
  | 'controller_mutation_rate'
  | 'connection_creation_rate'

/** The stored quotas, by `quotaKey`. */
export type QuotaMap = ReadonlyMap<string, ClientQuotas>

/** A quota that applies to a client. */
export interface AppliedQuota {
  readonly limit: number
  /** Clients with the same scope share the quota. */
  readonly scope: string
}

/**
 * Finds a client's quota for `key`. As in Kafka, user quotas take precedence, and names take precedence over defaults.
 */
export function clientQuota(quotas: QuotaMap, key: QuotaKey, user: string, clientId: string): AppliedQuota | undefined {
  for (const byUser of [user, null, undefined]) {
    for (const byClientId of [clientId, null, undefined]) {
      const entity: QuotaEntity = {
        ...(byUser === undefined ? {} : { user: byUser }),
        ...(byClientId === undefined ? {} : { clientId: byClientId }),
      }
      const limit = quotas.get(quotaKey(entity))?.values.get(key)
      if (limit === undefined) continue
      // A default quota applies to each client separately; it is not shared between them.
      const sharedBy: QuotaEntity = {
        ...(byUser === undefined ? {} : { user }),
        ...(byClientId === undefined ? {} : { clientId }),
      }
      return { limit, scope: quotaKey(sharedBy) }
    }
  }
  return undefined
}

/** How many connections an IP address may open per second. */
export function ipQuota(quotas: QuotaMap, ip: string): AppliedQuota | undefined {
  const key: QuotaKey = 'connection_creation_rate'
  const limit = quotas.get(quotaKey({ ip }))?.values.get(key) ?? quotas.get(quotaKey({ ip: null }))?.values.get(key)
  return limit === undefined ? undefined : { limit, scope: quotaKey({ ip }) }
}

/** Converts quota entities between the wire format and the internal one, and validates quota values. */
import { isIP } from 'node:net'
import type { ItemError } from '../../../controller/item-error.ts'
import type { QuotaEntity, QuotaEntityType } from '../../../metadata/security-records.ts'
import type { QuotaKey } from '../../../quotas/rules.ts'

/** A quota entity in the wire format. */
export type EntityFields = readonly { readonly entityType: string; readonly entityName: string | null }[]

/** The names are in the order of Kafka's responses, on which the tests of some clients depend. */
const protocolNames: Readonly<Record<QuotaEntityType, string>> = { clientId: 'client-id', user: 'user', ip: 'ip' }
const types = Object.keys(protocolNames) as readonly QuotaEntityType[]

/** The type with this name; undefined if there is none. */
export function quotaEntityType(name: string): QuotaEntityType | undefined {
  return types.find((type) => protocolNames[type] === name)
}

/** Converts an entity to the wire format. */
export function entityFields(entity: QuotaEntity): EntityFields {
  return types.flatMap((type) => {
    const entityName = entity[type]
    return entityName === undefined ? [] : [{ entityType: protocolNames[type], entityName }]
  })
}

/** Parses the entity of a request, or returns an error message. */
export function quotaEntity(fields: EntityFields): QuotaEntity | string {
  const entity: { -readonly [K in QuotaEntityType]?: string | null } = {}
  for (const { entityType, entityName } of fields) {
    const type = quotaEntityType(entityType)
    if (type === undefined) return `Unhandled client quota entity type: ${entityType}`
    if (entity[type] !== undefined) return `Invalid client quota entity, duplicate entity entry ${entityType}`
    if (entityName === '') return `Empty ${entityType} not supported`
    entity[type] = entityName
  }
  if (fields.length === 0) return 'Invalid empty client quota entity'
  if (entity.ip === undefined) return entity
  if (entity.user !== undefined || entity.clientId !== undefined)
    return 'Invalid quota entity combination, IP entity should not be combined with User or ClientId'
  return entity.ip === null || isIP(entity.ip) > 0 ? entity : `${entity.ip} is not a valid IP.`
}

/** For each quota key: whether it applies to IP addresses, whether it must be an integer, and its maximum. */
const keys: Readonly<Record<QuotaKey, { readonly isForIp: boolean; readonly isWhole: boolean; readonly max: number }>> =
  {
    producer_byte_rate: { isForIp: false, isWhole: true, max: 2 ** 63 },
    consumer_byte_rate: { isForIp: false, isWhole: true, max: 2 ** 63 },
    request_percentage: { isForIp: false, isWhole: false, max: Infinity },
    controller_mutation_rate: { isForIp: false, isWhole: false, max: Infinity },
    connection_creation_rate: { isForIp: true, isWhole: true, max: 2 ** 31 - 1 },
  }

/** Validates a quota value and returns the error, if any. */
export function quotaProblem(entity: QuotaEntity, key: string, value: number): ItemError | undefined {
  const rule = Object.hasOwn(keys, key) ? keys[key as QuotaKey] : undefined
  const message =
    rule === undefined || rule.isForIp !== (entity.ip !== undefined)
      ? `Invalid configuration key ${key}`
      : !(value > 0)
        ? `Quota ${key} must be greater than 0`
        : value > rule.max
          ? `Proposed value for ${key} is too large`
          : rule.isWhole && value % 1 > 1e-6
            ? `${key} cannot be a fractional value.`
            : undefined
  return message === undefined ? undefined : { error: 'INVALID_REQUEST', message }
}

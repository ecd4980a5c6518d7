/** The part of the metadata image that holds ACLs, credentials and quotas. */
import { type Acl, aclKey } from '../../common/acls.ts'
import { assert, unreachable } from '../../common/assert.ts'
import { MapDraft } from './layered-map.ts'
import type {
  ClientQuota,
  QuotaEntity,
  QuotaEntityType,
  ScramCredential,
  ScramMechanism,
  SecurityRecord,
} from './security-records.ts'

/** The quotas of one entity. An entity without quotas is removed from the image. */
export interface ClientQuotas {
  readonly entity: QuotaEntity
  /** The quota values, keyed by Kafka's quota name. */
  readonly values: ReadonlyMap<string, number>
}

/** ACLs, credentials and quotas. */
export interface SecurityImage {
  /** The ACLs, keyed by `aclKey`. */
  readonly acls: ReadonlyMap<string, Acl>
  /** The SCRAM credentials, keyed by `credentialKey`. */
  readonly credentials: ReadonlyMap<string, ScramCredential>
  /** The quotas, keyed by `quotaKey`. */
  readonly quotas: ReadonlyMap<string, ClientQuotas>
}

/** An image without any ACLs, credentials or quotas. */
export const emptySecurity: SecurityImage = { acls: new Map(), credentials: new Map(), quotas: new Map() }

/** Key in `SecurityImage.credentials`. */
export function credentialKey(user: string, mechanism: ScramMechanism): string {
  return `${mechanism}/${user}`
}

/** Whether the cluster stores a password for a principal. */
export function hasCredentials({ credentials }: SecurityImage, principal: string): boolean {
  const user = principal.slice('User:'.length)
  return credentials.has(credentialKey(user, 'SCRAM-SHA-256')) || credentials.has(credentialKey(user, 'SCRAM-SHA-512'))
}

const entityTypes: readonly QuotaEntityType[] = ['user', 'clientId', 'ip']

/** Key in `SecurityImage.quotas`. */
export function quotaKey(entity: QuotaEntity): string {
  return JSON.stringify(entityTypes.map((type) => (entity[type] === undefined ? [] : [entity[type]])))
}

/** Yields the records that recreate a security image. */
export function* securityRecords({ acls, credentials, quotas }: SecurityImage): Generator<SecurityRecord> {
  for (const acl of acls.values()) yield { type: 'acl', ...acl }
  for (const credential of credentials.values()) yield { type: 'scramCredential', ...credential }
  for (const { entity, values } of quotas.values())
    for (const [key, value] of values) yield { type: 'clientQuota', entity, key, value }
}

/** Applies security records and builds the next security image. */
export class SecurityDraft {
  readonly #acls: MapDraft<string, Acl>
  readonly #credentials: MapDraft<string, ScramCredential>
  readonly #quotas: MapDraft<string, ClientQuotas>

  constructor({ acls, credentials, quotas }: SecurityImage) {
    this.#acls = new MapDraft(acls)
    this.#credentials = new MapDraft(credentials)
    this.#quotas = new MapDraft(quotas)
  }

  apply(record: SecurityRecord): void {
    switch (record.type) {
      case 'acl': {
        const { type: _, ...acl } = record
        return this.#acls.set(aclKey(acl), acl)
      }
      case 'removeAcl': {
        const key = aclKey(record)
        assert(this.#acls.has(key), `there is no ACL ${key}`)
        return this.#acls.delete(key)
      }
      case 'scramCredential': {
        const { type: _, ...credential } = record
        return this.#credentials.set(credentialKey(record.user, record.mechanism), credential)
      }
      case 'removeScramCredential': {
        const key = credentialKey(record.user, record.mechanism)
        assert(this.#credentials.has(key), `there is no credential ${key}`)
        return this.#credentials.delete(key)
      }
      case 'clientQuota':
        return this.#setQuota(record)
      default:
        return unreachable(record)
    }
  }

  finish(): SecurityImage {
    return { acls: this.#acls.finish(), credentials: this.#credentials.finish(), quotas: this.#quotas.finish() }
  }

  #setQuota({ entity, key, value }: ClientQuota): void {
    const entityKey = quotaKey(entity)
    const values = new Map(this.#quotas.get(entityKey)?.values)
    if (value === undefined) values.delete(key)
    else values.set(key, value)
    if (values.size === 0) this.#quotas.delete(entityKey)
    else this.#quotas.set(entityKey, { entity, values })
  }
}

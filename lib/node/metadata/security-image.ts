/** The part of the metadata image that holds ACLs, credentials and quotas. */
import { type Acl, aclKey } from '../../common/acls.ts'
import { assert, unreachable } from '../../common/assert.ts'
import type { Offset } from '../../common/ids.ts'
import { MapDraft } from './layered-map.ts'
import type { ExtensionRecord } from './records.ts'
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
  /**
   * The offset at which each user got its first credential, which identifies the user's incarnation. A snapshot of
   * release 0.8.0 or earlier lacks it, so the last offset of that snapshot serves as an upper bound.
   */
  readonly createdAt: ReadonlyMap<string, Offset>
  /** The quotas, keyed by `quotaKey`. */
  readonly quotas: ReadonlyMap<string, ClientQuotas>
}

/** An image without any ACLs, credentials or quotas. */
export const emptySecurity: SecurityImage = {
  acls: new Map(),
  credentials: new Map(),
  createdAt: new Map(),
  quotas: new Map(),
}

/** Key in `SecurityImage.credentials`. */
export function credentialKey(user: string, mechanism: ScramMechanism): string {
  return `${mechanism}/${user}`
}

/** Whether the cluster stores a password for a principal. */
export function hasCredentials({ credentials }: SecurityImage, principal: string): boolean {
  const user = principal.slice('User:'.length)
  return credentials.has(credentialKey(user, 'SCRAM-SHA-256')) || credentials.has(credentialKey(user, 'SCRAM-SHA-512'))
}

/** Whether a principal's user is certain to have existed without interruption since the log ended at `endOffset`. */
export function existsSince({ createdAt }: SecurityImage, principal: string, endOffset: Offset): boolean {
  return (createdAt.get(principal.slice('User:'.length)) ?? Infinity) < endOffset
}

/** The extension with which a snapshot keeps an entry of `createdAt`. In the log, replay derives that offset. */
export const userCreationExtension = 'samsa.user.creation'

const entityTypes: readonly QuotaEntityType[] = ['user', 'clientId', 'ip']

/** Key in `SecurityImage.quotas`. */
export function quotaKey(entity: QuotaEntity): string {
  return JSON.stringify(entityTypes.map((type) => (entity[type] === undefined ? [] : [entity[type]])))
}

/** Yields the records that recreate a security image. */
export function* securityRecords({
  acls,
  credentials,
  createdAt,
  quotas,
}: SecurityImage): Generator<SecurityRecord | ExtensionRecord> {
  for (const acl of acls.values()) yield { type: 'acl', ...acl }
  for (const credential of credentials.values()) yield { type: 'scramCredential', ...credential }
  for (const [user, offset] of createdAt)
    yield { type: 'extension', name: userCreationExtension, value: `${offset} ${user}` }
  for (const { entity, values } of quotas.values())
    for (const [key, value] of values) yield { type: 'clientQuota', entity, key, value }
}

/** Applies security records and builds the next security image. */
export class SecurityDraft {
  readonly #acls: MapDraft<string, Acl>
  readonly #credentials: MapDraft<string, ScramCredential>
  readonly #createdAt: MapDraft<string, Offset>
  readonly #quotas: MapDraft<string, ClientQuotas>

  constructor({ acls, credentials, createdAt, quotas }: SecurityImage) {
    this.#acls = new MapDraft(acls)
    this.#credentials = new MapDraft(credentials)
    this.#createdAt = new MapDraft(createdAt)
    this.#quotas = new MapDraft(quotas)
  }

  /** Applies a record. `offset` is the offset of the record's log entry, or the last offset of its snapshot. */
  apply(record: SecurityRecord, offset: Offset): void {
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
        if (!this.#createdAt.has(record.user)) this.#createdAt.set(record.user, offset)
        return this.#credentials.set(credentialKey(record.user, record.mechanism), credential)
      }
      case 'removeScramCredential': {
        const key = credentialKey(record.user, record.mechanism)
        assert(this.#credentials.has(key), `there is no credential ${key}`)
        const other = record.mechanism === 'SCRAM-SHA-256' ? 'SCRAM-SHA-512' : 'SCRAM-SHA-256'
        if (!this.#credentials.has(credentialKey(record.user, other))) this.#createdAt.delete(record.user)
        return this.#credentials.delete(key)
      }
      case 'clientQuota':
        return this.#setQuota(record)
      default:
        return unreachable(record)
    }
  }

  /** Applies a record of `userCreationExtension`, which follows the credentials of its user. */
  restoreCreation({ value }: ExtensionRecord): void {
    const space = value.indexOf(' ')
    const user = value.slice(space + 1)
    const bound = this.#createdAt.get(user)
    if (bound !== undefined) this.#createdAt.set(user, Math.min(bound, Number(value.slice(0, space))))
  }

  finish(): SecurityImage {
    return {
      acls: this.#acls.finish(),
      credentials: this.#credentials.finish(),
      createdAt: this.#createdAt.finish(),
      quotas: this.#quotas.finish(),
    }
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

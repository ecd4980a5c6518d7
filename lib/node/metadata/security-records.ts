/** The metadata records for ACLs, user credentials and quotas. */
import { type Acl, operationCodes, patternTypeCodes, permissionCodes, resourceTypeCodes } from '../../common/acls.ts'
import {
  codeOf,
  double,
  mapped,
  message,
  nullable,
  type OneOfValue,
  optional,
  text,
  type Type,
  uint32,
  type ValueOf,
  wordOf,
} from '../../common/message.ts'

const acl: Type<Acl> = message({
  resourceType: [1, codeOf(resourceTypeCodes)],
  patternType: [2, codeOf(patternTypeCodes)],
  resourceName: [3, text],
  principal: [4, text],
  host: [5, text],
  operation: [6, codeOf(operationCodes)],
  permission: [7, codeOf(permissionCodes)],
})

/** A user with one of Kafka's SCRAM mechanisms. */
export const scramUser = { user: [1, text], mechanism: [2, wordOf('SCRAM-SHA-256', 'SCRAM-SHA-512')] } as const

/** The SCRAM credential that the server stores instead of a password (RFC 5802), with bytes in base64. Never log it. */
export const scramCredential = message({
  ...scramUser,
  salt: [3, text],
  storedKey: [4, text],
  serverKey: [5, text],
  iterations: [6, uint32],
})

/** A user's stored SCRAM credential. */
export type ScramCredential = ValueOf<typeof scramCredential>

/** Kafka's SCRAM mechanisms. */
export type ScramMechanism = ScramCredential['mechanism']

/** The types of entity that a quota can apply to. */
export type QuotaEntityType = 'user' | 'clientId' | 'ip'

/**
 * The entity that a quota applies to: a user, a client id, a user and client id together, or an IP address. A name of
 * `null` denotes the default for all entities of that type that have no specific quota.
 */
export type QuotaEntity = { readonly [K in QuotaEntityType]?: string | null }

/** One component of an entity. It is undefined if the quota does not depend on that component. */
const entityPart = optional(
  mapped(
    message({ name: [1, nullable(text)] }),
    (name: string | null) => ({ name }),
    ({ name }) => name,
  ),
)

/** The components of an entity, which are embedded as fields in the messages that refer to it. */
export const entityFields = { user: [1, entityPart], clientId: [2, entityPart], ip: [3, entityPart] } as const

type EntityParts = { readonly [K in QuotaEntityType]: string | null | undefined }

/** Builds an entity from its components. */
export function entityOf({ user, clientId, ip }: EntityParts): QuotaEntity {
  return {
    ...(user === undefined ? {} : { user }),
    ...(clientId === undefined ? {} : { clientId }),
    ...(ip === undefined ? {} : { ip }),
  }
}

/** A quota was changed. */
export interface ClientQuota {
  readonly entity: QuotaEntity
  /** Kafka's name, such as `producer_byte_rate`. */
  readonly key: string
  /** The new value, or undefined if the quota was removed. */
  readonly value: number | undefined
}

const clientQuota: Type<ClientQuota> = mapped(
  message({ ...entityFields, key: [4, text], value: [5, optional(double)] }),
  ({ entity: { user, clientId, ip }, key, value }) => ({ user, clientId, ip, key, value }),
  ({ key, value, ...parts }) => ({ entity: entityOf(parts), key, value }),
)

/** The security record types, with their field numbers in the metadata log. */
export const securityRecordTypes = {
  /** An ACL was created. */
  acl: [14, acl],
  /** An ACL was deleted. */
  removeAcl: [15, acl],
  /** A user's credential was created or updated. A user has one credential per mechanism. */
  scramCredential: [16, scramCredential],
  /** A user's credential was deleted. */
  removeScramCredential: [17, message(scramUser)],
  clientQuota: [18, clientQuota],
} as const

/** Any record about ACLs, credentials or quotas. */
export type SecurityRecord = OneOfValue<'type', typeof securityRecordTypes>

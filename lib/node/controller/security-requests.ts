/**
 * Requests to the active controller that change ACLs, credentials and quotas. The sender has already validated them.
 */
import {
  type Acl,
  type AclFilter,
  operationCodes,
  patternTypeCodes,
  permissionCodes,
  resourceTypeCodes,
} from '../../common/acls.ts'
import {
  boxedList,
  call,
  type CallRequest,
  type CallResponses,
  double,
  list,
  mapped,
  message,
  nullable,
  optional,
  text,
  type Type,
  wordOf,
} from '../../common/message.ts'
import { entityFields, entityOf, type QuotaEntity, scramCredential, scramUser } from '../metadata/security-records.ts'
import { failed } from './item-error.ts'

const namesOf = <K extends string>(codes: Readonly<Record<K, number>>): readonly K[] => Object.keys(codes) as K[]

const resourceType = wordOf(...namesOf(resourceTypeCodes))
const operation = wordOf(...namesOf(operationCodes))
const permission = wordOf(...namesOf(permissionCodes))

const acl: Type<Acl> = message({
  resourceType: [1, resourceType],
  patternType: [2, wordOf(...namesOf(patternTypeCodes))],
  resourceName: [3, text],
  principal: [4, text],
  host: [5, text],
  operation: [6, operation],
  permission: [7, permission],
})

const filter: Type<AclFilter> = message({
  resourceType: [1, optional(resourceType)],
  patternType: [2, optional(wordOf(...namesOf(patternTypeCodes), 'match'))],
  resourceName: [3, optional(text)],
  principal: [4, optional(text)],
  host: [5, optional(text)],
  operation: [6, optional(operation)],
  permission: [7, optional(permission)],
})

/** A change to one quota. */
export interface QuotaChange {
  readonly entity: QuotaEntity
  readonly key: string
  /** The new value, or null to remove the quota. */
  readonly value: number | null
}

const quotaChange: Type<QuotaChange> = mapped(
  message({ ...entityFields, key: [4, text], value: [5, nullable(double)] }),
  ({ entity: { user, clientId, ip }, key, value }) => ({ user, clientId, ip, key, value }),
  ({ key, value, ...parts }) => ({ entity: entityOf(parts), key, value }),
)

/** The security requests and their responses. */
export const securityApis = {
  /** Creates ACLs. ACLs that already exist are left unchanged. */
  createAcls: call(30, { acls: [1, list(acl)] }, {}),
  /** Deletes ACLs. The response lists the deleted ACLs for each filter. */
  deleteAcls: call(31, { filters: [1, list(filter)] }, { deleted: [1, list(boxedList(acl))] }),
  /** Changes SCRAM credentials. Each user is handled independently and may appear only once. */
  alterCredentials: call(
    32,
    { deletions: [1, list(message(scramUser))], upsertions: [2, list(scramCredential)] },
    { users: [1, list(message({ user: [1, text], failed: [2, failed] }))] },
  ),
  alterQuotas: call(33, { changes: [1, list(quotaChange)] }, {}),
}

/** A request that changes ACLs, credentials or quotas. */
export type SecurityRequest = CallRequest<typeof securityApis>

/** The response types of the security requests, keyed by request kind. */
export type SecurityResponses = CallResponses<typeof securityApis>

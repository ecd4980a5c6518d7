/** Creates and deletes ACLs, and changes credentials and quotas. */
import { type Acl, aclKey, matchesFilter } from '../../common/acls.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { credentialKey, quotaKey } from '../metadata/security-image.ts'
import type { SecurityRecord } from '../metadata/security-records.ts'
import { type Decision, itemError, maxAtomicRecords } from './decision.ts'
import type { SecurityRequest, SecurityResponses } from './security-requests.ts'
import { forEachStep, mapSteps, type Steps } from '../../common/steps.ts'
import { markReached } from '../../common/mark.ts'

type Request<K extends SecurityRequest['kind']> = Extract<SecurityRequest, { kind: K }>

/** Creates the ACLs that do not exist yet. */
export function* createAcls(
  { security }: MetadataImage,
  { acls }: Request<'createAcls'>,
): Steps<Decision<SecurityResponses['createAcls']>> {
  const newAcls = new Map<string, Acl>()
  yield* forEachStep(acls, (acl) => {
    const key = aclKey(acl)
    if (!security.acls.has(key)) newAcls.set(key, acl)
  })
  return decision(yield* mapSteps(newAcls.values(), (acl) => ({ type: 'acl', ...acl }) as const), {})
}

/**
 * Deletes all ACLs that match a filter. An ACL that matches several filters is listed in the response for each of them.
 */
export function* deleteAcls(
  { security }: MetadataImage,
  { filters }: Request<'deleteAcls'>,
): Steps<Decision<SecurityResponses['deleteAcls']>> {
  const acls = [...security.acls.values()]
  const deleted = yield* mapSteps(filters, (filter) => acls.filter((acl) => matchesFilter(filter, acl)))
  return decision(yield* mapSteps(new Set(deleted.flat()), (acl) => ({ type: 'removeAcl', ...acl }) as const), {
    deleted,
  })
}

/** Creates, updates and deletes SCRAM credentials. */
export function alterCredentials(
  { security }: MetadataImage,
  { deletions, upsertions }: Request<'alterCredentials'>,
): Decision<SecurityResponses['alterCredentials']> {
  markReached('the controller changes credentials')
  const isKnown = ({ user, mechanism }: (typeof deletions)[number]): boolean =>
    security.credentials.has(credentialKey(user, mechanism))
  const missing = itemError('RESOURCE_NOT_FOUND', 'Attempt to delete a user credential that does not exist')
  const records: SecurityRecord[] = [
    ...deletions.filter(isKnown).map((deletion) => ({ type: 'removeScramCredential', ...deletion }) as const),
    ...upsertions.map((credential) => ({ type: 'scramCredential', ...credential }) as const),
  ]
  return decision(records, {
    users: [
      ...deletions.map((deletion) => ({ user: deletion.user, failed: isKnown(deletion) ? undefined : missing })),
      ...upsertions.map(({ user }) => ({ user, failed: undefined })),
    ],
  })
}

/** Sets and removes quotas. Quotas that already have the requested value produce no record. */
export function alterQuotas(
  { security }: MetadataImage,
  { changes }: Request<'alterQuotas'>,
): Decision<SecurityResponses['alterQuotas']> {
  const records = changes
    .map(({ value, ...change }) => ({ type: 'clientQuota', ...change, value: value ?? undefined }) as const)
    .filter(({ entity, key, value }) => security.quotas.get(quotaKey(entity))?.values.get(key) !== value)
  return decision(records, {})
}

/** Builds the decision. The records are independent of each other, so they may be split across log entries. */
function decision<Response>(records: readonly SecurityRecord[], response: Response): Decision<Response> {
  return { records, atomic: records.length <= maxAtomicRecords, response }
}

/**
 * Keeps a change that has waited for a controller from outliving a revocation. Its broker has authorized it before the
 * wait, and may not even know of the revocation, so only the controller can check that nothing has changed since.
 */
import { aclKey, anyUser } from '../../common/acls.ts'
import { crc32c } from '../../common/crc32c.ts'
import { ApiError } from '../../common/errors.ts'
import { bool, message, text, uint64, type ValueOf } from '../../common/message.ts'
import type { SecurityImage } from '../metadata/security-image.ts'

/** The ACLs and credentials on which the authorization of a change has rested. */
export const accessType = message({
  principal: [1, text],
  /** True with `allow.everyone.if.no.acl.found`, under which the ACLs of other principals also take access away. */
  needsAllAcls: [2, bool],
  digest: [3, uint64],
})

export type Access = ValueOf<typeof accessType>

/** Returns the access of a principal. The digest is a sum, because the order of the maps differs between nodes. */
export function accessOf(
  { acls, credentials }: SecurityImage,
  { principal, needsAllAcls }: Omit<Access, 'digest'>,
): Access {
  let digest = 0
  const add = (fact: string): void => void (digest += crc32c(Buffer.from(fact)))
  for (const acl of acls.values())
    if (needsAllAcls || acl.principal === principal || acl.principal === anyUser) add(aclKey(acl))
  for (const { user, storedKey } of credentials.values()) if (`User:${user}` === principal) add(storedKey)
  return { principal, needsAllAcls, digest }
}

/** Returns the error for a change whose access has changed. The client's retry is authorized again. */
export function accessError(security: SecurityImage, access: Access | undefined): ApiError | undefined {
  if (access === undefined || accessOf(security, access).digest === access.digest) return undefined
  // An earlier attempt may have taken effect, so the outcome is unknown.
  return new ApiError(
    'REQUEST_TIMED_OUT',
    `the ACLs or the credentials of ${access.principal} have changed while the request was waiting for the controller`,
  )
}

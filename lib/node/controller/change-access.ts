/**
 * Keeps a change from outliving a revocation. Its broker authorizes it once, and may then wait for a minute without
 * learning of the revocation. The controller therefore repeats that authorization with its own metadata.
 */
import { type Acl, operationCodes, resourceTypeCodes } from '../../common/acls.ts'
import { ApiError } from '../../common/errors.ts'
import { bool, codeOf, list, message, optional, text, uint64, type ValueOf } from '../../common/message.ts'
import { StandardAuthorizer } from '../authorizer/authorizer.ts'
import { credentialVersion } from '../metadata/credential-version.ts'
import { existsSince, type SecurityImage } from '../metadata/security-image.ts'

const permissionType = message({
  operation: [1, codeOf(operationCodes)],
  type: [2, codeOf(resourceTypeCodes)],
  name: [3, text],
})

/** An operation that a broker has allowed on a resource. */
export type Permission = ValueOf<typeof permissionType>

/** The facts on which the authorization of a change rests. A dedicated controller may lack the broker's settings. */
export const accessType = message({
  principal: [1, text],
  host: [2, text],
  /** Empty for a super user. */
  permissions: [3, list(permissionType)],
  /** The broker's value of `allow.everyone.if.no.acl.found`. */
  allowsWithoutAcls: [4, bool],
  /** Whether the cluster stores the user's password. The deletion of such a user ends its sessions. */
  isStoredUser: [5, bool],
  /** Set if the broker had no lease when it checked the password, which may have been replaced by then. */
  credentialVersion: [6, optional(text)],
  /** See `StoredLogin.confirmedAt`. A user that was created at this offset or later is another user. */
  loginOffset: [7, optional(uint64)],
})

export type Access = ValueOf<typeof accessType>

/** Creates the checks of one controller, which keep the index of the ACLs between changes. */
export function accessChecks(): (security: SecurityImage, access: Access | undefined) => ApiError | undefined {
  let acls: ReadonlyMap<string, Acl> = new Map()
  const [strict, lenient] = [false, true].map(
    (allowsWithoutAcls) => new StandardAuthorizer({ superUsers: [], allowsWithoutAcls }, () => acls),
  )
  return (security, access) => {
    if (access === undefined) return undefined
    acls = security.acls
    const authorizer = access.allowsWithoutAcls ? lenient : strict
    const isAllowed = (permission: Permission): boolean =>
      authorizer?.allows(access, permission.operation, permission) === true
    const exists = !access.isStoredUser || existsSince(security, access.principal, access.loginOffset ?? Infinity)
    const version = access.credentialVersion
    const isCurrent = version === undefined || version === credentialVersion(security, access.principal)
    if (exists && isCurrent && access.permissions.every(isAllowed)) return undefined
    // An earlier attempt may have taken effect, so the outcome is unknown. The client's retry is authorized again.
    return new ApiError(
      'REQUEST_TIMED_OUT',
      `the access of ${access.principal} was revoked while the request was waiting for the controller`,
    )
  }
}

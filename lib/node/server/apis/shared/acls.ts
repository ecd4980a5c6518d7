/** Converts ACLs and ACL filters between the wire format and the internal one, and validates them. */
import { aclsIgnored, anyName, clusterName } from '../../../../common/acls.ts'
import {
  type Acl,
  type AclFilter,
  nameOfCode,
  operationCodes,
  patternTypeCodes,
  permissionCodes,
  resourceTypeCodes,
} from '../../../../common/acls.ts'
import { ApiError } from '../../../../common/errors.ts'
import type { RequestOf } from '../../../../protocol/schema.ts'
import type { createAcls } from '../../../../protocol/schemas/30-create-acls.ts'
import type { describeAcls } from '../../../../protocol/schemas/29-describe-acls.ts'
import type { RequestContext, Services } from '../../handler.ts'

/** The filter code that matches every type, operation or permission. */
const any = 1
const matchPattern = 2

/** The fields of an ACL without its resource. */
export function entryFields({ principal, host, operation, permission }: Acl) {
  return { principal, host, operation: operationCodes[operation], permissionType: permissionCodes[permission] }
}

/** Throws SECURITY_DISABLED if there is no authorizer, because ACLs would have no effect. */
export function requireAuthorizer({ authorizer }: RequestContext, { image }: Services['quorum']): void {
  if (authorizer !== undefined) return
  const effect = image.security.acls.size > 0 ? ` ${aclsIgnored}.` : ''
  throw new ApiError('SECURITY_DISABLED', `No Authorizer is configured: authorizer.class.name is not set.${effect}`)
}

/** Parses the filter of a request. Throws INVALID_REQUEST for unknown codes. */
export function filterOf(request: RequestOf<typeof describeAcls>): AclFilter {
  const { patternTypeFilter } = request
  return {
    resourceType: parseFilterCode(resourceTypeCodes, request.resourceTypeFilter, 'patternFilter'),
    patternType:
      patternTypeFilter === matchPattern
        ? 'match'
        : parseFilterCode(patternTypeCodes, patternTypeFilter, 'patternFilter'),
    resourceName: request.resourceNameFilter ?? undefined,
    principal: request.principalFilter ?? undefined,
    host: request.hostFilter ?? undefined,
    operation: parseFilterCode(operationCodes, request.operation, 'entryFilter'),
    permission: parseFilterCode(permissionCodes, request.permissionType, 'entryFilter'),
  }
}

function parseFilterCode<K extends string>(
  codes: Readonly<Record<K, number>>,
  code: number,
  fieldName: string,
): K | undefined {
  if (code === any) return undefined
  const name = nameOfCode(codes, code)
  if (name === undefined) throw new ApiError('INVALID_REQUEST', `Unknown ${fieldName}.`)
  return name
}

/** Parses and validates an ACL to create. Throws INVALID_REQUEST if it is invalid. */
export function newAclOf(creation: RequestOf<typeof createAcls>['creations'][number]): Acl {
  const { resourceName, principal, host } = creation
  const resourceType = parseRequiredCode(resourceTypeCodes, creation.resourceType, 'resourceType')
  if (resourceType === 'cluster' && resourceName !== clusterName)
    throw new ApiError('INVALID_REQUEST', `The only valid name for the CLUSTER resource is ${clusterName}`)
  if (resourceName === '') throw new ApiError('INVALID_REQUEST', 'Invalid empty resource name')
  const acl = {
    resourceType,
    patternType: parseRequiredCode(patternTypeCodes, creation.resourcePatternType, 'patternType'),
    resourceName,
    principal,
    host: host === '' ? anyName : host,
    operation: parseRequiredCode(operationCodes, creation.operation, 'operation'),
    permission: parseRequiredCode(permissionCodes, creation.permissionType, 'permissionType'),
  }
  if (!principal.includes(':'))
    throw new ApiError(
      'INVALID_REQUEST',
      `Could not parse principal from \`${principal}\` (no colon is present separating the principal type from the principal name)`,
    )
  return acl
}

function parseRequiredCode<K extends string>(codes: Readonly<Record<K, number>>, code: number, fieldName: string): K {
  const name = nameOfCode(codes, code)
  if (name === undefined) throw new ApiError('INVALID_REQUEST', `Invalid ${fieldName} ${code}`)
  return name
}

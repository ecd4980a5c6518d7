/** Lists, creates and deletes ACLs. All functions throw ResponseError and ClientError. */
import {
  type Acl,
  type AclFilter,
  nameOfCode,
  operationCodes,
  patternTypeCodes,
  permissionCodes,
  resourceTypeCodes,
} from '../../common/acls.ts'
import type { Millis } from '../../common/ids.ts'
import { describeAcls } from '../../protocol/schemas/29-describe-acls.ts'
import { createAcls as createAclsApi } from '../../protocol/schemas/30-create-acls.ts'
import { deleteAcls as deleteAclsApi } from '../../protocol/schemas/31-delete-acls.ts'
import { describeCluster } from '../../protocol/schemas/60-describe-cluster.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode } from '../errors.ts'
import { retryChange } from './changes.ts'

/** Filter codes: ANY matches every value of a field, and MATCH matches every pattern that applies to a resource. */
const any = 1
const matchPattern = 2

function filterFields({ resourceType, patternType, resourceName, principal, host, operation, permission }: AclFilter) {
  return {
    resourceTypeFilter: resourceType === undefined ? any : resourceTypeCodes[resourceType],
    resourceNameFilter: resourceName ?? null,
    patternTypeFilter:
      patternType === undefined ? any : patternType === 'match' ? matchPattern : patternTypeCodes[patternType],
    principalFilter: principal ?? null,
    hostFilter: host ?? null,
    operation: operation === undefined ? any : operationCodes[operation],
    permissionType: permission === undefined ? any : permissionCodes[permission],
  }
}

/** Decodes an ACL from a response. Returns undefined if it contains a code that this release does not know. */
function aclOf(fields: {
  readonly resourceType: number
  readonly resourceName: string
  readonly patternType: number
  readonly principal: string
  readonly host: string
  readonly operation: number
  readonly permissionType: number
}): Acl | undefined {
  const { resourceName, principal, host } = fields
  const resourceType = nameOfCode(resourceTypeCodes, fields.resourceType)
  const patternType = nameOfCode(patternTypeCodes, fields.patternType)
  const operation = nameOfCode(operationCodes, fields.operation)
  const permission = nameOfCode(permissionCodes, fields.permissionType)
  if (resourceType === undefined || patternType === undefined || operation === undefined || permission === undefined)
    return undefined
  return { resourceType, patternType, resourceName, principal, host, operation, permission }
}

/** Returns the ACLs that match the filter. */
export async function listAcls(cluster: Cluster, filter: AclFilter, timeoutMs: Millis): Promise<readonly Acl[]> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const { errorCode, errorMessage, resources } = await connection.request(describeAcls, filterFields(filter))
    checkCode(errorCode, connection.address, errorMessage, { operation: 'describe' })
    return resources.flatMap(({ acls, ...resource }) => acls.flatMap((entry) => aclOf({ ...resource, ...entry }) ?? []))
  })
}

/** Creates ACLs. Creating an ACL that already exists has no effect. */
export async function createAcls(cluster: Cluster, acls: readonly Acl[], timeoutMs: Millis): Promise<void> {
  const creations = acls.map(({ resourceType, patternType, operation, permission, ...acl }) => ({
    ...acl,
    resourceType: resourceTypeCodes[resourceType],
    resourcePatternType: patternTypeCodes[patternType],
    operation: operationCodes[operation],
    permissionType: permissionCodes[permission],
  }))
  await retryChange(cluster, timeoutMs, async (connection) => {
    const { results } = await connection.request(createAclsApi, { creations })
    for (const { errorCode, errorMessage } of results)
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alter' })
  })
}

/** Deletes the ACLs that any of the filters selects, and returns them. */
export async function deleteAcls(
  cluster: Cluster,
  filters: readonly AclFilter[],
  timeoutMs: Millis,
): Promise<readonly Acl[]> {
  return retryChange(cluster, timeoutMs, async (connection) => {
    const { filterResults } = await connection.request(deleteAclsApi, { filters: filters.map(filterFields) })
    for (const { errorCode, errorMessage } of filterResults)
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alter' })
    return filterResults.flatMap(({ matchingAcls }) => matchingAcls.flatMap((acl) => aclOf(acl) ?? []))
  })
}

/** Returns the operations that the client may perform on the cluster, as a bit field of `operationCodes`. */
export async function allowedClusterOperations(cluster: Cluster, timeoutMs: Millis): Promise<number> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const response = await connection.request(describeCluster, { includeClusterAuthorizedOperations: true })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
    return response.clusterAuthorizedOperations
  })
}

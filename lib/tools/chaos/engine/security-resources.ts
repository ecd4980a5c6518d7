/** The requests with which the admin workload changes and reads ACLs and users. Neither grants access to any client. */
import type { Connection } from '../../../client/connection.ts'
import { checkCode } from '../../../client/errors.ts'
import { operationCodes, patternTypeCodes, permissionCodes, resourceTypeCodes } from '../../../common/acls.ts'
import { errorCode } from '../../../common/errors.ts'
import type { NodeId } from '../../../common/ids.ts'
import { describeAcls } from '../../../protocol/schemas/29-describe-acls.ts'
import { createAcls } from '../../../protocol/schemas/30-create-acls.ts'
import { deleteAcls } from '../../../protocol/schemas/31-delete-acls.ts'
import { describeUserScramCredentials } from '../../../protocol/schemas/50-describe-user-scram-credentials.ts'
import { alterUserScramCredentials } from '../../../protocol/schemas/51-alter-user-scram-credentials.ts'

/** The value of a resource that has no other state than its existence. */
export const present = 'present'

/** The results of a request that changes one resource. */
export type ChangeResults = Promise<readonly { readonly errorCode: number }[]>

export interface SecurityResource {
  readonly kind: 'acl' | 'user'
  /** Returns the value that is written through a broker. */
  valueFor(broker: NodeId): string
  set(connection: Connection, name: string, value: string, secret: Buffer): ChangeResults
  /** Returns RESOURCE_NOT_FOUND if the resource is absent. */
  delete(connection: Connection, name: string): ChangeResults
  /** Returns the values of the existing resources, by name. Throws ResponseError. */
  list(connection: Connection): Promise<ReadonlyMap<string, string>>
}

/** The ACLs apply to unused groups, because any ACL on a topic would end `allow.everyone.if.no.acl.found` for it. */
const resourceType = resourceTypeCodes.group
const permission = { operation: operationCodes.describe, permissionType: permissionCodes.allow }

const aclFilter = (name: string | null) => ({
  resourceTypeFilter: resourceType,
  resourceNameFilter: name,
  patternTypeFilter: patternTypeCodes.literal,
  principalFilter: null,
  hostFilter: null,
  ...permission,
})

const acls: SecurityResource = {
  kind: 'acl',
  valueFor: () => present,
  async set(connection, name) {
    const pattern = { resourceType, resourceName: name, resourcePatternType: patternTypeCodes.literal }
    const creations = [{ ...pattern, principal: `User:${name}`, host: '*', ...permission }]
    return (await connection.request(createAcls, { creations })).results
  },
  async delete(connection, name) {
    const { filterResults } = await connection.request(deleteAcls, { filters: [aclFilter(name)] })
    return filterResults.map((result) =>
      result.errorCode === 0 ? (result.matchingAcls[0] ?? { errorCode: errorCode('RESOURCE_NOT_FOUND') }) : result,
    )
  },
  async list(connection) {
    const response = await connection.request(describeAcls, aclFilter(null))
    checkCode(response.errorCode, connection.address, response.errorMessage)
    return new Map(response.resources.map(({ resourceName }) => [resourceName, present]))
  },
}

const scramSha256 = 1
const minIterations = 4096

/** The value of a user is the iteration count, which is the only part of a credential that a broker describes. */
const users: SecurityResource = {
  kind: 'user',
  valueFor: (broker) => String(minIterations + (broker % minIterations)),
  async set(connection, name, value, saltedPassword) {
    const credential = { mechanism: scramSha256, iterations: Number(value), salt: Buffer.from(name), saltedPassword }
    const upsertions = [{ name, ...credential }]
    return (await connection.request(alterUserScramCredentials, { deletions: [], upsertions })).results
  },
  async delete(connection, name) {
    const deletions = [{ name, mechanism: scramSha256 }]
    return (await connection.request(alterUserScramCredentials, { deletions, upsertions: [] })).results
  },
  async list(connection) {
    const response = await connection.request(describeUserScramCredentials, { users: null })
    checkCode(response.errorCode, connection.address, response.errorMessage)
    return new Map(response.results.map(({ user, credentialInfos }) => [user, String(credentialInfos[0]?.iterations)]))
  },
}

export const securityResources: readonly SecurityResource[] = [acls, users]

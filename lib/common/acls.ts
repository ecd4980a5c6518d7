/** ACLs: their types, the protocol's codes, and the filters that list and delete them. */

/** Protocol codes of resource types. */
export const resourceTypeCodes = {
  topic: 2,
  group: 3,
  cluster: 4,
  transactionalId: 5,
  delegationToken: 6,
  user: 7,
} as const

/** Protocol codes of operations, which are also their bit positions in authorized-operations fields. */
export const operationCodes = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  clusterAction: 9,
  describeConfigs: 10,
  alterConfigs: 11,
  idempotentWrite: 12,
  createTokens: 13,
  describeTokens: 14,
  twoPhaseCommit: 15,
} as const

/** Protocol codes of pattern types. */
export const patternTypeCodes = { literal: 3, prefixed: 4 } as const

/** Protocol codes of permission types. */
export const permissionCodes = { deny: 2, allow: 3 } as const

/** Returns the name that has this code, or undefined if there is none. */
export function nameOfCode<K extends string>(codes: Readonly<Record<K, number>>, code: number): K | undefined {
  return (Object.keys(codes) as K[]).find((name) => codes[name] === code)
}

/** A type of resource with ACLs. */
export type AclResourceType = keyof typeof resourceTypeCodes
/** An operation in an ACL; `all` stands for every operation. */
export type AclOperation = keyof typeof operationCodes
/** Whether an ACL applies to an exact resource name or to a name prefix. */
export type AclPatternType = keyof typeof patternTypeCodes
/** Whether an ACL allows or denies an operation. */
export type AclPermission = keyof typeof permissionCodes

/** The wildcard that matches every resource name in a literal pattern, and every host. */
export const anyName = '*'
/** The wildcard principal, which matches every user. */
export const anyUser = 'User:*'
/** Part of the message that a node without an authorizer returns if ACLs exist. `samsa status` searches for it. */
export const aclsIgnored = 'ACLs have no effect on this node'
/** The name of the only cluster resource. */
export const clusterName = 'kafka-cluster'

/** An ACL binding: a resource pattern and an access control entry. */
export interface Acl {
  readonly resourceType: AclResourceType
  readonly patternType: AclPatternType
  readonly resourceName: string
  /** The principal's type and name, such as `User:alice`. */
  readonly principal: string
  /** An IP address, or `*`. */
  readonly host: string
  readonly operation: AclOperation
  readonly permission: AclPermission
}

/** A filter for ACLs. An undefined field matches any value. */
export interface AclFilter {
  readonly resourceType: AclResourceType | undefined
  /** `match` selects every pattern that applies to the named resource, including prefixes and wildcards. */
  readonly patternType: AclPatternType | 'match' | undefined
  readonly resourceName: string | undefined
  readonly principal: string | undefined
  readonly host: string | undefined
  readonly operation: AclOperation | undefined
  readonly permission: AclPermission | undefined
}

/** Returns a string that uniquely identifies an ACL. */
export function aclKey(acl: Acl): string {
  const { resourceType, patternType, resourceName, principal, host, operation, permission } = acl
  return JSON.stringify([resourceType, patternType, resourceName, principal, host, operation, permission])
}

/** Whether `filter` selects `acl`, by the rules of Kafka's AclBindingFilter. */
export function matchesFilter(filter: AclFilter, acl: Acl): boolean {
  const isSame = <K extends 'resourceType' | 'principal' | 'host' | 'operation' | 'permission'>(field: K): boolean =>
    filter[field] === undefined || filter[field] === acl[field]
  return (
    isSame('resourceType') &&
    isSame('principal') &&
    isSame('host') &&
    isSame('operation') &&
    isSame('permission') &&
    matchesPattern(filter, acl)
  )
}

function matchesPattern({ patternType, resourceName: filterName }: AclFilter, acl: Acl): boolean {
  if (patternType !== undefined && patternType !== 'match' && patternType !== acl.patternType) return false
  if (filterName === undefined || filterName === acl.resourceName) return true
  if (patternType !== 'match') return false
  return acl.patternType === 'prefixed' ? filterName.startsWith(acl.resourceName) : acl.resourceName === anyName
}

/** A filter that matches all ACLs. */
export const everyAcl: AclFilter = {
  resourceType: undefined,
  patternType: undefined,
  resourceName: undefined,
  principal: undefined,
  host: undefined,
  operation: undefined,
  permission: undefined,
}

/** Returns advice if a principal is a subject as OpenSSL prints it by default, which no certificate is mapped to. */
export function misspelledSubject(principal: string): string | undefined {
  const isPrinted = /^User:(subject=|\/[A-Za-z]+=|[A-Za-z]+ = |[A-Za-z]+=.*[^\\], [A-Za-z]+=)/.test(principal)
  return isPrinted
    ? 'write a subject with its last part first and without added spaces, as in "CN=ann,O=Acme"'
    : undefined
}

/** Fields shared by the ACL APIs. The codes of types, operations and permissions are in lib/common/acls.ts. */
import { int8, string } from './schema.ts'

/** The fields of an ACL filter. A null field matches any value. */
export const aclFilterFields = {
  resourceTypeFilter: int8('0+'),
  resourceNameFilter: string('0+', { nullable: '0+' }),
  patternTypeFilter: int8('1+', { default: 3 }),
  principalFilter: string('0+', { nullable: '0+' }),
  hostFilter: string('0+', { nullable: '0+' }),
  operation: int8('0+'),
  permissionType: int8('0+'),
} as const

/** The fields of an access control entry. */
export const aclEntryFields = {
  principal: string('0+'),
  host: string('0+'),
  operation: int8('0+'),
  permissionType: int8('0+'),
} as const

/**
 * The format versions of metadata log entries. A node stops when it reaches an entry whose version it cannot read, so
 * the active controller writes a new version only when all nodes support it.
 */
import type { MetadataImage } from './image.ts'
import type { MetadataRecord } from './records.ts'

/** The version that every release can read. */
export const baseVersion = 2
/** The version that added ACLs, credentials and quotas. */
const securityVersion = 3

/** Returns the lowest entry version that can hold these records. */
export function entryVersionOf(records: Iterable<MetadataRecord>): number {
  for (const { type } of records) {
    switch (type) {
      case 'acl':
      case 'removeAcl':
      case 'scramCredential':
      case 'removeScramCredential':
      case 'clientQuota':
        return securityVersion
      default:
    }
  }
  return baseVersion
}

/** Returns the version that all nodes must already support, because the metadata contains records of that version. */
export function versionInUse({ security: { acls, credentials, quotas } }: MetadataImage): number {
  return acls.size + credentials.size + quotas.size > 0 ? securityVersion : baseVersion
}

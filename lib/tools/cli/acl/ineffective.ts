/** Finds the ACLs that a cluster accepts, although they can never match. */
import { type Acl, anyName, misspelledSubject } from '../../../common/acls.ts'
import { addressBits, subnetBits } from '../../../common/subnets.ts'
import { invalidInTopic } from '../../common/visible-text.ts'

/** Returns the reason why an ACL can never match, or undefined if it can. */
export function whyIneffective({ principal, host, resourceType, resourceName, patternType }: Acl): string | undefined {
  if (/^user:/i.test(principal) && !principal.startsWith('User:')) return 'the type of a principal is spelled "User"'
  if (host !== anyName && (addressBits(host.replace(/%.*/, '')) ?? subnetBits(host)) === undefined)
    return 'the host must be an IP address, or a subnet such as 10.0.0.0/8'
  const isWildcard = patternType === 'literal' && resourceName === anyName
  if (resourceType === 'topic' && !isWildcard && invalidInTopic(resourceName) !== undefined)
    return 'no topic can have that name, and only a trailing "*" is a wildcard'
  return misspelledSubject(principal)
}

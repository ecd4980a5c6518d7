/**
 * Indexes ACLs by resource and principal, so that a decision examines only the ACLs that apply. As in Kafka's
 * StandardAuthorizer, a deny ACL overrides all allow ACLs, and an operation that no ACL allows is denied.
 */
import { type Acl, type AclOperation, type AclResourceType, anyName, anyUser } from '../../common/acls.ts'
import { addTo } from '../../common/lists.ts'
import { canonicalHost } from './host.ts'
import { addressBits, type Bits, subnetBits } from '../../common/subnets.ts'
import { spellingsOf } from './principal-spellings.ts'

/** Principal and host of a request. */
export interface Requester {
  /** Type and name, such as `User:alice`. */
  readonly principal: string
  /** IP address, as `canonicalHost` returns it. */
  readonly host: string
}

/** A resource; its name is never a pattern. */
export interface Resource {
  readonly type: AclResourceType
  readonly name: string
}

/** The result of an ACL check. `noAcls` means that no principal has an ACL for the resource. */
export type Verdict = 'allowed' | 'denied' | 'noAcls'

/** An ACL whose host is parsed, if it is a subnet. */
interface IndexedAcl extends Acl {
  readonly subnet: Bits | undefined
}

/** The ACLs of one pattern, by principal. */
type PatternAcls = ReadonlyMap<string, readonly IndexedAcl[]>

/** The ACLs of one type of resource. */
interface TypeAcls {
  readonly literal: Map<string, Map<string, IndexedAcl[]>>
  readonly prefixed: Map<string, Map<string, IndexedAcl[]>>
  /** The distinct prefix lengths, so that only a few prefixes of a name have to be looked up. */
  readonly prefixLengths: Set<number>
}

/** The operation that each allowed operation implies. Deny ACLs imply nothing. */
const implied: Readonly<Partial<Record<AclOperation, AclOperation>>> = {
  read: 'describe',
  write: 'describe',
  delete: 'describe',
  alter: 'describe',
  alterConfigs: 'describeConfigs',
}

/** An immutable set of ACLs. */
export class AclIndex {
  readonly #types = new Map<AclResourceType, TypeAcls>()

  constructor(acls: Iterable<Acl>) {
    for (const acl of acls) this.#add({ ...acl, host: canonicalHost(acl.host), subnet: subnetBits(acl.host) })
  }

  /** Decides whether `requester` may perform `operation` on the resource. */
  decide(requester: Requester, operation: AclOperation, { type, name }: Resource): Verdict {
    const acls = this.#types.get(type)
    if (acls === undefined) return 'noAcls'
    let verdict: Verdict = 'noAcls'
    for (const pattern of matchingPatterns(acls, name)) {
      if (verdict === 'noAcls') verdict = 'denied'
      for (const acl of aclsFor(pattern, requester)) {
        if (acl.permission === 'deny' ? !covers(acl, operation) : !covers(acl, operation) && !implies(acl, operation))
          continue
        if (acl.permission === 'deny') return 'denied'
        verdict = 'allowed'
      }
    }
    return verdict
  }

  /**
   * Whether `requester` may perform `operation` on at least one possible resource: some pattern allows it, and no deny
   * ACL covers that whole pattern.
   */
  allowsAny(requester: Requester, operation: AclOperation, type: AclResourceType): boolean {
    const acls = this.#types.get(type)
    if (acls === undefined) return false
    const hasAcl = (pattern: PatternAcls | undefined, permission: Acl['permission']): boolean =>
      pattern !== undefined &&
      aclsFor(pattern, requester).some((acl) => acl.permission === permission && covers(acl, operation))
    const wildcard = acls.literal.get(anyName)
    if (hasAcl(wildcard, 'deny')) return false
    if (hasAcl(wildcard, 'allow')) return true
    const isDenied = (name: string): boolean => matchingPrefixes(acls, name).some((pattern) => hasAcl(pattern, 'deny'))
    for (const [name, pattern] of acls.prefixed) if (hasAcl(pattern, 'allow') && !isDenied(name)) return true
    for (const [name, pattern] of acls.literal)
      if (hasAcl(pattern, 'allow') && !hasAcl(pattern, 'deny') && !isDenied(name)) return true
    return false
  }

  #add(acl: IndexedAcl): void {
    let acls = this.#types.get(acl.resourceType)
    if (acls === undefined)
      this.#types.set(acl.resourceType, (acls = { literal: new Map(), prefixed: new Map(), prefixLengths: new Set() }))
    const patterns = acls[acl.patternType]
    if (acl.patternType === 'prefixed') acls.prefixLengths.add(acl.resourceName.length)
    let pattern = patterns.get(acl.resourceName)
    if (pattern === undefined) patterns.set(acl.resourceName, (pattern = new Map<string, IndexedAcl[]>()))
    for (const principal of spellingsOf(acl.principal)) addTo(pattern, principal, acl)
  }
}

/** The patterns that apply to a resource. */
function matchingPatterns(acls: TypeAcls, name: string): PatternAcls[] {
  const patterns: PatternAcls[] = matchingPrefixes(acls, name)
  const exact = acls.literal.get(name)
  if (exact !== undefined) patterns.push(exact)
  const wildcard = acls.literal.get(anyName)
  if (wildcard !== undefined) patterns.push(wildcard)
  return patterns
}

function matchingPrefixes({ prefixed, prefixLengths }: TypeAcls, name: string): PatternAcls[] {
  const patterns: PatternAcls[] = []
  for (const length of prefixLengths) {
    const pattern = prefixed.get(name.slice(0, length))
    if (pattern !== undefined) patterns.push(pattern)
  }
  return patterns
}

/** Whether the host of an ACL, which may be a subnet or `*`, covers a canonical address. */
export function coversHost(aclHost: string, host: string): boolean {
  const subnet = subnetBits(aclHost)
  if (subnet !== undefined) return (addressBits(host) ?? '').startsWith(subnet)
  return aclHost === anyName || canonicalHost(aclHost) === host
}

/** The ACLs of a pattern for this principal and host. */
function aclsFor(pattern: PatternAcls, { principal, host }: Requester): Acl[] {
  let bits: Bits | undefined
  return [...(pattern.get(principal) ?? []), ...(pattern.get(anyUser) ?? [])].filter(
    (acl) =>
      acl.host === anyName ||
      acl.host === host ||
      (acl.subnet !== undefined && (bits ??= addressBits(host) ?? '').startsWith(acl.subnet)),
  )
}

function covers(acl: Acl, operation: AclOperation): boolean {
  return acl.operation === 'all' || acl.operation === operation
}

function implies(acl: Acl, operation: AclOperation): boolean {
  return implied[acl.operation] === operation
}

/** Finds the changes of access after which their caller could no longer administer it. Performs no I/O. */
import { type Acl, type AclOperation, anyName, anyUser } from '../../common/acls.ts'
import { describeAcl } from './acl-syntax.ts'
import { type AccessStep, grantsAdministration, without } from './plan.ts'

/** The known facts about the client that makes the changes. */
export interface Caller {
  /** Undefined unless the client authenticates with a name and a password. */
  readonly principal: string | undefined
  /** False unless the cluster's config shows it. */
  readonly isSuperUser: boolean
  /** Whether `allow.everyone.if.no.acl.found` is known to be true. */
  readonly isOpenByDefault: boolean
}

/**
 * Returns the reason why the steps may lock out the caller, or undefined if the caller keeps the operations on the
 * cluster that it needs. A caller whose principal is unknown may be anybody, and its address is never known.
 */
export function lockoutOf(
  existing: readonly Acl[],
  steps: readonly AccessStep[],
  caller: Caller,
  needed: readonly AclOperation[],
): string | undefined {
  for (const step of steps)
    if (step.kind === 'user' && step.action === 'delete' && `User:${step.name}` === caller.principal)
      return `it would delete the user "${step.name}"`
  if (caller.isSuperUser) return undefined
  const changed = (action: 'create' | 'remove'): readonly Acl[] =>
    steps.flatMap((step) => (step.kind === 'acl' && step.action === action && isOnCluster(step.acl) ? step.acl : []))
  const [before, added, removed] = [existing.filter(isOnCluster), changed('create'), changed('remove')]
  const grantsAfter = [...without(before, removed), ...added].filter(({ permission }) => permission === 'allow')
  const mayConcern = ({ principal }: Acl): boolean =>
    caller.principal === undefined || [caller.principal, anyUser].includes(principal)
  for (const operation of needed) {
    const denial = added.find((acl) => acl.permission === 'deny' && mayConcern(acl) && covers(acl, operation))
    if (denial !== undefined) return `it would create "${describeAcl(denial)}"`
    const isKept = ({ principal, host }: Pick<Acl, 'principal' | 'host'>): boolean =>
      grantsAfter.some(
        (acl) =>
          covers(acl, operation) &&
          [caller.principal ?? principal, anyUser].includes(acl.principal) &&
          [host, anyName].includes(acl.host),
      )
    const lost = removed.find(
      (acl) => acl.permission === 'allow' && mayConcern(acl) && covers(acl, operation) && !isKept(acl),
    )
    if (lost !== undefined) return `it would remove "${describeAcl(lost)}"`
  }
  const closes = caller.isOpenByDefault && before.length === 0 && added.length > 0
  if (closes && !added.some((acl) => grantsAdministration(acl) && acl.principal === caller.principal))
    return 'they create the first ACLs on the cluster, and none is known to let it alter the cluster from any address'
  return undefined
}

function isOnCluster({ resourceType }: Acl): boolean {
  return resourceType === 'cluster'
}

/** As in Kafka, the permission to change something includes the permission to describe it. */
const implying: Partial<Record<AclOperation, readonly AclOperation[]>> = {
  describe: ['read', 'write', 'delete', 'alter'],
  describeConfigs: ['alterConfigs'],
}

function covers(acl: Acl, operation: AclOperation): boolean {
  const implied = acl.permission === 'allow' ? (implying[operation] ?? []) : []
  return ['all', operation, ...implied].includes(acl.operation)
}

/** Compares the declared access with a cluster's access, and orders the changes safely. Performs no I/O. */
import type { EntityQuotas, QuotaEntity } from '../../client/admin/quotas.ts'
import { type Acl, aclKey, anyName } from '../../common/acls.ts'
import type { DeclaredAccess } from './declared-access.ts'
import { entityKey } from './quota-syntax.ts'

/** The result of authenticating with a declared password. It is `unknown` if the listener offers no SCRAM. */
export type PasswordMatch = 'same' | 'different' | 'unknown'

/** The access in a cluster, as far as the files concern it. */
export interface AccessState {
  readonly acls: readonly Acl[]
  readonly quotas: readonly EntityQuotas[]
  /** The users that have a password. */
  readonly users: ReadonlyMap<string, PasswordMatch>
}

/** A single change. It never holds a password, so that it can be printed. */
export type AccessStep =
  | { readonly kind: 'acl'; readonly action: 'create' | 'remove'; readonly acl: Acl }
  | { readonly kind: 'quota'; readonly action: 'set' | 'remove'; readonly quotas: EntityQuotas }
  | { readonly kind: 'user'; readonly action: 'create' | 'password' | 'delete'; readonly name: string }

/** The changes in the order in which they must be made. */
export interface AccessPlan {
  readonly steps: readonly AccessStep[]
  /** The removals that only `prune` would make. */
  readonly surplus: readonly AccessStep[]
}

/**
 * Returns the steps that make the cluster match the files. After every step, a request is allowed only if the old or
 * the new state allows it: a grant is added after the new denials, and a denial is removed after the old grants.
 * Additions precede removals, because with `allow.everyone.if.no.acl.found`, a resource without ACLs is open to all.
 * An old password ends before its user gains anything, and a new user begins when its ACLs are final.
 */
export function planAccess(
  declared: DeclaredAccess,
  state: AccessState,
  { prune, caller }: { readonly prune: boolean; readonly caller: string | undefined },
): AccessPlan {
  const principals = new Set([
    ...declared.users.map(({ name }) => `User:${name}`),
    ...(declared.acls ?? []).map(({ principal }) => principal),
  ])
  const added = without(declared.acls ?? [], state.acls)
  const extra =
    declared.acls === undefined
      ? []
      : without(state.acls, declared.acls).filter(({ principal }) => principals.has(principal))
  const acls = (action: 'create' | 'remove', list: readonly Acl[]): readonly AccessStep[] =>
    list.map((acl) => ({ kind: 'acl', action, acl }))
  const isGrant = ({ permission }: Acl): boolean => permission === 'allow'
  // The first ACL on the cluster can close it to a caller who has none yet.
  const isOpen = state.acls.every(({ resourceType }) => resourceType !== 'cluster')
  const isOwn = (acl: Acl): boolean => isOpen && acl.principal === caller && grantsAdministration(acl)
  const users = userSteps(declared, state)
  const quotas = quotaSteps(declared.quotas, state.quotas, principals)
  const removals = [
    ...quotas.filter(({ action }) => action === 'remove'),
    ...acls('remove', extra.filter(isGrant)),
    ...acls(
      'remove',
      extra.filter((acl) => !isGrant(acl)),
    ),
  ]
  const steps = [
    ...users.filter(({ action }) => action === 'delete'),
    ...users.filter((step) => step.action === 'password' && !isCallersPassword(step, caller)),
    ...quotas.filter(({ action }) => action === 'set'),
    ...acls('create', added.filter(isOwn)),
    ...acls(
      'create',
      added.filter((acl) => !isGrant(acl)),
    ),
    ...acls(
      'create',
      added.filter((acl) => isGrant(acl) && !isOwn(acl)),
    ),
    ...(prune ? removals : []),
    ...users.filter(({ action }) => action === 'create'),
    ...users.filter((step) => isCallersPassword(step, caller)),
  ]
  return { steps, surplus: prune ? [] : removals }
}

/** Whether an ACL lets its principal change ACLs, from any address. */
export function grantsAdministration({ permission, resourceType, operation, host }: Acl): boolean {
  return (
    permission === 'allow' && resourceType === 'cluster' && ['alter', 'all'].includes(operation) && host === anyName
  )
}

/** Whether a step ends the session of the caller, who can therefore make no request after it. */
export function isCallersPassword(step: AccessStep, caller: string | undefined): boolean {
  return step.kind === 'user' && step.action === 'password' && `User:${step.name}` === caller
}

/** Returns the ACLs of `all` that `others` lacks. */
export function without(all: readonly Acl[], others: readonly Acl[]): readonly Acl[] {
  const keys = new Set(others.map(aclKey))
  return all.filter((acl) => !keys.has(aclKey(acl)))
}

function userSteps(declared: DeclaredAccess, { users }: AccessState): readonly AccessStep[] {
  return declared.users.flatMap(({ name, password, isAbsent }): AccessStep[] => {
    if (isAbsent) return users.has(name) ? [{ kind: 'user', action: 'delete', name }] : []
    if (password === undefined) return []
    if (!users.has(name)) return [{ kind: 'user', action: 'create', name }]
    return users.get(name) === 'different' ? [{ kind: 'user', action: 'password', name }] : []
  })
}

function quotaSteps(
  declared: readonly EntityQuotas[] | undefined,
  existing: readonly EntityQuotas[],
  principals: ReadonlySet<string>,
): readonly AccessStep[] {
  if (declared === undefined) return []
  const [wanted, current] = [declared, existing].map(
    (list) => new Map(list.map(({ entity, values }) => [entityKey(entity), values])),
  )
  const set = declared.map(({ entity, values }) => {
    const now = current?.get(entityKey(entity)) ?? []
    return {
      entity,
      values: values.filter(({ key, value }) => !now.some((old) => old.key === key && old.value === value)),
    }
  })
  const isDeclared = (entity: QuotaEntity): boolean =>
    wanted?.has(entityKey(entity)) === true ||
    entity.some(
      ({ entityType, entityName }) =>
        entityType === 'user' && entityName !== null && principals.has(`User:${entityName}`),
    )
  const removed = existing
    .filter(({ entity }) => isDeclared(entity))
    .map(({ entity, values }) => {
      const kept = wanted?.get(entityKey(entity)) ?? []
      return { entity, values: values.filter(({ key }) => !kept.some((value) => value.key === key)) }
    })
  const steps = (action: 'set' | 'remove', list: readonly EntityQuotas[]): readonly AccessStep[] =>
    list.flatMap((quotas) => (quotas.values.length === 0 ? [] : { kind: 'quota', action, quotas }))
  return [...steps('set', set), ...steps('remove', removed)]
}

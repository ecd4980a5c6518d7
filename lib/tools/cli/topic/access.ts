/** Shows and applies the ACLs, quotas and users of topics files, and exports them. */
import { listAcls } from '../../../client/admin/acls.ts'
import { listQuotas } from '../../../client/admin/quotas.ts'
import { listUsers } from '../../../client/admin/users.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { type Acl, everyAcl } from '../../../common/acls.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'
import { byUser, describeAcl } from '../../access/acl-syntax.ts'
import { type CheckedAccessPlan, executeAccessPlan, planAccessFor } from '../../access/apply-access.ts'
import type { DeclaredAccess } from '../../access/declared-access.ts'
import type { AccessStep } from '../../access/plan.ts'
import { byEntity, describeQuotas, quotasJson } from '../../access/quota-syntax.ts'
import { type Failure, failureOf } from '../../common/failure.ts'
import { updateStoredPassword } from '../../local-cluster/prepare-security.ts'
import { entryOfAcl, entryOfQuotas } from '../../topics-file/access-entries.ts'
import { warnOfIneffective } from '../acl/acl.ts'
import { say, table } from '../shared/output.ts'
import { resolveTarget, type TargetFlags } from '../target/resolve.ts'

/** The planned changes of access. */
export interface AccessChange {
  readonly count: number
  readonly table: string
  /** The keys that the JSON document of `topic apply` gains. */
  readonly json: object
  /** Makes the changes, and returns their failures. */
  execute(): Promise<readonly Failure[]>
}

/** Plans the changes of access, and prints their warnings. Throws Failure if they are rejected. */
export async function planAccessChange(
  cluster: Cluster,
  declared: DeclaredAccess,
  flags: TargetFlags & { readonly prune?: true },
  timeoutMs: number,
): Promise<AccessChange> {
  const plan = await planAccessFor(cluster, declared, flags, timeoutMs).catch((error: unknown) => {
    const failure = failureOf(error)
    throw failure.with({ advice: [failure.advice ?? [], 'No ACL, quota or user was changed.'].flat().join('\n') })
  })
  printWarnings(plan)
  const { state } = await resolveTarget(flags)
  const storePassword = async (name: string, password: string): Promise<void> => {
    if (state?.secure === true) await updateStoredPassword(state.dir, name, password)
  }
  return {
    count: plan.steps.length,
    table: table(['CHANGE', 'KIND', 'WHAT'], plan.steps.map(rowOf)),
    json: {
      accessChanges: plan.steps.map(stepJson),
      undeclaredAccess: plan.surplus.map(stepJson),
      uncomparedPasswords: plan.uncompared,
    },
    execute: () =>
      executeAccessPlan(cluster, plan, timeoutMs, storePassword).then(
        () => [],
        (error: unknown) => [failureOf(error)],
      ),
  }
}

/** Omits the ACLs on a cluster without an authorizer, so that a file for production also starts a local cluster. */
export async function fittedAccess(
  cluster: Cluster,
  declared: DeclaredAccess,
  timeoutMs: number,
): Promise<DeclaredAccess> {
  if (declared.acls === undefined || (await aclsIfEnabled(cluster, timeoutMs)) !== undefined) return declared
  if (declared.acls.length > 0)
    say(
      `Skipping ${plural(declared.acls.length, 'ACL')}: the cluster has no authorizer. A cluster with --secure has one.`,
    )
  return { ...declared, acls: undefined }
}

/** Returns the sections of a topics file for the access of a cluster. */
export async function exportAccess(cluster: Cluster, timeoutMs: number): Promise<object> {
  const acls = await aclsIfEnabled(cluster, timeoutMs)
  const quotas = await listQuotas(cluster, timeoutMs)
  const users = await listUsers(cluster, [], timeoutMs)
  if (users.length > 0)
    say('Passwords cannot be exported. To create a user from this file, add "password: { env: NAME }" to it.')
  return {
    users: Object.fromEntries(users.map(({ name }) => [name, {}])),
    ...(acls !== undefined && { acls: acls.toSorted(byUser).map(entryOfAcl) }),
    quotas: quotas.toSorted(byEntity).map(entryOfQuotas),
  }
}

function aclsIfEnabled(cluster: Cluster, timeoutMs: number): Promise<readonly Acl[] | undefined> {
  return listAcls(cluster, everyAcl, timeoutMs).catch((error: unknown) => {
    if (error instanceof ResponseError && error.error === 'SECURITY_DISABLED') return undefined
    throw error
  })
}

function printWarnings({ declared, surplus, uncompared, withoutPassword }: CheckedAccessPlan): void {
  warnOfIneffective(declared.acls ?? [])
  if (uncompared.length > 0)
    say(
      `Warning: this listener offers no SCRAM mechanism, so these passwords were neither compared nor changed: ${enumeration(uncompared)}. "samsa user password" changes one.`,
    )
  if (withoutPassword.length > 0)
    say(
      `These users have no password in the cluster or in the files, and were not created: ${enumeration(withoutPassword)}.`,
    )
  if (surplus.length > 0)
    say(
      `Not in the files, and left unchanged without --prune: ${plural(surplus.length, 'ACL or quota', 'ACLs or quotas')} of the declared principals.`,
    )
}

function rowOf(step: AccessStep): readonly string[] {
  if (step.kind === 'acl') return [step.action, 'acl', describeAcl(step.acl)]
  if (step.kind === 'quota') return [step.action, 'quota', describeQuotas(step.quotas)]
  return step.action === 'password' ? ['alter', 'user', `${step.name}: new password`] : [step.action, 'user', step.name]
}

function stepJson(step: AccessStep): object {
  return step.kind === 'quota' ? { kind: step.kind, action: step.action, quota: quotasJson(step.quotas) } : step
}

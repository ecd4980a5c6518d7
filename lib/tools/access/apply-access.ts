/** Brings the ACLs, quotas and users of a cluster to their declared state. */
import { allowedClusterOperations, createAcls, deleteAcls } from '../../client/admin/acls.ts'
import { setQuotas } from '../../client/admin/quotas.ts'
import { deleteUser, listUsers, setPassword } from '../../client/admin/users.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import { type AclOperation, operationCodes } from '../../common/acls.ts'
import { backoffMs } from '../../common/backoff.ts'
import { plural } from '../../common/quantities.ts'
import { unlessAlreadyDone } from '../common/change.ts'
import { exit, Failure, failureOf } from '../common/failure.ts'
import { awaitCurrentMetadata } from '../topic-changes/current-metadata.ts'
import { comparePasswords, describeCaller, principalOfCaller, readAccess } from './current-access.ts'
import type { DeclaredAccess } from './declared-access.ts'
import { lockoutOf } from './lockout.ts'
import { type AccessPlan, type AccessStep, isCallersPassword, planAccess } from './plan.ts'

/** A plan that the cluster has validated, as far as the protocol allows. */
export interface CheckedAccessPlan extends AccessPlan {
  readonly declared: DeclaredAccess
  readonly prune: boolean
  /** The existing users whose declared password could not be compared, and stays unchanged. */
  readonly uncompared: readonly string[]
  /** The declared users that have no password, and get none. */
  readonly withoutPassword: readonly string[]
}

const aclsPerRequest = 1000

/** Plans and validates the changes. Throws if any of them is rejected, because a part of them could be unsafe. */
export async function planAccessFor(
  cluster: Cluster,
  declared: DeclaredAccess,
  { prune = false }: { readonly prune?: boolean | undefined },
  timeoutMs: number,
): Promise<CheckedAccessPlan> {
  await cluster.retry(timeoutMs, () => awaitCurrentMetadata(cluster, timeoutMs))
  const state = await readAccess(cluster, declared, timeoutMs)
  const matches = await comparePasswords(cluster, declared, timeoutMs)
  const users = new Map([...state.users, ...matches])
  const plan = planAccess(declared, { ...state, users }, { prune, caller: principalOfCaller(cluster) })
  for (const step of plan.steps) if (step.kind === 'quota') await changeQuotas(cluster, step, timeoutMs, 'validate')
  if (plan.steps.some(({ kind }) => kind !== 'quota')) {
    await requireAlter(cluster, timeoutMs)
    const needed: AclOperation[] = ['alter', 'describe']
    if (declared.quotas !== undefined) needed.push('alterConfigs', 'describeConfigs')
    const caller = await describeCaller(cluster, timeoutMs)
    const reason = lockoutOf(state.acls, plan.steps, caller, needed)
    if (reason !== undefined)
      throw new Failure(exit.conflict, `the files could lock out ${caller.principal ?? 'this client'}: ${reason}.`, {
        advice:
          'Correct the files, or make that change with "samsa acl" or "samsa user". "samsa acl allow USER to all cluster" lets a user administer the cluster.',
      })
  }
  const uncompared = [...matches].flatMap(([name, match]) => (match === 'unknown' ? name : [])).sort()
  const withoutPassword = declared.users.flatMap(({ name, password, isAbsent }) =>
    isAbsent || password !== undefined || users.has(name) ? [] : name,
  )
  return { ...plan, declared, prune, uncompared, withoutPassword }
}

async function requireAlter(cluster: Cluster, timeoutMs: number): Promise<void> {
  if (((await allowedClusterOperations(cluster, timeoutMs)) & (1 << operationCodes.alter)) !== 0) return
  const { address } = await cluster.anyBroker()
  throw new ResponseError('CLUSTER_AUTHORIZATION_FAILED', address, undefined, { operation: 'alter' })
}

/**
 * Executes the steps in order, and reads the result back. Throws Failure at the first step that fails, because the
 * later ones rely on it.
 */
export async function executeAccessPlan(
  cluster: Cluster,
  plan: CheckedAccessPlan,
  timeoutMs: number,
  onPassword: (name: string, password: string) => Promise<void>,
): Promise<void> {
  const caller = principalOfCaller(cluster)
  let done = 0
  try {
    let isConfirmed = false
    for (const batch of batchesOf(plan.steps)) {
      const [step] = batch
      if (step === undefined) continue
      isConfirmed = isCallersPassword(step, caller)
      if (isConfirmed) await awaitDeclaredState(cluster, plan, timeoutMs)
      if (step.kind === 'acl') await changeAcls(cluster, step.action, batch, timeoutMs)
      else if (step.kind === 'quota') await changeQuotas(cluster, step, timeoutMs, 'perform')
      else await changeUser(cluster, step.name, plan.declared, timeoutMs, onPassword)
      done += batch.length
    }
    if (done > 0 && !isConfirmed) await awaitDeclaredState(cluster, plan, timeoutMs)
  } catch (error) {
    const failure = failureOf(error)
    const progress = `The first ${done} of ${plural(plan.steps.length, 'change')} of access were made. Apply the files again to continue.`
    throw failure.with({ advice: [failure.advice ?? [], progress].flat().join('\n') })
  }
}

/** Groups neighbouring changes of ACLs that may take effect in any order. */
function batchesOf(steps: readonly AccessStep[]): readonly (readonly AccessStep[])[] {
  const groupOf = (step: AccessStep | undefined): string | undefined =>
    step?.kind === 'acl' ? `${step.action} ${step.acl.permission}` : undefined
  const batches: AccessStep[][] = []
  for (const step of steps) {
    const last = batches.at(-1) ?? []
    if (groupOf(step) !== undefined && groupOf(step) === groupOf(last[0]) && last.length < aclsPerRequest)
      last.push(step)
    else batches.push([step])
  }
  return batches
}

async function changeAcls(
  cluster: Cluster,
  action: 'create' | 'remove',
  batch: readonly AccessStep[],
  timeoutMs: number,
): Promise<void> {
  const acls = batch.flatMap((step) => (step.kind === 'acl' ? step.acl : []))
  await (action === 'create' ? createAcls : deleteAcls)(cluster, acls, timeoutMs)
}

function changeQuotas(
  cluster: Cluster,
  { action, quotas }: Extract<AccessStep, { kind: 'quota' }>,
  timeoutMs: number,
  mode: 'validate' | 'perform',
): Promise<void> {
  const values = new Map(quotas.values.map(({ key, value }) => [key, action === 'set' ? value : undefined]))
  return setQuotas(cluster, quotas.entity, values, timeoutMs, mode === 'validate')
}

/** Sets the declared password of a user, or deletes a user that has none. */
async function changeUser(
  cluster: Cluster,
  name: string,
  declared: DeclaredAccess,
  timeoutMs: number,
  onPassword: (name: string, password: string) => Promise<void>,
): Promise<void> {
  const password = declared.users.find((user) => user.name === name)?.password
  if (password !== undefined) {
    await setPassword(
      cluster,
      { name, password, salt: Buffer.from(cluster.deps.random.uuid(), 'base64url') },
      timeoutMs,
    )
    return onPassword(name, password)
  }
  for (const user of await listUsers(cluster, [name], timeoutMs))
    await unlessAlreadyDone('RESOURCE_NOT_FOUND', deleteUser(cluster, user, timeoutMs))
}

/** Waits until the cluster reports the declared state. Apache Kafka confirms a change before its brokers apply it. */
async function awaitDeclaredState(cluster: Cluster, plan: CheckedAccessPlan, timeoutMs: number): Promise<void> {
  const { clock } = cluster.deps
  const deadline = clock.monotonic() + timeoutMs
  for (let round = 1; ; await cluster.delay(backoffMs(round++, 20, 1000))) {
    await cluster.retry(timeoutMs, () => awaitCurrentMetadata(cluster, timeoutMs))
    const state = await readAccess(cluster, plan.declared, timeoutMs)
    if (planAccess(plan.declared, state, { prune: plan.prune, caller: undefined }).steps.length === 0) return
    if (clock.monotonic() >= deadline)
      throw new Failure(exit.unreachable, 'the cluster accepted the changes of access, but does not report them.', {
        advice: 'Another program may be changing them. --dry-run shows the remaining differences.',
      })
  }
}

/** `samsa acl …` */
import { type Acl, type AclFilter, type AclPermission, everyAcl } from '../../../common/acls.ts'
import type { Millis } from '../../../common/ids.ts'
import { createAcls, deleteAcls, listAcls } from '../../../client/admin/acls.ts'
import { listUsers } from '../../../client/admin/users.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { type DryRunFlags, permission as mayChange, showPreview } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, similarName } from '../../common/failure.ts'
import { print, printJson, say } from '../shared/output.ts'
import { byUser, describeAcl, isRole, parseAcls, principalOf } from '../../access/acl-syntax.ts'
import { whyIneffective } from './ineffective.ts'

async function parseAclArguments(words: readonly string[]): Promise<readonly Omit<Acl, 'permission'>[]> {
  if (!isRole(words)) return parseAcls(words)
  return (await import('./application-acls.ts')).programAcls(words)
}

/** Creates allow or deny ACLs. */
export async function aclCreate(
  permission: AclPermission,
  words: readonly string[],
  flags: DryRunFlags,
): Promise<void> {
  const acls = (await parseAclArguments(words)).map((acl): Acl => ({ ...acl, permission }))
  return withCluster(flags, async (cluster, timeoutMs) => {
    if (flags.dryRun === true) {
      const existing = new Set((await listAcls(cluster, everyAcl, timeoutMs)).map(describeAcl))
      const missing = acls.filter((acl) => !existing.has(describeAcl(acl)))
      preview('create', missing, flags)
    } else {
      await createAcls(cluster, acls, timeoutMs)
      show(acls, flags, 'Created: ')
    }
    warnOfIneffective(acls)
    await warnOfUnknownUser(cluster, /^User:([^*=]+)$/.exec(acls[0]?.principal ?? '')?.[1], timeoutMs)
  })
}

/**
 * Warns about an unknown user, which is often a typo. The user may also be created later, or authenticate without
 * SCRAM.
 */
export async function warnOfUnknownUser(
  cluster: Cluster,
  user: string | null | undefined,
  timeoutMs: Millis,
): Promise<void> {
  if (user === undefined || user === null) return
  const users = (await listUsers(cluster, [], timeoutMs).catch(() => [])).map(({ name }) => name)
  if (users.length === 0 || users.includes(user)) return
  const advice = similarName(user, users) ?? `"samsa user create ${user}" creates one.`
  say(`There is no user "${user}" with a password yet. ${advice}`)
}

/** Warns about each ACL that can never match. */
export function warnOfIneffective(acls: readonly Acl[]): void {
  for (const acl of acls) {
    const reason = whyIneffective(acl)
    if (reason !== undefined) say(`samsa: warning: "${describeAcl(acl)}" can never match: ${reason}.`)
  }
}

/** Lists ACLs in the syntax that would create them. */
export async function aclList(user: string | undefined, flags: ClientFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const principal = user === undefined ? undefined : principalOf(user)
    const acls = await listAcls(cluster, { ...everyAcl, principal }, timeoutMs)
    if (acls.length === 0 && flags.json !== true)
      say(user === undefined ? 'There are no ACLs.' : `There are no ACLs for "${user}".`)
    else show([...acls].sort(byUser), flags, '')
    warnOfIneffective(acls)
  })
}

/** Removes ACLs. */
export async function aclRemove(words: readonly string[], flags: DryRunFlags): Promise<void> {
  const [user = ''] = words
  const ofUser = { ...everyAcl, principal: principalOf(user) }
  const { own, shared } = isRole(words)
    ? await (await import('./application-acls.ts')).removableAcls(words)
    : { own: words.length === 1 ? [ofUser] : parseAcls(words), shared: [] }
  return withCluster(flags, async (cluster, timeoutMs) => {
    const existing = shared.length === 0 ? [] : await listAcls(cluster, ofUser, timeoutMs)
    const kept = sharedWithOthers(existing, own, shared)
    const filters = [...own, ...(kept.length === 0 ? shared : [])].map((acl) => ({ ...acl, permission: undefined }))
    if (kept.length > 0) say(`These ACLs remain, because another application of "${user}" may need them:`)
    for (const acl of kept) say(`  ${describeAcl(acl)}`)
    const removed =
      flags.dryRun === true
        ? await selectedAcls(cluster, filters, timeoutMs)
        : await deleteAcls(cluster, filters, timeoutMs)
    if (removed.length === 0)
      throw new Failure(exit.notFound, `there is no ACL "${words.join(' ')}".`, {
        advice: '"samsa acl list" shows all ACLs.',
      })
    if (flags.dryRun === true) preview('remove', removed, flags)
    else show(removed, flags, 'Removed: ')
  })
}

/**
 * Returns the existing ones of the shared ACLs if the user has another application, which its group or transactional
 * ids show. ACLs do not record why they were created, so the needs of that application are unknown.
 */
function sharedWithOthers(
  existing: readonly Acl[],
  own: readonly Pick<AclFilter, 'resourceType' | 'resourceName'>[],
  shared: readonly Omit<Acl, 'permission'>[],
): readonly Acl[] {
  const hasOthers = existing.some(
    ({ permission, resourceType, resourceName }) =>
      permission === 'allow' &&
      (resourceType === 'group' || resourceType === 'transactionalId') &&
      resourceName !== '*' &&
      ![...own, ...shared].some((acl) => acl.resourceType === resourceType && acl.resourceName === resourceName),
  )
  const texts = new Set(shared.map((acl) => describeAcl({ ...acl, permission: 'allow' })))
  return hasOthers ? existing.filter((acl) => texts.has(describeAcl(acl))) : []
}

/** Returns the ACLs that match any of the filters, without duplicates. */
async function selectedAcls(
  cluster: Cluster,
  filters: readonly AclFilter[],
  timeoutMs: Millis,
): Promise<readonly Acl[]> {
  const matches = await Promise.all(filters.map((filter) => listAcls(cluster, filter, timeoutMs)))
  return [...new Map(matches.flat().map((acl) => [describeAcl(acl), acl])).values()]
}

function preview(verb: 'create' | 'remove', acls: readonly Acl[], flags: DryRunFlags): void {
  const would = acls.map((acl) => `${verb}: ${describeAcl(acl)}`)
  showPreview({ json: { acls }, would, notChecked: [mayChange] }, flags)
}

function show(acls: readonly Acl[], { json }: ClientFlags, before: string): void {
  if (json === true) printJson({ acls })
  else for (const acl of acls) print(`${before}${describeAcl(acl)}`)
}

/** Chooses the cluster and group configs, users, ACLs and quotas that a restore adds or changes. It removes none. */
import { listAcls } from '../../../client/admin/acls.ts'
import { ResponseError } from '../../../client/errors.ts'
import { type Acl, aclKey, everyAcl } from '../../../common/acls.ts'
import type { ExportedCredential, ExportedMetadata, ExportedQuotas, ExportedSettings } from '../../../common/backup.ts'
import { plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { isSameIncarnation } from '../incarnation.ts'
import { checkConfigs } from './accepted-configs.ts'
import { type ConfigDelta, configDeltas } from './config-deltas.ts'
import type { RestoreJob } from './job.ts'

/** The settings in which the backup differs from the target cluster. */
interface Differences {
  readonly clusterConfigs: readonly ConfigDelta[]
  readonly groupConfigs: readonly { readonly groupId: string; readonly configs: readonly ConfigDelta[] }[]
  readonly credentials: readonly ExportedCredential[]
  readonly quotas: readonly ExportedQuotas[]
  readonly acls: readonly Acl[]
}

/** The settings that a restore writes. */
export interface SettingsPlan extends Differences {
  /** A sentence for each selected setting that the target cluster cannot store. */
  readonly omissions: readonly string[]
  /** Whether the group configs still need to be validated, because that depends on earlier steps of the restore. */
  readonly hasUncheckedGroups: boolean
}

const noChanges: SettingsPlan = {
  clusterConfigs: [],
  groupConfigs: [],
  credentials: [],
  quotas: [],
  acls: [],
  omissions: [],
  hasUncheckedGroups: false,
}

/** Plans the settings, and warns about those that it leaves out. Throws ResponseError and ClientError. */
export async function planSettings(job: RestoreJob, target: ExportedMetadata): Promise<SettingsPlan> {
  if (job.settings === 'skip') return noChanges
  const wanted = differences(job.manifest.settings, target.settings)
  const obstacle = job.settings === 'ifNew' ? reasonToSkip(job, target) : undefined
  if (obstacle !== undefined) {
    const counts = describeCounts(wanted)
    if (counts !== '')
      job.warn(
        `the restore leaves out ${counts}, because ${obstacle}. "--settings only --dry-run" lists them, and "--settings only" restores them.`,
      )
    return noChanges
  }
  const cluster = await checkConfigs(job, { type: 'broker', name: '' }, withoutLowerMinIsr(job, wanted.clusterConfigs))
  const storesAcls = wanted.acls.length === 0 || (await hasAuthorizer(job))
  const noAuthorizer = `this cluster has no authorizer, so it cannot store the ${plural(wanted.acls.length, 'ACL')} of the backup.`
  const omissions = [...cluster.omissions, ...(storesAcls ? [] : [noAuthorizer])]
  for (const omission of omissions) job.warn(omission)
  const plan = {
    clusterConfigs: cluster.configs,
    groupConfigs: wanted.groupConfigs,
    credentials: withoutExistingUsers(job, wanted.credentials, target.settings),
    quotas: wanted.quotas,
    acls: storesAcls ? wanted.acls : [],
    omissions,
    hasUncheckedGroups: wanted.groupConfigs.length > 0,
  }
  // The rules for group configs depend on the cluster's configs and topics, such as a dead-letter topic and its prefix.
  return cluster.configs.length > 0 || job.topics.length > 0 ? plan : withCheckedGroups(job, plan)
}

/** Removes the group configs that the cluster now rejects, and warns about them. Throws like `planSettings`. */
export async function withCheckedGroups(job: RestoreJob, plan: SettingsPlan): Promise<SettingsPlan> {
  if (!plan.hasUncheckedGroups) return plan
  const groupConfigs = []
  const omissions = []
  for (const { groupId, configs: wanted } of plan.groupConfigs) {
    const checked = await checkConfigs(job, { type: 'group', name: groupId }, wanted)
    if (checked.configs.length > 0) groupConfigs.push({ groupId, configs: checked.configs })
    omissions.push(...checked.omissions)
  }
  for (const omission of omissions) job.warn(omission)
  return { ...plan, groupConfigs, omissions: [...plan.omissions, ...omissions], hasUncheckedGroups: false }
}

/** Old settings could bring back revoked access, so by default they go only into a replacement of the cluster. */
function reasonToSkip({ topics, manifest }: RestoreJob, target: ExportedMetadata): string | undefined {
  if (topics.some(({ name, originalName }) => name !== originalName)) return 'topics are renamed'
  if (isSameIncarnation(manifest, target)) return 'the backup was taken from this cluster'
  const restored = new Set([schemasTopic, ...topics.map(({ name }) => name)])
  const other = target.topics.find(({ name, isInternal }) => !isInternal && !restored.has(name))
  return other && `this cluster is in use: it has the topic "${other.name}"`
}

function differences(saved: ExportedSettings, current: ExportedSettings): Differences {
  const groups = new Map(current.groupConfigs.map(({ groupId, configs }) => [groupId, configs]))
  const quotas = new Map(current.quotas.map(({ entity, values }) => [JSON.stringify(entity), values]))
  const keys = new Set(current.credentials.map(({ storedKey }) => storedKey))
  const acls = new Set(current.acls.map(aclKey))
  return {
    clusterConfigs: configDeltas(saved.clusterConfigs, current.clusterConfigs),
    groupConfigs: saved.groupConfigs
      .map(({ groupId, configs }) => ({ groupId, configs: configDeltas(configs, groups.get(groupId)) }))
      .filter(({ configs }) => configs.length > 0),
    credentials: saved.credentials.filter(({ storedKey }) => !keys.has(storedKey)),
    quotas: saved.quotas.filter(({ entity, values }) =>
      Object.entries(values).some(([key, value]) => quotas.get(JSON.stringify(entity))?.[key] !== value),
    ),
    acls: saved.acls.filter((acl) => !acls.has(aclKey(acl))),
  }
}

function describeCounts({ clusterConfigs, groupConfigs, credentials, quotas, acls }: Differences): string {
  const counts = {
    user: new Set(credentials.map(({ user }) => user)).size,
    ACL: acls.length,
    quota: quotas.length,
    config: clusterConfigs.length + groupConfigs.flatMap(({ configs }) => configs).length,
  }
  const parts = Object.entries(counts).flatMap(([noun, count]) => (count === 0 ? [] : [plural(count, noun)]))
  return new Intl.ListFormat('en-GB').format(parts)
}

/** Every cluster stores its initial min.insync.replicas as a dynamic config, so the saved value may be a default. */
function withoutLowerMinIsr({ warn }: RestoreJob, configs: readonly ConfigDelta[]): readonly ConfigDelta[] {
  return configs.filter(({ name, value, previous }) => {
    const isLower = name === 'min.insync.replicas' && Number(value) < Number(previous)
    if (isLower) warn(`the cluster keeps ${name}=${previous}, although the backup has ${value}.`)
    return !isLower
  })
}

/** An existing user keeps its password, so that the operator is not locked out. */
function withoutExistingUsers(
  { manifest, warn }: RestoreJob,
  credentials: readonly ExportedCredential[],
  current: ExportedSettings,
): readonly ExportedCredential[] {
  const savedKeys = new Set(manifest.settings.credentials.map(({ storedKey }) => storedKey))
  const existing = new Set(
    current.credentials.filter(({ storedKey }) => !savedKeys.has(storedKey)).map(({ user }) => user),
  )
  for (const name of new Set(credentials.map(({ user }) => user)))
    if (existing.has(name)) warn(`user "${name}" already exists, and keeps its current password.`)
  return credentials.filter(({ user }) => !existing.has(user))
}

async function hasAuthorizer({ cluster, timeoutMs }: RestoreJob): Promise<boolean> {
  try {
    await listAcls(cluster, { ...everyAcl, resourceType: 'cluster' }, timeoutMs)
    return true
  } catch (error) {
    if (!(error instanceof ResponseError) || error.error !== 'SECURITY_DISABLED') throw error
    return false
  }
}

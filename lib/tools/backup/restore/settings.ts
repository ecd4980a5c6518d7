/** Restores cluster and group configs, users, ACLs and quotas. Every step may be repeated. */
import { createAcls } from '../../../client/admin/acls.ts'
import { retryChange } from '../../../client/admin/changes.ts'
import { alterConfigs, type ConfigResource } from '../../../client/admin/configs.ts'
import { setQuotas } from '../../../client/admin/quotas.ts'
import { checkCode, ResponseError } from '../../../client/errors.ts'
import type { ExportedSettings } from '../../../common/backup.ts'
import { plural } from '../../../common/quantities.ts'
import { restoreCredential } from '../../../protocol/schemas/10044-restore-credential.ts'
import { reasonOf } from '../cut.ts'
import type { RestoreJob } from './job.ts'

const aclsPerRequest = 1000

/** Sets the dynamic configs. The target may reject some of them, because its static configs can differ. */
export async function writeConfigs({ cluster, timeoutMs, manifest, warn }: RestoreJob): Promise<void> {
  const write = async (resource: ConfigResource, configs: Readonly<Record<string, string>>): Promise<void> => {
    const changes = Object.entries(configs).map(([name, value]) => ({ name, value }))
    if (changes.length === 0) return
    await alterConfigs(cluster, resource, changes, timeoutMs).catch((error: unknown) => {
      if (!(error instanceof ResponseError) || !error.error.startsWith('INVALID_')) throw error
      const owner = resource.type === 'group' ? `group "${resource.name}"` : 'the cluster'
      warn(`the configs of ${owner} (${Object.keys(configs).join(', ')}) were not restored: ${reasonOf(error)}.`)
    })
  }
  await write({ type: 'broker', name: '' }, manifest.settings.clusterConfigs)
  for (const { groupId, configs } of manifest.settings.groupConfigs)
    await write({ type: 'group', name: groupId }, configs)
}

/** Adds the users, quotas and ACLs. An existing user keeps its password, so that the operator is not locked out. */
export async function writeSecurity(
  { cluster, timeoutMs, manifest, warn }: RestoreJob,
  existing: ExportedSettings,
): Promise<void> {
  const { credentials, quotas, acls } = manifest.settings
  const savedKeys = new Set(credentials.map(({ storedKey }) => storedKey))
  const otherUsers = new Set(
    existing.credentials.filter(({ storedKey }) => !savedKeys.has(storedKey)).map(({ user }) => user),
  )
  for (const name of new Set(credentials.map(({ user }) => user)))
    if (otherUsers.has(name)) warn(`user "${name}" already exists, and keeps its current password.`)
  for (const credential of credentials.filter(({ user }) => !otherUsers.has(user)))
    await retryChange(cluster, timeoutMs, async (connection) => {
      const { errorCode, errorMessage } = await connection.request(restoreCredential, credential, {
        unadvertised: true,
      })
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alter' })
    })
  for (const { entity, values } of quotas) await setQuotas(cluster, entity, new Map(Object.entries(values)), timeoutMs)
  try {
    for (let i = 0; i < acls.length; i += aclsPerRequest)
      await createAcls(cluster, acls.slice(i, i + aclsPerRequest), timeoutMs)
  } catch (error) {
    if (!(error instanceof ResponseError) || error.error !== 'SECURITY_DISABLED') throw error
    warn(`this cluster has no authorizer, so it cannot store the ${plural(acls.length, 'ACL')} of the backup.`)
  }
}

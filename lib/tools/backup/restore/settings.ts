/** Writes the planned settings. Every step may be repeated, and throws ResponseError and ClientError. */
import { createAcls } from '../../../client/admin/acls.ts'
import { retryChange } from '../../../client/admin/changes.ts'
import { alterConfigs } from '../../../client/admin/configs.ts'
import { setQuotas } from '../../../client/admin/quotas.ts'
import { checkCode } from '../../../client/errors.ts'
import { restoreCredential } from '../../../protocol/schemas/10044-restore-credential.ts'
import type { RestoreJob } from './job.ts'
import { type SettingsPlan, withCheckedGroups } from './settings-plan.ts'

const aclsPerRequest = 1000

/** Sets the dynamic configs of the cluster and of groups, and returns the plan without the rejected ones. */
export async function writeConfigs(job: RestoreJob, plan: SettingsPlan): Promise<SettingsPlan> {
  const { cluster, timeoutMs } = job
  if (plan.clusterConfigs.length > 0)
    await alterConfigs(cluster, { type: 'broker', name: '' }, plan.clusterConfigs, timeoutMs)
  const checked = await withCheckedGroups(job, plan)
  for (const { groupId, configs } of checked.groupConfigs)
    await alterConfigs(cluster, { type: 'group', name: groupId }, configs, timeoutMs)
  return checked
}

/** Adds the users, quotas and ACLs. */
export async function writeSecurity(
  { cluster, timeoutMs }: RestoreJob,
  { credentials, quotas, acls }: SettingsPlan,
): Promise<void> {
  for (const credential of credentials)
    await retryChange(cluster, timeoutMs, async (connection) => {
      const { errorCode, errorMessage } = await connection.request(restoreCredential, credential, {
        unadvertised: true,
      })
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alter' })
    })
  for (const { entity, values } of quotas) await setQuotas(cluster, entity, new Map(Object.entries(values)), timeoutMs)
  for (let i = 0; i < acls.length; i += aclsPerRequest)
    await createAcls(cluster, acls.slice(i, i + aclsPerRequest), timeoutMs)
}

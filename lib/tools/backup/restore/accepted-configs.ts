/** Finds the configs that the target cluster accepts in its current state. Its static configs and topics can differ. */
import { alterConfigs, type ConfigResource } from '../../../client/admin/configs.ts'
import { ResponseError } from '../../../client/errors.ts'
import { reasonOf } from '../cut.ts'
import type { ConfigDelta } from './config-deltas.ts'
import type { RestoreJob } from './job.ts'

/** The configs to set, and a sentence for each config that the cluster rejects. */
export interface CheckedConfigs {
  readonly configs: readonly ConfigDelta[]
  readonly omissions: readonly string[]
}

/** Validates the configs of the cluster or a group without changing them. Throws ResponseError and ClientError. */
export async function checkConfigs(
  job: RestoreJob,
  resource: ConfigResource,
  wanted: readonly ConfigDelta[],
): Promise<CheckedConfigs> {
  if (wanted.length === 0 || (await rejectionOf(job, resource, wanted)) === undefined)
    return { configs: wanted, omissions: [] }
  const owner = resource.type === 'group' ? `group "${resource.name}"` : 'the cluster'
  const configs: ConfigDelta[] = []
  // One config can make another one valid, so the rejected ones are retried until no further one is accepted.
  for (;;) {
    const [accepted, omissions] = [configs.length, new Array<string>()]
    for (const config of wanted.filter((candidate) => !configs.includes(candidate))) {
      const reason = await rejectionOf(job, resource, [...configs, config])
      if (reason === undefined) configs.push(config)
      else omissions.push(`the config ${config.name} of ${owner} is not restored: ${reason}.`)
    }
    if (configs.length === accepted) return { configs, omissions }
  }
}

async function rejectionOf(
  { cluster, timeoutMs }: RestoreJob,
  resource: ConfigResource,
  configs: readonly ConfigDelta[],
): Promise<string | undefined> {
  try {
    await alterConfigs(cluster, resource, configs, timeoutMs, true)
    return undefined
  } catch (error) {
    if (!(error instanceof ResponseError) || !error.error.startsWith('INVALID_')) throw error
    return reasonOf(error)
  }
}

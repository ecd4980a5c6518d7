/** Executes a restore. The topics stay reserved until the last step, so running the same job again resumes it. */
import { openBuiltInRegistry } from '../../../client/schemas/open-registry.ts'
import { failureOf } from '../../common/failure.ts'
import { writeOffsets } from './groups.ts'
import type { RestoreJob } from './job.ts'
import type { RestorePlan } from './plan.ts'
import { writeRecords } from './records.ts'
import { writeConfigs, writeSecurity } from './settings.ts'
import { releaseTopics, reserveTopics } from './topics.ts'

/**
 * Makes the planned changes, and returns the plan without the changes that the cluster has rejected. `flags` select the
 * same records in another run. Throws Failure and ClientError.
 */
export async function executeRestore(job: RestoreJob, plan: RestorePlan, flags: string): Promise<RestorePlan> {
  const { cluster, timeoutMs } = job
  const { skippedSchemaIds } = plan
  await reserveTopics(job, plan.topics)
  const reserved = plan.topics.length === 0 ? '' : 'The topics reject producers until the restore is finished. '
  const settings = await withAdvice(`${reserved}Run it again with ${flags} to continue.`, async () => {
    const written = await writeConfigs(job, plan.settings)
    await writeRecords(job)
    await writeOffsets(job, plan.groups)
    await writeSecurity(job, written)
    await releaseTopics(job)
    return written
  })
  if (skippedSchemaIds > 0)
    await withAdvice(`All data is restored. Now run "samsa schema takeover --skip-ids ${skippedSchemaIds}".`, () =>
      openBuiltInRegistry(cluster, timeoutMs).request('POST', `/v1/takeover?skipIds=${skippedSchemaIds}`),
    )
  return { ...plan, settings }
}

async function withAdvice<T>(advice: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    const failure = failureOf(error)
    throw failure.with({ advice: [failure.advice ?? [], advice].flat().join('\n') })
  }
}

/** Executes a restore. The topics stay reserved until the last step, so running the same job again resumes it. */
import { openBuiltInRegistry } from '../../../client/schemas/open-registry.ts'
import { failureOf } from '../../common/failure.ts'
import { writeOffsets } from './groups.ts'
import type { RestoreJob } from './job.ts'
import type { RestorePlan } from './plan.ts'
import { writeRecords } from './records.ts'
import { writeConfigs, writeSecurity } from './settings.ts'
import { releaseTopics, reserveTopics } from './topics.ts'

/** Makes the planned changes. `flags` select the same records in another run. Throws Failure and ClientError. */
export async function executeRestore(job: RestoreJob, plan: RestorePlan, flags: string): Promise<void> {
  const { cluster, timeoutMs } = job
  const { settings, skippedSchemaIds } = plan
  await reserveTopics(job, plan.topics)
  const reserved = plan.topics.length === 0 ? '' : 'The topics reject producers until the restore is finished. '
  await withAdvice(`${reserved}Run it again with ${flags} to continue.`, async () => {
    await writeConfigs(job, settings)
    await writeRecords(job)
    await writeOffsets(job, plan.groups)
    await writeSecurity(job, settings)
    await releaseTopics(job)
  })
  if (skippedSchemaIds === 0) return
  await withAdvice(`All data is restored. Now run "samsa schema takeover --skip-ids ${skippedSchemaIds}".`, () =>
    openBuiltInRegistry(cluster, timeoutMs).request('POST', `/v1/takeover?skipIds=${skippedSchemaIds}`),
  )
}

async function withAdvice(advice: string, work: () => Promise<unknown>): Promise<void> {
  try {
    await work()
  } catch (error) {
    const failure = failureOf(error)
    throw failure.with({ advice: [failure.advice ?? [], advice].flat().join('\n') })
  }
}

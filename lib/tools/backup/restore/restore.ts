/** Restores a backup. The topics stay reserved until the last step, so running the same job again resumes it. */
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { failureOf } from '../../common/failure.ts'
import { exportMetadata } from '../cut.ts'
import { listedFaults } from '../extents.ts'
import { extentsOf } from '../manifest.ts'
import { writeOffsets } from './groups.ts'
import type { RestoreJob } from './job.ts'
import { unusableExtent, writeRecords } from './records.ts'
import { writeConfigs, writeSecurity } from './settings.ts'
import { releaseTopics, reserveTopics } from './topics.ts'

/** The number of schema ids to skip after a restore. Clients may still use ids that were assigned after the backup. */
const skippedSchemaIds = 1000

/** Runs all steps of a restore. Throws Failure, ResponseError and ClientError. */
export async function restoreBackup(job: RestoreJob): Promise<void> {
  const { cluster, timeoutMs } = job
  const faultOf = await listedFaults(job.store)
  for (const topic of job.topics)
    for (const extent of extentsOf({ topics: [topic] })) {
      const fault = faultOf(extent)
      if (fault !== undefined) throw unusableExtent(job, extent, fault, topic.name)
    }
  const target = await exportMetadata(cluster, timeoutMs)
  await reserveTopics(job, target)
  if (job.isDryRun) return
  await withAdvice('The topics reject producers until the restore is finished. Run it again to continue.', async () => {
    if (job.includesSettings) await writeConfigs(job)
    await writeRecords(job)
    await writeOffsets(job)
    if (job.includesSettings) await writeSecurity(job, target.settings)
    await releaseTopics(job)
  })
  if (!job.topics.some(({ name }) => name === schemasTopic)) return
  await withAdvice(`All data is restored. Now run "samsa schema takeover --skip-ids ${skippedSchemaIds}".`, () =>
    openRegistry(cluster, undefined, timeoutMs).request('POST', `/v1/takeover?skipIds=${skippedSchemaIds}`),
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

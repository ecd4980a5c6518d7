/** `samsa restore LOCATION`: loads a backup, or some of its topics, into a running cluster. */
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { bytes, duration, plural } from '../../../common/quantities.ts'
import { extentsOf, type Manifest, readManifest, requireBackupIds, sizeOf } from '../../backup/manifest.ts'
import { restoredOffsets } from '../../backup/restore/groups.ts'
import type { RestoredTopic, RestoreJob } from '../../backup/restore/job.ts'
import { restoreBackup } from '../../backup/restore/restore.ts'
import { exit, Failure, similarName, usageFailure } from '../../common/failure.ts'
import { operationalConfigs } from '../../topics-file/plan.ts'
import { withLocation } from '../backup/location.ts'
import { showPreview } from '../shared/dry-run.ts'
import { printJson, say } from '../shared/output.ts'
import { joinedTopics, renaming, requireRenamed } from '../shared/renames.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { RestoreFlags } from './flags.ts'

/** Restores a backup, and prints a summary. */
export async function restoreFromBackup(location: string, flags: RestoreFlags): Promise<void> {
  if (flags.append === true || flags.map !== undefined)
    throw usageFailure('--append and --map need a dump, because a backup keeps the original offsets.')
  const startedAt = performance.now()
  const job = await withLocation(location, flags, async (store, reporter) => {
    const manifest = await readManifest(store, (await requireBackupIds(store, flags.backup)).at(-1) as number)
    const selection = {
      topics: selectedTopics(manifest, flags),
      includesGroups: flags.skipGroups !== true,
      includesSettings: flags.topic === undefined,
      offsetGap: flags.offsetGap ?? 0,
      isDryRun: flags.dryRun === true,
    }
    return withCluster(flags, async (cluster, timeoutMs) => {
      const started: RestoreJob = { cluster, timeoutMs, store, manifest, ...selection, ...reporter }
      await restoreBackup(started)
      return started
    })
  })
  const { id, time } = job.manifest
  const json = {
    backup: id,
    time,
    topics: job.topics.length,
    groups: restoredOffsets(job).size,
    ...sizeOf(extentsOf(job)),
  }
  const text = `${plural(json.topics, 'topic')}, ${plural(json.groups, 'group')} and ${bytes(json.bytes)} from backup ${id} (${time})`
  if (job.isDryRun)
    showPreview(
      { json, would: [`restore ${text}.`], notChecked: ['the checksums', 'whether the groups have members'] },
      flags,
    )
  else if (flags.json === true) printJson(json)
  else say(`Restored ${text} in ${duration(performance.now() - startedAt)}.`)
}

function selectedTopics({ id, time, topics }: Manifest, flags: RestoreFlags): readonly RestoredTopic[] {
  const all = topics.map(({ name }) => name)
  const unknown = flags.topic?.find((name) => !all.includes(name))
  if (unknown !== undefined)
    throw new Failure(exit.notFound, `backup ${id} has no topic "${unknown}".`, {
      advice: similarName(unknown, all) ?? '"samsa backup list --json" shows the topics of each backup.',
    })
  const names = new Set(flags.topic ?? all)
  const rename = renaming(flags.rename)
  requireRenamed(flags.rename, [...names])
  const [joined] = joinedTopics([...names], rename)
  if (joined !== undefined) throw usageFailure(`${joined[1].join(' and ')} cannot both be restored as "${joined[0]}".`)
  if ([...names].map(rename).some(isInternalTopic)) throw usageFailure('--rename cannot create an internal topic.')
  return topics
    .filter(({ name }) => names.has(name))
    .map((topic) => {
      const own = Object.entries(topic.configs).filter(([name]) => !operationalConfigs.includes(name))
      const configs = Object.fromEntries([...own, ...(flags.config ?? [])])
      return {
        ...topic,
        name: rename(topic.name),
        originalName: topic.name,
        configs,
        restoreId: `${topic.topicId} from backup ${id} of ${time}`,
      }
    })
}

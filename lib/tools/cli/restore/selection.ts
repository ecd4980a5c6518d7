/** Applies the flags of `samsa restore` that choose a backup, its topics and a point in time. All throw Failure. */
import type { Timestamp } from '../../../common/ids.ts'
import { plural } from '../../../common/quantities.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import type { Manifest } from '../../backup/manifest.ts'
import type { Reporter } from '../../backup/reporter.ts'
import type { RestoredTopic, RestoreSource } from '../../backup/restore/job.ts'
import { limitTo, type PointInTime } from '../../backup/restore/point-in-time.ts'
import { backupsAround, selectBackup } from '../../backup/select.ts'
import type { ObjectStore } from '../../backup/stores/object-store.ts'
import { exit, Failure, similarName, usageFailure } from '../../common/failure.ts'
import { operationalConfigs } from '../../topic-changes/plan.ts'
import { joinedTopics, renaming, requireRenamed } from '../shared/renames.ts'
import { isoTime } from '../shared/time.ts'
import type { RestoreFlags } from './flags.ts'

/** Returns the id of the backup to restore. For `--until`, the default is the first backup after that time. */
export async function selectedBackup(store: ObjectStore, flags: RestoreFlags, reporter: Reporter): Promise<number> {
  if (flags.until === undefined || flags.backup !== undefined) return selectBackup(store, flags.backup, reporter)
  const { before, after } = await backupsAround(store, flags.until - 1, reporter)
  if (after === undefined) throw tooEarly(before, flags.until)
  const remaining = new Set(after.topics.map(({ topicId }) => topicId))
  for (const { name, topicId } of before?.topics ?? [])
    if (
      !remaining.has(topicId) &&
      after.excludedTopics?.includes(name) !== true &&
      flags.topic?.includes(name) !== false
    )
      reporter.warn(
        `topic "${name}" was deleted before backup ${after.id}, so its records from that time are missing. "--backup ${before?.id} --topic ${name}" restores its state of ${before?.time}.`,
      )
  return after.id
}

function tooEarly(backup: Manifest | undefined, until: Timestamp): Failure {
  const problem = backup === undefined ? 'there is no intact backup' : `backup ${backup.id} is from ${backup.time}`
  return new Failure(exit.notFound, `cannot restore the records until ${isoTime(until)}, because ${problem}.`, {
    advice: '--until needs a backup from after that time. Create one, or restore an earlier state with --backup alone.',
  })
}

/** Returns the topics to restore, with their new names and configs. */
export function selectedTopics(manifest: Manifest, flags: RestoreFlags): readonly RestoredTopic[] {
  const { id, time, topics, excludedTopics = [] } = manifest
  if (flags.settings === 'only') return []
  const all = topics.map(({ name }) => name)
  const unknown = flags.topic?.find((name) => !all.includes(name))
  if (unknown !== undefined)
    throw new Failure(
      exit.notFound,
      `backup ${id} ${excludedTopics.includes(unknown) ? 'excludes the' : 'has no'} topic "${unknown}".`,
      {
        advice: similarName(unknown, all) ?? '"samsa backup list --json" shows the topics of each backup.',
      },
    )
  const names = new Set(flags.topic ?? all)
  const rename = renaming(flags.rename)
  requireRenamed(flags.rename, [...names])
  const [joined] = joinedTopics([...names], rename)
  if (joined !== undefined) throw usageFailure(`${joined[1].join(' and ')} cannot both be restored as "${joined[0]}".`)
  if ([...names].map(rename).some(isInternalTopic)) throw usageFailure('--rename cannot create an internal topic.')
  const until = flags.until === undefined ? '' : ` until ${isoTime(flags.until)}`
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
        restoreId: `${topic.topicId} from backup ${id} of ${time}${until}`,
      }
    })
}

/** Limits the records to those up to a time, and warns about earlier records that are left out with them. */
export async function selectedTime(source: RestoreSource, until: Timestamp): Promise<PointInTime> {
  if (Date.parse(source.manifest.time) < until) throw tooEarly(source.manifest, until)
  const limited = await limitTo(source, until)
  const { unfinishedRecords, outOfOrderRecords } = limited
  if (unfinishedRecords > 0)
    source.warn(
      `the restore leaves out ${plural(unfinishedRecords, 'earlier record')} of transactions that continued after ${isoTime(until)}.`,
    )
  if (outOfOrderRecords > 0)
    source.warn(
      `timestamps are out of order, so the restore leaves out at least ${plural(outOfOrderRecords, 'earlier record')} that a partition has behind a later one.`,
    )
  return limited
}

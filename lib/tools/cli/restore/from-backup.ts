/** `samsa restore LOCATION`: loads a backup, or some of its topics, into a running cluster. */
import { bytes, duration, plural } from '../../../common/quantities.ts'
import { extentsOf, readManifest, requireBackupIds, sizeOf } from '../../backup/manifest.ts'
import { whileReading } from '../../backup/readers.ts'
import type { Reporter } from '../../backup/reporter.ts'
import type { RestoreJob } from '../../backup/restore/job.ts'
import { planRestore } from '../../backup/restore/plan.ts'
import { executeRestore } from '../../backup/restore/restore.ts'
import type { ObjectStore } from '../../backup/stores/object-store.ts'
import { usageFailure } from '../../common/failure.ts'
import { withLocation } from '../backup/location.ts'
import { showPreview } from '../shared/dry-run.ts'
import { printJson, say } from '../shared/output.ts'
import { isoTime } from '../shared/time.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { RestoreFlags } from './flags.ts'
import { type Change, changesOf, describeDone } from './plan-text.ts'
import { selectedBackup, selectedTime, selectedTopics } from './selection.ts'

/** The result of a restore or a dry run, as `--json` prints it. */
interface Summary {
  readonly backup: number
  readonly time: string
  readonly until: string | null
  readonly topics: number
  readonly groups: number
  readonly records: number
  readonly bytes: number
  /** The number of records in the backup that `--until` leaves out. */
  readonly omittedRecords: number
  readonly expiredRecords: Readonly<Record<string, number>>
  readonly changes: readonly Change[]
}

/** Restores a backup, and prints a summary. */
export async function restoreFromBackup(location: string, flags: RestoreFlags): Promise<void> {
  if (flags.append === true || flags.map !== undefined)
    throw usageFailure('--append and --map need a dump, because a backup keeps the original offsets.')
  if (flags.copySchemas === true)
    throw usageFailure('--copy-schemas needs a dump, because a backup keeps the original bytes.')
  if (
    flags.settings === 'only' &&
    (flags.topic ?? flags.rename ?? flags.until ?? flags.config ?? flags.offsetGap) !== undefined
  )
    throw usageFailure('"--settings only" restores no topics, so it takes none of the flags for topics and records.')
  const startedAt = performance.now()
  const warnings: string[] = []
  const summary = await withLocation(location, flags, async (store, { progress, warn }) => {
    const reporter: Reporter = { progress, warn: (text) => (warnings.push(text), warn(text)) }
    const id = await selectedBackup(store, flags, reporter)
    const run = (): Promise<Summary> => restoreBackup(store, id, flags, reporter)
    return flags.dryRun === true ? run() : whileReading(store, id, reporter, run)
  })
  const { backup, time, until, omittedRecords, changes } = summary
  const json = { ...summary, warnings }
  const limit = until === null ? '' : ` until ${until}, without ${plural(omittedRecords, 'record')},`
  const what =
    flags.settings === 'only'
      ? plural(changes.length, 'setting')
      : `${plural(summary.topics, 'topic')}, ${plural(summary.groups, 'group')} and ${bytes(summary.bytes)}`
  const text = `${what}${limit} from backup ${backup} (${time})`
  if (flags.dryRun === true) {
    const would = [...changes.map(({ action, description }) => `${action} ${description}.`), `restore ${text}.`]
    showPreview({ json, would, notChecked: ['the checksums', 'whether the groups have members'] }, flags)
  } else if (flags.json === true) printJson(json)
  else say([...changes.map(describeDone), `Restored ${text} in ${duration(performance.now() - startedAt)}.`].join('\n'))
}

async function restoreBackup(
  store: ObjectStore,
  id: number,
  flags: RestoreFlags,
  reporter: Reporter,
): Promise<Summary> {
  // A pruning may have deleted the backup before this restore has announced itself.
  await requireBackupIds(store, id)
  const manifest = await readManifest(store, id)
  const whole = { store, manifest, topics: selectedTopics(manifest, flags), ...reporter }
  const until = flags.until === undefined ? null : isoTime(flags.until)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const limited = flags.until === undefined ? undefined : await selectedTime(whole, flags.until)
    const job: RestoreJob = {
      ...whole,
      ...limited,
      cluster,
      timeoutMs,
      includesGroups: flags.skipGroups !== true,
      settings:
        flags.settings === 'only' ? 'include' : (flags.settings ?? (flags.topic === undefined ? 'ifNew' : 'skip')),
      offsetGap: flags.offsetGap ?? 0,
    }
    const plan = await planRestore(job)
    if (flags.dryRun !== true)
      await executeRestore(job, plan, `--backup ${id}${until === null ? '' : ` --until ${until}`}`)
    const omittedRecords = limited === undefined ? 0 : limited.laterRecords + limited.unfinishedRecords
    return {
      backup: id,
      time: manifest.time,
      until,
      topics: plan.topics.length,
      groups: plan.groups.length,
      records: sizeOf(extentsOf(whole)).records - omittedRecords,
      bytes: sizeOf(extentsOf(job)).bytes,
      omittedRecords,
      expiredRecords: Object.fromEntries(plan.expiredRecords),
      changes: changesOf(plan),
    }
  })
}

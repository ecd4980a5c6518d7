/** `samsa restore LOCATION`: loads a backup, or some of its topics, into a running cluster. */
import { bytes, duration, plural } from '../../../common/quantities.ts'
import { describeExclusions, describeGaps } from '../../backup/gaps.ts'
import { extentsOf, type Gap, type Manifest, readManifest, requireBackupIds, sizeOf } from '../../backup/manifest.ts'
import { whileReading } from '../../backup/readers.ts'
import type { Reporter } from '../../backup/reporter.ts'
import type { RestoreJob } from '../../backup/restore/job.ts'
import { planRestore, type RestorePlan } from '../../backup/restore/plan.ts'
import { executeRestore } from '../../backup/restore/restore.ts'
import type { ObjectStore } from '../../backup/stores/object-store.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { withLocation } from '../backup/location.ts'
import { showPreview } from '../shared/dry-run.ts'
import { printJson, reportFailure, say } from '../shared/output.ts'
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
  readonly gaps: readonly Gap[]
  /** A sentence for each selected setting that the cluster cannot store. */
  readonly omittedSettings: readonly string[]
}

/** A restore that was executed or previewed. */
interface Outcome {
  readonly summary: Summary
  readonly manifest: Manifest
  readonly plan: RestorePlan
}

/** Restores a backup, prints a summary, and returns the exit code. */
export async function restoreFromBackup(location: string, flags: RestoreFlags): Promise<number> {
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
  const { summary, manifest, plan } = await withLocation(location, flags, async (store, { progress, warn }) => {
    const reporter: Reporter = { progress, warn: (text) => (warnings.push(text), warn(text)) }
    const id = await selectedBackup(store, flags, reporter)
    const run = (): Promise<Outcome> => restoreBackup(store, id, flags, reporter)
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
    const notChecked = ['the checksums', 'whether the groups have members']
    if (plan.settings.hasUncheckedGroups) notChecked.push('whether the restored cluster accepts the configs of groups')
    showPreview({ json, would, notChecked }, flags)
  } else if (flags.json === true) printJson(json)
  else say([...changes.map(describeDone), `Restored ${text} in ${duration(performance.now() - startedAt)}.`].join('\n'))
  const failures = omissionFailures(manifest, plan, flags.dryRun === true ? 'would be' : 'is')
  for (const failure of failures) reportFailure(failure, flags)
  return failures.length === 0 ? exit.ok : exit.failed
}

/** Returns the failures for everything that was selected, but cannot be restored. */
function omissionFailures(manifest: Manifest, { gaps, settings }: RestorePlan, verb: string): readonly Failure[] {
  const failures: Failure[] = []
  const add = (reason: string, advice: readonly string[]): void =>
    void failures.push(
      new Failure(exit.failed, `the restore ${verb} incomplete, because ${reason}.`, { advice: advice.join('\n') }),
    )
  if (gaps.length > 0)
    add(`backup ${manifest.id} has ${plural(gaps.length, 'gap')}`, [
      ...describeGaps(manifest, gaps),
      '"samsa backup list" shows the complete backups. To restore one, delete the restored topics, and pass --backup.',
    ])
  if (settings.omissions.length > 0)
    add('the cluster rejects some settings', [
      'The warnings above name them. After you have fixed the cause, "--settings only" restores them.',
      '"--settings skip" restores a backup without its settings.',
    ])
  return failures
}

async function restoreBackup(
  store: ObjectStore,
  id: number,
  flags: RestoreFlags,
  reporter: Reporter,
): Promise<Outcome> {
  // A pruning may have deleted the backup before this restore has announced itself.
  await requireBackupIds(store, id)
  const manifest = await readManifest(store, id)
  const whole = { store, manifest, topics: selectedTopics(manifest, flags), ...reporter }
  const exclusions = describeExclusions(manifest)
  if (exclusions !== undefined && flags.topic === undefined && flags.settings !== 'only') reporter.warn(exclusions)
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
    const planned = await planRestore(job)
    const selection = `--backup ${id}${until === null ? '' : ` --until ${until}`}`
    const plan = flags.dryRun === true ? planned : await executeRestore(job, planned, selection)
    const omittedRecords = limited === undefined ? 0 : limited.laterRecords + limited.unfinishedRecords
    const summary = {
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
      gaps: plan.gaps,
      omittedSettings: plan.settings.omissions,
    }
    return { summary, manifest, plan }
  })
}

/** `samsa backup`: creates, lists, verifies and prunes backups. */
import { bytes, duration, plural, ranges } from '../../../common/quantities.ts'
import { createBackup } from '../../backup/create.ts'
import { describeExclusions, describeGaps } from '../../backup/gaps.ts'
import {
  extentsOf,
  gapsOf,
  isComplete,
  listBackupIds,
  type Manifest,
  manifestName,
  readIfIntact,
  requireBackupIds,
  sizeOf,
} from '../../backup/manifest.ts'
import { planPruning, pruneBackups } from '../../backup/prune.ts'
import { selectBackup } from '../../backup/select.ts'
import { verifyBackups } from '../../backup/verify.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { showPreview } from '../shared/dry-run.ts'
import { print, printJson, reportFailure, say, table } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { CreateFlags, ListFlags, PruneFlags, VerifyFlags } from './flags.ts'
import { withLocation } from './location.ts'

const checkpointMs = 10_000

function summaryOf(manifest: Manifest) {
  const { id, time, clusterId, consumerOffsets, shareOffsets } = manifest
  const topics = manifest.topics.map(({ name }) => name).sort()
  const groups = [...new Set([...consumerOffsets, ...shareOffsets].map(({ groupId }) => groupId))].sort()
  return { id, time, clusterId, topics, groups, ...sizeOf(extentsOf(manifest)), ...omissionsOf(manifest) }
}

function omissionsOf(manifest: Manifest) {
  const complete = isComplete(manifest)
  return {
    complete,
    gaps: gapsOf(manifest),
    excludedTopics: manifest.excludedTopics ?? [],
    maySplitTransactions: !complete && manifest.hasTransactions === true,
  }
}

/** Returns the warnings about the gaps and the excluded topics of a backup. */
function warningsOf(manifest: Manifest): readonly string[] {
  const gaps = describeGaps(manifest, gapsOf(manifest))
  const incomplete = gaps.length === 0 ? [] : [[`backup ${manifest.id} is incomplete.`, ...gaps].join('\n  ')]
  return incomplete.concat(describeExclusions(manifest) ?? [])
}

export async function backupCreate(location: string, flags: CreateFlags): Promise<number> {
  const startedAt = performance.now()
  const { manifest, copiedBytes, longestPauseMs } = await withLocation(location, flags, (store, reporter) =>
    withCluster(flags, (cluster, timeoutMs) =>
      createBackup({
        cluster,
        store,
        timeoutMs,
        isFull: flags.full === true,
        excludedTopics: flags.exclude,
        checkpointMs,
        ...reporter,
      }),
    ),
  )
  const summary = summaryOf(manifest)
  const { id, gaps } = summary
  const exclusions = describeExclusions(manifest)
  if (exclusions !== undefined) say(`Warning: ${exclusions}`)
  if (flags.json === true) printJson({ ...summary, copiedBytes, commitPauseMs: Math.ceil(longestPauseMs) })
  else {
    print(
      `Created ${gaps.length === 0 ? '' : 'incomplete '}backup ${id} in ${location}: ${plural(summary.topics.length, 'topic')}, ${plural(summary.groups.length, 'group')}, ${bytes(summary.bytes)}.`,
    )
    say(`Copied ${bytes(copiedBytes)} in ${duration(performance.now() - startedAt)}.`)
  }
  if (gaps.length === 0) return exit.ok
  const exitCode = gaps.some(({ reason }) => reason === 'offline') ? exit.unreachable : exit.failed
  const advice = [
    ...describeGaps(manifest, gaps),
    `Everything else is saved. "samsa explain ${gaps[0]?.topic}" looks for the cause, and a later backup adds what is readable again.`,
  ].join('\n')
  reportFailure(new Failure(exitCode, `backup ${id} is incomplete.`, { advice }), flags)
  return exitCode
}

export function backupList(location: string, flags: ListFlags): Promise<number> {
  return withLocation(location, flags, async (store, { warn }) => {
    const ids = await listBackupIds(store)
    const backups = []
    const warnings: string[] = []
    for (const id of ids) {
      const manifest = await readIfIntact<Manifest>(store, manifestName(id))
      if (manifest === undefined) warn(`${manifestName(id)} is corrupt, so backup ${id} is unusable.`)
      else {
        backups.push(summaryOf(manifest))
        warnings.push(...warningsOf(manifest))
      }
    }
    // Scripts may parse the table, so it has the last column only if a backup is not complete.
    const heading = ['ID', 'TIME', 'TOPICS', 'GROUPS', 'RECORDS', 'SIZE', ...(warnings.length > 0 ? ['LACKS'] : [])]
    const rows = backups.map(({ id, time, topics, groups, gaps, excludedTopics, ...size }) => [
      id,
      time,
      topics.length,
      groups.length,
      size.records,
      bytes(size.bytes),
      [
        ...(gaps.length > 0 ? [plural(gaps.length, 'range')] : []),
        ...(excludedTopics.length > 0 ? [plural(excludedTopics.length, 'excluded topic')] : []),
      ].join(', ') || 'nothing',
    ])
    if (flags.json === true) printJson(backups)
    else if (ids.length === 0) say(`There are no backups in ${location}.`)
    else print(table(heading, rows))
    warnings.forEach(warn)
    return backups.length === ids.length ? exit.ok : exit.failed
  })
}

export async function backupVerify(location: string, flags: VerifyFlags): Promise<number> {
  const result = await withLocation(location, flags, async (store, reporter) => {
    const ids =
      flags.backup === undefined ? await requireBackupIds(store) : [await selectBackup(store, flags.backup, reporter)]
    return verifyBackups(store, ids, reporter)
  })
  const { intact, faults } = result
  const partial = result.partial.map((backup) => ({ id: backup.id, ...omissionsOf(backup) }))
  const incomplete = partial.filter(({ gaps }) => gaps.length > 0).length
  for (const warning of result.partial.flatMap(warningsOf)) say(`Warning: ${warning}`)
  if (flags.json === true) printJson({ ...result, partial })
  else if (faults.length === 0)
    print(
      `Verified ${plural(intact.length + incomplete, 'backup')} with ${bytes(result.bytes)}.${incomplete === 0 ? '' : ` Backups without gaps: ${ranges(intact) || 'none'}.`}`,
    )
  else {
    const rows = faults.map(({ object, fault, partition, backups }) => [
      object,
      fault,
      partition ?? 'all',
      ranges(backups),
    ])
    print(table(['OBJECT', 'FAULT', 'PARTITION', 'BACKUPS'], rows))
    say(`Intact backups: ${ranges(intact) || 'none'}. "samsa backup --full" creates one that reuses no object.`)
  }
  return faults.length === 0 && incomplete === 0 ? exit.ok : exit.failed
}

export async function backupPrune(location: string, flags: PruneFlags): Promise<void> {
  const { keep, keepWithin } = flags
  if (keep === undefined && keepWithin === undefined) throw usageFailure('specify --keep, --keep-within, or both.')
  const rule = { count: keep ?? 1, since: keepWithin === undefined ? Infinity : Date.now() - keepWithin }
  const plan = await withLocation(location, flags, (store, reporter) =>
    flags.dryRun === true ? planPruning(store, rule, reporter) : pruneBackups(store, rule, reporter),
  )
  const json = { ...plan, objects: plan.objects.length }
  const text = `${plural(plan.deleted.length, 'backup')} and ${bytes(plan.bytes)}. Remaining backups: ${ranges(plan.kept)}.`
  if (flags.dryRun === true) showPreview({ json, would: [`delete ${text}`], notChecked: [] }, flags)
  else if (flags.json === true) printJson(json)
  else print(`Deleted ${text}`)
}

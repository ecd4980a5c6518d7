/** `samsa mirror cutover --without-source`: opens copies whose source is gone. */
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { releaseTopics } from '../../backup/restore/topics.ts'
import { exit, Failure, noSuchTopic, usageFailure } from '../../common/failure.ts'
import { partitionsOf, readReservations } from '../../mirror/read-migrations.ts'
import { isMirrorReservation, partitionName, writeCutoverMarks } from '../../mirror/route.ts'
import { readTopicStates } from '../../topic-changes/topic-states.ts'
import { confirm } from '../shared/confirm.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { print, printJson, say } from '../shared/output.ts'
import { renaming } from '../shared/renames.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { rejectIfReadOnly } from '../target/checks.ts'
import { resolveTarget } from '../target/resolve.ts'
import { flagsOf } from './clusters.ts'
import type { CutoverFlags } from './flags.ts'

/** Opens the selected topics that a mirror has reserved. It connects only to the target. */
export async function cutOverWithoutSource(flags: CutoverFlags): Promise<number> {
  if ((flags.copyAcls ?? flags.copyQuotas ?? flags.config) !== undefined)
    throw usageFailure('--without-source cannot be used with --copy-acls, --copy-quotas or --config.')
  const [to, rename] = [flagsOf('to', flags), renaming(flags.rename)]
  rejectIfReadOnly(await resolveTarget(to), flags.dryRun === true ? 'reads' : 'changes')
  return withCluster(to, async (target, timeoutMs) => {
    const excluded = new Set(flags.exclude?.map(rename))
    const named = flags.topics?.map(rename).filter((name) => !excluded.has(name))
    const existing = [...(await readTopicStates(target, named ?? null, timeoutMs)).keys()].sort()
    const reservations = await readReservations(target, existing, timeoutMs)
    for (const name of named ?? []) requireCopy(name, reservations.get(name))
    const topics = existing.filter((name) => !excluded.has(name) && isMirrorReservation(reservations.get(name) ?? ''))
    const change = `open ${enumeration(topics)} for producers, without the records and group offsets that were not copied yet`
    if (flags.dryRun === true) {
      showPreview(
        { json: { topics }, would: topics.length === 0 ? [] : [`${change}.`], notChecked: [permission] },
        flags,
      )
      return exit.ok
    }
    if (topics.length > 0 && flags.yes !== true) await confirm(change, 'Stop all mirrors, and add --yes.', to)
    const ranges = await wholeRanges(
      target,
      topics.flatMap((name) => partitionsOf(target, name)),
      timeoutMs,
    )
    const ends = ranges.map(({ topic, partition, to: offset }) => ({ topic, partition, offset }))
    if (topics.length > 0) {
      // If the source returns, the marks show whether it has more records.
      const marks = ends.map((end) => ({ ...end, reservation: reservations.get(end.topic) ?? '' }))
      await writeCutoverMarks({ target, groupId: flags.group }, marks, timeoutMs)
      await releaseTopics({ cluster: target, timeoutMs, topics: topics.map((name) => ({ name })) })
    }
    if (flags.json === true) printJson({ topics, ends })
    else if (topics.length === 0) say('No selected topic is reserved by a mirror.')
    else {
      print(`Opened ${enumeration(topics)} for producers, without a comparison.`)
      for (const end of ends)
        print(`${partitionName(end)} lacks any records of the source from offset ${end.offset} on.`)
    }
    return exit.ok
  })
}

function requireCopy(name: string, reservation: string | undefined): void {
  if (reservation === undefined) throw noSuchTopic(name)
  if (reservation !== '' && !isMirrorReservation(reservation))
    throw new Failure(exit.conflict, `topic "${name}" is reserved for a restore.`, { advice: 'Finish that restore.' })
}

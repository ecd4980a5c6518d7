/** `samsa stream skip` */
import { isProgramMetadata } from '../../../common/retained-offsets.ts'
import { commitOffsets, fetchOffsets } from '../../../client/admin/group-offsets.ts'
import { type Range, wholeRanges } from '../../../client/consumer/ranges.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import { formatNotes, parseNotes } from '../../streams/worker/task-notes.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { printJson, say } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'
import type { StreamSkipFlags } from './flags.ts'
import { untilStopped } from './until-stopped.ts'

/**
 * Names a record in the metadata of the application's committed offset. The offset stays where it is, because the
 * records between it and the named record have not been committed. The application skips the record in its transaction.
 */
export async function streamSkip(name: string, flags: StreamSkipFlags): Promise<void> {
  const { topic, partition, offset } = flags
  const place = `${topic}/${partition}`
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { partitions } = await cluster.retry(timeoutMs, () => cluster.topic(topic))
    if (partition >= partitions.length)
      throw new Failure(exit.notFound, `topic "${topic}" has only ${plural(partitions.length, 'partition')}.`)
    const [{ from, to }] = (await wholeRanges(cluster, [{ topic, partition }], timeoutMs)) as [Range]
    if (offset < from || offset >= to) throw new Failure(exit.notFound, `${place} has no record at offset ${offset}.`)
    if (flags.dryRun !== true) await untilStopped(cluster, name, timeoutMs)
    const coordinator = new GroupCoordinator(cluster, name)
    const all = await fetchOffsets(coordinator, null, timeoutMs)
    const committed = all.find((entry) => entry.topic === topic && entry.partition === partition)
    const { offset: position = from, leaderEpoch = -1, metadata = '' } = committed ?? {}
    if (offset < position)
      throw new Failure(exit.conflict, `"${name}" has already passed offset ${offset} of ${place}.`)
    const { state, ...notes } = parseNotes(metadata)
    if (metadata !== '' && !isProgramMetadata(metadata) && notes.partitions === 0)
      throw new Failure(exit.conflict, `group "${name}" does not belong to a stream application.`)
    const json = { program: name, topic, partition, offset }
    if (flags.dryRun === true)
      return showPreview(
        {
          json,
          would: [`make "${name}" skip offset ${offset} of ${place}.`],
          notChecked: [permission, 'whether the application has stopped'],
        },
        flags,
      )
    const skipOffsets = [...new Set([...(notes.skipOffsets ?? []), offset])]
    const changed = formatNotes({ ...notes, skipOffsets }, state && JSON.stringify(state))
    const request = { topic, partition, offset: position, leaderEpoch, metadata: changed }
    for (const { error } of await commitOffsets(coordinator, [request], timeoutMs)) if (error !== undefined) throw error
    if (all.length === 0)
      say(`"${name}" has not committed any records yet. If you expected it to have, check the name.`)
    if (flags.json === true) printJson(json)
    else say(`"${name}" will skip the record at offset ${offset} of ${place}. Start the application again.`)
  })
}

/** `samsa stream status` */
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import { describeGroup } from '../../../client/admin/groups.ts'
import { groupByTopic } from '../../../client/topic-partition.ts'
import { timeOf } from '../../streams/core/time.ts'
import { fetchNotes } from '../../streams/worker/task-notes.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit } from '../../common/failure.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { plural } from '../../../common/quantities.ts'
import { KafkaError } from '../../../client/errors.ts'
import { InputWarnings } from './input-warnings.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { visible } from '../../common/visible-text.ts'
import { isoTime } from '../shared/time.ts'

/**
 * Prints an application's progress. It reads only the group's committed offsets, so the application may run anywhere.
 */
export async function streamStatus(name: string, flags: ClientFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const group = await describeGroup(cluster, name, timeoutMs).catch((error: unknown) => {
      throw groupFailure(error, name)
    })
    const committed = await fetchNotes(cluster, name, timeoutMs)
    const bounds = await partitionBounds(cluster, committed, timeoutMs, 'readCommitted')
    const partitions = committed.map((notes, index) => {
      const times = notes.metadata.split(' ').map(timeOf).filter(Number.isFinite)
      const lag = Math.max(0, (bounds[index]?.end ?? notes.offset) - notes.offset)
      return { ...notes, lag, time: Math.min(...times) }
    })
    const topics = Array.from(groupByTopic(partitions), ([topic, all]) => {
      const sum = (of: (partition: (typeof partitions)[number]) => number): number =>
        all.reduce((total, partition) => total + of(partition), 0)
      const times = all.map(({ time }) => time).filter(Number.isFinite)
      return {
        topic,
        partitions: all.length,
        lag: sum(({ lag }) => lag),
        time: times.length === 0 ? null : isoTime(Math.min(...times)),
        late: sum(({ late }) => late),
        unmatched: sum(({ unmatched }) => unmatched),
        failed: sum(({ failed }) => failed),
      }
    }).sort((a, b) => (a.topic < b.topic ? -1 : 1))
    const processes = group.members.length
    const warnings = await new InputWarnings(
      cluster,
      topics.map(({ topic }) => topic),
    )
      .read()
      .catch((error: unknown) => {
        if (!(error instanceof KafkaError)) throw error
        say(`samsa: warning: the warnings of change data capture are unknown: ${error.message}`)
        return null
      })
    if (flags.json === true) printJson({ program: name, state: group.state, processes, topics, warnings })
    else {
      print(`${name}: ${group.state}, ${plural(processes, 'process', 'processes')}\n`)
      const rows = topics.map((row) => [
        row.topic,
        row.partitions,
        row.lag,
        row.time ?? '-',
        row.late,
        row.unmatched,
        row.failed,
      ])
      print(table(['TOPIC', 'PARTITIONS', 'LAG', 'TIME', 'LATE', 'UNMATCHED', 'FAILED'], rows))
      for (const { topic, message } of warnings ?? []) print(`Warning about "${topic}": ${visible(message)}.`)
    }
    return exit.ok
  })
}

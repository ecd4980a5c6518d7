/** `samsa stream state` */
import { type Range, wholeRanges } from '../../../client/consumer/ranges.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { bytesJson } from '../../../client/consumer/record-json.ts'
import { internalTopic } from '../../streams/plan.ts'
import { readRows, type StoredRow } from '../../streams/state/stored-rows.ts'
import { type CommittedNotes, fetchNotes } from '../../streams/worker/task-notes.ts'
import { exit, Failure } from '../../common/failure.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { print, printJson, table } from '../shared/output.ts'
import { isoTime } from '../shared/time.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { lastRun } from '../../streams/worker/state-shapes.ts'

/**
 * Prints operator state for one key or all keys. It reads the changelog topics, so the application need not be running.
 */
export async function streamState(name: string, key: string | undefined, flags: ClientFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const committed = await fetchNotes(cluster, name, timeoutMs)
    const shapes = lastRun(committed)?.shapes
    if (shapes === undefined)
      throw new Failure(exit.notFound, `application "${name}" has no state.`, {
        advice:
          committed.length === 0
            ? 'Specify the name of an application that has run, not its file name.'
            : 'If it last ran with an earlier version of Samsa, run it once with this version.',
      })
    const entries: (StoredRow & { readonly state: string })[] = []
    for (const [state, shape] of Object.entries(shapes).sort(([a], [b]) => (a < b ? -1 : 1))) {
      const topic = shape.by === 'table' ? shape.topic : internalTopic(name, state, 'changelog')
      const ranges = await rangesOf(cluster, topic, timeoutMs)
      const used = shape.by === 'table' ? ranges.map((range) => processed(range, committed)) : ranges
      for (const row of await readRows(cluster, used, shape, key)) entries.push({ state, ...row })
    }
    if (flags.json === true) {
      const rows = entries.map(({ state, key: of, window, time, value }) => ({
        state,
        key: of,
        ...(window && { window: { start: isoTime(window.start), end: isoTime(window.end) } }),
        ...(time !== undefined && { time: isoTime(time) }),
        value: bytesJson(value),
      }))
      printJson({ program: name, rows })
      return exit.ok
    }
    const timeOf = ({ window, time }: StoredRow): string => {
      if (window !== undefined) return `${isoTime(window.start)}/${isoTime(window.end)}`
      return time === undefined ? '-' : isoTime(time)
    }
    const rows = entries.map((row) => [row.state, row.key, timeOf(row), row.value.toString()])
    print(table(['STATE', 'KEY', 'TIME', 'VALUE'], rows))
    return exit.ok
  })
}

async function rangesOf(cluster: Cluster, topic: string, timeoutMs: number): Promise<readonly Range[]> {
  const { partitions } = await cluster.retry(timeoutMs, () => cluster.topic(topic))
  return wholeRanges(
    cluster,
    partitions.map(({ partition }) => ({ topic, partition })),
    timeoutMs,
  )
}

/** Limits the range of a table's source topic to the records that the application has processed. */
function processed(range: Range, committed: readonly CommittedNotes[]): Range {
  const last = committed.find(({ topic, partition }) => topic === range.topic && partition === range.partition)
  return { ...range, to: Math.min(range.to, Math.max(range.from, last?.offset ?? range.from)) }
}

/** Checks that a consumer that starts at a time reads the same records in both clusters. */
import { listOffsets } from '../../client/admin/offsets.ts'
import { ResponseError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { RecordReader } from './read-log.ts'
import { inTarget, partitionName, type Route } from './route.ts'
import { topicConflict, type TopicFailure } from './topic-failure.ts'

/** A source partition whose records below `end` equal their copies, and the range of their timestamps. */
export interface ComparedLog extends NamedPartition {
  readonly end: Offset
  readonly oldest: Timestamp
  readonly newest: Timestamp
}

const concurrentPartitions = 4
const samples: readonly ((log: ComparedLog) => Timestamp)[] = [
  ({ oldest }) => oldest,
  ({ oldest, newest }) => Math.round((oldest + newest) / 2),
  ({ newest }) => newest,
  ({ newest }) => Math.min(newest + 1, Number.MAX_SAFE_INTEGER),
]

/** Returns one difference for each topic that has any. Throws KafkaError. The codecs must be loaded. */
export async function compareLookups(
  route: Route,
  logs: readonly ComparedLog[],
  timeoutMs: Millis,
): Promise<readonly TopicFailure[]> {
  const differences = new Map<string, TopicFailure>()
  for (const sample of samples) {
    const queries = logs
      .filter(({ topic, newest }) => newest >= 0 && !differences.has(topic))
      .map((log) => ({ ...log, timestamp: sample(log) }))
    const [originals, copies] = await Promise.all([
      listOffsets(route.source, queries, timeoutMs),
      listOffsets(
        route.target,
        queries.map((query) => ({ ...query, ...inTarget(route, query) })),
        timeoutMs,
      ),
    ])
    await forEachLimited([...queries.entries()], concurrentPartitions, async ([index, query]) => {
      const results = { source: originals[index]?.offset ?? -1, target: copies[index]?.offset ?? -1 }
      if (await areEquivalent(route, query, results, timeoutMs)) return
      const difference = topicConflict(
        query.topic,
        'upgrade-and-reset',
        `a lookup of timestamp ${query.timestamp} in ${partitionName(query)} finds offset ${results.source} in the source, but ${results.target} in the target.`,
      )
      differences.set(query.topic, difference)
    })
  }
  return [...differences.values()]
}

async function areEquivalent(
  route: Route,
  log: ComparedLog & { readonly timestamp: Timestamp },
  results: { readonly source: Offset; readonly target: Offset },
  timeoutMs: Millis,
): Promise<boolean> {
  const limited = (offset: Offset): Offset => (offset < 0 ? log.end : Math.min(offset, log.end))
  const [source, target] = [limited(results.source), limited(results.target)]
  const between = { ...inTarget(route, log), from: Math.min(source, target), to: Math.max(source, target) }
  try {
    const first = await new RecordReader(route.target, between, timeoutMs).read()
    if (first === undefined) return true
    // The source may find a transaction marker or an aborted record, which are not copied. The target may find a record
    // that the source has compacted or deleted.
    return source < target ? first.timestamp < log.timestamp : first.timestamp >= log.timestamp
  } catch (error) {
    // Retention has deleted the records in between.
    if (error instanceof ResponseError && error.error === 'OFFSET_OUT_OF_RANGE') return true
    throw error
  }
}

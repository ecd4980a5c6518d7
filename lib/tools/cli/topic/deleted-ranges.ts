/** Plans `samsa topic empty` with `--until` or `--partition`. */
import type { Cluster } from '../../../client/cluster.ts'
import { type Range, rangesUntil, wholeRanges } from '../../../client/consumer/ranges.ts'
import { usageFailure } from '../../common/failure.ts'
import { parsePosition, partitionsOf } from '../consume/consume.ts'
import type { TopicEmptyFlags } from './flags.ts'

/** Returns the offsets to delete in each selected partition. Throws Failure. */
export async function deletedRanges(
  cluster: Cluster,
  topics: readonly string[],
  { until = 'end', partition: selected }: TopicEmptyFlags,
  timeoutMs: number,
): Promise<readonly Range[]> {
  const end = parsePosition('--until', until)
  const partitions = (
    await Promise.all(topics.map((topic) => partitionsOf(cluster, topic, selected, timeoutMs)))
  ).flat()
  // A time or a count refers to committed records, so it never reaches into an open transaction.
  const isolation = end.kind === 'offset' || until === 'end' ? 'readUncommitted' : 'readCommitted'
  const whole = await wholeRanges(cluster, partitions, timeoutMs, isolation)
  if (end.kind === 'offset') {
    if (selected === undefined && whole.length > 1)
      throw usageFailure('an offset needs --partition, because each partition has its own offsets.')
    // Otherwise, a time in seconds would be taken for an offset, and would delete everything.
    const short = whole.find(({ to }) => to < end.offset)
    if (short !== undefined)
      throw usageFailure(
        `offset ${end.offset} does not exist yet: ${short.topic}/${short.partition} ends at ${short.to}.`,
        'Nothing was deleted. Write a time in seconds as @SECONDS.',
      )
  }
  return rangesUntil(cluster, whole, end, timeoutMs, isolation)
}

/** Names the offsets of a range, after "delete" or "deleted". */
export function describeRange({ topic, partition, from, to }: Range): string {
  return `${from === to ? 'no records' : `offsets ${from} to ${to - 1}`} of ${topic}/${partition}.`
}

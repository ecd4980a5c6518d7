/** Plans and deletes the ranges of `samsa topic empty`. */
import type { Cluster } from '../../../client/cluster.ts'
import { type Range, rangesUntil, wholeRanges } from '../../../client/consumer/ranges.ts'
import { usageFailure, failureOf } from '../../common/failure.ts'
import { parsePosition, partitionsOf } from '../consume/consume.ts'
import type { TopicEmptyFlags } from './flags.ts'
import { type Action, forEachResource, type Stage } from '../../common/change.ts'
import { checkRemovable } from '../../topic-changes/stages.ts'
import { deleteRecords } from '../../../client/admin/topics.ts'

/** Returns the stage that deletes records. Its validation asks every leader for offsets, and fills `ranges`. */
export function emptyingStage(
  cluster: Cluster,
  names: readonly string[],
  flags: TopicEmptyFlags,
  timeoutMs: number,
): { readonly stage: Stage; readonly ranges: readonly Range[] } {
  const ranges: Range[] = []
  const isWhole = (flags.until ?? flags.partition) === undefined
  const plan = async (topics: readonly string[]): Promise<void> => {
    for (const range of await deletedRanges(cluster, topics, flags, timeoutMs)) ranges.push(range)
  }
  const validate: Action = async (selected, settle) => {
    const removable = new Set(selected)
    await checkRemovable(cluster, timeoutMs)(selected, (name, error) => {
      removable.delete(name)
      settle(name, error)
    })
    // A place or a partition must be valid for all topics together.
    await (isWhole ? forEachResource((name) => plan([name]))([...removable], settle) : plan([...removable]))
  }
  const perform = forEachResource(async (name) => {
    const own = ranges.filter(({ topic, from, to }) => topic === name && (isWhole || from < to))
    const results = await Promise.allSettled(
      own.map(({ partition, to }) => deleteRecords(cluster, name, partition, isWhole ? -1 : to, timeoutMs)),
    )
    const rejected = results.find((result) => result.status === 'rejected')
    if (rejected === undefined) return
    const failure = failureOf(rejected.reason, name)
    const done = own.flatMap(({ partition }, index) => (results[index]?.status === 'fulfilled' ? partition : []))
    if (done.length === 0) throw failure
    throw failure.with({
      message: `topic "${name}" was emptied only in these partitions: ${done.join(', ')}. ${failure.message}`,
    })
  })
  return { stage: { part: 'records', names, isIrreversible: true, isAtomic: false, validate, perform }, ranges }
}

/** Returns the offsets to delete in each selected partition. Throws Failure. */
async function deletedRanges(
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

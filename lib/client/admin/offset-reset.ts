/** Plans new offsets for a group, so that they can be shown before they are committed. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { type CommittedOffset, type PartitionBounds, partitionBounds } from './group-offsets.ts'
import { listOffsets } from './offsets.ts'

/** The target of an offset reset, applied to every partition. */
export type UniformTarget =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'offset' | 'shift'; readonly value: number }
  | { readonly kind: 'time'; readonly timestamp: number }

/** The planned change of one partition. */
export interface PlannedOffset extends NamedPartition {
  /** The current committed offset, or null if there is none. */
  readonly before: number | null
  readonly after: number
  /** Why `after` differs from what was requested, or null. */
  readonly note: string | null
}

/** The current offsets of a partition. */
export interface PartitionOffsets extends PartitionBounds {
  readonly committed: number | null
  /** Offset of the first record at or after the requested time, or null if all records are older. */
  readonly atTime: number | null
}

/** Plans the reset of one partition, or returns an error message. Offsets are clamped to the bounds of the log. */
export function planOffset(target: UniformTarget, current: PartitionOffsets): PlannedOffset | string {
  const { topic, partition, start, end, committed, atTime } = current
  if (start === null || end === null) return `${topic}/${partition} has no leader that knows its offsets.`
  const requested = requestedOffset(target, { start, end, committed, atTime })
  if (requested === undefined) return `${topic}/${partition} has no committed offset to shift.`
  const after = Math.min(Math.max(requested, start), end)
  const note =
    requested < start
      ? `${requested} was deleted: the log starts at ${start}`
      : requested > end
        ? `${requested} does not exist yet: the log ends at ${end}`
        : null
  return { topic, partition, before: committed, after, note }
}

type KnownOffsets = { readonly start: number; readonly end: number } & Pick<PartitionOffsets, 'committed' | 'atTime'>

function requestedOffset(target: UniformTarget, { start, end, committed, atTime }: KnownOffsets): number | undefined {
  switch (target.kind) {
    case 'earliest':
      return start
    case 'latest':
      return end
    case 'offset':
      return target.value
    case 'shift':
      return committed === null ? undefined : committed + target.value
    case 'time':
      return atTime ?? end
  }
}

/** Returns the current offsets of each partition, in order. Throws ResponseError and ClientError. */
export async function currentOffsets(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  committed: readonly CommittedOffset[],
  target: { readonly kind: string; readonly timestamp?: number },
  timeoutMs: Millis,
): Promise<readonly PartitionOffsets[]> {
  const { timestamp } = target
  const [bounds, times] = await Promise.all([
    partitionBounds(cluster, partitions, timeoutMs),
    timestamp === undefined
      ? []
      : listOffsets(
          cluster,
          partitions.map(({ topic, partition }) => ({ topic, partition, timestamp })),
          timeoutMs,
        ),
  ])
  const offsets = new Map(committed.map((commit) => [partitionKey(commit), commit.offset]))
  return bounds.map((partition, index) => {
    const atTime = times[index]?.offset ?? -1
    return { ...partition, committed: offsets.get(partitionKey(partition)) ?? null, atTime: atTime < 0 ? null : atTime }
  })
}

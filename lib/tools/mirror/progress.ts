/** Measures a copy by asking both clusters, so that the result does not depend on any mirror process. */
import { committedOffsets, partitionBounds } from '../../client/admin/group-offsets.ts'
import type { Isolation } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { isTransient, ResponseError } from '../../client/errors.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { withTimeLimit } from '../../client/time-limit.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import { type Millis, type Offset, zeroUuid } from '../../common/ids.ts'
import { inTarget, type Route } from './route.ts'
import { parsePosition, type StoredPosition, translateStored } from './stored-position.ts'

interface Bounds {
  readonly start: Offset
  readonly end: Offset
}

/** The state of one source partition. A field is undefined if its value is unknown. */
export interface PartitionProgress extends NamedPartition {
  readonly keepsOffsets: boolean
  /** `stable` is below `end` while a transaction is open. */
  readonly source: (Bounds & { readonly stable: Offset }) | undefined
  readonly target: Bounds | undefined
  /** The source offset below which everything is copied. */
  readonly position: Offset | undefined
  /** Returns the target offset for a group that has consumed the source up to `offset`. */
  translate(offset: Offset): Offset | undefined
}

/** Returns the number of offsets that are not copied, including those behind open transactions, or null if unknown. */
export function lagOf(partitions: readonly PartitionProgress[]): number | null {
  let lag = 0
  for (const { source, position } of partitions) {
    if (source === undefined || position === undefined || position > source.end) return null
    // Deleted offsets count until a mirror has reported them, unless the copy has not begun.
    lag += source.end - (position === 0 ? source.start : position)
  }
  return lag
}

/** Whether a transaction keeps the last records of a source partition from being copied. */
export function hasOpenTransaction({ source }: PartitionProgress): boolean {
  return source !== undefined && source.stable < source.end
}

/** Reads all partitions of these source topics. Throws KafkaError if the source cannot list them. */
export async function readProgress(
  route: Route,
  topics: readonly string[],
  keepsOffsets: (topic: string) => boolean,
  timeoutMs: Millis,
): Promise<readonly PartitionProgress[]> {
  const { topics: infos, answeredBy } = await route.source.retry(timeoutMs, () => route.source.metadata(topics))
  const partitions = infos.flatMap(({ name: topic, id, error, partitions: all }) => {
    if (error !== 'NONE') throw new ResponseError(error, answeredBy, null, { topic })
    return all.map(({ partition }) => ({ topic, partition, topicId: id }))
  })
  // Each read follows the one that it must not be below: positions, then ends, and then stable offsets.
  const [targets, positions] = await Promise.all([
    boundsOf(
      route.target,
      partitions.map((from) => inTarget(route, from)),
      timeoutMs,
    ),
    topics.every(keepsOffsets) ? undefined : storedPositions(route, timeoutMs),
  ])
  const ends = await boundsOf(route.source, partitions, timeoutMs)
  const stables = await boundsOf(route.source, partitions, timeoutMs, 'readCommitted')
  return partitions.map(({ topicId, ...from }, index): PartitionProgress => {
    const [bounds, stable, target] = [ends[index], stables[index], targets[index]]
    const source = bounds && stable && { ...bounds, stable: Math.min(stable.end, bounds.end) }
    const common = { ...from, source, target, keepsOffsets: keepsOffsets(from.topic) }
    if (common.keepsOffsets)
      return { ...common, position: target?.end, translate: (offset) => target && Math.min(offset, target.end) }
    const stored = positions?.get(partitionKey(inTarget(route, from)))
    const isCurrent = stored !== undefined && (stored.offset === 0 || [zeroUuid, topicId].includes(stored.topicId))
    if (!isCurrent) return { ...common, position: undefined, translate: () => undefined }
    return { ...common, position: stored.offset, translate: (offset) => translateStored(stored, offset) }
  })
}

async function storedPositions(
  { target, groupId }: Route,
  timeoutMs: Millis,
): Promise<ReadonlyMap<string, StoredPosition>> {
  const commits = await orNothing(target, timeoutMs, committedOffsets(new GroupCoordinator(target, groupId), timeoutMs))
  return new Map(commits.map((commit) => [partitionKey(commit), parsePosition(commit)]))
}

async function boundsOf(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
  isolation?: Isolation,
): Promise<readonly (Bounds | undefined)[]> {
  const bounds = await orNothing(cluster, timeoutMs, partitionBounds(cluster, partitions, timeoutMs, isolation))
  return bounds.map(({ start, end }) => (start === null || end === null || end < 0 ? undefined : { start, end }))
}

/** The limit leaves a read the time to return the results of the brokers that do respond. */
async function orNothing<T>(cluster: Cluster, timeoutMs: Millis, read: Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await withTimeLimit(cluster.deps.clock, 1.5 * timeoutMs, '', read)
  } catch (error) {
    if (isTransient(error)) return []
    throw error
  }
}

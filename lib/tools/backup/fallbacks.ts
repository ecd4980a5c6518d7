/** Finds the older backups that pruning must keep, because the newest one lacks some of their data. */
import { partitionKey } from '../../common/ids.ts'
import type { ExtentFault } from './extents.ts'
import { endOf, withoutRange } from './gaps.ts'
import {
  allExtents,
  type Checkpoint,
  type Extent,
  extentsOf,
  gapsOf,
  isComplete,
  manifestName,
  type MissingRange,
  readIfIntact,
  type SavedPartition,
} from './manifest.ts'
import type { ObjectStore } from './stores/object-store.ts'

/** The ranges that all kept backups lack, by `partitionKey`. */
type Missing = Map<string, readonly MissingRange[] | undefined>

/** Returns the reason to keep each such backup, by id. Backups with missing objects do not count. Throws Failure. */
export async function findFallbacks(
  store: ObjectStore,
  ids: readonly number[],
  faultOf: (extent: Extent) => ExtentFault | undefined,
): Promise<ReadonlyMap<number, string>> {
  const fallbacks = new Map<number, string>()
  let missing: Missing | undefined
  /** The topics that all newer backups exclude. */
  const excluded = new Set<string>()
  let hasGapless = false
  for (const id of ids.toReversed()) {
    const backup = await readIfIntact(store, manifestName(id))
    if (backup === undefined || extentsOf(backup).some(faultOf)) continue
    for (const before of backup.beforeLosses ?? [])
      fallbacks.set(before, 'it has records that the cluster has probably lost')
    if (isComplete(backup)) return fallbacks.set(id, 'it is the last complete backup')
    const isNewest = missing === undefined
    missing ??= new Map()
    if (isNewest) for (const name of backup.excludedTopics ?? []) excluded.add(name)
    // The newest copy of each topic defines what older backups can add.
    const topics = backup.topics.filter(({ name }) => isNewest || excluded.delete(name))
    if (removeCovered(missing, backup) || (!isNewest && topics.length > 0))
      fallbacks.set(id, 'it has records that later backups lack')
    for (const [key, { gaps }] of partitionsOf({ topics })) missing.set(key, gaps)
    if (hasGapless || gapsOf(backup).length > 0) continue
    hasGapless = true
    fallbacks.set(id, 'it is the last backup without gaps')
  }
  return fallbacks
}

function partitionsOf({ topics }: Pick<Checkpoint, 'topics'>): readonly (readonly [string, SavedPartition])[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map((saved, partition) => [partitionKey({ topicId, partition }), saved] as const),
  )
}

/** Removes the offsets that a backup has from `missing`, and returns whether there were any. */
function removeCovered(missing: Missing, backup: Checkpoint): boolean {
  let hasRemoved = false
  for (const [key, saved] of partitionsOf(backup)) {
    if (allExtents(saved).length === 0) continue
    const gaps = saved.gaps ?? []
    // A backup has the offsets before, between and after its gaps.
    for (const [index, from] of [saved.startOffset, ...gaps.map(endOf)].entries()) {
      const to = gaps[index]?.from ?? saved.endOffset
      if (from >= to || missing.get(key)?.some((gap) => gap.from < to && endOf(gap) > from) !== true) continue
      missing.set(key, withoutRange(missing.get(key), from, to))
      hasRemoved = true
    }
  }
  return hasRemoved
}

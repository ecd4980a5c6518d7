/**
 * Plans the compaction of the logs that a coordinator or the schema registry replays after a failover. These logs are
 * compacted regardless of their segments, so that their size depends on their live state and not on their age.
 */
import type { Millis, Offset } from '../../../common/ids.ts'
import { cleaningSizes } from '../../../common/sizes.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { isManagedTopic } from '../../../config/internal-topics.ts'
import type { CleaningPlan, CompactedLog } from './cleaning-plan.ts'

/** A log that has grown by less than this loads quickly enough. */
const minGrowthBytes = cleaningSizes.readBytes
/** The newest records are left as they are, because `samsa explain` reads the recent history of groups from them. */
const recentBytes = minGrowthBytes / 2
/** After this time, the dirty ratio is ignored, because most of the clean part may have expired. */
const maxIntervalMs: Millis = 3_600_000

/**
 * The maximum retention of transaction markers whose records are gone. A day of markers can be far larger than the
 * live state, and a coordinator needs them only for as long as it is loading.
 */
export const stateMarkerRetentionMs: Millis = 600_000

/** Whether the partitions of a topic are replayed after a failover. */
export function isStateTopic(name: string): boolean {
  return isManagedTopic(name) || name === schemasTopic
}

/** The size of a log after its last round, without concurrent appends, and the monotonic time of that round. */
export interface LastRound {
  readonly cleanBytes: number
  readonly at: Millis
}

/**
 * Returns a plan if the log needs a round. The plan may end inside a batch. Without a `last` round in this process, the
 * whole log counts as dirty.
 */
export function planStateCleaning(
  log: CompactedLog,
  last: LastRound | undefined,
  now: Millis,
): CleaningPlan | undefined {
  const { segments, cleanedTo, lastStableOffset } = log
  const sizeBytes = segments.reduce((sum, segment) => sum + segment.sizeBytes, 0)
  const grownBytes = sizeBytes - (last?.cleanBytes ?? 0)
  if (grownBytes < minGrowthBytes || log.minCompactionLagMs > 0) return undefined
  const from: Offset = Math.max(cleanedTo, segments[0]?.baseOffset ?? 0)
  const end = segments.at(-1)?.endOffset ?? 0
  const to = Math.min(lastStableOffset, end - Math.ceil(((end - from) * recentBytes) / grownBytes))
  const dirtyRatio = grownBytes / sizeBytes
  const isNeeded = dirtyRatio > log.minCleanableDirtyRatio || now - (last?.at ?? now) >= maxIntervalMs
  return isNeeded && to > from ? { from, to, dirtyRatio, isNeeded } : undefined
}

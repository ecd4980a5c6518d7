/** Predicts which restored records retention will delete at its first check. */
import type { Timestamp } from '../../../common/ids.ts'
import { maxTimestamp, recordCount } from '../../../common/record-batch.ts'
import { forEachLimited } from '../../../io/concurrency.ts'
import { allExtents, sizeOf } from '../manifest.ts'
import type { TopicSettings } from '../topic-settings.ts'
import { concurrentPartitions, inspector, partitionsOf, type RestoredPartition } from './batches.ts'
import type { RestoredTopic, RestoreSource } from './job.ts'

/**
 * Counts the records of each topic that exceed `retention.ms` or `retention.bytes`. The counts are upper bounds,
 * because retention deletes only whole segments. Throws Failure.
 */
export async function countExpired(
  source: RestoreSource,
  settingsOf: (topic: RestoredTopic) => TopicSettings,
): Promise<ReadonlyMap<string, number>> {
  const read = inspector(source)
  const expired = new Map<string, number>()
  await forEachLimited(partitionsOf(source.topics), concurrentPartitions, async (saved) => {
    const records = await expiredIn(saved, settingsOf(saved.topic), read)
    if (records > 0) expired.set(saved.topic.name, (expired.get(saved.topic.name) ?? 0) + records)
  })
  return expired
}

async function expiredIn(
  saved: RestoredPartition,
  { deletes, retentionMs, retentionBytes }: TopicSettings,
  read: ReturnType<typeof inspector>,
): Promise<number> {
  if (!deletes || (retentionMs < 0 && retentionBytes < 0)) return 0
  const extents = allExtents(saved)
  const expiry = retentionMs < 0 ? -Infinity : Date.now() - retentionMs
  const isOld = (timestamp: Timestamp): boolean => timestamp >= 0 && timestamp < expiry
  let excessBytes = retentionBytes < 0 ? 0 : sizeOf(extents).bytes - retentionBytes
  let records = 0
  for (const [index, extent] of extents.entries()) {
    const { summary } = extent
    if (summary !== undefined && summary.minTimestamp >= expiry && excessBytes <= 0) break
    // The first and the last extent may include records outside the partition's offsets.
    const isWhole = (index > 0 || saved.startOffset === 0) && extent.endOffset <= saved.endOffset
    if (isWhole && (extent.bytes <= excessBytes || isOld(summary?.maxTimestamp ?? -1))) {
      records += extent.records
      excessBytes -= extent.bytes
      continue
    }
    for (const batch of await read(saved, extent)) {
      // Retention deletes only from the start of a log.
      if (batch.length > excessBytes && !isOld(maxTimestamp(batch))) return records
      records += recordCount(batch)
      excessBytes -= batch.length
    }
  }
  return records
}

/**
 * Relates a cluster to a backup. A config can give a new cluster the id of a lost one, so these rules use the ids of
 * metadata epochs and topics, which are always random.
 */
import type { ExportedMetadata } from '../../common/backup.ts'
import { unknownEpochId } from '../../common/epoch-ids.ts'
import { generationOf } from '../../common/generations.ts'
import type { Checkpoint } from './manifest.ts'

function randomIdsOf({ lineage, topics }: Checkpoint | ExportedMetadata): readonly (string | number)[] {
  const epochIds = (lineage?.epochs ?? []).map(({ id }) => id).filter((id) => id !== unknownEpochId)
  return [...epochIds, ...topics.map(({ topicId }) => topicId)]
}

/** Whether the cluster provably is the one that the backup was taken from, possibly after a recovery of its disks. */
export function isSameIncarnation(backup: Checkpoint, cluster: ExportedMetadata): boolean {
  const ids = new Set(randomIdsOf(cluster))
  return backup.clusterId === cluster.clusterId && randomIdsOf(backup).some((id) => ids.has(id))
}

/** Whether the next backup in the location of `backup` may be taken from this cluster. */
export function mayFollow(backup: Checkpoint, cluster: ExportedMetadata): boolean {
  // Version 0.4.0 reports no lineage, so nothing identifies the cluster of a backup without topics.
  const isAnonymous = backup.topics.length === 0 && (backup.lineage === undefined || cluster.lineage === undefined)
  return isAnonymous ? backup.clusterId === cluster.clusterId : isSameIncarnation(backup, cluster)
}

/**
 * Whether the cluster may have returned to older disks since the backup. Its logs can then have records that compaction
 * had removed before they were copied, which no offset reveals.
 */
export function mayHaveRolledBack({ lineage: before }: Checkpoint, { lineage: now }: ExportedMetadata): boolean {
  if (now === undefined) return false
  const last = before?.epochs.at(-1)
  if (generationOf(last?.epoch ?? 0) !== generationOf(now.epochs.at(-1)?.epoch ?? 0)) return true
  if (before === undefined || last === undefined) return false
  const index = now.epochs.findIndex(({ epoch, id }) => epoch === last.epoch && id === last.id)
  return index === -1 || (now.epochs[index + 1]?.startOffset ?? Infinity) < before.endOffset
}

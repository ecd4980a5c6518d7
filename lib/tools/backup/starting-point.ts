/** Finds the records in a location that a new backup can continue. */
import type { ExportedMetadata } from '../../common/backup.ts'
import type { Offset } from '../../common/ids.ts'
import { baseOffset, batchOverheadBytes } from '../../common/record-batch.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { exit, Failure } from '../common/failure.ts'
import { listedFaults } from './extents.ts'
import { mayFollow } from './incarnation.ts'
import {
  type Checkpoint,
  checkpointName,
  emptyPartition,
  listBackupIds,
  manifestName,
  readIfIntact,
  type SavedPartition,
  type SavedTopic,
} from './manifest.ts'
import type { Reporter } from './reporter.ts'
import type { ObjectStore } from './stores/object-store.ts'

interface Destination extends Pick<Reporter, 'warn'> {
  readonly store: ObjectStore
  readonly isFull: boolean
}

const concurrentReads = 8

/** The state of a location before a new backup. */
export interface StartingPoint {
  /** The records of the interrupted run, or else of the latest backup, under the next id. */
  readonly start: Checkpoint
  readonly latest: Checkpoint | undefined
}

/** Throws Failure. */
export async function startingPoint(job: Destination, cluster: ExportedMetadata): Promise<StartingPoint> {
  const { store, isFull, warn } = job
  const ids = await listBackupIds(store)
  const id = (ids.at(-1) ?? 0) + 1
  let latest: Checkpoint | undefined
  for (const name of ids.toReversed().map(manifestName)) {
    latest = await readIfIntact(store, name)
    if (latest !== undefined) break
    warn(`${name} is corrupt, so this backup does not continue it.`)
  }
  // Otherwise, a scheduled job would replace the backups of a lost cluster with backups of its empty successor.
  if (latest !== undefined && !mayFollow(latest, cluster)) throw otherCluster(store, latest, cluster)
  const checkpoint = await readIfIntact(store, checkpointName)
  const earlier = checkpoint?.id === id && mayFollow(checkpoint, cluster) ? checkpoint : latest
  const next = { hasCheckedRanges: true, clusterId: cluster.clusterId, id } as const
  if (isFull || earlier === undefined) return { start: { ...next, lineage: cluster.lineage, topics: [] }, latest }
  const topics = await withoutLostObjects(job, earlier.topics)
  const proven = earlier.hasCheckedRanges === true ? topics : await withProvenStarts(store, topics)
  return { start: { ...next, lineage: earlier.lineage, topics: proven }, latest }
}

function otherCluster({ location }: ObjectStore, backup: Checkpoint, { clusterId }: ExportedMetadata): Failure {
  const problem =
    backup.clusterId === clusterId
      ? `an earlier cluster with the id ${clusterId}. This cluster has none of its topics or history, so it has probably lost its data`
      : `cluster ${backup.clusterId}, but this is cluster ${clusterId}`
  return new Failure(exit.conflict, `${location} has the backups of ${problem}.`, {
    advice: 'Use a separate location for each cluster. "samsa restore" loads these backups into this cluster.',
  })
}

async function withoutLostObjects({ store, warn }: Destination, topics: readonly SavedTopic[]): Promise<SavedTopic[]> {
  const faultOf = await listedFaults(store)
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition, index) => {
      const lost = partition.extents.find(faultOf)
      if (lost === undefined) return partition
      warn(`${lost.object} is ${faultOf(lost)}, so ${topic.name}/${index} is copied again.`)
      return emptyPartition
    }),
  }))
}

/** Moves each start offset to the first stored batch, because version 0.4.0 could claim records that it lacked. */
async function withProvenStarts(store: ObjectStore, topics: readonly SavedTopic[]): Promise<SavedTopic[]> {
  const starts = new Map<SavedPartition, Offset>()
  const all = topics.flatMap(({ partitions }) => partitions)
  await forEachLimited(all, concurrentReads, async (saved) => {
    const [first] = saved.extents
    const header = first && (await store.get(first.object, { position: first.position, bytes: batchOverheadBytes }))
    if (header?.length === batchOverheadBytes) starts.set(saved, Math.max(saved.startOffset, baseOffset(header)))
  })
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((saved) => ({ ...saved, startOffset: starts.get(saved) ?? saved.copiedTo })),
  }))
}

/**
 * The manifest of a backup, which names every byte that a restore needs. A backup exists once its manifest does, and
 * does not depend on other manifests. The files are gzipped JSON, so gzip's checksum covers them.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Configs, ExportedLineage, ExportedSettings } from '../../common/backup.ts'
import type { Offset, Timestamp, TopicId } from '../../common/ids.ts'
import { exit, Failure } from '../common/failure.ts'
import type { ByteRange, ObjectStore } from './stores/object-store.ts'

/** Facts about an extent that save a restore from reading it for its plan. */
export interface ExtentSummary {
  /** The lowest and the highest of the batches' maximum timestamps. */
  readonly minTimestamp: Timestamp
  readonly maxTimestamp: Timestamp
  readonly hasTransactions: boolean
  /** The time of the cut that the batches were read from. */
  readonly copiedAt: Timestamp
}

/** Consecutive batches of one partition, in a data object. */
export interface Extent extends ByteRange {
  readonly object: string
  readonly crc32c: number
  readonly records: number
  /** The offset after the last batch. */
  readonly endOffset: Offset
  /** Version 0.4.0 wrote no summaries. */
  readonly summary?: ExtentSummary
}

/** Offsets of a partition whose records a backup lacks. */
export interface MissingRange {
  readonly from: Offset
  /** The offset after the range, or null if the end of the partition is unknown. */
  readonly to: Offset | null
  /** Either the leader could not read the range, or no broker served the partition. */
  readonly reason: 'unreadable' | 'offline'
}

/** A missing range, with its partition. */
export interface Gap extends MissingRange {
  readonly topic: string
  readonly partition: number
}

/** The committed records of a partition that a later backup can continue. */
export interface CopiedRecords {
  readonly extents: readonly Extent[]
  /** The missing ranges, in the order of their offsets. No extent spans one of them. */
  readonly gaps?: readonly MissingRange[] | undefined
  /** The offset at which the copy starts. A restore ignores the records below it. */
  readonly startOffset: Offset
  /** The offset up to which the log was copied. No transaction was open there. */
  readonly copiedTo: Offset
  /** Identifies the leader that wrote the record before `copiedTo`. */
  readonly history: string
}

/** A partition at the time of a backup. */
export interface SavedPartition extends CopiedRecords {
  /** The offset at which the copy ends, including its tail. */
  readonly endOffset: Offset
  /** The records after `copiedTo`, without open transactions. The next backup copies this range again. */
  readonly tail: readonly Extent[]
}

/** A topic at the time of a backup. */
export interface SavedTopic {
  readonly name: string
  readonly topicId: TopicId
  readonly replicas: number
  readonly configs: Configs
  readonly partitions: readonly SavedPartition[]
}

/** The position of a group in a partition. */
export interface SavedOffset {
  readonly groupId: string
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
  readonly metadata: string
}

/** The records that a run has stored so far. An interrupted run leaves this file for the next one. */
export interface Checkpoint {
  /** Absent if version 0.4.0 wrote the file, in which case a copy may begin above its start offset. */
  readonly hasCheckedRanges?: true
  readonly clusterId: string
  /** The cluster's lineage at the cut. Absent if version 0.4.0 was involved. */
  readonly lineage?: ExportedLineage | undefined
  /** The number of the backup. */
  readonly id: number
  readonly topics: readonly SavedTopic[]
  /** The offline partitions of internal topics, which store the state of groups and transactions. */
  readonly internalGaps?: readonly Gap[] | undefined
  /** The topics that the user has excluded. */
  readonly excludedTopics?: readonly string[] | undefined
  /** The earlier backups that have records which the cluster has lost since. */
  readonly beforeLosses?: readonly number[] | undefined
}

/** A finished backup. */
export interface Manifest extends Checkpoint {
  /** The time of the cut. */
  readonly time: string
  readonly consumerOffsets: readonly SavedOffset[]
  readonly shareOffsets: readonly SavedOffset[]
  readonly settings: ExportedSettings
  readonly topicDefaults?: Configs | undefined
  /** Whether clients had ever used transactions in the cluster. Absent if version 0.8.0 or earlier wrote the file. */
  readonly hasTransactions?: boolean
}

/**
 * The values of a file's `format` field. Versions up to 0.8.0 reject every format but the first, so they cannot restore
 * or continue a partial backup as if it were complete, or prune a complete backup in its favour.
 */
const formats = { complete: 1, partial: 2 } as const

export const checkpointName = 'backups/unfinished.json.gz'

/** Matches the names of data objects. */
export const dataName = /^data\/[0-9a-f]{32}$/

export function manifestName(id: number): string {
  return `backups/${String(id).padStart(6, '0')}.json.gz`
}

/** Returns the numbers of the finished backups, in ascending order. */
export async function listBackupIds(store: ObjectStore): Promise<readonly number[]> {
  const ids = (await store.list('backups')).flatMap(({ name }) => /^backups\/(\d{6,})\.json\.gz$/.exec(name)?.[1] ?? [])
  return ids.map(Number).sort((a, b) => a - b)
}

/** Like `listBackupIds`, but throws Failure if there is no backup, or if backup `wanted` does not exist. */
export async function requireBackupIds(store: ObjectStore, wanted?: number): Promise<readonly number[]> {
  const ids = await listBackupIds(store)
  if (ids.length === 0) throw new Failure(exit.notFound, `there is no complete backup in ${store.location}.`)
  if (wanted === undefined) return ids
  if (ids.includes(wanted)) return [wanted]
  throw new Failure(exit.notFound, `there is no backup ${wanted} in ${store.location}.`, {
    advice: '"samsa backup list" shows the backups.',
  })
}

export function encodeManifest(manifest: Checkpoint): readonly Buffer[] {
  const format = isComplete(manifest) ? formats.complete : formats.partial
  return [gzipSync(JSON.stringify({ ...manifest, format }), { level: 1 })]
}

/** Reads a manifest or a checkpoint. Returns undefined if it is missing or corrupt. Throws Failure. */
export async function readIfIntact<T extends Checkpoint>(store: ObjectStore, name: string): Promise<T | undefined> {
  const bytes = await store.get(name)
  try {
    const document = JSON.parse(gunzipSync(bytes ?? '').toString()) as T & { readonly format: number }
    if (!(document.format > formats.partial))
      return extentsOf(document).every(({ object }) => dataName.test(object)) ? document : undefined
  } catch {
    return undefined
  }
  throw new Failure(exit.failed, `${name} in ${store.location} was written by a newer version of Samsa.`)
}

/** Reads the manifest of a backup. Throws Failure. */
export async function readManifest(store: ObjectStore, id: number): Promise<Manifest> {
  const manifest = await readIfIntact<Manifest>(store, manifestName(id))
  if (manifest !== undefined) return manifest
  throw new Failure(exit.failed, `${manifestName(id)} in ${store.location} is corrupt, so backup ${id} is unusable.`, {
    advice: 'Replace that file with an intact copy, or delete it. Other backups do not depend on it.',
  })
}

/** Returns the gaps of a backup, including those in internal topics. */
export function gapsOf({ topics, internalGaps = [] }: Pick<Checkpoint, 'topics' | 'internalGaps'>): readonly Gap[] {
  const inTopics = topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ gaps = [] }, partition) => gaps.map((range) => ({ topic, partition, ...range }))),
  )
  return [...inTopics, ...internalGaps]
}

/** Whether a backup has neither gaps nor excluded topics. */
export function isComplete(backup: Checkpoint): boolean {
  return gapsOf(backup).length === 0 && (backup.excludedTopics ?? []).length === 0
}

/** The copy of a partition that has no records. */
export const emptyPartition: SavedPartition = {
  extents: [],
  tail: [],
  startOffset: 0,
  copiedTo: 0,
  endOffset: 0,
  history: '',
}

/** Returns the extents of a partition, in the order of their offsets. */
export function allExtents({ extents, tail }: SavedPartition): readonly Extent[] {
  return [...extents, ...tail]
}

/** Returns all extents of a backup. */
export function extentsOf({ topics }: Pick<Checkpoint, 'topics'>): readonly Extent[] {
  return topics.flatMap(({ partitions }) => partitions.flatMap(allExtents))
}

/** Returns the total size of extents. */
export function sizeOf(extents: readonly Extent[]): { readonly records: number; readonly bytes: number } {
  const sum = (field: 'records' | 'bytes'): number => extents.reduce((total, extent) => total + extent[field], 0)
  return { records: sum('records'), bytes: sum('bytes') }
}

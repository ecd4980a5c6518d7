/**
 * The progress of a copy. It consists of the offsets of the copy's group in both topics, with JSON in their metadata,
 * so that one transaction commits it together with the records.
 */
import type { CommittedOffset, NewOffset } from '../../client/admin/group-offsets.ts'
import type { Offset, Timestamp, TopicId } from '../../common/ids.ts'
import { retainMarker } from '../../common/retained-offsets.ts'
import type { SavedConfigs } from './held-configs.ts'
import type { CopyJob } from './job.ts'
import type { Partitioner } from './partitioners.ts'

/** The facts about a whole copy. */
export interface CopyHeader {
  readonly source: string
  readonly sourceId: TopicId
  readonly targetId: TopicId
  readonly partitioner: Partitioner
  /** The target's own values of the held configs. */
  savedConfigs: SavedConfigs
  /** Whether the saved configs may still have to be restored. */
  isHeld: boolean
  /** All records that the source had at this time are copied, or else the copy has started at this time. */
  completeAt: Timestamp
  verifiedRecords: number
  /** The records that interrupted runs have left in aborted transactions, as far as the target is verified. */
  abortedRecords: number
}

/** The progress in one partition of the source. */
export interface SourceProgress {
  /** The offset at which the copy has started. */
  readonly first: Offset
  next: Offset
}

/** The records that the copy has written to one partition of the target. */
export interface TargetProgress {
  /** The offset after the last record. */
  end: Offset
  verifiedEnd: Offset
  /** The stored size of the batches below `verifiedEnd`. */
  bytes: number
  /** The number of records from `verifiedEnd` on, and their digest as they were read from the source. */
  records: number
  digest: number
}

export interface StoredCopy {
  readonly header: CopyHeader
  readonly sources: SourceProgress[]
  readonly targets: readonly TargetProgress[]
}

/** The metadata of one offset. Only partition 0 of the target has the header and the sizes. */
interface Entry {
  /** The id of the target, or null if the copy is about to create it. */
  readonly targetId: TopicId | null
  readonly source?: SourceProgress
  readonly target?: TargetProgress
  readonly header?: CopyHeader
  readonly sizes?: Readonly<Record<'sources' | 'targets', number>>
}

/** Mirrors and dumps leave out offsets with this suffix, and Samsa does not let them expire. */
const suffix = `@${retainMarker}`

/** Adds a record to the digest of a partition. The result depends on the order of the records. */
export function nextDigest(digest: number, fingerprint: number): number {
  const mixed = Math.imul(digest ^ fingerprint, 0xcc9e2d51)
  return (mixed << 15) | (mixed >>> 17)
}

function offsetWith(topic: string, partition: number, offset: Offset, entry: Entry): NewOffset {
  return { topic, partition, offset, metadata: JSON.stringify(entry) + suffix }
}

/** Returns the offset which announces that the target is about to be created. */
export function announcement({ source }: CopyJob): NewOffset {
  return offsetWith(source, 0, 0, { targetId: null })
}

/** Returns the offsets that store a copy. */
export function offsetsOf(job: CopyJob, { header, sources, targets }: StoredCopy): readonly NewOffset[] {
  const { targetId } = header
  const whole = { header, sizes: { sources: sources.length, targets: targets.length } }
  return [
    ...sources.map((source, partition) => offsetWith(job.source, partition, source.next, { targetId, source })),
    ...targets.map((target, partition) =>
      offsetWith(job.target, partition, target.end, { targetId, target, ...(partition === 0 ? whole : {}) }),
    ),
  ]
}

/** The offsets of the copy's group, as they relate to the current target. */
export type Trace =
  | { readonly kind: 'none' | 'announced' | 'earlierTarget' }
  | { readonly kind: 'incomplete'; readonly header: CopyHeader }
  | { readonly kind: 'stored'; readonly header: CopyHeader; readonly stored: StoredCopy }

/** Interprets the offsets of the copy's group. `targetId` is undefined if the target does not exist. */
export function traceOf(job: CopyJob, offsets: readonly CommittedOffset[], targetId: TopicId | undefined): Trace {
  const entries = new Map(offsets.map((offset) => [`${offset.topic}/${offset.partition}`, parseEntry(offset)]))
  const current = (topic: string, partition: number): Entry | undefined => {
    const entry = entries.get(`${topic}/${partition}`)
    return entry?.targetId === targetId ? entry : undefined
  }
  const { header, sizes } = current(job.target, 0) ?? {}
  if (header === undefined || sizes === undefined) {
    const first = entries.get(`${job.source}/0`)
    if (first === undefined || first.targetId === targetId) return { kind: 'none' }
    return { kind: first.targetId === null ? 'announced' : 'earlierTarget' }
  }
  const sources = Array.from({ length: sizes.sources }, (_, partition) => current(job.source, partition)?.source)
  const targets = Array.from({ length: sizes.targets }, (_, partition) => current(job.target, partition)?.target)
  return sources.every((source) => source !== undefined) && targets.every((target) => target !== undefined)
    ? { kind: 'stored', header, stored: { header, sources, targets } }
    : { kind: 'incomplete', header }
}

function parseEntry({ metadata }: CommittedOffset): Entry | undefined {
  const isEntry = metadata.startsWith('{"targetId":') && metadata.endsWith(`}${suffix}`)
  return isEntry ? (JSON.parse(metadata.slice(0, -suffix.length)) as Entry) : undefined
}

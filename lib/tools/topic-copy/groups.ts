/**
 * Positions the groups of the source in the target. A partition of the target mixes several partitions of the source,
 * so a group starts at the first record that it has not read, and repeats the later records that it has read.
 *
 * The unread records are recognized by their content. That needs no map of offsets, and still works after either topic
 * was compacted. A wrong match can only make a group start earlier.
 */
import type { CommittedOffset } from '../../client/admin/group-offsets.ts'
import { setGroupPositions } from '../../client/admin/group-positions.ts'
import { type GroupOffsets, offsetsByGroup } from '../../client/admin/offsets-by-group.ts'
import { listOffsets } from '../../client/admin/offsets.ts'
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import { KafkaError } from '../../client/errors.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import { exit, Failure, failureOf } from '../common/failure.ts'
import { isMirrorOffset } from '../mirror/route.ts'
import { type CopyJob, partitionsOf } from './job.ts'
import { keyHash } from './partitioners.ts'
import { copiedEnds } from './plan.ts'
import { type RangeReader, visitRecords } from './range-reader.ts'
import type { StoredCopy } from './stored-copy.ts'
import { targetPartition } from './transfer.ts'

/** The metadata of the offsets that a copy sets. A later run may replace them, unlike the group's own commits. */
const positionedByCopy = 'samsa topic copy'

/** The start of a group in the target. */
export interface GroupStart {
  /** The offset in each partition. */
  readonly offsets: readonly Offset[]
  /** The numbers of records from these offsets on that the group has not read, and that it has read. */
  readonly unread: number
  readonly repeated: number
}

/** The result for one group. A group is `kept` if it has begun to read the target, and lacks no offset there. */
export type GroupOutcome = { readonly group: string } & (
  | ({ readonly state: 'positioned' } & GroupStart)
  | { readonly state: 'kept' }
  | { readonly state: 'failed'; readonly failure: Failure }
)

/** Returns the named groups, or all groups, that have offsets in the source. Throws KafkaError and Failure. */
export async function groupsOfSource(
  job: CopyJob,
  names: readonly string[] | undefined,
): Promise<readonly GroupOffsets[]> {
  const { cluster, source, target, timeoutMs } = job
  const listed = await offsetsByGroup(
    cluster,
    new Set([source, target]),
    timeoutMs,
    (id) => names?.includes(id) ?? true,
  )
  const isRead = (offset: CommittedOffset): boolean => offset.topic === source && !isMirrorOffset(offset)
  const groups = listed.filter(({ offsets, error }) => error !== undefined || offsets.some(isRead))
  const missing = names?.find((name) => !groups.some(({ groupId }) => groupId === name))
  if (missing !== undefined)
    throw new Failure(
      exit.notFound,
      `group "${missing}" has no offsets in topic "${source}", or you may not describe it.`,
      {
        missing: { kind: 'group', name: missing },
      },
    )
  return groups
}

/** Positions the groups, each of which succeeds or fails separately. Throws Failure. */
export async function positionGroups(
  job: CopyJob,
  stored: StoredCopy,
  groups: readonly GroupOffsets[],
): Promise<readonly GroupOutcome[]> {
  const outcomes: GroupOutcome[] = []
  const ends = (await copiedEnds(job, stored)).map(({ offset }) => offset)
  for (const group of groups)
    try {
      outcomes.push(await positionGroup(job, stored, ends, group))
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      const cause = failureOf(error)
      const message = `cannot position group "${group.groupId}": ${cause.message}`
      outcomes.push({
        group: group.groupId,
        state: 'failed',
        failure: cause.with({ message, resource: group.groupId }),
      })
    }
  return outcomes
}

async function positionGroup(
  job: CopyJob,
  stored: StoredCopy,
  ends: readonly Offset[],
  group: GroupOffsets,
): Promise<GroupOutcome> {
  const { groupId, offsets, hasMembers, error } = group
  if (error !== undefined) throw error
  const inTarget = offsets.filter(({ topic }) => topic === job.target)
  // A group that has begun to read the target keeps its offsets, but needs one in every partition to skip nothing.
  const hasBegun = inTarget.some(({ metadata }) => metadata !== positionedByCopy)
  const kept = new Map(hasBegun ? inTarget.map(({ partition, offset }) => [partition, offset]) : [])
  if (kept.size === job.partitions) return { group: groupId, state: 'kept' }
  if (hasMembers) {
    const failure = new Failure(exit.conflict, `cannot position group "${groupId}": it has members.`, {
      advice: 'Stop its consumers, and run the same command again.',
      resource: groupId,
    })
    return { group: groupId, state: 'failed', failure }
  }
  const read = new Map(
    offsets.flatMap(({ topic, partition, offset }) => (topic === job.source ? [[partition, offset]] : [])),
  )
  const { deleted, ...start } = await findStart(job, await readUnread(job, stored, read), ends, kept)
  if (deleted > 0) {
    const problem = `"${job.target}" no longer has ${plural(deleted, 'record')} that the group has not read`
    const failure = new Failure(exit.conflict, `cannot position group "${groupId}": ${problem}.`, {
      advice: `Keep "${job.source}". Let the group read it to its end, and run the same command again.`,
      resource: groupId,
    })
    return { group: groupId, state: 'failed', failure }
  }
  const positions = start.offsets
    .map((offset, partition) => ({ topic: job.target, partition, offset, metadata: positionedByCopy }))
    .filter(({ partition }) => !kept.has(partition))
  await setGroupPositions(job.cluster, group, positions, job.timeoutMs)
  return { group: groupId, state: 'positioned', ...start }
}

/** A Bloom filter of fingerprints, with a fixed size of 16 MB. */
class FingerprintSet {
  readonly #bits = new Uint8Array(1 << 24)

  add(fingerprint: number): void {
    for (const factor of hashFactors) {
      const bit = Math.imul(fingerprint, factor) >>> 5
      this.#bits[bit >>> 3] = (this.#bits[bit >>> 3] as number) | (1 << (bit & 7))
    }
  }

  mayHave(fingerprint: number): boolean {
    return hashFactors.every((factor) => {
      const bit = Math.imul(fingerprint, factor) >>> 5
      return ((this.#bits[bit >>> 3] as number) & (1 << (bit & 7))) !== 0
    })
  }
}

const hashFactors: readonly number[] = [0x9e3779b1, 0x85ebca6b, 0xc2b2ae35]

/** The copied records that a group has not read. */
interface Unread {
  readonly fingerprints: FingerprintSet
  /** Their number and their lowest timestamp in each partition of the target. */
  readonly partitions: readonly { records: number; earliest: Timestamp }[]
  /** False if the source has deleted some of them, so that they cannot be recognized in the target. */
  readonly isComplete: boolean
}

async function readUnread(
  job: CopyJob,
  { header, sources }: StoredCopy,
  read: ReadonlyMap<number, Offset>,
): Promise<Unread> {
  const fingerprints = new FingerprintSet()
  const partitions = partitionsOf(job.target, job.partitions).map(() => ({ records: 0, earliest: Infinity }))
  let isComplete = true
  for (const [partition, { first, next }] of sources.entries()) {
    const range = { topic: job.source, partition, from: Math.max(first, read.get(partition) ?? 0), to: next }
    const { deletedOffsets } = await visitRecords(job, range, (record) => {
      const index = targetPartition(keyHash(header.partitioner, record.key), partition, job.partitions)
      const unread = partitions[index] as Unread['partitions'][number]
      unread.records++
      unread.earliest = Math.min(unread.earliest, record.timestamp)
      fingerprints.add(record.fingerprint())
      return true
    })
    isComplete &&= deletedOffsets === 0
  }
  return { fingerprints, partitions, isComplete }
}

/** Finds the start in each partition unless it is `kept`, and counts the unread records that the target has deleted. */
async function findStart(job: CopyJob, unread: Unread, ends: readonly Offset[], kept: ReadonlyMap<number, Offset>) {
  const start = { offsets: [] as Offset[], unread: 0, repeated: 0, deleted: 0 }
  for (const range of await wholeRanges(job.cluster, partitionsOf(job.target, job.partitions), job.timeoutMs)) {
    const own = kept.get(range.partition)
    const { records = 0, earliest = Infinity } = unread.partitions[range.partition] ?? {}
    const to = ends[range.partition] ?? range.to
    const from = own ?? (unread.isComplete ? await firstOffsetAt(job, { ...range, to }, earliest) : range.from)
    let offset = own ?? (unread.isComplete ? undefined : from)
    let [following, matching] = [0, 0]
    const visit = (record: RangeReader): boolean => {
      if (unread.fingerprints.mayHave(record.fingerprint())) {
        offset ??= record.offset
        matching++
      }
      if (offset !== undefined) following++
      return true
    }
    await visitRecords(job, { ...range, from: Math.min(from, to), to }, visit)
    // Wrong matches can only raise one number, and compaction of the target can only lower it.
    const unreadHere = Math.min(matching, records)
    start.offsets[range.partition] = offset ?? to
    // Compaction does not advance the start of a log.
    if (range.from > 0 && own === undefined) start.deleted += records - unreadHere
    start.unread += unreadHere
    start.repeated += following - unreadHere
  }
  return start
}

/** Returns an offset before which all records are older than the timestamp. */
async function firstOffsetAt({ cluster, timeoutMs }: CopyJob, range: Range, timestamp: Timestamp): Promise<Offset> {
  if (timestamp === Infinity) return range.to
  // ListOffsets gives negative timestamps other meanings.
  if (timestamp < 0) return range.from
  const [found] = await listOffsets(cluster, [{ ...range, timestamp }], timeoutMs)
  return Math.max(range.from, found?.offset ?? -1)
}

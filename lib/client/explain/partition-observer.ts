/** Gathers the evidence about each partition of a group: its offsets, their history, and the next records. */
import type { Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { recordCount } from '../../common/record-batch.ts'
import { earliestTimestamp, type Isolation, latestTimestamp, offsetsOfLeader } from '../admin/offsets.ts'
import { type Scan, inspectRanges } from '../admin/scan-ranges.ts'
import type { Cluster } from '../cluster.ts'
import { type ConsumedRecord, type FetchedBatch, streamBatch } from '../consumer/fetched-batches.ts'
import { ClientError, ResponseError } from '../errors.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { longestPauses, minLateMs, movesOf } from './commit-rhythm.ts'
import type { GroupHistory, PartitionEvidence, TimedOffset } from './group-evidence.ts'
import { unusualRecord } from './unusual-record.ts'

/** The group's position in a partition, and the evidence of the previous snapshot. */
export interface Position extends Pick<PartitionEvidence, 'topic' | 'partition' | 'leader' | 'committed' | 'commits'> {
  readonly previous: PartitionEvidence | undefined
}

/** The context of a snapshot. */
export interface Snapshot {
  /** The time of the first snapshot. */
  readonly watchedSince: Timestamp
  readonly at: Timestamp
  readonly history: GroupHistory | null
  readonly timeoutMs: Millis
}

type Draft = { -readonly [Key in keyof PartitionEvidence]: PartitionEvidence[Key] } & Pick<Position, 'previous'>

/** The ages, in seconds, for which the earlier end offsets are looked up. */
const endAges = [3600, 1200, 600, 360, 240, 180, 120, 90, 75, 60, 50, 40, 30, 25, 20, 15, 10, 6, 3]
/** A timestamp that differs from the record's arrival by more than this is event time, or comes from a wrong clock. */
const maxSkewMs: Millis = 10_000
/** Number of records to compare on each side of the group's position. */
const sampleSize = 200
/** The limit on the bytes of all compared records, which are held in memory together. */
const maxSampleBytes = 32 * 1024 * 1024

/** Returns the evidence for every partition. Values that cannot be read are null. */
export async function observePartitions(
  cluster: Cluster,
  positions: readonly Position[],
  snapshot: Snapshot,
): Promise<readonly PartitionEvidence[]> {
  const lookup = (timestamp: Timestamp, isolation?: Isolation) =>
    offsetsAt(cluster, positions, timestamp, snapshot, isolation)
  // The last stable offset is read first, so that it cannot be ahead of the end offset.
  const stable = await lookup(latestTimestamp, 'readCommitted')
  const [starts, ends] = await Promise.all([lookup(earliestTimestamp), lookup(latestTimestamp)])
  const drafts = positions.map((position): Draft => {
    const [key, { previous }] = [partitionKey(position), position]
    const end = ends.get(key) ?? null
    return {
      ...position,
      start: starts.get(key) ?? null,
      end,
      lastStable: stable.get(key) ?? end,
      unread: null,
      ends: [...(previous?.ends ?? []), ...(end === null ? [] : [{ at: snapshot.at, offset: end }])],
      endAtFirstJoin: previous?.endAtFirstJoin ?? null,
      arrivals: previous?.arrivals ?? {},
      unusual: null,
      recordBytes: previous?.recordBytes ?? 0,
    }
  })
  const reachable = drafts.filter(({ start, end }) => start !== null && end !== null)
  await findUnread(cluster, reachable, snapshot)
  if (drafts.some(({ unread }) => unread !== null)) {
    await estimateEnds(
      cluster,
      reachable.filter(({ previous }) => previous === undefined),
      snapshot,
    )
    await verifyTimestamps(cluster, reachable, snapshot)
    await findEndsAtFirstJoin(cluster, reachable, snapshot)
    await findArrivals(cluster, reachable, snapshot)
    await findUnusual(cluster, reachable, snapshot)
  }
  return drafts.map(({ previous: _previous, ...evidence }) => evidence)
}

/** Resolves to undefined if the request is rejected or the cluster does not respond. */
export async function optional<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof ResponseError || error instanceof ClientError) return undefined
    throw error
  }
}

/** Looks up offsets by timestamp, omitting partitions whose leader does not respond. */
async function offsetsAt(
  cluster: Cluster,
  partitions: readonly (NamedPartition & { readonly leader: NodeId })[],
  timestamp: Timestamp,
  { timeoutMs }: Snapshot,
  isolation?: Isolation,
): Promise<ReadonlyMap<string, Offset>> {
  const byLeader = new Map<NodeId, (NamedPartition & { readonly timestamp: Timestamp })[]>()
  for (const { topic, partition, leader } of partitions)
    if (leader >= 0) addTo(byLeader, leader, { topic, partition, timestamp })
  const results = await Promise.all(
    Array.from(
      byLeader.values(),
      async (led) => (await optional(offsetsOfLeader(cluster, led, timeoutMs, isolation))) ?? [],
    ),
  )
  return new Map(results.flat().map((result) => [partitionKey(result), result.offset]))
}

/** Creates a scan that passes the first readable record at or after `from` to `found`. */
function firstRecord(draft: Draft, from: Offset, found: (record: ConsumedRecord, batch: FetchedBatch) => void): Scan {
  const visit = (batch: FetchedBatch): boolean => {
    const [record] = streamBatch(batch).records
    if (record !== undefined) found(record, batch)
    return record === undefined
  }
  return { topic: draft.topic, partition: draft.partition, from, to: draft.lastStable ?? from, visit }
}

function positionOf({ committed, start }: PartitionEvidence): Offset {
  return Math.max(committed ?? 0, start ?? 0)
}

/**
 * Fetches each partition's next record. Comparing offsets would not show whether one exists, because markers and
 * aborted records also have offsets.
 */
async function findUnread(cluster: Cluster, drafts: readonly Draft[], { at, timeoutMs }: Snapshot): Promise<void> {
  const scans = new Map<Scan, Draft>()
  for (const draft of drafts) {
    const { previous } = draft
    if (previous !== undefined && previous.unread !== null && previous.committed === draft.committed) {
      draft.unread = previous.unread
      draft.unusual = previous.unusual
      continue
    }
    const scan = firstRecord(draft, positionOf(draft), ({ offset, timestamp }, { bytes }) => {
      draft.unread = { offset, timestamp: timestamp > at + maxSkewMs ? null : timestamp, seenAt: at }
      draft.recordBytes = bytes.length / recordCount(bytes)
    })
    scans.set(scan, draft)
  }
  const { failed } = await inspectRanges(cluster, [...scans.keys()], timeoutMs)
  for (const [scan, draft] of scans)
    if (failed.has(scan)) draft.unread = { offset: scan.from, timestamp: null, seenAt: at }
}

/** Reconstructs the recent growth of the partitions from their record timestamps. */
async function estimateEnds(cluster: Cluster, drafts: readonly Draft[], snapshot: Snapshot): Promise<void> {
  const times = endAges.map((seconds) => snapshot.at - seconds * 1000)
  const [future, ...past] = await Promise.all(
    [snapshot.at + maxSkewMs, ...times].map((time) => offsetsAt(cluster, drafts, time, snapshot)),
  )
  for (const draft of drafts) {
    const key = partitionKey(draft)
    if (future?.get(key) !== -1) continue
    const estimates = times.flatMap((at, index): TimedOffset[] => {
      const offset = past[index]?.get(key)
      return offset === undefined ? [] : [{ at, offset: Math.min(offset < 0 ? Infinity : offset, draft.end ?? 0) }]
    })
    draft.ends = [...estimates, ...draft.ends]
  }
}

/** Discards the estimated end offsets of partitions whose newly arrived records have old timestamps. */
async function verifyTimestamps(cluster: Cluster, drafts: readonly Draft[], snapshot: Snapshot): Promise<void> {
  const grown = drafts.filter(({ previous, end }) => typeof previous?.end === 'number' && end !== previous.end)
  const since = grown[0]?.previous?.ends.at(-1)?.at
  if (since === undefined) return
  const recent = await offsetsAt(cluster, grown, since - maxSkewMs, snapshot)
  for (const draft of grown)
    if (recent.get(partitionKey(draft)) === -1) draft.ends = draft.ends.filter(({ at }) => at >= snapshot.watchedSince)
}

async function findEndsAtFirstJoin(cluster: Cluster, drafts: readonly Draft[], snapshot: Snapshot): Promise<void> {
  const joinedAt = snapshot.history?.lives[0]?.from
  if (joinedAt === undefined) return
  const uncommitted = drafts.filter(({ committed, endAtFirstJoin }) => committed === null && endAtFirstJoin === null)
  const offsets = await offsetsAt(cluster, uncommitted, joinedAt, snapshot)
  for (const draft of uncommitted) {
    const offset = offsets.get(partitionKey(draft))
    if (offset !== undefined) draft.endAtFirstJoin = offset < 0 ? draft.end : offset
  }
}

/**
 * Looks up the timestamp of the first record that waited during each of the longest pauses between commits, because a
 * pause may only mean that the topic was idle.
 */
async function findArrivals(cluster: Cluster, drafts: readonly Draft[], snapshot: Snapshot): Promise<void> {
  const wanted = drafts.map((draft) =>
    longestPauses(draft.commits, snapshot.history)
      .filter(({ from, to }) => to.at - from.at > minLateMs / 2 && from.offset >= (draft.start ?? 0))
      .map(({ from }) => from.offset)
      .filter((offset) => draft.arrivals[offset] === undefined),
  )
  for (let round = 0; wanted.some((offsets) => offsets.length > round); round++) {
    const scans = drafts.flatMap((draft, index) => {
      const offset = wanted[index]?.[round]
      if (offset === undefined) return []
      return [
        firstRecord(draft, offset, ({ timestamp }) => (draft.arrivals = { ...draft.arrivals, [offset]: timestamp })),
      ]
    })
    await inspectRanges(cluster, scans, snapshot.timeoutMs)
  }
}

/** Compares the next records with the preceding ones, once for each position at which the group is waiting. */
async function findUnusual(cluster: Cluster, drafts: readonly Draft[], { at, timeoutMs }: Snapshot): Promise<void> {
  const waiting = drafts.filter(({ unread, commits, previous }) => {
    if (unread === null) return false
    const dueAt = Math.max(movesOf(commits).at(-1)?.at ?? 0, unread.timestamp ?? 0) + minLateMs
    const wasCompared = unread.seenAt < at && (previous?.ends.at(-1)?.at ?? 0) > dueAt
    return at > dueAt && !wasCompared
  })
  const samples = waiting.map((draft) => {
    const position = positionOf(draft)
    const [before, next]: [ConsumedRecord[], ConsumedRecord[]] = [[], []]
    const affordable = Math.floor(maxSampleBytes / waiting.length / 2 / Math.max(1, draft.recordBytes))
    const size = Math.max(1, Math.min(sampleSize, affordable))
    const visit = (batch: FetchedBatch): boolean => {
      for (const record of streamBatch(batch).records) {
        ;(record.offset < position ? before : next).push(record)
        if (next.length >= size) return false
      }
      return true
    }
    const { topic, partition, start, lastStable } = draft
    const scan = { topic, partition, from: Math.max(start ?? 0, position - size), to: lastStable ?? position, visit }
    return { draft, before, next, scan }
  })
  await inspectRanges(
    cluster,
    samples.map(({ scan }) => scan),
    timeoutMs,
  )
  for (const { draft, before, next } of samples) draft.unusual = unusualRecord(before, next) ?? null
}

/**
 * Reads short offset ranges of many partitions with few requests. Unlike a consumer, a scan neither waits for new
 * records nor fetches ahead, so it is suitable for looking at a few records of every partition.
 */
import { inspectionRack } from '../../common/inspection.ts'
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { baseOffset, nextOffset } from '../../common/record-batch.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import type { Cluster } from '../cluster.ts'
import { batchesOf, fetchOnce } from '../consumer/fetch-once.ts'
import { type FetchedBatch, needsCodecs } from '../consumer/fetched-batches.ts'
import { ClientError, ResponseError } from '../errors.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { Isolation } from './offsets.ts'

const partitionsPerFetch = 100
/** The fetch size of a partition doubles with each request, so that short scans are cheap and long ones are fast. */
const firstFetchBytes = 16 * 1024
const maxFetchBytes = 4 * 1024 * 1024

/** The scan of the range [from, to) of one partition. */
export interface Scan extends NamedPartition {
  readonly from: Offset
  readonly to: Offset
  /** Receives each batch, ready to be decoded, and returns whether the scan should continue. */
  visit(batch: FetchedBatch): boolean
}

interface Cursor {
  readonly scan: Scan
  offset: Offset
  fetchBytes: number
}

/** The outcome of `scanRanges`. */
export interface ScanOutcome {
  /** The scans that did not finish. */
  readonly failed: ReadonlySet<Scan>
  /** The error of one of the failed scans. */
  readonly error: ResponseError | ClientError | undefined
}

/**
 * Runs the scans, of which there must be at most one per partition. A leader that fails or makes no progress for
 * `timeoutMs` does not affect the scans of other leaders.
 */
export async function scanRanges(
  cluster: Cluster,
  scans: readonly Scan[],
  timeoutMs: Millis,
  isolation: Isolation = 'readCommitted',
  rackId = '',
): Promise<ScanOutcome> {
  const open = new Set(
    scans.filter(({ from, to }) => from < to).map((scan) => ({ scan, offset: scan.from, fetchBytes: firstFetchBytes })),
  )
  let error: ScanOutcome['error']
  try {
    await cluster.retry(timeoutMs, async () => {
      const byLeader = new Map<NodeId, Cursor[]>()
      const lookups = await Promise.allSettled(
        Array.from(
          groupByTopic([...open].map((cursor) => ({ topic: cursor.scan.topic, cursor }))).values(),
          async (all) => {
            for (const { cursor } of all)
              addTo(byLeader, await cluster.leaderOf(cursor.scan.topic, cursor.scan.partition), cursor)
          },
        ),
      )
      const reads = await Promise.allSettled(
        Array.from(byLeader, ([leader, led]) =>
          scanLeader(cluster, leader, led, open, { timeoutMs, isolation, rackId }),
        ),
      )
      for (const outcome of [...lookups, ...reads]) if (outcome.status === 'rejected') throw outcome.reason
    })
  } catch (thrown) {
    if (!(thrown instanceof ResponseError || thrown instanceof ClientError)) throw thrown
    error = thrown
  }
  return { failed: new Set(Array.from(open, ({ scan }) => scan)), error }
}

/** Like `scanRanges`, for a diagnosis. */
export const inspectRanges: typeof scanRanges = (cluster, scans, timeoutMs, isolation) =>
  scanRanges(cluster, scans, timeoutMs, isolation, inspectionRack)

/** Advances the cursors of one leader, and removes them from `open` as they finish. */
async function scanLeader(
  cluster: Cluster,
  leader: NodeId,
  cursors: readonly Cursor[],
  open: Set<Cursor>,
  {
    timeoutMs,
    isolation,
    rackId,
  }: { readonly timeoutMs: Millis; readonly isolation: Isolation; readonly rackId: string },
): Promise<void> {
  const { clock } = cluster.deps
  const connection = await cluster.broker(leader, 'spare')
  let failure: ResponseError | undefined
  let waiting = cursors
  let progressAt = clock.monotonic()
  while (waiting.length > 0) {
    if (clock.monotonic() - progressAt > timeoutMs)
      throw new ClientError('timeout', `${connection.address} did not return any records within ${timeoutMs} ms.`)
    const requested = new Map(waiting.slice(0, partitionsPerFetch).map((cursor) => [partitionKey(cursor.scan), cursor]))
    const fetches = Array.from(requested.values(), ({ scan: { topic, partition }, offset, fetchBytes }) => ({
      topic,
      partition,
      fetchOffset: offset,
      partitionMaxBytes: fetchBytes,
    }))
    const { partitions, isThrottled } = await fetchOnce(connection, fetches, {
      maxBytes: 2 * maxFetchBytes,
      isolation,
      rackId,
      timeoutMs,
    })
    const isEmpty = partitions.every(({ records }) => records === null || records.length === 0)
    const unfinished: Cursor[] = []
    for (const response of partitions) {
      const { topic, partition, errorCode } = response
      const key = partitionKey({ topic, partition })
      const cursor = requested.get(key)
      if (cursor === undefined) continue
      if (errorCode !== 0) {
        cluster.markStale(topic)
        failure = new ResponseError(errorName(errorCode), connection.address, null, {
          topic,
          partition,
          operation: 'read',
        })
        requested.delete(key)
        continue
      }
      const batches = batchesOf(response, cursor.offset)
      // Brokers return the first batch of a response regardless of its size, so an empty response means that the
      // first partition has no more records.
      const isExhausted = cursor === waiting[0] && !isThrottled && isEmpty
      if (batches.length === 0 && !isExhausted) continue
      if (batches.some(needsCodecs)) await loadCodecs()
      progressAt = clock.monotonic()
      requested.delete(key)
      if (advance(cursor, batches)) unfinished.push(cursor)
      else open.delete(cursor)
    }
    // Partitions whose next batch was too large go first, because the first partition is exempt from the size limit.
    for (const cursor of requested.values()) cursor.fetchBytes = Math.min(maxFetchBytes, 4 * cursor.fetchBytes)
    waiting = [...requested.values(), ...waiting.slice(partitionsPerFetch), ...unfinished]
  }
  if (failure !== undefined) throw failure
}

/** Passes batches to a scan, and returns whether the scan needs more. */
function advance(cursor: Cursor, batches: readonly FetchedBatch[]): boolean {
  const { scan } = cursor
  for (const batch of batches) {
    if (baseOffset(batch.bytes) >= scan.to || !scan.visit({ ...batch, to: scan.to })) return false
    cursor.offset = nextOffset(batch.bytes)
  }
  cursor.fetchBytes = Math.min(maxFetchBytes, 2 * cursor.fetchBytes)
  return batches.length > 0 && cursor.offset < scan.to
}

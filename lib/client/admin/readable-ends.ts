/**
 * Finds the readable end of a partition: the offset after the last record that a consumer will receive. Only
 * transaction markers, aborted records and compaction gaps follow it. Brokers do not report this offset, so the log is
 * scanned backward from its end, in growing windows, until a record is found.
 */
import { inspectionRack } from '../../common/inspection.ts'
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { baseOffset, lastOffset, lastOffsetDelta, nextOffset, recordCount } from '../../common/record-batch.ts'
import { forEachStep, mapSteps } from '../../common/steps.ts'
import { completeInSlices } from '../../io/shared-loop.ts'
import type { Cluster } from '../cluster.ts'
import { batchesOf, fetchOnce, type PartitionResponse } from '../consumer/fetch-once.ts'
import { decodedBatch, type FetchedBatch } from '../consumer/fetched-batches.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { BackwardWindows } from './backward-windows.ts'

/** The fetch size per partition, which is large enough for any transaction marker. */
const partitionMaxBytes = 64 * 1024
const partitionsPerFetch = 100
/** The read budget for all partitions together. Progress is cached, so the next call continues the scan. */
const maxReadBytes = 32 * 1024 * 1024
/** Cache lifetime. Compaction and retention can remove the last record even if the end offset does not change. */
const maxAgeMs: Millis = 60_000

/** The unconsumed part of a partition, from the consumer's position `from` to the end offset `end`. */
export interface UnreadRange extends NamedPartition {
  readonly from: Offset
  readonly end: Offset
}

/** The cached result of scanning a partition. */
interface ScanResult {
  /** The end offset for which this result is valid. */
  readonly end: Offset
  readonly since: Millis
  /** Consumers receive no records at or after this offset. */
  readable: Offset
  /** True if the record before `readable` is known to be visible. If false, the scan is incomplete. */
  isFound: boolean
}

/** The state of a scan in progress. */
interface Search extends UnreadRange {
  readonly scanned: ScanResult
  readonly windows: BackwardWindows
  /** Start of the current window. */
  start: Offset
  /** Offset of the next fetch within the window. */
  at: Offset
  /** The offset after the last visible record in the window so far. */
  found: Offset | undefined
}

/** Finds readable ends, and caches each result until the partition grows. */
export class ReadableEnds {
  readonly #cluster: Cluster
  readonly #cache = new Map<string, ScanResult>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /**
   * Returns the readable end of each range, keyed by `partitionKey`. The result is `from` or less if no visible records
   * remain, and `end` if a transaction is open, since its records may still become visible. If the scan fails or
   * exceeds `timeoutMs`, the result is the best known upper bound. Does not throw.
   */
  async find(ranges: readonly UnreadRange[], timeoutMs: Millis): Promise<ReadonlyMap<string, Offset>> {
    const { clock } = this.#cluster.deps
    const now = clock.monotonic()
    for (const [key, { since }] of this.#cache) if (now - since > maxAgeMs) this.#cache.delete(key)
    const started = await completeInSlices(
      this.#cluster.deps,
      mapSteps(ranges, (range) => this.#startSearch(range, now)),
    )
    const searches = started.filter((search) => search !== undefined)
    if (searches.length > 0) await this.#search(searches, now + timeoutMs)
    const ends = new Map<string, Offset>()
    await completeInSlices(
      this.#cluster.deps,
      forEachStep(ranges, (range) => {
        const key = partitionKey(range)
        ends.set(key, this.#cache.get(key)?.readable ?? range.end)
      }),
    )
    return ends
  }

  /** Returns undefined if the cache already has the result. */
  #startSearch(range: UnreadRange, now: Millis): Search | undefined {
    const key = partitionKey(range)
    let cached = this.#cache.get(key)
    if (cached?.end !== range.end)
      this.#cache.set(key, (cached = { end: range.end, since: now, readable: range.end, isFound: false }))
    if (isDone(cached, range)) return undefined
    const windows = new BackwardWindows(range.from, cached.readable, 1)
    return { ...range, scanned: cached, windows, start: windows.from, at: windows.from, found: undefined }
  }

  async #search(searches: readonly Search[], deadline: Millis): Promise<void> {
    const byLeader = new Map<NodeId, Search[]>()
    for (const search of searches) {
      const leader = this.#cluster.knownTopic(search.topic)?.partitions[search.partition]?.leader ?? -1
      if (leader >= 0) addTo(byLeader, leader, search)
    }
    const budget = { bytes: maxReadBytes, deadline }
    await Promise.all(Array.from(byLeader, ([leader, led]) => this.#searchAt(leader, led, budget)))
  }

  async #searchAt(
    leader: NodeId,
    searches: readonly Search[],
    budget: { bytes: number; readonly deadline: Millis },
  ): Promise<void> {
    const { clock } = this.#cluster.deps
    let waiting = searches
    try {
      const connection = await this.#cluster.broker(leader)
      while (waiting.length > 0 && budget.bytes > 0 && clock.monotonic() < budget.deadline) {
        const requested = waiting.slice(0, partitionsPerFetch)
        const { partitions, isThrottled } = await fetchOnce(
          connection,
          requested.map(({ topic, partition, at }) => ({ topic, partition, fetchOffset: at, partitionMaxBytes })),
          {
            maxBytes: partitionsPerFetch * partitionMaxBytes,
            isolation: 'readCommitted',
            rackId: inspectionRack,
            timeoutMs: Math.max(1, budget.deadline - clock.monotonic()),
          },
        )
        const open: Search[] = []
        const passedOver: Search[] = []
        for (const response of partitions) {
          const search = requested.find(
            (candidate) => candidate.topic === response.topic && candidate.partition === response.partition,
          )
          if (search === undefined) continue
          if (response.errorCode !== 0) {
            // Cache the denial, because a retry would be denied again and nodes log every denial.
            if (errorName(response.errorCode) === 'TOPIC_AUTHORIZATION_FAILED')
              finish(search.scanned, search.scanned.end)
            continue
          }
          budget.bytes -= response.records?.length ?? 0
          const outcome = await advanceScan(search, response, search === requested[0], isThrottled)
          if (outcome === 'passedOver') passedOver.push(search)
          else if (outcome === 'open') open.push(search)
        }
        // Put skipped partitions first, because the first partition of a fetch is exempt from the size limit.
        waiting = [...passedOver, ...waiting.slice(partitionsPerFetch), ...open]
      }
    } catch {
      // Ignore the failed fetch: an incomplete scan still gives an upper bound for the readable end.
    }
  }
}

function isDone({ isFound, readable }: ScanResult, { from }: UnreadRange): boolean {
  return isFound || readable <= from
}

function nextWindow(search: Search): 'open' {
  search.windows.next(search.scanned.readable)
  search.start = search.at = search.windows.from
  search.found = undefined
  return 'open'
}

/** Advances a scan with a fetch result. Returns `passedOver` if the next batch exceeded the fetch size limit. */
async function advanceScan(
  search: Search,
  response: PartitionResponse,
  isFirst: boolean,
  isThrottled: boolean,
): Promise<'done' | 'open' | 'passedOver'> {
  const { scanned, at } = search
  // A concurrent call may have completed the scan.
  if (isDone(scanned, search)) return 'done'
  const { lastStableOffset } = response
  if (lastStableOffset >= 0 && lastStableOffset < scanned.end) return finish(scanned, scanned.end)
  const batches = batchesOf(response, at)
  if (batches.length === 0 && !isFirst) {
    // An aborted transaction always ends with a small marker, so a large batch at the very end must be visible.
    return at === scanned.end - 1 && !isThrottled ? finish(scanned, scanned.end) : 'passedOver'
  }
  let isCrowded = false
  for (const batch of batches) {
    if (baseOffset(batch.bytes) >= scanned.readable) break
    isCrowded = !search.windows.admit(batch.bytes)
    search.start = Math.min(search.start, baseOffset(batch.bytes))
    search.found = (await endOfRecords(batch, search)) ?? search.found
  }
  const last = batches.at(-1)
  search.at = last === undefined ? scanned.readable : nextOffset(last.bytes)
  if (search.at < scanned.readable) return isCrowded ? nextWindow(search) : 'open'
  if (search.found !== undefined) return finish(scanned, search.found)
  scanned.readable = Math.min(scanned.readable, search.start)
  return isDone(scanned, search) ? 'done' : nextWindow(search)
}

function finish(result: ScanResult, readable: Offset): 'done' {
  result.readable = readable
  result.isFound = true
  return 'done'
}

/** Returns the offset after the last visible record of a batch, or undefined if it has none. */
async function endOfRecords(batch: FetchedBatch, { from, scanned }: Search): Promise<Offset | undefined> {
  if (batch.skipped || recordCount(batch.bytes) === 0) return undefined
  if (recordCount(batch.bytes) === lastOffsetDelta(batch.bytes) + 1) return lastOffset(batch.bytes) + 1
  // Compaction has removed some of the batch's records.
  const { records } = await decodedBatch({ ...batch, from, to: scanned.end })
  const last = records.at(-1)
  return last === undefined ? undefined : last.offset + 1
}

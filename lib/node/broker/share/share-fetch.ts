/** One ShareFetch. It acquires records from the partitions of its session, and waits if there are none. */
import type { Clock, Timer } from '../../../common/deps.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { TopicPartition } from '../../../common/ids.ts'
import { lengthOf } from '../../coordinator/share/state/share-state.ts'
import { StorageError } from '../../../../storage/types.ts'
import { assertMayWait } from '../fetch/read-memory.ts'
import type { SessionPartition, ShareSession } from './sessions.ts'
import { acquiredBatches, releaseRead, type ShareRead } from './share-log.ts'
import type { SharePartition, Waiter } from './share-partition.ts'
import type { FetchedPartition, FetchLimits } from './types.ts'

/** Dependencies of a fetch. */
export interface ShareFetchDeps {
  readonly clock: Clock
  /** Returns the group's share partition, which may still be loading, or the reason why this broker cannot serve it. */
  readonly open: (groupId: string, topicPartition: TopicPartition) => SharePartition | ErrorName
}

/** Returns a partition's result that has no records. */
export function withoutRecords(topicPartition: TopicPartition, error: ErrorName): FetchedPartition {
  return { topicPartition, error, records: [], acquired: [] }
}

/** Resolves with the partitions that have an error, or records that the caller must release. Rejects only on a bug. */
export function shareFetch(
  session: ShareSession,
  partitions: readonly SessionPartition[],
  limits: FetchLimits,
  deps: ShareFetchDeps,
  abandoned: AbortSignal,
): Promise<readonly FetchedPartition[]> {
  // While it is too busy for records, Samsa's client sends a fetch for 0 records. That fetch must still open the share
  // partitions, so that their start offsets are initialized.
  const wantsRecords = limits.maxRecords > 0 && limits.maxBytes > 0
  if (partitions.length === 0 || abandoned.aborted || (!wantsRecords && limits.concurrency === 'unknown'))
    return Promise.resolve([])
  const first = session.fetches++ % partitions.length
  const rotated = [...partitions.slice(first), ...partitions.slice(0, first)]
  return new Promise((resolve, reject) =>
    new ShareFetch(session, rotated, limits, deps, { abandoned, resolve, reject }).start(),
  )
}

interface Completion {
  readonly abandoned: AbortSignal
  readonly resolve: (results: readonly FetchedPartition[]) => void
  readonly reject: (error: unknown) => void
}

class ShareFetch implements Waiter {
  readonly #session: ShareSession
  readonly #partitions: readonly SessionPartition[]
  readonly #limits: FetchLimits
  readonly #deps: ShareFetchDeps
  readonly #completion: Completion
  readonly #results: FetchedPartition[] = []
  readonly #watched = new Set<SharePartition>()
  #remainingRecords: number
  #remainingBytes: number
  #timer: Timer | undefined
  #isExpired: boolean
  /** `again` means that something has changed during the running attempt. */
  #phase: 'waiting' | 'running' | 'again' | 'ended' = 'waiting'

  constructor(
    session: ShareSession,
    partitions: readonly SessionPartition[],
    limits: FetchLimits,
    deps: ShareFetchDeps,
    completion: Completion,
  ) {
    this.#session = session
    this.#partitions = partitions
    this.#limits = limits
    this.#deps = deps
    this.#completion = completion
    this.#remainingRecords = limits.maxRecords
    this.#remainingBytes = limits.maxBytes
    this.#isExpired = limits.maxWaitMs <= 0
  }

  start(): void {
    this.#session.endFetch = this.#end
    this.retry()
    if (this.#hasEnded()) return
    this.#completion.abandoned.addEventListener('abort', this.#end)
    this.#timer = this.#deps.clock.after(Math.max(0, this.#limits.maxWaitMs), () => {
      this.#isExpired = true
      this.retry()
    })
  }

  retry(): void {
    if (this.#phase === 'running') this.#phase = 'again'
    if (this.#phase !== 'waiting') return
    this.#phase = 'running'
    this.#attempt().catch((bug: unknown) => {
      this.#completion.reject(bug)
      this.#end()
    })
  }

  #hasEnded(): boolean {
    return this.#phase === 'ended'
  }

  readonly #end = (): void => {
    if (this.#hasEnded()) return
    this.#phase = 'ended'
    this.#session.endFetch = undefined
    if (this.#timer !== undefined) this.#completion.abandoned.removeEventListener('abort', this.#end)
    this.#timer?.cancel()
    for (const share of this.#watched) share.unwatch(this)
    this.#completion.resolve(this.#results)
  }

  /** Runs synchronously unless it has to wait for memory, read from the disk or count bytes for `minBytes`. */
  async #attempt(): Promise<void> {
    const isLast = this.#isExpired
    const shares = this.#partitions.flatMap((partition) => this.#shareOf(partition) ?? [])
    const { memory, maxBytes, maxRecords } = this.#limits
    if (memory !== undefined && maxRecords > 0 && maxBytes > 0 && shares.some((share) => share.hasAvailableRecords())) {
      const batchBytes = shares.reduce((max, { partition }) => Math.max(max, partition.config.maxMessageBytes), 0)
      const granted = memory.reserve(maxBytes, batchBytes)
      this.#remainingBytes = typeof granted === 'number' ? granted : await granted
    }
    const mayAcquire = isLast || this.#limits.minBytes <= 1 || (await this.#hasMinBytes(shares))
    for (const share of mayAcquire ? shares : []) {
      if (this.#remainingRecords <= 0 || this.#remainingBytes <= 0 || this.#hasEnded()) break
      const pending = this.#read(share, this.#remainingRecords, this.#remainingBytes)
      const read = pending instanceof Promise ? await pending : pending
      if (read !== undefined && !this.#hasEnded()) this.#acquire(share, read)
      releaseRead(read)
    }
    if (this.#hasEnded()) return
    const mustBeAlone = this.#limits.concurrency === 'shared' && shares.some(({ hasSuspect }) => hasSuspect)
    if (isLast || mustBeAlone || this.#results.length > 0) return this.#end()
    memory?.release()
    const hasChanged = this.#phase === 'again'
    this.#phase = 'waiting'
    if (hasChanged) this.retry()
    else assertMayWait(memory)
  }

  /** Returns the open share partition and watches it, or records the partition's error. */
  #shareOf(partition: SessionPartition): SharePartition | undefined {
    const { topicPartition, share: previous } = partition
    // Report the error of a share partition that was closed while this fetch was waiting on it. Errors from before this
    // fetch may no longer apply, so they are ignored.
    const failure = previous !== undefined && this.#watched.has(previous) ? (previous.closeError ?? 'NONE') : 'NONE'
    const share = failure === 'NONE' ? this.#deps.open(this.#session.groupId, topicPartition) : failure
    if (typeof share === 'string') return void this.#results.push(withoutRecords(topicPartition, share))
    if (share !== previous) share.attach()
    partition.share = share
    share.watch(this)
    this.#watched.add(share)
    return share
  }

  async #hasMinBytes(shares: readonly SharePartition[]): Promise<boolean> {
    let missingBytes = Math.min(this.#limits.minBytes, this.#remainingBytes)
    for (const share of shares) {
      const read = await this.#read(share, Infinity, missingBytes)
      releaseRead(read)
      missingBytes -= read?.sizeBytes ?? 0
      if (missingBytes <= 0 || read?.hasMore === true) return true
    }
    return false
  }

  #read(
    share: SharePartition,
    maxRecords: number,
    maxBytes: number,
  ): ShareRead | Promise<ShareRead | undefined> | undefined {
    const fail = (error: unknown): undefined => {
      if (!(error instanceof StorageError)) throw error
      if (share.isOpen()) share.partition.report(error, 'could not read a batch')
      const { topicPartition } = share.partition
      if (!this.#hasEnded() && !this.#results.some((result) => result.topicPartition === topicPartition))
        this.#results.push(
          withoutRecords(topicPartition, share.isOpen() ? 'KAFKA_STORAGE_ERROR' : 'NOT_LEADER_OR_FOLLOWER'),
        )
      return undefined
    }
    try {
      const read = share.read(maxRecords, maxBytes)
      return read instanceof Promise ? read.catch(fail) : read
    } catch (error) {
      return fail(error)
    }
  }

  #acquire(share: SharePartition, { from, batches, sizeBytes }: ShareRead): void {
    const hasOtherRecords = this.#remainingRecords < this.#limits.maxRecords
    // Only the first batch of a response may exceed the size limit (KIP-74).
    if (hasOtherRecords && sizeBytes > this.#remainingBytes) return
    const request = {
      maxRecords: this.#remainingRecords,
      isExact: this.#limits.isExact,
      hasOtherRecords,
      isShared: this.#limits.concurrency === 'shared',
      from,
      batches,
    }
    const { acquired = [], isIsolated = false } = share.acquire(this.#session.memberId, request) ?? {}
    if (acquired.length === 0) return
    const records = acquiredBatches(batches, acquired)
    this.#results.push({ topicPartition: share.partition.topicPartition, error: 'NONE', records, acquired })
    this.#remainingBytes -= records.reduce((sum, { length }) => sum + length, 0)
    this.#remainingRecords -= isIsolated ? Infinity : acquired.reduce((sum, range) => sum + lengthOf(range), 0)
  }
}

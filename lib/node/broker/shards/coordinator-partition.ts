/**
 * A local replica of one partition of a coordinator's internal topic. While the replica leads, this broker coordinates
 * the groups or transactions that are stored in the partition. It loads them into a shard, and reloads the shard
 * whenever the shard and the log might differ.
 */
import { assert } from '../../../common/assert.ts'
import { backoffMs } from '../../../common/backoff.ts'
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, Millis } from '../../../common/ids.ts'
import type { Timer } from '../../../common/deps.ts'
import type { TransactionMarker } from '../../../common/transaction-marker.ts'
import type { CoordinatorShard, ShardTypes } from '../../coordinator/shard.ts'
import { isCorruption } from '../../../../storage/types.ts'
import type { Partition } from '../partition.ts'
import { type Load, loadShard } from './load-shard.ts'
import { type ServingDeps, ServingShard, type ShardOwner } from './serving-shard.ts'
import { generationOf } from '../../../common/generations.ts'
import { markReached } from '../../../common/mark.ts'
import type { Turns } from '../../../io/turns.ts'

/** The dependencies that all partitions of a coordinator share. */
export interface CoordinatorPartitionDeps<T extends ShardTypes> extends ServingDeps<T> {
  readonly turns: Turns
  readonly makeShard: () => CoordinatorShard<T>
  /** Schedules a call to `flush`. */
  readonly scheduleFlush: (partition: CoordinatorPartition<T>) => void
  /** Schedules a later call to `checkLeadership`. */
  readonly scheduleLeadershipCheck: (partition: CoordinatorPartition<T>) => void
}

type State<T extends ShardTypes> =
  | { readonly kind: 'idle' }
  | { readonly kind: 'loading'; readonly leaderEpoch: LeaderEpoch; readonly load: Load }
  | { readonly kind: 'failed'; readonly leaderEpoch: LeaderEpoch; readonly retry: Timer }
  | { readonly kind: 'serving'; readonly leaderEpoch: LeaderEpoch; readonly serving: ServingShard<T> }

const idle = { kind: 'idle' } as const

/** Exponential backoff after failed loads. */
const firstBackoffMs: Millis = 500
const maxBackoffMs: Millis = 30_000

/** Manages the shard of one partition, from the creation of the local replica until `close`. */
export class CoordinatorPartition<T extends ShardTypes> implements ShardOwner<T> {
  readonly partition: Partition
  readonly #deps: CoordinatorPartitionDeps<T>
  #state: State<T> = idle
  #loadFailures = 0
  /** Metadata changes that the shard has not seen yet. */
  #hasNewMetadata = false
  #deletedTopics: string[] = []
  readonly #reader = {
    committedOnly: false,
    grown: (): void => undefined,
    changed: (): void => this.#deps.scheduleLeadershipCheck(this),
  }

  constructor(partition: Partition, deps: CoordinatorPartitionDeps<T>) {
    this.partition = partition
    this.#deps = deps
    partition.watch(this.#reader)
    partition.whenOpened(() => deps.scheduleLeadershipCheck(this))
  }

  /** Rejects all pending requests with NOT_COORDINATOR. */
  close(): void {
    this.partition.unwatch(this.#reader)
    this.#unload('NOT_COORDINATOR')
  }

  get isLoading(): boolean {
    return this.#state.kind === 'loading'
  }

  get isServing(): boolean {
    return this.#state.kind === 'serving'
  }

  get #serving(): ServingShard<T> | undefined {
    return this.#state.kind === 'serving' ? this.#state.serving : undefined
  }

  /** Whether the most recent batch is still being replicated. */
  get hasUncommitted(): boolean {
    return this.#serving?.hasUncommitted === true
  }

  /** The time at which `tick` must be called next. */
  get nextDeadlineMs(): Millis | undefined {
    return this.#serving?.nextDeadlineMs
  }

  /** Returns undefined unless the shard is loaded. */
  list(): readonly T['listed'][] | undefined {
    return this.#serving?.list()
  }

  /** Loads or drops the shard if this replica has become leader or follower, or if its log has changed. */
  checkLeadership(): void {
    const { partition } = this
    const state = this.#state
    const leads = partition.servingError('leader', 'wait') === 'NONE'
    if (!leads) {
      // Discard pending changes, because a deleted topic may have been recreated by the time this replica leads again.
      this.#hasNewMetadata = false
      this.#deletedTopics = []
      return this.#unload('NOT_COORDINATOR')
    }
    if (state.kind === 'idle' || state.leaderEpoch !== partition.leaderEpoch) return this.#startLoading()
    if (this.#serving?.isUpToDate === false) this.reload('the log has records from another writer')
  }

  /** Handles a request. Rejects with the same errors as `CoordinatorService.handle`. */
  handle(request: T['request'], caller: T['caller'], signal?: AbortSignal): Promise<T['answer']> {
    this.checkLeadership()
    return this.#serving?.handle(request, caller, signal) ?? Promise.reject(new ApiError(this.#unavailableError()))
  }

  /** See `ServingShard.endTransaction`. Returns NOT_LEADER_OR_FOLLOWER while the shard is not loaded. */
  endTransaction(marker: TransactionMarker, transactionVersion: number): Promise<ErrorName> {
    this.checkLeadership()
    return this.#serving?.endTransaction(marker, transactionVersion) ?? Promise.resolve('NOT_LEADER_OR_FOLLOWER')
  }

  #unavailableError(): ErrorName {
    const { partition } = this
    if (this.#state.kind === 'loading' || partition.isOpening) return 'COORDINATOR_LOAD_IN_PROGRESS'
    if (this.#state.kind === 'failed') return 'COORDINATOR_NOT_AVAILABLE'
    return partition.servingError('leader', 'now') === 'KAFKA_STORAGE_ERROR'
      ? 'COORDINATOR_NOT_AVAILABLE'
      : 'NOT_COORDINATOR'
  }

  /** Appends the records that recent operations have produced. */
  flush(): void {
    this.#serving?.flush()
  }

  /** Runs expired timers. */
  tick(nowMs: Millis): void {
    const serving = this.#serving
    if (serving === undefined || (serving.nextDeadlineMs ?? Infinity) > nowMs) return
    if (serving.tick(nowMs) === 'reload') this.reload('the partition accepts appends again')
    else this.#passMetadata()
  }

  metadataChanged(deletedTopics: readonly string[]): void {
    // An idle partition needs no update, because a later load sees the current topics. Topic deletions that happen
    // during a load must be applied once the load finishes.
    if (this.#state.kind === 'idle') return
    this.#hasNewMetadata = true
    if (deletedTopics.length > 0) this.#deletedTopics = [...this.#deletedTopics, ...deletedTopics]
    this.#passMetadata()
  }

  #passMetadata(): void {
    const deleted = this.#deletedTopics
    if (!this.#hasNewMetadata || this.#serving?.metadataChanged(deleted) !== true) return
    this.#hasNewMetadata = false
    this.#deletedTopics = []
  }

  // Load and unload

  #startLoading(): void {
    this.#unload('NOT_COORDINATOR')
    const load: Load = {
      cancelled: false,
      generation: generationOf(this.partition.leaderEpoch),
      lossEpoch: this.partition.image?.lossEpoch,
    }
    this.#state = { kind: 'loading', leaderEpoch: this.partition.leaderEpoch, load }
    void this.#load(this.partition.leaderEpoch, load)
  }

  async #load(leaderEpoch: LeaderEpoch, load: Load): Promise<void> {
    const { partition } = this
    const { clock, turns, makeShard, format } = this.#deps
    const { log } = partition
    const shard = makeShard()
    const endOffset = log.logEndOffset
    const startedMs = clock.monotonic()
    try {
      if (log.isDamaged) throw new Error('the log has lost records')
      await loadShard(log, endOffset, shard, format, turns, load)
    } catch (error) {
      if (load.cancelled) return
      if (isCorruption(error)) partition.report(error, 'could not read a batch')
      this.#loadFailed(leaderEpoch, error)
      return
    }
    if (load.cancelled) return
    assert(this.#state.kind === 'loading' && this.#state.load === load, 'only the newest load may serve requests')
    const serving = new ServingShard(partition, shard, endOffset, this.#deps, this)
    this.#state = { kind: 'serving', leaderEpoch, serving }
    this.#loadFailures = 0
    this.#log('loaded', leaderEpoch, serving, { endOffset, ms: Math.round(clock.monotonic() - startedMs) })
    if (endOffset > partition.highWatermark) markReached('a coordinator has loaded uncommitted records')
    serving.start()
    this.#passMetadata()
    this.#deps.scheduleLeadershipCheck(this)
  }

  #loadFailed(leaderEpoch: LeaderEpoch, error: unknown): void {
    const { clock, logger } = this.#deps
    const retryMs = backoffMs(++this.#loadFailures, firstBackoffMs, maxBackoffMs)
    logger.error(
      { partition: this.partition.name, leaderEpoch, err: error, retryMs },
      `could not load ${this.#deps.format.contents}, retrying`,
    )
    const retry = clock.after(retryMs, () => {
      this.#state = idle
      this.checkLeadership()
    })
    this.#state = { kind: 'failed', leaderEpoch, retry }
  }

  #unload(error: ErrorName): void {
    const state = this.#state
    this.#state = idle
    switch (state.kind) {
      case 'idle':
        return
      case 'loading':
        state.load.cancelled = true
        return
      case 'failed':
        return state.retry.cancel()
      case 'serving':
        this.#log('unloaded', state.leaderEpoch, state.serving, { error })
        return state.serving.end(error)
    }
  }

  /**
   * Logs a load or unload. The topic has many partitions and most may be empty, so empty shards are logged at debug
   * level.
   */
  #log(verb: string, leaderEpoch: LeaderEpoch, serving: ServingShard<T>, more: object): void {
    const { contents } = this.#deps.format
    const count = serving.list().length
    const fields = { partition: this.partition.name, leaderEpoch, [contents]: count, ...more }
    if (count > 0) this.#deps.logger.info(fields, `${verb} ${contents}`)
    else this.#deps.logger.debug(fields, `${verb} ${contents}`)
  }

  /** Drops the shard and loads it again from the log. Responses that only wait for replication are still sent. */
  reload(reason: string): void {
    const serving = this.#serving
    if (serving === undefined) return
    this.#deps.logger.warn({ partition: this.partition.name, reason }, `reloading ${this.#deps.format.contents}`)
    serving.endForReload()
    if (this.#serving !== serving) return
    this.#state = idle
    this.checkLeadership()
  }

  scheduleFlush(): void {
    this.#deps.scheduleFlush(this)
  }

  diverged(serving: ServingShard<T>, error: ErrorName): void {
    if (this.#serving !== serving) return
    this.#deps.logger.warn(
      { partition: this.partition.name, error },
      `${this.#deps.format.contents} may differ from the log, reloading from the log`,
    )
    markReached('the state of a coordinator may differ from its log')
    this.#unload(error)
    this.checkLeadership()
  }

  crashed(serving: ServingShard<T>, bug: unknown): void {
    if (this.#serving !== serving) return
    this.#unload('COORDINATOR_NOT_AVAILABLE')
    this.#loadFailed(serving.leaderEpoch, bug)
  }

  recordsTooLarge(serving: ServingShard<T>, reason: string): void {
    if (this.#serving === serving) this.reload(`the records of a request are too large: ${reason}`)
  }

  logReverted(): void {
    this.#deps.scheduleLeadershipCheck(this)
  }
}

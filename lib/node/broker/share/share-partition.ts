/**
 * One share group's view of a partition that this broker leads. It connects the delivery state to the log, the share
 * coordinator, the clock and the waiting fetches. It exists while a share session uses it or it has unfinished work.
 */
import type { Timer } from '../../../common/deps.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, Millis, Offset } from '../../../common/ids.ts'
import type { DeadLetterProblem } from '../../../common/share-groups.ts'
import type { AcquireRequest, Acquisition } from '../../coordinator/share/delivery/acquisition.ts'
import {
  type Acknowledgement,
  type ArchivingRange,
  DeliveryState,
  type Refusal,
} from '../../coordinator/share/delivery/delivery-state.ts'
import type { ShareKey } from '../../coordinator/share/state/share-state.ts'
import { Debounced } from '../../../io/debounced.ts'
import type { ReadListener } from '../fetch/readers.ts'
import type { Partition } from '../partition.ts'
import { type Archive, type DeadLetterDeps, DeadLetterWriter } from './dead-letters.ts'
import { type LoadDeps, loadState } from './load-state.ts'
import { type ProgressDeps, type ProgressOwner, ProgressWriter } from './progress-writer.ts'
import type { RecentActivity } from './recent-activity.ts'
import { ShareLog, type ShareRead } from './share-log.ts'
import type { ShareSettings } from './types.ts'

/** The dependencies that all share partitions of a broker have in common. */
export interface SharePartitionDeps extends LoadDeps, ProgressDeps, DeadLetterDeps {
  readonly activityOf: (key: ShareKey, stateEpoch: number) => RecentActivity
  readonly onClosed: (share: SharePartition) => void
}

/** A fetch that waits for records. */
export interface Waiter {
  /** Tries to acquire records. If they are cached, they are acquired before this method returns. */
  retry(): void
}

/** The response to acknowledgements for a partition whose locks this broker does not have. */
export const notLoaded: Refusal = {
  error: 'UNKNOWN_TOPIC_OR_PARTITION',
  message: 'This broker holds no locks for the partition. Its leader may have changed.',
}

/** The parts of a share partition that exist once its state is loaded. */
interface Loaded {
  readonly stateEpoch: number
  readonly delivery: DeliveryState
  readonly writer: ProgressWriter
  readonly deadLetters: DeadLetterWriter
  readonly recent: RecentActivity
}

/** A share partition, from the start of its load until `close`. */
export class SharePartition {
  readonly key: ShareKey
  readonly partition: Partition
  /** Undefined while the share partition is open. NONE means that it may be opened again immediately. */
  closeError: ErrorName | undefined
  readonly #deps: SharePartitionDeps
  readonly #log: ShareLog
  readonly #waiters = new Set<Waiter>()
  readonly #endOfTurn = new Debounced(() => this.#guarded(() => this.#wake()))
  readonly #reader: ReadListener = {
    committedOnly: false,
    grown: () => (this.#waiters.size > 0 ? this.#endOfTurn.schedule() : undefined),
    changed: () => this.#endOfTurn.schedule(),
  }
  #leaderEpoch: LeaderEpoch
  #loaded: Loaded | undefined
  /** The version of the delivery state that the writer was last told about. */
  #reportedVersion = 0
  #sessions = 0
  #lockTimer: { readonly atMs: Millis; readonly timer: Timer } | undefined
  /** True during an attempt to write dead letters, and during the backoff after it. */
  #isWritingDeadLetters = false
  #deadLetterTimer: Timer | undefined

  /** This broker must be the leader of `partition`. */
  constructor(key: ShareKey, partition: Partition, deps: SharePartitionDeps) {
    this.key = key
    this.partition = partition
    this.#deps = deps
    this.#leaderEpoch = partition.leaderEpoch
    this.#log = new ShareLog(partition)
    partition.watch(this.#reader)
    this.#load().catch((bug: unknown) => this.#crashed(bug))
  }

  get #settings(): ShareSettings {
    return this.#deps.settingsOf(this.key.groupId)
  }

  async #load(): Promise<void> {
    const state = await loadState(this.key, this.#leaderEpoch, this.#deps, () => !this.isOpen())
    if (state === 'cancelled' || !this.isOpen()) return
    // Kafka responds with UNKNOWN_SERVER_ERROR if no member of the group has subscribed to the topic.
    if (typeof state === 'string')
      return this.close(state === 'fenced' ? 'NOT_LEADER_OR_FOLLOWER' : 'UNKNOWN_SERVER_ERROR')
    const { stateEpoch } = state
    const recent = this.#deps.activityOf(this.key, stateEpoch)
    const delivery = new DeliveryState(state, recent)
    const writer = new ProgressWriter(this.key, this.#progressOwner(delivery, stateEpoch), this.#deps)
    const source = { groupId: this.key.groupId, partition: this.partition, isOpen: () => this.isOpen() }
    const archive: Archive = (offsets, outcome) => {
      const records = delivery.archive(offsets, outcome)
      if (records > 0 && outcome === 'expired') recent.expired()
      else if (records > 0) recent.gaveUp(records)
      return records
    }
    const deadLetters = new DeadLetterWriter(source, this.#deps, archive)
    this.#loaded = { stateEpoch, delivery, writer, deadLetters, recent }
    // Dead letters are written after a state write, so trigger one if the previous leader left any unwritten.
    if (delivery.archivingRanges(this.#settings).length > 0) writer.changed()
    this.#endOfTurn.schedule()
  }

  #progressOwner(delivery: DeliveryState, stateEpoch: number): ProgressOwner {
    return {
      snapshot: () => {
        const archiving = this.#isWritingDeadLetters ? [] : delivery.archivingRanges(this.#settings)
        const onStored = (): void => {
          if (archiving.length > 0) this.#writeDeadLetters(archiving).catch((bug: unknown) => this.#crashed(bug))
          this.#endOfTurn.schedule()
        }
        return { state: { ...delivery.progress(), stateEpoch, leaderEpoch: this.#leaderEpoch }, onStored }
      },
      fenced: (by) => this.close(by === 'leader' ? 'NOT_LEADER_OR_FOLLOWER' : 'NONE'),
      crashed: (bug) => this.#crashed(bug),
    }
  }

  /** Whether this broker has led the partition since the load. If it has not, the share partition is closed. */
  isOpen(): boolean {
    if (this.closeError !== undefined) return false
    const { partition } = this
    const error = partition.servingError('leader', 'now')
    // If the leader epoch has advanced by at most one and this broker is still the leader, no other broker can have
    // delivered records in between.
    if (error === 'NONE' && partition.leaderEpoch <= this.#leaderEpoch + 1) {
      this.#leaderEpoch = partition.leaderEpoch
      return true
    }
    this.close(error)
    return false
  }

  /** Drops all locks, fails the pending acknowledgements, and passes `error` to the waiting fetches. */
  close(error: ErrorName): void {
    if (this.closeError !== undefined) return
    this.closeError = error
    this.partition.unwatch(this.#reader)
    this.#lockTimer?.timer.cancel()
    this.#deadLetterTimer?.cancel()
    this.#loaded?.writer.close()
    this.#loaded = undefined
    this.#deps.onClosed(this)
    this.#endOfTurn.schedule()
  }

  /** Returns the state in memory, unless it is still loading or belongs to another state epoch. */
  inspect(stateEpoch: number): { delivery: DeliveryState; problem: DeadLetterProblem | undefined } | undefined {
    const loaded = this.isOpen() ? this.#loaded : undefined
    return loaded?.stateEpoch === stateEpoch
      ? { delivery: loaded.delivery, problem: loaded.deadLetters.problem }
      : undefined
  }

  // Sessions and fetches

  /** Whether a record that may have crashed its consumers is waiting to be delivered on its own. */
  get hasSuspect(): boolean {
    return this.#loaded?.delivery.hasSuspect === true && this.#fetchOffset(this.#settings) !== undefined
  }

  /**
   * Registers a share session. The group's offsets may have been reset since the load, so this triggers a write, which
   * is fenced in that case.
   */
  attach(): void {
    this.#sessions++
    this.#loaded?.writer.changed()
  }

  detach(): void {
    this.#sessions--
    this.#endOfTurn.schedule()
  }

  watch(waiter: Waiter): void {
    this.#waiters.add(waiter)
  }

  unwatch(waiter: Waiter): void {
    this.#waiters.delete(waiter)
  }

  hasAvailableRecords(): boolean {
    return this.#fetchOffset(this.#settings) !== undefined
  }

  /** Reads the records that a fetch may acquire, or returns undefined if there are none. Fails with a StorageError. */
  read(maxRecords: number, maxBytes: number): ShareRead | Promise<ShareRead> | undefined {
    const settings = this.#settings
    this.#loaded?.recent.fetched()
    const from = this.#fetchOffset(settings)
    if (from === undefined) return undefined
    const inFlight = (this.#loaded?.delivery.endOffset ?? from) - from
    return this.#log.read(from, inFlight + maxRecords, maxBytes, settings)
  }

  /** Acquires records from the result of `read`. Returns undefined if the share partition was closed since the read. */
  acquire(memberId: string, request: AcquireRequest): Acquisition | undefined {
    const delivery = this.isOpen() ? this.#loaded?.delivery : undefined
    if (delivery === undefined) return undefined
    const settings = this.#settings
    const nowMs = this.#deps.clock.monotonic()
    const acquisition = delivery.acquire(memberId, request, settings, nowMs)
    if (acquisition.acquired.length > 0) this.#expireLocksAt(nowMs + settings.lockDurationMs)
    // Another fetch may have taken these records during the read. Later records may still be available.
    else if (delivery.nextFetchOffset(settings) !== request.from) this.#endOfTurn.schedule()
    this.#storeChanges()
    return acquisition
  }

  /** Applies acknowledgements immediately, and resolves once they are replicated or have been refused. */
  async acknowledge(memberId: string, acks: readonly Acknowledgement[]): Promise<Refusal | undefined> {
    const loaded = this.isOpen() ? this.#loaded : undefined
    if (loaded === undefined) return notLoaded
    this.#followLogStart(loaded.delivery)
    const refusal = loaded.delivery.acknowledge(memberId, acks, this.#settings, this.#deps.clock.monotonic())
    if (refusal !== undefined) return refusal
    this.#storeChanges()
    if (acks.every(({ type }) => type === 'renew')) return undefined
    const error = await loaded.writer.stored()
    if (error === 'NONE') return undefined
    return { error, message: 'The acknowledgement may not have been stored, so the records may be delivered again.' }
  }

  /** Releases the records of a member whose share session has ended. */
  release(memberId: string): void {
    this.#loaded?.delivery.releaseMember(memberId, this.#settings)
    this.#storeChanges()
  }

  /**
   * Returns the first offset that can be acquired now. Returns undefined while state writes are failing, because the
   * records could not be acknowledged.
   */
  #fetchOffset(settings: ShareSettings): Offset | undefined {
    if (this.#loaded === undefined || this.#loaded.writer.isFailing) return undefined
    const { delivery } = this.#loaded
    this.#followLogStart(delivery)
    const from = delivery.nextFetchOffset(settings)
    return from !== undefined && from < this.#log.endOffset(settings) ? from : undefined
  }

  #followLogStart(delivery: DeliveryState): void {
    const offsets = delivery.advanceToLogStart(this.partition.log.logStartOffset)
    if (offsets > 0) {
      this.#loaded?.recent.expired()
      this.#deps.logger.warn(
        { groupId: this.key.groupId, partition: this.partition.name, offsets },
        'records were deleted before a share group had finished processing them',
      )
    }
    this.#storeChanges()
  }

  // Background work

  #storeChanges(): void {
    if (this.#loaded === undefined || this.#loaded.delivery.version === this.#reportedVersion) return
    this.#reportedVersion = this.#loaded.delivery.version
    this.#loaded.writer.changed()
    this.#endOfTurn.schedule()
  }

  /** Offers the available records to the waiting fetches in order of arrival, and stops once all are taken. */
  #wake(): void {
    const mayServe = this.isOpen() && this.partition.servingError('leader', 'wait') === 'NONE'
    for (const waiter of this.#waiters) {
      if (mayServe && this.#fetchOffset(this.#settings) === undefined) break
      waiter.retry()
    }
    const isBusy = this.#sessions > 0 || this.#isWritingDeadLetters || this.#loaded?.writer.isStored === false
    if (!isBusy && this.#loaded?.delivery.nextExpiryMs === undefined) this.close('NONE')
  }

  #expireLocksAt(atMs: Millis): void {
    if (this.#lockTimer !== undefined && this.#lockTimer.atMs <= atMs) return
    const { clock } = this.#deps
    this.#lockTimer?.timer.cancel()
    const timer = clock.after(Math.max(0, atMs - clock.monotonic()), () => this.#guarded(() => this.#expireLocks()))
    this.#lockTimer = { atMs, timer }
  }

  #expireLocks(): void {
    this.#lockTimer = undefined
    this.#loaded?.delivery.expireLocks(this.#settings, this.#deps.clock.monotonic())
    this.#storeChanges()
    const nextMs = this.#loaded?.delivery.nextExpiryMs
    if (nextMs !== undefined) this.#expireLocksAt(nextMs)
  }

  async #writeDeadLetters(ranges: readonly ArchivingRange[]): Promise<void> {
    const loaded = this.#loaded
    if (loaded === undefined) return
    this.#isWritingDeadLetters = true
    const delayMs = await loaded.deadLetters.write(ranges)
    if (!this.isOpen()) return
    const resume = (): void => {
      this.#isWritingDeadLetters = false
      this.#followLogStart(loaded.delivery)
      if (loaded.delivery.archivingRanges(this.#settings).length === 0) loaded.deadLetters.succeeded()
      // This write starts the next attempt if records are still waiting. It is fenced if the group has been deleted.
      loaded.writer.changed()
    }
    this.#storeChanges()
    if (delayMs === 0) resume()
    else this.#deadLetterTimer = this.#deps.clock.after(delayMs, () => this.#guarded(resume))
  }

  #guarded(work: () => void): void {
    try {
      work()
    } catch (bug) {
      this.#crashed(bug)
    }
  }

  /** Discards a state that may be partly changed. The next fetch loads the stored state again. */
  #crashed(bug: unknown): void {
    this.#deps.logger.error({ ...this.key, err: bug }, 'unexpected error in a share partition, reloading it')
    this.close('UNKNOWN_SERVER_ERROR')
  }
}

/**
 * Deletes old segments by age and size. The partition leader decides what to delete, and the followers adopt its log
 * start offset. The store frees the space in small steps.
 */
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { AgingClock, Logger, Timer } from '../../../common/deps.ts'
import { markReached } from '../../../common/mark.ts'
import { type LogSegment, type PartitionLog, StorageError } from '../../../../storage/types.ts'
import type { Partition } from '../partition.ts'
import { planDeletion } from './retention-rules.ts'
import type { Turns } from '../../../io/turns.ts'

/** Dependencies of retention. */
export interface RetentionDeps {
  readonly partitions: { all(): Iterable<Partition> }
  readonly backups?: { suspendsCleanup(partition: Partition): boolean }
  readonly clock: AgingClock
  readonly logger: Logger
  readonly turns: Turns
}

/** When a segment without timestamps was first seen, and when it last grew. */
interface Growth {
  readonly since: Timestamp
  readonly endOffset: Offset
  readonly at: Timestamp
}

/** The periodic retention check of a broker. */
export class Retention {
  readonly #deps: RetentionDeps
  readonly #checkMs: Millis
  /** The observed growth of segments without timestamps, whose age is otherwise unknown. It is lost at a restart. */
  readonly #growth = new WeakMap<PartitionLog, Map<Offset, Growth>>()
  #timer: Timer
  #running: Promise<void> = Promise.resolve()
  #closed = false

  /** `checkMs` is `log.retention.check.interval.ms`, and `maxFirstCheckMs` is `log.initial.task.delay.ms`. */
  constructor(checkMs: Millis, maxFirstCheckMs: Millis, deps: RetentionDeps) {
    this.#deps = deps
    this.#checkMs = checkMs
    this.#timer = this.#schedule(Math.min(checkMs, maxFirstCheckMs))
  }

  #schedule(delayMs: Millis): Timer {
    return this.#deps.clock.after(delayMs, () => {
      this.#running = this.#checkAll().then(() => {
        if (!this.#closed) this.#timer = this.#schedule(this.#checkMs)
      })
    })
  }

  /** Stops the checks. Resolves when the current deletion has finished. */
  async close(): Promise<void> {
    this.#closed = true
    this.#timer.cancel()
    await this.#running
  }

  async #checkAll(): Promise<void> {
    const { partitions, turns } = this.#deps
    // The deletions of one slice share one write.
    const checks: Promise<void>[] = []
    for (const partition of [...partitions.all()]) {
      if (turns.mustYield('retention')) {
        await Promise.all(checks.splice(0))
        await turns.next('retention')
      }
      if (this.#closed) break
      checks.push(this.#check(partition))
    }
    await Promise.all(checks)
  }

  async #check(partition: Partition): Promise<void> {
    const { config, replica, highWatermark } = partition
    const log = replica?.log
    if (log === undefined || partition.role !== 'leader' || !config.deletes) return
    if (this.#deps.backups?.suspendsCleanup(partition) === true) return
    const { retentionMs, retentionBytes, segmentMs, savedPeriods } = config
    if (retentionMs < 0 && retentionBytes < 0) return
    const { clock } = this.#deps
    const now = clock.past(0, savedPeriods)
    const seen = this.#lastSeen(log, now)
    // The log rolls segments by record timestamps. A segment without timestamps is rolled here, by its observed age.
    const activeSince = seen.get(log.segments.at(-1)?.baseOffset ?? -1)?.since ?? now
    if (now - activeSince > segmentMs) log.roll()
    const lastWritten = ({ baseOffset }: LogSegment): Timestamp => seen.get(baseOffset)?.at ?? now
    const deletion = planDeletion(log.segments, {
      retentionMs,
      retentionBytes,
      highWatermark,
      now: clock.past(retentionMs, savedPeriods) + retentionMs,
      lastWritten,
    })
    if (deletion === undefined) return
    const { to, bySize, byTime } = deletion
    try {
      markReached('retention deletes records')
      if (deletion.includesActive) log.roll()
      await log.deleteTo(to)
    } catch (error) {
      if (!(error instanceof StorageError)) throw error
      if (error.kind !== 'closed') partition.report(error, 'could not delete old records')
      return
    }
    partition.logStartRaised()
    this.#deps.logger.info(
      { partition: partition.name, logStartOffset: to, segmentsBySize: bySize, segmentsByTime: byTime },
      'old records deleted',
    )
  }

  #lastSeen(log: PartitionLog, now: Timestamp): ReadonlyMap<Offset, Growth> {
    const before = this.#growth.get(log)
    const seen = new Map<Offset, Growth>()
    for (const { baseOffset, endOffset, maxTimestamp } of log.segments) {
      if (maxTimestamp >= 0) continue
      const growth = before?.get(baseOffset)
      seen.set(
        baseOffset,
        growth?.endOffset === endOffset ? growth : { since: growth?.since ?? now, endOffset, at: now },
      )
    }
    if (seen.size > 0) this.#growth.set(log, seen)
    else if (before !== undefined) this.#growth.delete(log)
    return seen
  }
}

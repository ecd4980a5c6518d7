/**
 * Verifies all stored batches in the background. Consumers rarely read a follower's copy, so corruption would otherwise
 * stay unnoticed until that copy is needed. A finding starts the same repair as a failed read.
 */
import type { ScrubProgress } from '../../../../storage/corruption.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import type { ScrubFacts } from '../../../common/health/facts.ts'
import { type Millis, type Offset, partitionKey } from '../../../common/ids.ts'
import { byCodeUnits } from '../../../common/lists.ts'
import type { Turns } from '../../../io/turns.ts'
import type { Partition } from '../partition.ts'

/** The configs `samsa.scrub.*`. A rate of 0 disables the scrubber. */
export interface ScrubOptions {
  readonly bytesPerSecond: number
  readonly intervalMs: Millis
}

type Replica = Pick<Partition, 'name' | 'topicPartition' | 'defect' | 'replica'>

interface ScrubberDeps {
  readonly logs: Pick<LogStore, 'state' | 'verifyFrom' | 'scrubProgress' | 'saveScrubProgress'>
  readonly partitions: () => Iterable<Replica>
  readonly logRepairs: { readonly corrupt: readonly Partition[] }
  readonly clock: Clock
  readonly turns: Pick<Turns, 'hasBacklog'>
  readonly logger: Logger
}

/** A node that has just started is busy catching up. The same delay follows an error. */
const restMs: Millis = 300_000
const saveIntervalMs: Millis = 30_000
/** A step counts as at least this size, which bounds the rate of steps among thousands of small logs. */
const minStepBytes = 64 << 10
/** While clients wait for their turn, the scrubber slows down by this factor. It never stops, so that passes end. */
const busyFactor = 10

/** The scrubber of one broker. */
export class Scrubber {
  readonly #options: ScrubOptions
  readonly #deps: ScrubberDeps
  #progress: ScrubProgress
  /** The rest of the current pass, last log first. A log's end is fixed, because producers may be faster. */
  #queue: { readonly key: string; readonly partition: Replica; readonly endOffset: Offset }[] | undefined
  #timer: Timer | undefined
  #savedAtMs: Millis = -Infinity
  #verifiedBytes = 0
  #findings = 0
  #lastFinding: string | null = null
  #isClosed = false

  constructor(options: ScrubOptions, deps: ScrubberDeps) {
    this.#options = options
    this.#deps = deps
    this.#progress = deps.logs.scrubProgress() ?? { next: null, completedAt: null }
    if (options.bytesPerSecond > 0) this.#continueAfter(Math.min(restMs, options.intervalMs))
  }

  describe(): ScrubFacts {
    const { completedAt } = this.#progress
    const { corrupt } = this.#deps.logRepairs
    return {
      lastPassAgeMs: completedAt === null ? null : Math.max(0, this.#deps.clock.now() - completedAt),
      verifiedBytes: this.#verifiedBytes,
      findings: this.#findings,
      lastFinding: this.#lastFinding,
      unrepairedLogs: corrupt.length,
      firstUnrepaired: corrupt[0] === undefined ? null : describeCorruption(corrupt[0]),
    }
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #continueAfter(delayMs: Millis): void {
    if (this.#isClosed) return
    this.#timer = this.#deps.clock.after(delayMs, () => {
      void this.#step()
        .catch((error: unknown) => {
          if (!this.#isClosed) this.#deps.logger.warn({ err: error }, 'the scrubber has failed, and will retry')
          return restMs
        })
        .then((nextMs) => this.#continueAfter(nextMs))
    })
  }

  /** Does one piece of work, and returns the time until the next one. */
  async #step(): Promise<Millis> {
    const { logs, clock, turns, logger } = this.#deps
    const { next, completedAt } = this.#progress
    // The difference is negative if the clock was set back.
    const waitMs = this.#options.intervalMs - Math.abs(clock.now() - (completedAt ?? -Infinity))
    if (next === null && waitMs > 0) return Math.min(waitMs, restMs)
    if (logs.state !== 'open') return restMs
    const queue = (this.#queue ??= this.#logsFrom(next?.key ?? ''))
    const log = queue.at(-1)
    if (log === undefined) {
      this.#queue = undefined
      this.#progress = { next: null, completedAt: clock.now() }
      logger.info({ findings: this.#findings }, 'the scrubber has completed a pass')
      await logs.saveScrubProgress(this.#progress)
      return 0
    }
    const { bytes, endOffset } = await this.#verify(log.partition, next?.key === log.key ? next.offset : 0)
    if (endOffset >= log.endOffset) queue.pop()
    this.#progress = { next: { key: log.key, offset: Math.min(endOffset, log.endOffset) }, completedAt }
    if (clock.monotonic() - this.#savedAtMs >= saveIntervalMs && !this.#isClosed) {
      this.#savedAtMs = clock.monotonic()
      await logs.saveScrubProgress(this.#progress)
    }
    return ((turns.hasBacklog ? busyFactor : 1) * 1000 * Math.max(bytes, minStepBytes)) / this.#options.bytesPerSecond
  }

  #logsFrom(firstKey: string): { key: string; partition: Replica; endOffset: Offset }[] {
    return Array.from(this.#deps.partitions(), (partition) => ({
      key: partitionKey(partition.topicPartition),
      partition,
      endOffset: partition.replica?.log.storedEndOffset ?? 0,
    }))
      .filter(({ key, endOffset }) => key >= firstKey && endOffset > 0)
      .sort((a, b) => byCodeUnits(b.key, a.key))
  }

  async #verify(partition: Replica, from: Offset): Promise<{ readonly bytes: number; readonly endOffset: Offset }> {
    const isKnown = partition.defect !== undefined
    const verified = await this.#deps.logs.verifyFrom(partition.topicPartition, from)
    this.#verifiedBytes += verified.bytes
    const [first] = verified.faults
    if (first === undefined || isKnown || this.#isClosed) return verified
    this.#findings++
    this.#lastFinding = `${partition.name} at offset ${first.from}: ${first.fault}`
    return verified
  }
}

function describeCorruption({ name, log }: Partition): string {
  const [range] = log.corruptRanges
  if (range === undefined) return name
  return range.to > log.logEndOffset
    ? `${name} from offset ${range.from}`
    : `${name} at offsets ${range.from} to ${range.to - 1}`
}

/**
 * One round of compaction of one log. First, an offset map collects the last offset of each key in the dirty range, as
 * far as memory allows. Then everything below the end of the mapped range is cleaned, from the log start on, one
 * replacement at a time. A crash or a truncation between replacements is harmless: each replacement keeps the last
 * record of every key, and the next round begins at the same dirty offset.
 */
import { releaseAll } from '../../../common/buffer-pool.ts'
import type { Offset, ProducerId, Timestamp } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { markReached } from '../../../common/mark.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'
import type { LogSlice, PartitionLog } from '../../../../storage/types.ts'
import type { CodecQueue } from '../codecs/codec-queue.ts'
import { runSectionJob, type SectionJob } from '../codecs/section-jobs.ts'
import type { LogConfig } from '../log-config.ts'
import { AbortedBatches } from './aborted-batches.ts'
import type { CleaningPlan } from './cleaning-plan.ts'
import type { OffsetMap } from './offset-map.ts'
import type { Throttler } from './throttler.ts'
import { cleanBatch, type CleaningRules, isExpired } from './rewrite-batch.ts'
import { ReplacementBuilder } from './replacement-builder.ts'
import { cleaningSizes } from '../../../common/sizes.ts'

/** The log to compact. */
export interface CleaningTarget {
  readonly log: PartitionLog
  readonly config: LogConfig
  /** See `CleaningRules.markerRetentionMs`. */
  readonly markerRetentionMs?: number | undefined
  /** Runs the codecs of large batches outside the event loop. */
  readonly codecs: CodecQueue
  /** Whether the log is still open, and was not truncated since the round began. */
  readonly isUnchanged: () => boolean
  /** Whether all replicas of the partition have all committed records. */
  readonly isFullyReplicated: () => boolean
}

/** The result of a round; `isDone` is false if it was not completed. */
export interface CleaningResult {
  readonly isDone: boolean
  /** Exclusive end of the cleaned range. */
  readonly to: Offset
  readonly keys: number
  readonly bytesRead: number
  readonly bytesWritten: number
  /** Size of the replaced batches, before and after. */
  readonly bytesBefore: number
  readonly bytesAfter: number
}

/** The step sizes of a compaction round. */
export interface CleaningSizes {
  readonly readBytes: number
  /** The approximate size of one replacement. */
  readonly replacementBytes: number
}

/** The number of records between two checks of whether to yield to the event loop. */
const recordsPerStep = 256

/** One compaction round. `run` throws StorageError, CodecError or DecodeError for unreadable records. */
export class CleaningRound {
  readonly #target: CleaningTarget
  readonly #plan: CleaningPlan
  readonly #map: OffsetMap
  readonly #throttler: Throttler
  readonly #now: Timestamp
  readonly #maxSectionBytes: number
  readonly #sizes: CleaningSizes
  readonly #unfinished = new Set<ProducerId>()
  readonly #aborted: AbortedBatches
  readonly #repairCount: number
  /** Last offset of each known idempotent producer in the mapped range. */
  readonly #lastProducerOffsets = new Map<ProducerId, Offset>()
  /** End of the last batch from which this round removed tombstones or a marker. */
  #purgedTo: Offset = 0
  #bytesRead = 0
  #bytesWritten = 0
  #bytesBefore = 0
  #bytesAfter = 0

  constructor(
    target: CleaningTarget,
    plan: CleaningPlan,
    map: OffsetMap,
    throttler: Throttler,
    now: Timestamp,
    maxSectionBytes: number,
    sizes: CleaningSizes = cleaningSizes,
  ) {
    this.#target = target
    // A repair may have lowered `cleanedTo` since the round was planned.
    this.#plan = { ...plan, from: Math.min(plan.from, target.log.cleanedTo) }
    this.#map = map
    this.#throttler = throttler
    this.#now = now
    this.#maxSectionBytes = maxSectionBytes
    this.#sizes = sizes
    this.#aborted = new AbortedBatches(target.log, plan.to)
    this.#repairCount = target.log.repairCount
  }

  async run(): Promise<CleaningResult> {
    const mapEnd = await this.#buildOffsetMap()
    const isDone = mapEnd > this.#plan.from && (await this.#cleanTo(mapEnd))
    if (isDone) this.#target.log.setCleanedTo(mapEnd)
    return {
      isDone,
      to: mapEnd,
      keys: this.#map.size,
      bytesRead: this.#bytesRead,
      bytesWritten: this.#bytesWritten,
      bytesBefore: this.#bytesBefore,
      bytesAfter: this.#bytesAfter,
    }
  }

  /**
   * Whether the round may continue. A repair can add superseded records to a part that the round has passed, and the
   * round would then purge their tombstones.
   */
  #isValid(): boolean {
    const { log, isUnchanged } = this.#target
    return isUnchanged() && log.repairCount === this.#repairCount && log.corruptRanges.length === 0
  }

  /** Returns the exclusive end of the range whose keys fit into the map. */
  async #buildOffsetMap(): Promise<Offset> {
    const { from, to } = this.#plan
    for await (const batches of this.#slices(from, to)) {
      if (batches === undefined) return from
      for (const batch of batches) {
        this.#recordProducer(batch)
        // An aborted record does not make earlier records with the same key obsolete.
        const hasKeys = !recordBatch.isControl(batch) && !this.#aborted.has(batch)
        const full = hasKeys ? await this.#mapKeysOf(batch) : undefined
        if (full !== undefined) return full
      }
    }
    return to
  }

  #recordProducer(batch: Buffer): void {
    const id = recordBatch.producerId(batch)
    if (id < 0 || recordBatch.isControl(batch) || this.#target.log.producers.get(id) === undefined) return
    this.#lastProducerOffsets.set(id, recordBatch.lastOffset(batch))
  }

  /** Adds the keys of a batch to the map. Returns the offset of the first key that did not fit, if any. */
  async #mapKeysOf(batch: Buffer): Promise<Offset | undefined> {
    const section = await this.#runCodec({ batch, maxBytes: this.#maxSectionBytes })
    const cursor = new RecordCursor(batch, section)
    for (let seen = 1; cursor.next(); seen++) {
      if (
        cursor.offset >= this.#plan.from &&
        cursor.keyLength >= 0 &&
        !this.#map.put(section, cursor.keyAt, cursor.keyLength, cursor.offset)
      )
        return cursor.offset
      if (seen % recordsPerStep === 0) await this.#maybeYield()
    }
    await this.#maybeYield()
    return undefined
  }

  /**
   * Cleans everything below `mapEnd`, building the next replacement while the previous one is being stored. Returns
   * false if the log changed in the meantime.
   */
  async #cleanTo(mapEnd: Offset): Promise<boolean> {
    const { log } = this.#target
    let storing = Promise.resolve(true)
    let replacement = new ReplacementBuilder(this.#sizes.replacementBytes)
    const store = (builder: ReplacementBuilder): Promise<boolean> =>
      handled(this.#store(builder).finally(() => builder.close()))
    try {
      for await (const batches of this.#slices(log.logStartOffset, mapEnd)) {
        if (batches === undefined) return false
        const rules = this.#rules(mapEnd)
        for (const batch of batches) {
          replacement.add(batch, await this.#clean(batch, rules))
          if (!replacement.isFull) continue
          if (!(await storing)) return false
          storing = store(replacement)
          replacement = new ReplacementBuilder(this.#sizes.replacementBytes)
        }
      }
      if (await storing) storing = store(replacement)
      return (await storing) && this.#isValid()
    } finally {
      await storing.catch(() => false)
      replacement.close()
    }
  }

  async #clean(batch: Buffer, rules: CleaningRules): Promise<Buffer | undefined> {
    const cleaning = cleanBatch(batch, rules)
    let step = cleaning.next()
    while (step.done !== true) {
      step = step.value === undefined ? cleaning.next() : cleaning.next(await this.#runCodec(step.value))
      await this.#maybeYield()
    }
    await this.#maybeYield()
    if (step.value !== batch && isExpired(batch, rules)) this.#purgedTo = recordBatch.nextOffset(batch)
    return step.value
  }

  #runCodec(job: SectionJob): Buffer | Promise<Buffer> {
    return runSectionJob(job, this.#target.codecs, this)
  }

  async #store(builder: ReplacementBuilder): Promise<boolean> {
    const { log } = this.#target
    if (!this.#isValid()) return false
    const replacement = builder.build(log.logStartOffset)
    if (replacement === undefined) return true
    const { from, to, batches, bytesBefore, bytesAfter } = replacement
    if (this.#purgedTo > 0) markReached('compaction removes tombstones or markers')
    log.setPurgedTo(this.#purgedTo)
    if (!(await log.replace(from, to, batches))) return false
    this.#bytesWritten += bytesAfter
    this.#bytesBefore += bytesBefore
    this.#bytesAfter += bytesAfter
    await this.#throttler.countBytes(bytesAfter)
    return true
  }

  #rules(mapEnd: Offset): CleaningRules {
    const { config, isFullyReplicated } = this.#target
    return {
      lastOffset: (bytes, start, length) => this.#map.get(bytes, start, length),
      mapStart: this.#plan.from,
      mapEnd,
      now: this.#now,
      deleteRetentionMs: config.deleteRetentionMs,
      markerRetentionMs: this.#target.markerRetentionMs,
      mayDropTombstones: isFullyReplicated(),
      keepsEmpty: (batch) => recordBatch.nextOffset(batch) === this.#plan.to || this.#isLastOfProducer(batch),
      isAborted: (batch) => this.#aborted.has(batch),
      unfinished: this.#unfinished,
      maxSectionBytes: this.#maxSectionBytes,
      codecLevel: config.codecLevel,
    }
  }

  /**
   * Whether the batch has an idempotent producer's last sequence number in the cleaned range, or is the marker that is
   * the only record of its epoch. The producer's later batches may not be committed yet. If they are truncated, its
   * state is rebuilt from this batch.
   */
  #isLastOfProducer(batch: Buffer): boolean {
    const id = recordBatch.producerId(batch)
    const state = id < 0 ? undefined : this.#target.log.producers.get(id)
    if (state === undefined) return false
    if (recordBatch.isControl(batch))
      return state.batches.length === 0 && recordBatch.producerEpoch(batch) === state.producerEpoch
    const last =
      this.#lastProducerOffsets.get(id) ??
      state.batches.findLast(({ lastOffset }) => lastOffset < this.#plan.to)?.lastOffset
    // If the producer state lists only later batches, keep this batch: an earlier round retained it for its sequence
    // number.
    return last === undefined || last === recordBatch.lastOffset(batch)
  }

  /**
   * Yields the batches that start in [from, to), reading one slice ahead. Yields undefined and stops if the log has
   * changed. The batches are valid until the next iteration.
   */
  async *#slices(from: Offset, to: Offset): AsyncGenerator<readonly Buffer[] | undefined> {
    let reading = from < to ? handled(this.#read(from)) : undefined
    let current: readonly Buffer[] = []
    try {
      while (reading !== undefined) {
        const { batches, nextOffset }: LogSlice = await reading
        releaseAll(current)
        current = batches
        reading = undefined
        if (!this.#isValid()) {
          yield undefined
          return
        }
        // The log ends in a gap.
        if (batches.length === 0) return
        reading = nextOffset < to ? handled(this.#read(nextOffset)) : undefined
        yield batches
      }
    } finally {
      releaseAll(current)
      void reading?.then(
        ({ batches }) => releaseAll(batches),
        () => undefined,
      )
    }
  }

  async #read(offset: Offset): Promise<LogSlice> {
    const { log } = this.#target
    const slice = await log.read(Math.max(offset, log.logStartOffset), {
      maxBytes: this.#sizes.readBytes,
      endOffset: this.#plan.to,
      atLeastOne: true,
    })
    this.#bytesRead += slice.sizeBytes
    await this.#throttler.countBytes(slice.sizeBytes)
    return slice
  }

  async #maybeYield(): Promise<void> {
    if (this.#throttler.mustYield()) await this.#throttler.yield()
  }
}

/** Avoids an unhandled rejection until the promise is awaited. */
function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined)
  return promise
}

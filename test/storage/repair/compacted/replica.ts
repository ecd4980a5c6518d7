/** A replica of a compacted partition on a real store in memory, with the real cleaner and the real repair. */
import { unpooled } from '../../../../lib/common/buffer-pool.ts'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { readMarker } from '../../../../lib/common/transaction-marker.ts'
import { AbortedBatches } from '../../../../lib/node/broker/cleanup/aborted-batches.ts'
import { CleaningRound } from '../../../../lib/node/broker/cleanup/cleaning-round.ts'
import { KeyHash } from '../../../../lib/node/broker/cleanup/key-hash.ts'
import { OffsetMap } from '../../../../lib/node/broker/cleanup/offset-map.ts'
import { CodecQueue } from '../../../../lib/node/broker/codecs/codec-queue.ts'
import { compactedCopiesIn, readIntact, responseCodec } from '../../../../lib/node/broker/corruption/batch-copies.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import type { Copies, WantedRange } from '../../../../storage/corruption.ts'
import { outside } from '../../../../storage/log/ranges.ts'
import { MemoryDisk } from '../../../../storage/memory-disk.ts'
import type { PartitionLog, Store } from '../../../../storage/types.ts'
import { plainConfig } from '../../../node/broker/fixture.ts'
import { keepingLogger, openTestStore, partition } from '../../stores.ts'

export const deleteRetentionMs = 1000

const limits = { pageEntries: 8, groupPages: 3, fileBytes: 3000, smallFileBytes: 500, erasureMs: 0 }

export interface RoundOptions {
  readonly to: number
  readonly now: number
  readonly mayPurge?: boolean
  /** Called at each read and write of the round, which waits for the result. */
  readonly onStep?: () => Promise<void> | undefined
}

export class Replica {
  disk = new MemoryDisk()
  store: Store
  log: PartitionLog
  /** Whether the replica responds like a release that does not state how it has compacted its log. */
  isOldRelease = false
  /** Whether the replica leads a follower that is not in sync. */
  isBeingCopied = false
  highWatermark = 0
  requestedCleanTo = 0

  async open(): Promise<this> {
    const { openIndex, openJournal, openSegments } = this.disk
    this.store = await openTestStore(undefined, { openIndex, openJournal, openSegments, tailCacheBytes: 0, limits })
    this.log = await this.store.logs.open(partition(1))
    this.log.replicated(this.highWatermark)
    return this
  }

  async restart(): Promise<void> {
    await this.store.close()
    await this.open()
  }

  async crash(): Promise<void> {
    this.disk = await this.disk.copy()
    await this.restart()
  }

  /** Empties the log, and saves it. A log whose creation is lost with the journal cannot be repaired. */
  async empty(offset: number): Promise<void> {
    await this.log.resetTo(offset)
    await this.store.logs.checkpoint()
  }

  get isSound(): boolean {
    return !this.log.isDamaged && this.log.corruptRanges.length === 0
  }

  /** Runs a round of compaction. Returns whether it was completed. */
  async compact({ to, now, mayPurge = true, onStep }: RoundOptions): Promise<boolean> {
    const { log } = this
    const target = {
      log,
      config: { ...plainConfig, compacted: true, deleteRetentionMs },
      codecs: new CodecQueue({ clock: systemClock, logger: keepingLogger() }),
      isUnchanged: () => this.log === log,
      isFullyReplicated: () => mayPurge,
    }
    const plan = { from: log.cleanedTo, to, dirtyRatio: 1, isNeeded: true }
    const map = new OffsetMap(1 << 16, new KeyHash({ below: () => 0, uuid: () => '' }))
    const throttler = { countBytes: async () => onStep?.(), mustYield: () => false }
    const sizes = { readBytes: 1500, replacementBytes: 600 }
    return (await new CleaningRound(target, plan, map, throttler, now, 1 << 20, sizes).run()).isDone
  }

  /** Responds to a request for batches, through the codec of the response. */
  async copiesOf(wanted: WantedRange): Promise<Copies> {
    this.requestedCleanTo = wanted.purgedTo
    const { batches, compaction } = await compactedCopiesIn(this, wanted)
    const header = responseCodec.encode({
      isSound: this.isSound,
      compaction: this.isOldRelease ? undefined : compaction,
    })
    return { ...responseCodec.decode(header), batches }
  }

  verify(): Promise<readonly unknown[]> {
    return this.store.logs.verify(partition(1), () => undefined)
  }

  /** Makes one attempt to repair the log. It stops asking after `maxRequests`. */
  async repairFrom(sources: readonly Replica[], maxRequests = Infinity): Promise<void> {
    const steps = this.store.logs.repairOf(this.log)
    await steps.replaceBatches(
      async function* (wanted) {
        for (const source of sources) if (maxRequests-- > 0) yield await source.copiesOf(wanted)
      },
      () => !this.isBeingCopied,
    )
    steps.acceptEnd()
    await steps.restoreState(this.highWatermark)
  }

  async batches(from = this.log.logStartOffset, endOffset = this.log.logEndOffset): Promise<Buffer[]> {
    const { batches } = await this.log.read(from, { maxBytes: 1 << 30, endOffset, atLeastOne: true })
    const own = batches.map(unpooled)
    const next = own.length === 0 ? endOffset : recordBatch.nextOffset(own.at(-1))
    return next < endOffset ? [...own, ...(await this.batches(next, endOffset))] : own
  }

  /** Returns the values of all records outside the corrupt ranges. */
  async readableValues(): Promise<string[]> {
    const { logStartOffset, logEndOffset, corruptRanges } = this.log
    const batches: Buffer[] = []
    for (const { from, to } of corruptRanges.reduce(outside, [{ from: logStartOffset, to: logEndOffset }]))
      batches.push(...((await readIntact(this.log, from, to)) ?? []))
    return batches.flatMap((batch) => readRecords(batch).map(({ value }) => String(value)))
  }

  /**
   * Returns the table that a `read_committed` consumer builds from the whole log, and the producers with an open
   * transaction. The outcomes come either from the log's indexes, or from its markers as on a new replica.
   */
  async view(outcomesFrom: 'indexes' | 'markers') {
    const { log } = this
    const aborted = new AbortedBatches(log, log.logEndOffset)
    const outcomes = new Map<number, string | undefined>()
    const open = new Set(outcomesFrom === 'indexes' ? Array.from(log.producers.openTransactions, ([id]) => id) : [])
    const table = new Map<string, string | null>()
    for (const batch of (await this.batches()).reverse()) {
      const id = recordBatch.producerId(batch)
      if (recordBatch.isControl(batch)) outcomes.set(id, readMarker(batch)?.outcome)
      if (recordBatch.isControl(batch)) continue
      const isOpen = recordBatch.isTransactional(batch) && !outcomes.has(id)
      if (isOpen) open.add(id)
      if (isOpen || (outcomesFrom === 'indexes' ? aborted.has(batch) : outcomes.get(id) === 'abort')) continue
      for (const { offset, key, value } of [...readRecords(batch)].reverse())
        if (offset >= log.logStartOffset && !table.has(String(key))) table.set(String(key), value?.toString() ?? null)
    }
    return { table: Object.fromEntries([...table].filter(([, value]) => value !== null)), open: [...open].sort() }
  }
}

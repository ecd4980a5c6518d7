/**
 * Runs random histories of a log with transactions, and compares the last stable offset, aborted transactions and
 * sequence numbers with a simple model. The histories include truncations, kills, full disks, deletions, compactions,
 * and moves out of old journal files.
 */
import { lastStableOffset } from '../../../lib/node/broker/transactions/last-stable-offset.ts'
import { batchHeaderBytes, lastSequence, withoutRecords } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import type { PartitionLog, Store } from '../../../storage/types.ts'
import type { Seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { MortalStore, noSpace } from '../failing-disk.ts'
import { partition } from '../stores.ts'

interface Batch {
  readonly base: number
  readonly producer: number
  readonly kind: 'data' | 'commit' | 'abort'
  bytes: Buffer
  /** For a marker: the start of its transaction, and of the oldest transaction still open after it. */
  readonly ends?: { readonly first: number; readonly stable: number }
}

const producers = 4

/** Applies random operations to one log and its model. */
export class History {
  readonly #random: Seeded
  readonly #mortal: MortalStore
  #store: Store | undefined
  #log: PartitionLog | undefined
  /** All batches, including those below the log start. */
  #batches: Batch[] = []
  #start = 0
  #end = 0
  #highWatermark = 0
  /** The high watermark at the last compaction. */
  #compactedAt = 0

  private constructor(random: Seeded, mortal: MortalStore) {
    this.#random = random
    this.#mortal = mortal
  }

  /** Throws an error if the log differs from the model after any step. */
  static async run(random: Seeded, steps = 200): Promise<void> {
    const sizes = { tailCacheBytes: 4 << 10, journalFileBytes: 4 << 10, checkpointBytes: 3 << 10 }
    const history = new History(random, await MortalStore.make(sizes))
    await history.#open()
    for (let step = 0; step < steps; step++) {
      await history.#step()
      history.#compare()
    }
    await history.#store?.close()
  }

  get log(): PartitionLog {
    if (this.#log === undefined) throw new Error('not open')
    return this.#log
  }

  async #open(): Promise<void> {
    this.#store = await this.#mortal.open()
    this.#log = await this.#store.logs.open(partition(1))
    this.log.transactions.replicated(this.#highWatermark)
  }

  async #step(): Promise<void> {
    const what = this.#random.below(100)
    if (what < 60) await this.#append()
    else if (what < 75) this.#raiseHighWatermark()
    else if (what < 83) await this.#truncate()
    else if (what < 86) await this.#delete()
    else if (what < 94) await this.#compact()
    else if (what < 97) await this.#fillDisk()
    else await this.#restart()
  }

  #append(): Promise<void> {
    const batch = this.#nextBatch()
    this.#batches.push(batch)
    return this.log.append([Buffer.from(batch.bytes)])
  }

  #nextBatch(): Batch {
    const producer = 1 + this.#random.below(producers)
    const first = this.#openTransactions().get(producer)
    const base = this.#end
    if (first === undefined || this.#random.below(3) > 0) {
      const payload = Buffer.alloc(1 + this.#random.below(600))
      const count = 1 + this.#random.below(3)
      const sequence = 1 + (this.#lastOf(producer) ?? -1)
      this.#end += count
      const options = { base, count, producerId: producer, producerEpoch: 0, sequence, attributes: 16, payload }
      return { base, producer, kind: 'data', bytes: tinyBatch(options) }
    }
    const kind = this.#random.pick(['commit', 'abort'] as const)
    const bytes = buildMarker({ producerId: producer, producerEpoch: 0, coordinatorEpoch: 1, outcome: kind }, 1)
    bytes.writeUInt32BE(base, 4)
    bytes.writeInt32BE(0, 12)
    this.#end++
    const others = [...this.#openTransactions()].filter(([id]) => id !== producer).map(([, offset]) => offset)
    return { base, producer, kind, bytes, ends: { first, stable: Math.min(this.#end, ...others) } }
  }

  /** Returns the last sequence number of a producer. */
  #lastOf(producer: number): number | undefined {
    const last = this.#batches.findLast((one) => one.producer === producer && one.kind === 'data')
    return last && lastSequence(last.bytes)
  }

  #raiseHighWatermark(): void {
    this.#highWatermark += this.#random.below(this.log.storedEndOffset - this.#highWatermark + 1)
    this.log.transactions.replicated(this.#highWatermark)
  }

  /** Truncates below the high watermark only where nothing was compacted. */
  #truncate(isUnclean = this.#random.below(5) === 0): Promise<void> {
    const low = isUnclean ? Math.max(this.#start, this.#compactedAt) : this.#highWatermark
    const done = this.log.truncateTo(low + this.#random.below(this.#end - low + 1))
    this.#forgetTail()
    return done
  }

  /** Updates the model after the log has become shorter. */
  #forgetTail(): void {
    this.#end = this.log.logEndOffset
    this.#batches = this.#batches.filter(({ base }) => base < this.#end)
    this.#highWatermark = Math.min(this.#highWatermark, this.#end)
  }

  #delete(): Promise<void> {
    this.#start += this.#random.below(this.#highWatermark - this.#start + 1) >> 1
    return this.log.deleteTo(this.#start)
  }

  /** Removes transactions or parts of them, as the cleaner does, concurrently with other operations. */
  async #compact(): Promise<void> {
    const to = this.#stableOffset()
    const inside = this.#batches.filter(({ base }) => base >= this.#start && base < to)
    const from = inside[0]?.base
    if (from === undefined || from >= to) return
    const cleaned = this.#cleaned(inside)
    this.#compactedAt = this.#highWatermark
    const startBefore = this.#start
    const copies = cleaned.map(({ bytes }) => Buffer.from(bytes))
    const others = [() => this.#append(), () => this.#delete(), () => this.#truncate(false), () => undefined]
    const [isReplaced] = await Promise.all([this.log.replace(from, to, copies), this.#random.pick(others)()])
    if (isReplaced) {
      this.#batches = [
        ...this.#batches.filter(({ base }) => base < from),
        ...cleaned,
        ...this.#batches.filter(({ base }) => base >= to),
      ]
    } else if (this.#start === startBefore) throw new Error(`could not replace ${from} to ${to}`)
  }

  /**
   * Like the cleaner, keeps the last batch of each producer as an empty batch, and keeps a marker while any records of
   * its transaction remain.
   */
  #cleaned(inside: readonly Batch[]): readonly Batch[] {
    const left: Batch[] = []
    const unfinished = new Set<number>()
    for (const batch of inside) {
      const { kind, producer, base } = batch
      if (kind === 'data') {
        const later = inside.filter((one) => one.producer === producer && one.base > base)
        const isGone = later.find((one) => one.kind !== 'data')?.kind === 'abort' || this.#random.below(2) === 0
        if (isGone && later.some((one) => one.kind === 'data')) continue
        left.push(isGone ? { ...batch, bytes: withoutRecords(batch.bytes) } : batch)
        unfinished.add(producer)
      } else {
        const isNeeded = unfinished.delete(producer)
        const choice = isNeeded || (batch.ends?.first ?? 0) < (inside[0]?.base ?? 0) ? 0 : this.#random.below(4)
        if (choice === 3) left.push({ ...batch, bytes: withoutRecords(batch.bytes) })
        else if (choice !== 2) left.push(batch)
      }
    }
    return left
  }

  /** Appends to a disk that is briefly full. */
  async #fillDisk(): Promise<void> {
    const faults = this.#mortal.faults.journal
    Object.assign(faults, { write: noSpace, writeAnyway: this.#random.below(2) === 0 })
    const appends = Array.from({ length: 1 + this.#random.below(4) }, () => this.#append())
    const others = this.#random.below(3) === 0 ? [this.#truncate(false)] : []
    await until('the disk is full', () => this.#store?.logs.state === 'full')
    faults.write = undefined
    await Promise.allSettled([...appends, ...others])
    await until('there is space', () => this.#store?.logs.state === 'open')
    this.#forgetTail()
  }

  async #restart(): Promise<void> {
    if (this.#random.below(2) === 0) await this.#store?.close()
    await this.#open()
  }

  /** Returns the first offset of each open transaction, keyed by producer. */
  #openTransactions(): Map<number, number> {
    const open = new Map<number, number>()
    for (const { base, producer, kind } of this.#batches) {
      if (kind !== 'data') open.delete(producer)
      else if (!open.has(producer)) open.set(producer, base)
    }
    return open
  }

  /** Returns the last stable offset. `firstOf` returns the first offset of a transaction. */
  #stableOffset(firstOf = (_producer: number, first: number) => first): number {
    const unreplicated = this.#batches
      .filter(({ base, ends }) => ends !== undefined && base >= this.#highWatermark)
      .map(({ producer, ends }) => [producer, ends?.first ?? 0] as const)
    const firsts = [...this.#openTransactions(), ...unreplicated].map(([producer, first]) => firstOf(producer, first))
    return Math.min(this.#highWatermark, Math.max(this.#start, Math.min(Infinity, ...firsts)))
  }

  /**
   * First offset of the remaining records of a transaction, or Infinity if none remain. After a truncation, the log may
   * not know what was below its start.
   */
  #firstLeft(producer: number, first: number): number {
    const left = this.#batches.find(
      (one) => one.kind === 'data' && one.producer === producer && one.base >= Math.max(first, this.#start),
    )
    return left?.base ?? Infinity
  }

  #compare(): void {
    const { log } = this
    for (let producer = 1; producer <= producers; producer++) {
      const [last, found] = [this.#lastOf(producer), log.producers.get(producer)?.batches.at(-1)?.lastSequence]
      // After a truncation, the log may not know what was below its start.
      const isKnown = found !== undefined || this.#firstLeft(producer, 0) !== Infinity
      if (last !== undefined && isKnown && found !== last)
        throw new Error(`the last sequence number of ${producer} is ${found}, not ${last}`)
    }
    const [least, most] = [this.#stableOffset(), this.#stableOffset((...one) => this.#firstLeft(...one))]
    const stable = lastStableOffset(log, this.#highWatermark)
    if (stable < least || stable > most) throw new Error(`last stable offset ${stable}, not ${least} to ${most}`)
    const from = this.#start + this.#random.below(this.#end - this.#start + 1)
    const to = from + this.#random.below(this.#end - from + 1)
    const aborted = this.#batches.filter(
      ({ base, kind, bytes, ends }) =>
        kind === 'abort' &&
        bytes.length > batchHeaderBytes &&
        base >= from &&
        base >= this.#start &&
        (ends?.first ?? 0) < to,
    )
    const found = log.transactions.abortedBetween(from, to)
    const extra = found.filter(
      (one) => !aborted.some(({ base, producer }) => base === one.lastOffset && producer === one.producerId),
    )
    const missing = aborted.filter(
      ({ base, producer, ends }) =>
        this.#firstLeft(producer, ends?.first ?? 0) < Math.min(base, to) &&
        !found.some((one) => one.lastOffset === base && one.firstOffset <= this.#firstLeft(producer, ends?.first ?? 0)),
    )
    if (extra.length + missing.length > 0)
      throw new Error(
        `aborted from ${from} to ${to}: ${JSON.stringify({ extra, missing: missing.map((m) => m.base) })}`,
      )
  }
}

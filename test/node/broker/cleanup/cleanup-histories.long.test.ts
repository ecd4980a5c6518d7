/**
 * Tests compaction on the real store against a model, with random appends, tombstones, idempotent producers, raised log
 * starts, truncations and restarts. Some rounds stop between two replacements, as if the node had crashed.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { type CleaningPlan, planCleaning } from '../../../../lib/node/broker/cleanup/cleaning-plan.ts'
import { type CleaningResult, CleaningRound } from '../../../../lib/node/broker/cleanup/cleaning-round.ts'
import { KeyHash } from '../../../../lib/node/broker/cleanup/key-hash.ts'
import { OffsetMap } from '../../../../lib/node/broker/cleanup/offset-map.ts'
import { CodecQueue } from '../../../../lib/node/broker/codecs/codec-queue.ts'
import { Throttler } from '../../../../lib/node/broker/cleanup/throttler.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { buildBatch, type RecordInput } from '../../../../lib/protocol/records/batch-builder.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { loadCodecs } from '../../../../lib/protocol/records/codecs.ts'
import type { PartitionLog, Store } from '../../../../storage/types.ts'
import { keepingLogger, openTestStore, partition, small } from '../../../storage/stores.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded, type Seeded } from '../../../support/seed.ts'
import { plainConfig } from '../fixture.ts'
import { Turns } from '../../../../lib/io/turns.ts'

const firstTime = 1_700_000_000_000
const deleteRetentionMs = 1000
const codecs = ['none', 'none', 'lz4', 'gzip'] as const

interface WrittenRecord {
  readonly key: string
  /** The value, or null for a tombstone. */
  readonly value: string | null
  readonly timestamp: number
}

/** One history, with a model of the expected log. */
class History {
  readonly random: Seeded
  readonly records = new Map<number, WrittenRecord>()
  readonly sequences = new Map<number, number>()
  /** The end offset and next sequence after each batch, by producer. */
  readonly #sent = new Map<number, { readonly end: number; readonly next: number }[]>()
  /** A separate random source for bursts, so that older seeds keep their histories. Undefined disables bursts. */
  readonly #bursts: Seeded | undefined
  /** The time at which each tombstone first survived a round. */
  readonly horizons = new Map<number, number>()
  now = firstTime
  committed = 0
  log: PartitionLog
  /** The batch end offsets and each producer's last sequence number, as collected by `kept`. */
  readonly ends = new Set<number>()
  readonly lastSequences = new Map<number, number>()
  rounds = 0
  broken = 0
  rewritten = 0
  droppedTombstones = 0

  constructor(random: Seeded, log: PartitionLog, bursts: Seeded | undefined) {
    this.random = random
    this.log = log
    this.#bursts = bursts
  }

  async append(producer = this.random.below(4), isCommitted = true): Promise<void> {
    const { random, log } = this
    const count = 1 + random.below(6)
    const base = log.logEndOffset
    const wrote = Array.from({ length: count }, (): WrittenRecord => ({
      key: `k${random.below(40)}`,
      value: random.below(5) === 0 ? null : `v${random.below(1e9)}${'x'.repeat(random.below(60))}`,
      timestamp: this.now - random.below(100),
    }))
    const inputs = wrote.map(({ key, value, timestamp }): RecordInput => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      timestamp,
    }))
    const baseSequence = this.sequences.get(producer) ?? 0
    const idempotent = producer === 0 ? {} : { producerId: producer, producerEpoch: 0, baseSequence }
    await log.append([
      buildBatch(inputs, {
        codec: random.pick(codecs),
        baseOffset: base,
        leaderEpoch: 1,
        logAppendTime: random.below(8) === 0,
        ...idempotent,
      }),
    ])
    this.sequences.set(producer, baseSequence + count)
    this.#sent.set(producer, [...(this.#sent.get(producer) ?? []), { end: base + count, next: baseSequence + count }])
    const [last] = (await log.read(base, { maxBytes: 1, endOffset: base + count, atLeastOne: true })).batches
    for (const { offset, timestamp } of readRecords(last as Buffer))
      this.records.set(offset, { ...(wrote[offset - base] as WrittenRecord), timestamp })
    if (random.below(4) === 0) log.roll()
    if (isCommitted && random.below(3) > 0) this.committed = log.logEndOffset
  }

  /** Appends more uncommitted batches than the producer state retains, while the records below them are compacted. */
  async burst(): Promise<void> {
    const bursts = this.#bursts
    if (bursts === undefined || bursts.below(3) > 0) return
    const producer = 1 + bursts.below(3)
    this.log.roll()
    const { logEndOffset } = this.log
    this.committed = logEndOffset
    for (let left = 4 + bursts.below(4); left > 0; left--) await this.append(producer, false)
    await this.clean()
    if (bursts.below(2) === 0) await this.truncate(logEndOffset)
  }

  async truncate(to?: number): Promise<void> {
    const { log, random } = this
    if (log.logEndOffset === this.committed) return
    await log.truncateTo(to ?? this.committed + random.below(log.logEndOffset - this.committed))
    for (const offset of this.records.keys()) if (offset >= log.logEndOffset) this.records.delete(offset)
    for (const id of this.sequences.keys()) this.sequences.set(id, this.#nextSequence(id))
    this.committed = Math.min(this.committed, log.logEndOffset)
  }

  /**
   * Returns the next sequence number after a truncation. The log may have forgotten a producer that has no batches
   * above the log start.
   */
  #nextSequence(id: number): number {
    const { log } = this
    const sent = (this.#sent.get(id) ?? []).filter(({ end }) => end <= log.logEndOffset)
    this.#sent.set(id, sent)
    const last = sent.at(-1)
    if (last !== undefined && last.end > log.logStartOffset) return last.next
    return (log.producers.get(id)?.batches.at(-1)?.lastSequence ?? -1) + 1
  }

  async raise(): Promise<void> {
    const { log, random } = this
    await log.deleteTo(log.logStartOffset + random.below(Math.min(8, this.committed - log.logStartOffset) + 1))
  }

  plan(): CleaningPlan | undefined {
    const { segments, cleanedTo } = this.log
    const lags = { minCompactionLagMs: 0, maxCompactionLagMs: Number.MAX_SAFE_INTEGER, minCleanableDirtyRatio: 0.1 }
    return planCleaning(
      { segments, cleanedTo, lastStableOffset: Math.min(this.committed, this.log.storedEndOffset), ...lags },
      (ageMs) => this.now - ageMs,
    )
  }

  /** Runs a compaction round, either to completion or for only a few steps. */
  async clean(): Promise<void> {
    const { log, random } = this
    const plan = this.plan()
    if (plan === undefined) return
    const breaks = random.below(3) === 0
    let steps = breaks ? random.below(12) : Infinity
    const isFull = random.below(4) > 0
    const target = {
      log,
      config: { ...plainConfig, compacted: true, deleteRetentionMs },
      codecs: new CodecQueue({ clock: systemClock, logger: keepingLogger() }),
      isUnchanged: () => steps-- > 0,
      isFullyReplicated: () => isFull,
    }
    const map = new FewKeys(
      random.below(2) === 0 ? 8 : 1000,
      new KeyHash({ below: (bound) => random.below(bound), uuid: () => '' }),
    )
    const round = new CleaningRound(
      target,
      plan,
      map,
      new Throttler({ clock: systemClock, turns: new Turns(systemClock) }, () => Infinity),
      this.now,
      1 << 20,
      {
        readBytes: 1 + random.below(2000),
        replacementBytes: 1 + random.below(1000),
      },
    )
    const result = await round.run()
    same(result.isDone || breaks, true, 'an undisturbed round is completed')
    await this.#judge(plan, result, isFull)
  }

  async #judge(plan: CleaningPlan, result: CleaningResult, isFull: boolean): Promise<void> {
    this.rounds++
    this.rewritten += result.bytesBefore - result.bytesAfter
    const kept = await this.kept()
    this.#judgeTombstones(kept, result.to, isFull)
    if (!result.isDone) {
      this.broken++
      same(
        this.log.cleanedTo <= Math.max(plan.from, this.log.logStartOffset),
        true,
        'an incomplete round does not move the clean end',
      )
      return
    }
    same(this.log.cleanedTo, Math.max(result.to, this.log.logStartOffset), 'the clean end is stored')
    if (result.to === plan.to && plan.to > this.log.logStartOffset)
      same(this.ends.has(plan.to), true, `a batch marks the end of the cleaned range at ${plan.to}`)
    const seen = new Map<string, number>()
    for (const [offset, { key }] of kept) {
      if (offset >= result.to) break
      same(seen.get(key), undefined, `the key at offset ${offset} is unique below the clean end ${result.to}`)
      seen.set(key, offset)
    }
  }

  #judgeTombstones(kept: ReadonlyMap<number, WrittenRecord>, to: number, isFull: boolean): void {
    for (const [offset, wrote] of this.records) {
      if (wrote.value !== null || offset < this.log.logStartOffset || offset >= to) continue
      const since = this.horizons.get(offset)
      if (kept.has(offset)) this.horizons.set(offset, since ?? this.now)
      else if (this.#isSuperseded(offset, wrote.key, to)) this.records.delete(offset)
      else {
        same(
          isFull && since !== undefined && this.now >= since + deleteRetentionMs,
          true,
          `the tombstone at ${offset} was removed too early`,
        )
        this.droppedTombstones++
        this.horizons.delete(offset)
        // All earlier records of the key must be gone, too.
        for (const [earlier, { key }] of this.records)
          if (earlier <= offset && key === wrote.key) this.records.delete(earlier)
      }
    }
  }

  #isSuperseded(offset: number, key: string, to: number): boolean {
    for (const [later, wrote] of this.records) if (later > offset && later < to && wrote.key === key) return true
    return false
  }

  /** Returns the records in the log, and validates their batches. */
  async kept(): Promise<Map<number, WrittenRecord>> {
    const { log } = this
    const kept = new Map<number, WrittenRecord>()
    this.ends.clear()
    this.lastSequences.clear()
    let end = 0
    for (let at = log.logStartOffset; at < log.logEndOffset;) {
      const slice = await log.read(at, { maxBytes: 5000, endOffset: log.logEndOffset, atLeastOne: true })
      if (slice.batches.length === 0) break
      for (const batch of slice.batches) {
        same(recordBatch.storedCrc(batch), recordBatch.computedCrc(batch), 'checksum')
        same(recordBatch.baseOffset(batch) >= end, true, 'batches ascend')
        end = recordBatch.nextOffset(batch)
        this.ends.add(end)
        this.lastSequences.set(recordBatch.producerId(batch), recordBatch.lastSequence(batch))
        for (const { offset, key, value, timestamp } of readRecords(batch)) {
          if (offset >= log.logStartOffset)
            kept.set(offset, { key: String(key), value: value === null ? null : String(value), timestamp })
        }
      }
      at = slice.nextOffset
    }
    return kept
  }

  /** Checks the invariants. */
  async check(): Promise<void> {
    const { log } = this
    const kept = await this.kept()
    const last = new Map<string, number>()
    for (const [offset, { key }] of this.records) last.set(key, offset)
    for (const [offset, wrote] of kept) {
      const known = this.records.get(offset)
      if (known === undefined) same(wrote.value, null, `offset ${offset} may only have a removable tombstone`)
      else same(wrote, known, `the record at ${offset}`)
    }
    for (const [key, offset] of last)
      if (offset >= log.logStartOffset) same(kept.has(offset), true, `the last record of ${key}, at ${offset}, is kept`)
    for (const [id, next] of this.sequences) {
      if (id === 0 || next === 0) continue
      const newest = log.producers.get(id)?.batches.at(-1)
      same(newest?.lastSequence, next - 1, `producer ${id}`)
      if ((newest?.lastOffset ?? -1) >= log.logStartOffset)
        same(this.lastSequences.get(id), next - 1, `the last batch of producer ${id} is kept for followers`)
    }
  }
}

/** A map with room for a given number of keys. */
class FewKeys extends OffsetMap {
  readonly #most: number

  constructor(most: number, hash: KeyHash) {
    super(1 << 20, hash)
    this.#most = most
  }

  override put(bytes: Uint8Array, at: number, length: number, offset: number): boolean {
    return (this.size < this.#most || this.get(bytes, at, length) >= 0) && super.put(bytes, at, length, offset)
  }
}

function same(found: unknown, wanted: unknown, what: string): void {
  if (JSON.stringify(found) !== JSON.stringify(wanted))
    throw new Error(`${what}: ${JSON.stringify(found)} where ${JSON.stringify(wanted)} was expected`)
}

/**
 * Seeds in which the last batch of a producer was compacted away in favour of an uncommitted one that was truncated.
 */
const onceFailed = [366804578]

/** Every fourth seed runs on disk, with synced replacements and restarts. */
async function run(seed: number, steps: number): Promise<History> {
  const directory = seed % 4 === 0 ? await mkdtemp(join(tmpdir(), 'samsa-cleanup-')) : undefined
  const random = seeded(seed)
  let store: Store = await openTestStore(directory, small)
  const history = new History(
    random,
    await store.logs.open(partition(1)),
    onceFailed.includes(seed) ? undefined : seeded(seed + 1),
  )
  try {
    for (let step = 0; step < steps; step++) {
      const what = random.below(100)
      history.now += random.below(60)
      if (what < 70) await history.append()
      else if (what < 73) await history.burst().then(() => history.truncate())
      else if (what < 75) await history.raise()
      else if (what < 94) await history.clean()
      else if (what < 96) history.now += deleteRetentionMs
      else if (what < 97) {
        if (directory === undefined) continue
        const before = history.log.cleanedTo
        await store.close()
        store = await openTestStore(directory, small)
        history.log = await store.logs.open(partition(1))
        same(history.log.cleanedTo, before, 'the clean end survives a restart')
      } else await history.check()
    }
    await history.check()
    return history
  } finally {
    await store.close()
    if (directory !== undefined) await rm(directory, { recursive: true, force: true })
  }
}

/** The clock's timers do not keep the process alive. */
function keepAlive(t: Test): void {
  const alive = setInterval(() => undefined, 1000)
  t.teardown(() => clearInterval(alive))
}

t.test(
  'compaction keeps the last record of every key, and removes all other records from the cleaned range',
  async (t) => {
    await loadCodecs()
    keepAlive(t)
    const first = chooseSeed()
    const seeds = [...onceFailed, ...Array.from({ length: rounds(7) }, (_, index) => first + index)]
    const sum = { rounds: 0, broken: 0, droppedTombstones: 0, bytes: 0 }
    for (const seed of seeds) {
      try {
        const { rounds, broken, droppedTombstones, rewritten } = await run(seed, seed % 4 === 0 ? 150 : 400)
        sum.rounds += rounds
        sum.broken += broken
        sum.droppedTombstones += droppedTombstones
        sum.bytes += rewritten
      } catch (error) {
        t.comment(`repeat: ${repeatRoundCommand(seed)}`)
        throw error
      }
    }
    t.comment(
      `seeds from ${first}: ${sum.rounds} rounds, ${sum.broken} of them incomplete, ${sum.droppedTombstones} tombstones and ${sum.bytes} bytes removed`,
    )
    t.ok(sum.rounds - sum.broken > seeds.length && sum.broken > 0, 'there were complete and incomplete rounds')
    t.ok(sum.bytes > 0)
  },
)

t.test(
  'a producer can continue its sequence after a truncation removes all batches that its producer state remembered',
  async (t) => {
    keepAlive(t)
    const store = await openTestStore(undefined, small)
    const log = await store.logs.open(partition(1))
    const batch = (producerId: number, baseSequence: number, key: string): Buffer =>
      buildBatch([{ key: Buffer.from(key), value: Buffer.from('v'), timestamp: firstTime }], {
        baseOffset: log.logEndOffset,
        leaderEpoch: 1,
        producerId,
        producerEpoch: 0,
        baseSequence,
      })
    const compact = async (): Promise<void> => {
      log.roll()
      const plan: CleaningPlan = { from: log.cleanedTo, to: log.logEndOffset, dirtyRatio: 1, isNeeded: true }
      for (let i = 0; i < 6; i++) await log.append([batch(7, sequence++, `new${i}`)])
      const target = {
        log,
        config: { ...plainConfig, compacted: true },
        codecs: new CodecQueue({ clock: systemClock, logger: keepingLogger() }),
        isUnchanged: () => true,
        isFullyReplicated: () => true,
      }
      const map = new OffsetMap(1 << 20, new KeyHash({ below: () => 0, uuid: () => '' }))
      t.ok(
        (
          await new CleaningRound(
            target,
            plan,
            map,
            new Throttler({ clock: systemClock, turns: new Turns(systemClock) }, () => Infinity),
            firstTime,
            1 << 20,
          ).run()
        ).isDone,
      )
      await log.truncateTo(plan.to)
      sequence -= 6
    }
    let sequence = 0
    for (let i = 0; i < 4; i++) await log.append([batch(7, sequence++, 'k')])
    await log.append([batch(8, 0, 'k')])
    await compact()
    t.equal(log.sizeBytes, 61 + batch(8, 0, 'k').length, 'only its last batch is left, without records')
    t.strictSame(log.producers.check(batch(7, 4, 'k')), { kind: 'next' })
    assertMatch(t, log.producers.check(batch(7, 5, 'k')), { kind: 'outOfOrder', expected: 4, got: 5 })
    assertMatch(t, log.producers.check(batch(7, 3, 'k')), { kind: 'duplicate', batch: { firstOffset: 3 } })
    for (let i = 0; i < 9; i++) await log.append([batch(8, 1 + i, 'k')])
    await compact()
    assertMatch(
      t,
      log.producers.check(batch(7, 5, 'k')),
      { kind: 'outOfOrder', expected: 4, got: 5 },
      'it stays while only others write',
    )
    await store.close()
  },
)

/**
 * Tests the compaction of transactions over the real store. A read_committed consumer must find the last committed
 * value of every key before and after each round, and no transaction may be left open in a copy of the log.
 */
import t from 'tap'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { buildMarker, readMarker } from '../../../../lib/common/transaction-marker.ts'
import { planCleaning } from '../../../../lib/node/broker/cleanup/cleaning-plan.ts'
import { CleaningRound } from '../../../../lib/node/broker/cleanup/cleaning-round.ts'
import { KeyHash } from '../../../../lib/node/broker/cleanup/key-hash.ts'
import { OffsetMap } from '../../../../lib/node/broker/cleanup/offset-map.ts'
import { CodecQueue } from '../../../../lib/node/broker/codecs/codec-queue.ts'
import { Throttler } from '../../../../lib/node/broker/cleanup/throttler.ts'
import { lastStableOffset } from '../../../../lib/node/broker/transactions/last-stable-offset.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { loadCodecs } from '../../../../lib/protocol/records/codecs.ts'
import type { PartitionLog } from '../../../../storage/types.ts'
import { keepingLogger, openTestStore, partition, readAll, small } from '../../../storage/stores.ts'
import { chooseSeed, seeded, type Seeded } from '../../../support/seed.ts'
import { batchWith } from '../batches.ts'
import { plainConfig } from '../fixture.ts'
import { Turns } from '../../../../lib/io/turns.ts'

const producers = [1, 2, 3]
const deleteRetentionMs = 1000

/** The last stable offset of a log without other replicas. */
function stableEnd(log: PartitionLog): number {
  log.transactions.replicated(log.logEndOffset)
  return lastStableOffset(log, log.logEndOffset)
}

/** Returns the last values that a consumer sees if it skips aborted transactions as Kafka's consumers do. */
async function consumed(log: PartitionLog, from = 0): Promise<Map<string, string>> {
  const values = new Map<string, string>()
  const to = stableEnd(log)
  const aborted = log.transactions.abortedBetween(from, to).toSorted((a, b) => a.firstOffset - b.firstOffset)
  const skipped = new Set<number>()
  for (const batch of await readAll(log, from, 10_000, to)) {
    while ((aborted[0]?.firstOffset ?? Infinity) <= recordBatch.lastOffset(batch))
      skipped.add(aborted.shift()?.producerId ?? -1)
    const producer = recordBatch.producerId(batch)
    if (recordBatch.isControl(batch)) {
      if (readMarker(batch)?.outcome === 'abort') skipped.delete(producer)
    } else if (!recordBatch.isTransactional(batch) || !skipped.has(producer)) {
      for (const { key, value } of readRecords(batch)) values.set(String(key), String(value))
    }
  }
  return values
}

interface WrittenValue {
  readonly value: string
  readonly offset: number
}

class History {
  readonly #random: Seeded
  readonly #log: PartitionLog
  /** The values that each producer has written in its open transaction, and the last committed values. */
  readonly #open = new Map<number, Map<string, WrittenValue>>()
  readonly #sequences = new Map<number, number>()
  readonly #committed = new Map<string, WrittenValue>()
  #now = 1_700_000_000_000
  #count = 0
  removedMarkers = 0

  constructor(random: Seeded, log: PartitionLog) {
    this.#random = random
    this.#log = log
  }

  async run(steps: number): Promise<void> {
    // This producer does not write again, so its last batch is kept as an empty batch.
    await this.#append(9)
    await this.#end(9, this.#open.get(9) ?? new Map())
    for (let step = 0; step < steps; step++) await this.#step()
  }

  async #step(): Promise<void> {
    const random = this.#random
    const producer = random.pick(producers)
    const open = this.#open.get(producer)
    this.#now += 100
    if (random.below(12) === 0) return this.#compact()
    if (random.below(4) === 0) this.#log.roll()
    return open !== undefined && random.below(3) === 0 ? this.#end(producer, open) : this.#append(producer)
  }

  async #append(producer: number): Promise<void> {
    const [random, log] = [this.#random, this.#log]
    // Some keys are written only once, so that their transactions survive all rounds.
    const [key, value] = [`k${random.below(8) === 0 ? this.#count : random.below(8)}`, `v${this.#count++}`]
    const baseSequence = this.#sequences.get(producer) ?? 0
    this.#sequences.set(producer, baseSequence + 1)
    const baseOffset = log.logEndOffset
    const options = { baseOffset, leaderEpoch: 1, producerId: producer, producerEpoch: 0, baseSequence }
    const record = { key: Buffer.from(key), value: Buffer.from(value), timestamp: this.#now }
    await log.append([batchWith([record], { ...options, transactional: true })])
    this.#open.set(
      producer,
      (this.#open.get(producer) ?? new Map<string, WrittenValue>()).set(key, { value, offset: baseOffset }),
    )
  }

  async #end(producerId: number, values: ReadonlyMap<string, WrittenValue>): Promise<void> {
    const outcome = this.#random.pick(['commit', 'abort'] as const)
    const marker = buildMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 1, outcome }, this.#now)
    recordBatch.setBaseOffset(marker, this.#log.logEndOffset)
    recordBatch.setPartitionLeaderEpoch(marker, 1)
    await this.#log.append([marker])
    this.#open.delete(producerId)
    if (outcome === 'abort') return
    for (const [key, wrote] of values)
      if (wrote.offset > (this.#committed.get(key)?.offset ?? -1)) this.#committed.set(key, wrote)
  }

  async #compact(): Promise<void> {
    const log = this.#log
    const before = await consumed(log)
    const plan = planCleaning(
      {
        segments: log.segments,
        cleanedTo: log.cleanedTo,
        lastStableOffset: stableEnd(log),
        minCompactionLagMs: 0,
        maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
        minCleanableDirtyRatio: 0,
      },
      (ageMs) => this.#now - ageMs,
    )
    if (plan === undefined) return
    const target = {
      log,
      config: { ...plainConfig, compacted: true, deleteRetentionMs },
      codecs: new CodecQueue({ clock: systemClock, logger: keepingLogger() }),
      isUnchanged: () => true,
      isFullyReplicated: () => true,
    }
    const map = new OffsetMap(1 << 20, new KeyHash({ below: (bound) => this.#random.below(bound), uuid: () => '' }))
    const markers = await this.#markers()
    const sizes = { readBytes: 1 + this.#random.below(2000), replacementBytes: 1 + this.#random.below(1000) }
    const throttler = new Throttler({ clock: systemClock, turns: new Turns(systemClock) }, () => Infinity)
    await new CleaningRound(target, plan, map, throttler, this.#now, 1 << 20, sizes).run()
    this.removedMarkers += markers - (await this.#markers())
    const after = await consumed(log)
    for (const [key, value] of before)
      if (after.get(key) !== value) throw new Error(`${key} was ${value}, and is ${after.get(key)} after compaction`)
  }

  async #markers(): Promise<number> {
    return (await readAll(this.#log)).filter((batch) => readMarker(batch) !== undefined).length
  }

  /** Ends all transactions, and compares the log and a copy of it with the committed values. */
  async finish(copy: PartitionLog): Promise<void> {
    for (const [producer, values] of this.#open) await this.#end(producer, values)
    await this.#compact()
    for (const batch of await readAll(this.#log)) await copy.append([Buffer.from(batch)])
    for (const log of [this.#log, copy]) {
      if (stableEnd(log) !== log.logEndOffset) throw new Error('a transaction is left open')
      const values = await consumed(log)
      for (const [key, { value }] of this.#committed)
        if (values.get(key) !== value) throw new Error(`${key} is ${values.get(key)}, and ${value} was committed`)
      if (values.size !== this.#committed.size) throw new Error(`${values.size} keys, not ${this.#committed.size}`)
    }
  }
}

t.test('read_committed consumers see the same values before and after compaction', async (t) => {
  await loadCodecs()
  // The clock's timers do not keep the process alive.
  const alive = setInterval(() => undefined, 1000)
  t.teardown(() => clearInterval(alive))
  const seed = chooseSeed()
  let removedMarkers = 0
  for (let round = 0; round < 8; round++) {
    const store = await openTestStore(undefined, small)
    const history = new History(seeded(seed + round), await store.logs.open(partition(1)))
    await history.run(300)
    await history.finish(await store.logs.open(partition(2)))
    removedMarkers += history.removedMarkers
    await store.close()
  }
  t.ok(removedMarkers > 0, `${removedMarkers} markers were removed`)
})

/**
 * Runs a history against a real store on a simulated disk, and records everything that a caller can observe. No
 * operation waits for a drain, and an operation waits for another one only if their order would change a result.
 */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '../../../lib/common/deps.ts'
import { baseOffset, nextOffset, storedCrc } from '../../../lib/common/record-batch.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import type { PartitionLog, Store } from '../../../storage/types.ts'
import { heldTimers } from '../../support/clock.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { FragileDisk } from '../crash-points/fragile-disk.ts'
import { drain, openTestStore, partition, topicId } from '../stores.ts'
import { logNumbers, type Operation } from './operations.ts'
import type { Setup } from './setup.ts'

/** A result takes at most this many turns of the event loop, unless the store is stuck. */
const maxTurns = 200_000
/** The largest payload of each log. Log 0 has small batches, and log 2 often writes directly. */
const payloadBytes = [300, 1500, 4000]

const nameOf = (batch: Buffer | undefined) =>
  batch === undefined ? 'none' : `${baseOffset(batch)}#${storedCrc(batch)}`

function newBatch(random: Seeded, base: number, end: number, bytes: number): Buffer {
  const payload = Buffer.alloc(1 + bytes, random.bytes(7))
  return tinyBatch({ base, count: end - base, payload, timestamp: random.below(10_000) })
}

async function contentOf(log: PartitionLog, from = log.logStartOffset, maxBytes = 1 << 20): Promise<Buffer[]> {
  const [batches, endOffset] = [[] as Buffer[], log.logEndOffset]
  for (let offset = from; ;) {
    const slice = await log.read(offset, { maxBytes, endOffset, atLeastOne: true })
    if (slice.batches.length === 0) return batches
    batches.push(...slice.batches)
    offset = slice.nextOffset
  }
}

/** One run of a history. */
export class Run {
  /** One line for each observation, in the order of the operations. */
  readonly results: string[] = []
  readonly #setup: Setup
  readonly #disk: FragileDisk
  #store!: Store
  #now = 0
  #timers = new Set<() => void>()
  #logs: PartitionLog[] = []
  /** The bounds of the batches that were written to each log, from which a compaction chooses its range. */
  readonly #bounds = logNumbers.map((): (readonly [base: number, end: number])[] => [])
  /** The reads and compactions of each log that are in flight. Only appends overlap with them. */
  readonly #using = logNumbers.map((): Promise<unknown>[] => [])
  readonly #writes: Promise<unknown>[] = []
  #failure: unknown

  constructor(setup: Setup) {
    const random = seeded(setup.seed)
    this.#setup = setup
    this.#disk = new FragileDisk(random)
    this.#disk.delayOf = (name = 'read') => (setup.slow.includes(name) && random.below(2) === 0 ? random.below(150) : 0)
  }

  async play(history: readonly Operation[]): Promise<readonly string[]> {
    try {
      await this.#open()
      for (const operation of history) await this.#apply(operation)
      await this.#finish()
    } catch (error) {
      this.results.push(`failed: ${String(error)}`)
    }
    this.#disk.kill()
    return this.results
  }

  async #apply({ kind, log: n, seed }: Operation): Promise<void> {
    const [random, log] = [seeded(seed), this.#logs[n]]
    const changesRange = ['truncate and refill', 'compact', 'delete records', 'reset', 'delete log'].includes(kind)
    if (changesRange || kind === 'read' || kind === 'find timestamp') await this.#wait(this.#using[n].splice(0))
    const someOffset = () => log.logStartOffset + random.below(log.logEndOffset - log.logStartOffset + 1)
    switch (kind) {
      case 'append':
        return this.#append(n, random, 1 + random.below(4), payloadBytes[n])
      case 'truncate and refill':
        this.#track(log.truncateTo(Math.max(log.logStartOffset, log.logEndOffset - random.below(8))))
        this.#bounds[n] = this.#bounds[n].filter(([, end]) => end <= log.logEndOffset)
        return this.#append(n, random, random.below(10), 4000)
      case 'compact':
        return this.#compact(n, random)
      case 'delete records':
        return this.#track(log.deleteTo(Math.min(someOffset(), someOffset())))
      case 'reset':
        this.#bounds[n] = []
        return this.#track(log.resetTo(random.below(1000)))
      case 'delete log':
        this.#bounds[n] = []
        this.#track(this.#store.logs.delete(partition(n)))
        return this.#openLogs()
      case 'roll':
        return log.roll()
      case 'read':
        await this.#wait([log.append([])])
        return this.#observe(
          n,
          kind,
          contentOf(log, someOffset(), random.below(20_000)).then((all) => all.map(nameOf)),
        )
      case 'find timestamp':
        await this.#wait([log.append([])])
        return this.#observe(n, kind, log.batchForTimestamp(random.below(10_000), log.logEndOffset).then(nameOf))
      default:
        return this.#applyToStore(kind, random)
    }
  }

  async #applyToStore(kind: Operation['kind'], random: Seeded): Promise<void> {
    const store = this.#store
    if (kind === 'drain') return void drain(store).catch((error: unknown) => (this.#failure ??= error))
    if (kind === 'upgrade') return this.#track(store.upgradeFormat())
    if (kind === 'pass time') return this.#passTime(random.pick([1000, 20_000, 4_000_000]))
    if (kind === 'wait') {
      for (let turns = random.below(60); turns > 0; turns--) await nextTurn()
      return
    }
    await this.#settle()
    if (kind === 'restart') await this.#wait([store.close()])
    else if (kind === 'flush, then lose power') await this.#wait([store.logs.flush()])
    // A startup after a kill must make everything durable that it has recovered.
    else await this.#open()
    this.#disk.losePower()
    await this.#open()
    await this.#observeAll()
  }

  #append(n: number, random: Seeded, count: number, maxBytes: number): void {
    const log = this.#logs[n]
    for (let i = 0; i < count; i++) {
      const base = log.logEndOffset + (random.below(12) === 0 ? 2 : 0)
      const end = base + 1 + random.below(2)
      this.#bounds[n].push([base, end])
      this.#track(log.append([newBatch(random, base, end, random.below(maxBytes))]))
    }
  }

  /** Removes or rewrites some batches. A third of the replacements are so large that they take several writes. */
  async #compact(n: number, random: Seeded): Promise<void> {
    const log = this.#logs[n]
    const bounds = this.#bounds[n].filter(([base]) => base >= log.logStartOffset)
    const first = random.below(bounds.length)
    const old = bounds.slice(first, first + 1 + random.below(5))
    if (old.length === 0) return
    const kept = old.filter(() => random.below(3) > 0)
    const bytes = random.below(3) === 0 ? 270_000 : 200
    this.#bounds[n] = this.#bounds[n].filter((batch) => kept.includes(batch) || !old.includes(batch))
    if (log.storedEndOffset < old[old.length - 1][1]) await this.#wait([log.append([])])
    const batches = kept.map(([base, end], i) => newBatch(random, base, end, i < 3 ? bytes : 200))
    this.#observe(n, 'compact', log.replace(old[0][0], old[old.length - 1][1], batches))
  }

  async #finish(): Promise<void> {
    await this.#settle()
    await this.#observeAll()
    this.#store.startDrain(() => undefined)
    await this.#wait([this.#store.upgradeFormat()])
    for (let round = 0; round < 2; round++) {
      this.#passTime(4_000_000)
      await this.#wait([drain(this.#store)])
    }
    await this.#observeAll()
    for (const [n, log] of this.#logs.entries()) {
      const files = this.#disk.contentOf(new RegExp(`^segments/${topicId(n)}`))
      this.#observe(
        n,
        'the files contain exactly the log',
        contentOf(log).then((all) => files.equals(Buffer.concat(all))),
      )
      this.#observe(
        n,
        'faults',
        this.#store.logs.verify(partition(n), () => undefined),
      )
    }
    await this.#settle()
  }

  async #observeAll(): Promise<void> {
    for (const [n, log] of this.#logs.entries()) {
      const { logStartOffset, logEndOffset, sizeBytes, isDamaged } = log
      this.results.push(`log ${n}: ${JSON.stringify({ logStartOffset, logEndOffset, sizeBytes, isDamaged })}`)
      this.#observe(
        n,
        'content',
        contentOf(log).then((all) => all.map((one) => `${nameOf(one)}-${nextOffset(one)}`)),
      )
    }
    await this.#settle()
  }

  #observe(n: number, what: string, result: Promise<unknown>): void {
    const index = this.results.push(`log ${n}, ${what}: pending`) - 1
    const text = result.then(JSON.stringify, String)
    this.#using[n].push(text.then((value) => (this.results[index] = `log ${n}, ${what}: ${value}`)))
  }

  #track(write: Promise<unknown>): void {
    this.#writes.push(write.catch((error: unknown) => (this.#failure ??= error)))
  }

  #settle(): Promise<void> {
    return this.#wait([...this.#writes.splice(0), ...this.#using.flatMap((uses) => uses.splice(0))])
  }

  async #wait(calls: readonly Promise<unknown>[]): Promise<void> {
    let isDone = calls.length === 0
    Promise.all(calls).then(
      () => (isDone = true),
      (error: unknown) => (this.#failure ??= error),
    )
    for (let turns = 0; !isDone && this.#failure === undefined && turns < maxTurns; turns++) await nextTurn()
    assert.ifError(this.#failure)
    assert(isDone, 'the store is stuck')
  }

  #passTime(ms: number): void {
    this.#now += ms
    for (const fire of [...this.#timers]) fire()
  }

  async #open(): Promise<void> {
    this.#timers = new Set()
    const clock: Clock = {
      ...systemClock,
      now: () => this.#now,
      monotonic: () => this.#now,
      after: heldTimers(this.#timers),
    }
    const onFailure = (error: Error) => void (this.#failure ??= error)
    const opening = openTestStore(undefined, { ...this.#disk.start(), ...this.#setup.options, clock, onFailure })
    await this.#wait([opening])
    this.#store = await opening
    await this.#openLogs()
  }

  async #openLogs(): Promise<void> {
    const opening = logNumbers.map((n) => this.#store.logs.open(partition(n)))
    await this.#wait(opening)
    this.#logs = await Promise.all(opening)
    for (const log of this.#logs) log.setSegmentLimits({ segmentBytes: 20_000, segmentMs: 1e9 })
  }
}

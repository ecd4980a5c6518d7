/**
 * Runs a seeded history of appends, truncations, deletions, compactions, drains and a migration, with a fault at one
 * disk operation. The recovered logs must all be in the state of one moment of the history, which is no earlier than
 * the last promise that the store has made.
 */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '../../../lib/common/deps.ts'
import { baseOffset, nextOffset, storedCrc } from '../../../lib/common/record-batch.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { type PartitionLog, StorageError, type Store } from '../../../storage/types.ts'
import { heldTimers } from '../../support/clock.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { drain, openTestStore, partition, tinyLimits, topicId } from '../stores.ts'
import { FragileDisk } from './fragile-disk.ts'

export const faults = ['kill', 'power loss', 'full disk', 'failing disk'] as const
export type Fault = (typeof faults)[number]

interface ModelLog {
  readonly start: number
  readonly end: number
  readonly batches: readonly Buffer[]
}

type Model = readonly ModelLog[]

const emptyLog: ModelLog = { start: 0, end: 0, batches: [] }
const logNumbers = [0, 1, 2]
const steps = 70
const payloadMark = 'PAYLOAD'

const describe = (model: Model) =>
  model
    .map(
      ({ start, end, batches }) =>
        `${start}-${end}: ${batches.map((one) => `${baseOffset(one)}#${storedCrc(one) % 1e6}`).join()}`,
    )
    .join('\n')

async function modelOf(store: Store): Promise<Model> {
  const model: ModelLog[] = []
  for (const n of logNumbers) {
    const log = await store.logs.open(partition(n))
    const [start, end, batches] = [log.logStartOffset, log.logEndOffset, [] as Buffer[]]
    for (let from = start; ;) {
      const slice = await log.read(from, { maxBytes: 1e9, endOffset: end, atLeastOne: true })
      if (slice.batches.length === 0) break
      batches.push(...slice.batches)
      from = slice.nextOffset
    }
    model.push({ start, end, batches })
  }
  return model
}

export class History {
  /** The names of the disk operations before the end of the history, or before the crash. */
  readonly operations: string[] = []
  readonly #seed: number
  readonly #random: Seeded
  readonly #disk: FragileDisk
  /** The state after each change, including a change that is in progress. */
  readonly #models: Model[] = [logNumbers.map(() => emptyLog)]
  /** The indexes of the last model that must survive a kill, and a power loss. */
  #stored = 0
  #flushed = 0
  #timers = new Set<() => void>()
  #crash: () => void = () => undefined
  #failure: Error | undefined

  constructor(seed: number) {
    this.#seed = seed
    this.#random = seeded(seed)
    this.#disk = new FragileDisk(seeded(seed + 1e6))
  }

  /** Runs the history with a fault at operation `at`, and throws if the store has broken a promise. */
  async run(fault: Fault, at: number): Promise<void> {
    const disk = this.#disk
    const store = await this.#open()
    disk.onOperation = (name) => {
      const number = this.operations.push(name) - 1
      if (fault === 'full disk') disk.isFull = number >= at && number < at + 1 + (at % 3)
      else if (fault === 'failing disk') disk.files.isFailing = number >= at
      else if (number === at) this.#crash()
    }
    await this.#untilCrash(this.#play(store))
    if (fault !== 'failing disk') assert.ifError(this.#failure)
    disk.isFull = disk.files.isFailing = false
    const losesPower = fault === 'power loss' || (fault === 'full disk' && at % 2 === 0)
    if (losesPower) disk.losePower()
    // Half of the recoveries are killed too.
    let left = this.#random.below(30)
    disk.onOperation = () => (left-- === 0 ? this.#crash() : undefined)
    if (this.#random.below(2) === 0) await this.#untilCrash(this.#open())
    disk.onOperation = () => undefined
    await this.#check(losesPower ? this.#flushed : this.#stored, !losesPower && fault !== 'failing disk')
  }

  async #untilCrash(work: Promise<unknown>): Promise<void> {
    const crashed = new Promise<void>((resolve) => (this.#crash = () => resolve(this.#disk.kill())))
    await Promise.race([crashed, work])
    this.#disk.kill()
    await nextTurn()
  }

  #open(): Promise<Store> {
    this.#timers = new Set()
    const clock: Clock = { ...systemClock, monotonic: () => this.#models.length * 700, after: heldTimers(this.#timers) }
    return openTestStore(undefined, {
      ...this.#disk.start(),
      clock,
      format: this.#seed % 2 === 0 ? 3 : 4,
      limits: { ...tinyLimits, fileBytes: 12_000, drainBytes: 12_000, directAfterBytes: 3000, copyBytes: 8000 },
      tailCacheBytes: 0,
      journalFileBytes: 5000,
      checkpointBytes: 20_000,
      onFailure: (error) => {
        this.#failure = error
        this.#crash()
      },
    })
  }

  async #passTime(): Promise<void> {
    for (const fire of [...this.#timers]) fire()
    await nextTurn()
  }

  /** Waits for a call, and frees disk space whenever the store is waiting for it. Returns false if the call failed. */
  async #succeeds(store: Store, call: Promise<unknown>): Promise<boolean> {
    let outcome: { error?: unknown } | undefined
    const timers = this.#timers
    call.then(
      () => (outcome = {}),
      (error: unknown) => (outcome = { error }),
    )
    for (let turns = 0; outcome === undefined || store.logs.state === 'full'; turns++) {
      await nextTurn()
      if (timers !== this.#timers) return new Promise(() => undefined)
      assert(turns < 100_000, 'the store is stuck')
      if (store.logs.state !== 'full') continue
      this.#disk.isFull = false
      await this.#passTime()
    }
    const { error } = outcome
    if (!(error instanceof StorageError && error.kind === 'full')) assert.ifError(error)
    return error === undefined
  }

  async #play(store: Store): Promise<void> {
    const random = this.#random
    for (let step = 0; step < steps; step++) {
      const n = random.below(logNumbers.length)
      const opening = store.logs.open(partition(n))
      if (!(await this.#succeeds(store, opening))) continue
      const log = await opening
      log.setSegmentLimits({ segmentBytes: 20_000, segmentMs: 1e9 })
      if (step === 30) await this.#succeeds(store, store.upgradeFormat())
      const dice = random.below(100)
      if (dice < 8) await this.#passTime()
      else if (dice < 12) await this.#succeeds(store, drain(store))
      else if (dice < 16) await this.#succeeds(store, this.#expectLatest(store))
      await this.#change(store, log, n)
    }
    await this.#succeeds(store, drain(store))
  }

  async #expectLatest(store: Store): Promise<void> {
    assert.equal(describe(await modelOf(store)), describe(this.#models.at(-1) as Model))
  }

  async #change(store: Store, log: PartitionLog, n: number): Promise<void> {
    const before = this.#models.at(-1) as Model
    const [after, call, isFlushed] = this.#drawChange(store, log, before[n] as ModelLog, n)
    const index = this.#models.push(before.with(n, after)) - 1
    const promised = call.then(() => {
      this.#stored = index
      if (isFlushed) this.#flushed = index
    })
    if (await this.#succeeds(store, promised)) return
    // A call that fails on a full disk has either its whole effect or none.
    let reading = modelOf(store)
    while (!(await this.#succeeds(store, reading))) reading = modelOf(store)
    if (describe(await reading) === describe(before)) this.#models.pop()
    assert.equal(describe(await reading), describe(this.#models.at(-1) as Model))
  }

  /** Starts a change. Returns the expected log, the call, and whether the call promises a flush. */
  #drawChange(store: Store, log: PartitionLog, model: ModelLog, n: number): [ModelLog, Promise<unknown>, boolean] {
    const random = this.#random
    const { start, end, batches } = model
    const newBatch = (base: number, count: number, bytes: number) =>
      tinyBatch({ base, count, payload: Buffer.concat([Buffer.from(payloadMark), random.bytes(bytes)]) })
    const dice = batches.length < 4 ? 100 : random.below(100)
    const i = random.below(Math.max(1, batches.length))
    const offset = Math.max(start, baseOffset(batches[i] ?? tinyBatch({ base: end })))
    if (dice < 10) return [{ start, end: offset, batches: batches.slice(0, i) }, log.truncateTo(offset), true]
    if (dice < 20) {
      const to = offset + random.below(2)
      return [{ start: to, end, batches: batches.filter((one) => nextOffset(one) > to) }, log.deleteTo(to), false]
    }
    if (dice < 35) {
      const old = batches.slice(i, i + 1 + random.below(5))
      const cleaned = old
        .filter(() => random.below(3) > 0)
        .map((one) => newBatch(baseOffset(one), nextOffset(one) - baseOffset(one), random.below(300)))
      const replacing = log.replace(offset, nextOffset(old.at(-1) as Buffer), cleaned).then((isDone) => assert(isDone))
      return [{ start, end, batches: batches.toSpliced(i, old.length, ...cleaned) }, replacing, true]
    }
    if (dice < 37) return [emptyLog, log.resetTo(0), true]
    if (dice < 39) return [emptyLog, store.logs.delete(partition(n)), false]
    if (dice < 46) return [model, store.logs.flush(), true]
    // Log 0 has only small batches, and log 2 mostly writes directly.
    const batch = newBatch(end + (dice % 9 === 0 ? 2 : 0), 1 + random.below(2), random.below([900, 2000, 6000][n] ?? 0))
    return [{ start, end: nextOffset(batch), batches: [...batches, batch] }, log.append([batch]), false]
  }

  async #check(earliest: number, mustKeepLogs: boolean): Promise<void> {
    const disk = this.#disk
    const recovered = await this.#open()
    if (mustKeepLogs && this.#stored > 0) assert(recovered.keptLogs, 'a kill is reported as a loss')
    const model = await modelOf(recovered)
    const allowed = this.#models.slice(earliest).map(describe)
    if (!allowed.includes(describe(model))) assert.equal(describe(model), allowed[0])
    // The recovered records are served from now on, so they must be durable.
    disk.losePower()
    const store = await this.#open()
    await store.upgradeFormat()
    await drain(store)
    assert.equal((store.logs as NodeLogStore).maintenance.undrained.size, 0)
    assert.equal(describe(await modelOf(store)), describe(model))
    for (const n of logNumbers) assert.deepEqual(await store.logs.verify(partition(n), () => undefined), [])
    // The files contain exactly the logs, so nothing that was deleted is left on the disk.
    for (const [n, { batches }] of model.entries())
      assert(
        disk.contentOf(new RegExp(`^segments/${topicId(n)}`)).equals(Buffer.concat(batches)),
        `the files of log ${n} differ from its batches`,
      )
    assert(!disk.contentOf(/\.journal$|\.copy$/).includes(payloadMark), 'the journal has batches after a drain')
    disk.kill()
  }
}

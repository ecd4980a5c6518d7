/**
 * Failed flushes, restarts, page cache evictions and power losses in random order. Acknowledged records must survive,
 * or the store must report possible data loss. Data that a failed flush did not write still looks stored while it is in
 * the page cache.
 */
import t from 'tap'
import { baseOffset, storedCrc } from '../../../lib/common/record-batch.ts'
import { deferred } from '../../../storage/deferred.ts'
import { type Database, openMemory } from '../../../storage/leveldb/database.ts'
import { type PartitionLog, StorageError, type Store } from '../../../storage/types.ts'
import { fileHeaderBytes } from '../../../storage/journal/journal-file.ts'
import { Journal } from '../../../storage/journal/journal.ts'
import { assertRejects } from '../../support/assertions.ts'
import { CachedDisk } from '../../support/page-cache.ts'
import { chooseSeed, isSample, repeatRoundCommand, rounds, seeded, type Seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { mortal, mortalFolder, type Process } from '../failing-disk.ts'
import { appendMetadata, appendOne, immortal, openTestStore, partition, small, tinyLimits } from '../stores.ts'

const roundCount = rounds(40)
const logNumbers = [1, 2, 3]

/** The expected content of a log. */
interface Expected {
  /** The CRC of each batch, keyed by base offset. */
  readonly crcs: Map<number, number>
  /** All offsets below this one are acknowledged. */
  acknowledged: number
}

/** The events between the exit of the last process and the start of the next. */
type Pause = 'nothing' | 'some memory needed' | 'all memory needed' | 'power loss'

const pauses: readonly Pause[] = ['nothing', 'some memory needed', 'all memory needed', 'power loss']
/** If the killed process had received the error but had not written a mark file, missing pages look like corruption. */
const pausesAfterUnknownFailure: readonly Pause[] = ['nothing', 'power loss']

class Machine {
  readonly disk: CachedDisk
  readonly flushesBeforeAck: boolean
  readonly random: Seeded
  readonly logs = new Map(
    logNumbers.map((number): [number, Expected] => [number, { crcs: new Map(), acknowledged: 0 }]),
  )
  metadataEnd = 0
  hasFailed = false
  /** Resolves soon after the process has failed. Operations that still wait for its disk then never complete. */
  exited = deferred()
  readonly #index: Database
  #process: Process = { writesLeft: 0 }
  #boot = 0

  constructor(random: Seeded, index: Database, flushesBeforeAck = random.below(2) === 0) {
    this.random = random
    this.disk = new CachedDisk(random)
    this.#index = index
    this.flushesBeforeAck = flushesBeforeAck
  }

  open(): Promise<Store> {
    const process = (this.#process = { writesLeft: Infinity })
    const exited = (this.exited = deferred())
    this.hasFailed = false
    return openTestStore(undefined, {
      ...small,
      flushesBeforeAck: this.flushesBeforeAck,
      bootId: () => Promise.resolve(`boot ${this.#boot}`),
      openIndex: () => Promise.resolve(mortal(this.#failingIndex(), process)),
      openJournal: () => mortalFolder(this.disk, process),
      // Both folders can share the simulated disk, because each ignores the names of the other.
      openSegments: () => mortalFolder(this.disk, process),
      limits: this.random.seed % 2 === 0 ? tinyLimits : {},
      onFailure: () => {
        this.hasFailed ||= process.writesLeft > 0
        process.writesLeft = 0
        setTimeout(exited.resolve, 500)
      },
    })
  }

  kill(): void {
    this.#process.writesLeft = 0
  }

  pause(pause: Pause): void {
    if (pause === 'some memory needed') this.disk.evict(this.random.below(100) / 100)
    else if (pause === 'all memory needed') this.disk.forget()
    else if (pause === 'power loss') {
      this.disk.losePower()
      this.#boot++
    }
  }

  /** LevelDB copies what it finds in its write-ahead log to a new table, so a failed write may be stored after all. */
  #failingIndex(): Database {
    const { disk, random } = this
    const index = this.#index
    return {
      ...immortal(index),
      async write(operations, sync) {
        const fails = disk.isFailing && random.below(4) === 0
        if (!fails || random.below(2) === 0) await index.write(operations, sync)
        if (fails) throw new StorageError('io', 'EIO: i/o error')
      },
    }
  }
}

async function append(machine: Machine, store: Store): Promise<void> {
  const { random, flushesBeforeAck } = machine
  const number = random.pick(logNumbers)
  const log = await store.logs.open(partition(number))
  const known = machine.logs.get(number) as Expected
  const batch = tinyBatch({ base: log.logEndOffset, payload: Buffer.alloc(random.below(6000), random.below(255) + 1) })
  known.crcs.set(baseOffset(batch), storedCrc(batch))
  await log.append([batch])
  if (!flushesBeforeAck) known.acknowledged = log.logEndOffset
}

async function flush(machine: Machine, store: Store): Promise<void> {
  const ends = await Promise.all(
    logNumbers.map(async (number) => (await store.logs.open(partition(number))).storedEndOffset),
  )
  await store.logs.flush()
  if (machine.hasFailed) return
  for (const [at, number] of logNumbers.entries()) {
    const known = machine.logs.get(number) as Expected
    known.acknowledged = Math.max(known.acknowledged, ends[at] as number)
  }
}

/** Writes until the process fails or is killed. */
async function live(machine: Machine, store: Store): Promise<void> {
  const { random, disk } = machine
  const steps = 5 + random.below(120)
  const failsAt = random.below(3) > 0 ? random.below(steps) : Infinity
  for (let step = 0; step < steps && !machine.hasFailed; step++) {
    if (step === failsAt) disk.isFailing = true
    const dice = random.below(100)
    if (dice < 8) await flush(machine, store)
    else if (dice < 10)
      await Promise.all([flush(machine, store), append(machine, store).then(() => flush(machine, store))])
    else if (dice < 15) disk.writeSome()
    else if (dice < 20) {
      await appendMetadata(store, [{ epoch: 1, bytes: Buffer.alloc(random.below(500), 1) }])
      machine.metadataEnd = store.metadata.endOffset
    } else await append(machine, store)
  }
}

async function contentOf(log: PartitionLog, to: number): Promise<readonly (readonly [number, number])[]> {
  const { batches } = await log.read(0, { maxBytes: 1e9, endOffset: to, atLeastOne: true })
  return batches.map((batch) => [baseOffset(batch), storedCrc(batch)] as const)
}

/** Checks a store that was just opened. Throws if acknowledged records are missing and the store reports no loss. */
async function check(machine: Machine, store: Store, mayLoseLogs: boolean): Promise<void> {
  const { flushesBeforeAck, disk } = machine
  if (!store.keptLogs && (flushesBeforeAck || !mayLoseLogs)) throw new Error('it says that it lost something')
  if (store.metadata.endOffset < machine.metadataEnd) throw new Error('the metadata log is shorter')
  // From now on, everything in the store is served to clients, so it must survive.
  disk.evict(1)
  for (const [number, known] of machine.logs) {
    const log = await store.logs.open(partition(number))
    const end = log.logEndOffset
    if (log.isDamaged) throw new Error(`log ${number} is damaged`)
    if (store.keptLogs && end < known.acknowledged)
      throw new Error(`log ${number} ends at ${end}, but ${known.acknowledged} was acknowledged`)
    for (const offset of known.crcs.keys()) if (offset >= end) known.crcs.delete(offset)
    if (JSON.stringify(await contentOf(log, end)) !== JSON.stringify([...known.crcs]))
      throw new Error(`log ${number} has different batches`)
    known.acknowledged = end
  }
  await store.lossReported()
}

/** Runs one random history. Returns a description of the failure, if any. */
async function historyOf(seed: number, seen: Map<string, number>): Promise<string | undefined> {
  const random = seeded(seed)
  const machine = new Machine(random, immortal(await openMemory()))
  const { disk } = machine
  const count = (what: string): void => void seen.set(what, (seen.get(what) ?? 0) + 1)
  let mayLoseLogs = false
  for (let life = 0; life < 6; life++) {
    try {
      // The disk may still fail at the first startup.
      const store = await machine.open().catch((error: unknown) => {
        if (!disk.isFailing) throw error
        count('failed start')
        machine.kill()
        disk.isFailing = false
        return machine.open()
      })
      disk.isFailing = false
      if (!store.keptLogs) count('reported loss')
      await check(machine, store, mayLoseLogs)
      await Promise.race([live(machine, store), machine.exited.promise]).catch((error: unknown) => {
        if (!machine.hasFailed) throw error
      })
    } catch (error) {
      return (error as Error).message
    }
    count(machine.hasFailed ? 'failed write' : 'kill')
    machine.kill()
    // The killed process's last flush may still complete.
    await new Promise<void>((resolve) => setTimeout(resolve, 1))
    disk.isFailing &&= machine.hasFailed && random.below(4) === 0
    const pause = random.pick(disk.hasLostPages && !machine.hasFailed ? pausesAfterUnknownFailure : pauses)
    machine.pause(pause)
    count(pause)
    mayLoseLogs = pause !== 'nothing'
  }
  return undefined
}

t.test('all flushes fail after one flush has failed', async (t) => {
  const disk = new CachedDisk(seeded(1))
  const store = await openTestStore(undefined, { openJournal: () => disk, onFailure: () => undefined })
  const log = await store.logs.open(partition(1))
  await appendOne(log)
  disk.isFailing = true
  const flushes = [store.logs.flush()]
  await new Promise<void>((resolve) => process.nextTick(resolve))
  flushes.push(appendOne(log).then(() => store.logs.flush()))
  for (const flushed of flushes) await assertRejects(t, flushed, { message: /EIO/ })
  await store.close()
})

t.test('after a startup fails with an I/O error, the next startup reports possible data loss', async (t) => {
  const machine = new Machine(seeded(3), immortal(await openMemory()), false)
  const { disk } = machine
  const log = await (await machine.open()).logs.open(partition(1))
  for (let i = 0; i < 50; i++) await appendOne(log, { payload: Buffer.alloc(1000, 1) })
  machine.kill()
  disk.isFailing = true
  disk.writeSome()
  await assertRejects(t, machine.open(), { message: /EIO/ })
  machine.kill()
  disk.isFailing = false
  disk.evict(1)
  const store = await machine.open()
  t.notOk(store.keptLogs)
  t.notOk((await store.logs.open(partition(1))).isDamaged, 'shorter, as after a power loss')
})

t.test('a failed writeback that the killed process never learned of is not mistaken for corruption', async (t) => {
  const machine = new Machine(seeded(3), immortal(await openMemory()), false)
  const { disk } = machine
  const log = await (await machine.open()).logs.open(partition(1))
  for (let i = 0; i < 50; i++) await appendOne(log, { payload: Buffer.alloc(1000, 1) })
  machine.kill()
  disk.isFailing = true
  disk.writeSome()
  disk.isFailing = false
  disk.evict(1)
  const store = await machine.open()
  t.notOk(store.keptLogs)
  t.notOk((await store.logs.open(partition(1))).isDamaged)
})

t.test('a store opens on a disk that is too full to copy the journal, unless a write has failed', async (t) => {
  const machine = new Machine(seeded(1), immortal(await openMemory()))
  const { disk } = machine
  await appendOne(await (await machine.open()).logs.open(partition(1)))
  machine.kill()
  disk.isFull = true
  const store = await machine.open()
  t.equal((await store.logs.open(partition(1))).logEndOffset, 1)
  machine.kill()
  disk.isFull = false
  disk.losePower()
  t.equal((await (await machine.open()).logs.open(partition(1))).logEndOffset, 1, 'it was synced')
  machine.kill()
  disk.create('0000000000000001.failed')
  disk.isFull = true
  await assertRejects(t, machine.open(), { message: /no space left/ }, 'a write has failed before')
})

t.test(
  'a startup that follows an interrupted startup removes the entries that were copied to a new file',
  async (t) => {
    const machine = new Machine(seeded(1), immortal(await openMemory()), false)
    const { disk } = machine
    const store = await machine.open()
    const log = await store.logs.open(partition(1))
    await appendOne(log)
    await store.logs.checkpoint()
    const [name] = disk.names
    await appendOne(log)
    machine.kill()
    // The first startup is killed after it has renamed the copy, and before it has truncated the original.
    const sync = t.intercept(disk, 'sync', { value: () => Promise.reject(new StorageError('full', 'killed')) })
    await assertRejects(t, machine.open(), { message: /killed/ })
    machine.kill()
    sync.restore()
    const copy = disk.names.find((other) => other !== name)
    const sizeWithoutCopy = fileHeaderBytes + Number.parseInt(copy) - Number.parseInt(name)
    t.ok(disk.sizeOf(name) > sizeWithoutCopy)
    t.equal((await (await machine.open()).logs.open(partition(1))).logEndOffset, 2)
    t.equal(disk.sizeOf(name), sizeWithoutCopy)
  },
)

const first = chooseSeed()

t.test(`acknowledged records survive or the loss is reported in ${roundCount} random histories`, async (t) => {
  const seen = new Map<string, number>()
  for (let seed = first; seed < first + roundCount; seed++) {
    const fault = await historyOf(seed, seen)
    if (fault !== undefined) t.fail(`${fault}: ${repeatRoundCommand(seed)}`)
  }
  t.comment(JSON.stringify([...seen]))
  t.ok(roundCount < 20 || seen.size === 8, 'every kind of event occurred')
})

if (!isSample())
  t.test('the randomized tests detect a planted bug: startup trusts unsynced data in the page cache', async (t) => {
    t.intercept(Journal.prototype, 'secure', { value: () => Promise.resolve() })
    let fault: string | undefined
    for (let seed = first; fault === undefined && seed < first + roundCount; seed++)
      fault = await historyOf(seed, new Map())
    t.ok(roundCount < 20 || fault !== undefined, fault)
  })

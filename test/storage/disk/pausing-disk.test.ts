/**
 * On a disk that stalls intermittently, writes must not block the event loop, which has to keep serving requests that
 * do not need the disk.
 */
import t from 'tap'
import type { Clock } from '../../../lib/common/deps.ts'
import { faultyFolder } from '../../../storage/disk/faulty-folder.ts'
import { changedFile, type FileFolder, MemoryFolder, wrapFolder } from '../../../storage/disk/folder.ts'
import type { PartitionLog, Store } from '../../../storage/types.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { appendOne, drain, openTestStore, partition } from '../stores.ts'

/** Counts syncs, and records which writes may block the event loop. Each write or sync takes `takesMs`. */
class Disk {
  readonly time = new SimulatedClock()
  takesMs = 0
  #tookMs = 0
  readonly clock: Clock = {
    now: () => this.time.now(),
    monotonic: () => this.time.monotonic() + this.#tookMs,
    after: (delayMs, callback) => this.time.after(delayMs, callback),
  }
  syncs = 0
  blockingCreations = 0
  readonly writes: boolean[] = []

  folder(): FileFolder {
    const folder = wrapFolder(new MemoryFolder(), (file) =>
      changedFile(file, {
        write: (parts, offset, now) => {
          this.writes.push(now)
          const { takesMs } = this
          const elapse = () => void (this.#tookMs += takesMs)
          void file.write(parts, offset, now)
          return now ? elapse() : Promise.resolve().then(elapse)
        },
        sync: () => {
          this.syncs++
          this.#tookMs += this.takesMs
          return file.sync()
        },
      }),
    )
    return { ...folder, create: (name) => (this.blockingCreations++, folder.create(name)) }
  }

  async open(options: object = {}): Promise<{ readonly store: Store; readonly log: PartitionLog }> {
    const store = await openTestStore(undefined, { ...options, clock: this.clock, openJournal: () => this.folder() })
    return { store, log: await store.logs.open(partition(1)) }
  }

  /** Whether the next write may block. */
  async blocks(log: PartitionLog): Promise<boolean | undefined> {
    await appendOne(log)
    return this.writes.at(-1)
  }
}

t.test('each write is synced within a second, before the file system commits its own journal', async (t) => {
  const disk = new Disk()
  const { store, log } = await disk.open()
  await store.logs.flush()
  await disk.time.pass(1000)
  const before = disk.syncs
  for (let i = 0; i < 10; i++) await appendOne(log)
  t.equal(disk.syncs, before)
  await disk.time.pass(1000)
  await store.logs.flush()
  t.equal(disk.syncs, before + 1)
  await drain(store)
  await store.logs.flush()
  const afterDrain = disk.syncs
  await disk.time.pass(600_000)
  t.equal(disk.syncs, afterDrain, 'nothing to sync')
  await store.close()
})

t.test('without blocking writes, neither a write nor a new journal file blocks the event loop', async (t) => {
  const disk = new Disk()
  const { store, log } = await disk.open({ journalFileBytes: 1, allowsBlocking: false })
  disk.blockingCreations = 0
  const blocked = [await disk.blocks(log), await disk.blocks(log), await disk.blocks(log)]
  t.strictSame({ blocked, creations: disk.blockingCreations }, { blocked: [false, false, false], creations: 0 })
  await store.close()
})

t.test('an injected delay blocks exactly those writes that a real one would block', async (t) => {
  const blocked: number[] = []
  const faults = { write: () => ({ delayMs: 700 }), block: (ms) => blocked.push(ms) }
  const clock = new SimulatedClock()
  const file = faultyFolder(new MemoryFolder(), faults, clock).create('a')
  for (const now of [true, false]) void file.write([Buffer.alloc(1)], 0, now)
  t.strictSame({ blocked, deferred: clock.delays }, { blocked: [700], deferred: [700] })
})

/** Makes the next write take `ms`. */
async function writeSlowly(disk: Disk, log: PartitionLog, ms: number): Promise<void> {
  disk.takesMs = ms
  await appendOne(log)
  disk.takesMs = 0
}

t.test('one slow write, or a slow fsync, does not move writes to the thread pool', async (t) => {
  const disk = new Disk()
  const { store, log } = await disk.open()
  await writeSlowly(disk, log, 400)
  disk.takesMs = 3000
  await store.logs.flush()
  disk.takesMs = 0
  t.equal(await disk.blocks(log), true)
  await store.close()
})

t.test('writes use the thread pool after several slow writes or one stall, but only for seconds', async (t) => {
  for (const durations of [[100, 100, 100], [3000]]) {
    const disk = new Disk()
    const { store, log } = await disk.open()
    for (const ms of durations) await writeSlowly(disk, log, ms)
    t.equal(await disk.blocks(log), false, `after writes of ${durations} ms`)
    await disk.time.pass(10_000)
    await store.logs.flush()
    t.equal(await disk.blocks(log), true, 'ten seconds later')
    await store.close()
  }
})

t.test('a disk that stalls every minute soon stops blocking the event loop', async (t) => {
  const disk = new Disk()
  const { store, log } = await disk.open()
  const blocked = []
  for (let minute = 0; minute < 12; minute++) {
    await writeSlowly(disk, log, 3000)
    blocked.push(disk.writes.at(-1))
    await disk.time.pass(60_000)
    await store.logs.flush()
  }
  t.strictSame(blocked.slice(3), Array(9).fill(false))
  await disk.time.pass(600_000)
  t.equal(await disk.blocks(log), true, 'the fast path returns after the stalls have ended')
  await store.close()
})

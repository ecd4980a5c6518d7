/** The drain costs what it changes, leaves the reserve alone, and slows down only the topics that cause its work. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { deferred } from '../../../storage/deferred.ts'
import { unlimitedReserve } from '../../../storage/disk/disk-reserve.ts'
import { changedFile, type FileFolder, wrapFolder } from '../../../storage/disk/folder.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import type { StoreOptions } from '../../../storage/open.ts'
import { DrainThrottle } from '../../../storage/log/drain-throttle.ts'
import type { PartitionLog } from '../../../storage/types.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { noSpace } from '../failing-disk.ts'
import { appendOne, drain, openTestStore, partition, readAll, reportDeletions, topicId } from '../stores.ts'

const append = (log: PartitionLog, bytes = 1000) => appendOne(log, { payload: Buffer.alloc(bytes - 61) })

/** Opens a store in memory, and counts the bytes that it reads from the journal and writes to segment files. */
async function open(t: Test, options: Partial<StoreOptions> = {}, disk = new MemoryDisk()) {
  const io = { read: 0, written: 0, beforeWrite: async () => {} }
  const sizeOf = (parts: readonly Buffer[]) => parts.reduce((sum, { length }) => sum + length, 0)
  const counting = (folder: FileFolder) =>
    wrapFolder(folder, (file, name) =>
      changedFile(file, {
        read: (parts, offset) => ((io.read += sizeOf(parts)), file.read(parts, offset)),
        write(parts, offset, now) {
          if (!name.endsWith('.log')) return file.write(parts, offset, now)
          io.written += sizeOf(parts)
          return io.beforeWrite().then(() => file.write(parts, offset, now))
        },
      }),
    )
  const store = await openTestStore(undefined, {
    ...disk,
    openJournal: () => counting(disk.openJournal()),
    openSegments: () => counting(disk.openSegments()),
    ...options,
  })
  t.teardown(() => store.close())
  const files = async () => (await disk.openSegments().list()).map(({ bytes }) => bytes)
  return { store, io, files, log: await store.logs.open(partition(0)) }
}

for (const format of [3, 4] as const) {
  t.test(`the drain reads a journal of format ${format} once, whatever the order of its logs`, async (t) => {
    const { store, io } = await open(t, { format, limits: { copyBytes: 200_000 }, journalFileBytes: 300_000 })
    const random = seeded(chooseSeed())
    const logs = await Promise.all(range(150).map((n) => store.logs.open(partition(n))))
    await Promise.all(range(1500).map(() => append(random.pick(logs))))
    const before = await Promise.all(logs.map((log) => readAll(log)))
    io.read = 0
    await store.upgradeFormat()
    await drain(store)
    t.ok(io.read < 1.2 * 1_500_000, `${io.read} bytes are read`)
    t.equal(io.written, 1_500_000)
    t.ok(
      (await Promise.all(logs.map((log) => readAll(log))))
        .flat()
        .every((batch, i, _, all = before.flat()) => batch.equals(all[i])),
    )
  })
}

t.test('tiny segments share files, whether they are drained or written directly', async (t) => {
  for (const directBatchBytes of [0, Infinity]) {
    const { store, log, files } = await open(t, {
      limits: { smallFileBytes: 10_000, directBatchBytes, directAfterBytes: 0 },
    })
    log.setSegmentLimits({ segmentBytes: 100, segmentMs: Infinity })
    for (const _ of range(250)) await append(log, 100)
    await drain(store)
    t.strictSame(
      { segments: log.segments.length, files: await files() },
      { segments: 250, files: [10_000, 10_000, 5000] },
    )
  }
})

t.test('files that compaction has made small are merged across segments', async (t) => {
  const { store, log, files } = await open(t, { limits: { smallFileBytes: 1000 } })
  log.setSegmentLimits({ segmentBytes: 1100, segmentMs: Infinity })
  for (const _ of range(8)) await Promise.all([append(log, 100), append(log, 1000)])
  await drain(store)
  t.equal((await files()).length, 8)
  for (const i of range(8)) await log.replace(2 * i + 1, 2 * i + 2, [])
  await drain(store)
  t.strictSame(await files(), [800])
})

t.test('small deletions share one rewrite at the deadline, which a restart does not extend', async (t) => {
  let now = 1e9
  const disk = new MemoryDisk()
  const options = { clock: { ...systemClock, now: () => now }, limits: { smallFileBytes: 1000, erasureMs: 600_000 } }
  const first = await open(t, options, disk)
  for (const _ of range(20)) await append(first.log)
  await drain(first.store)
  first.io.written = 0
  for (const offset of [1, 2, 3]) {
    await first.log.deleteTo(offset)
    await drain(first.store)
    now += 200_000
  }
  t.strictSame({ written: first.io.written, files: await first.files() }, { written: 0, files: [20_000] })
  await first.store.close()
  const { store, io, files } = await open(t, options, disk)
  await drain(store)
  t.strictSame({ written: io.written, files: await files() }, { written: 17_000, files: [17_000] })
})

for (const scarce of ['bytes', 'inodes']) {
  t.test(`the drain takes no ${scarce} of a released reserve, unless it frees the space of a deletion`, async (t) => {
    const total = { bytes: 20 << 20, inodes: 17 }
    const free = async () => ({ total, aboveReserve: { ...total, [scarce]: 0 } })
    const reserve = { ...unlimitedReserve, hold: async () => false, free }
    const { store, log, files } = await open(t, { reserve })
    const doomed = await store.logs.open(partition(1))
    await Promise.all([append(log, 7000), append(doomed, 7000)])
    await drain(store)
    t.strictSame(await files(), [], 'before the disk is full')
    store.logs.fail(noSpace)
    await until('the store writes again', () => !store.logs.isHalted)
    await drain(store)
    t.strictSame(await files(), [], 'while the disk is full')
    await store.logs.delete(partition(1))
    for (const _ of range(2)) await drain(store)
    t.strictSame(
      { files: await files(), isEmpty: store.layout().journalBytes < 1000 },
      { files: [7000], isEmpty: true },
    )
  })
}

t.test('a full disk keeps its reserve of inodes if they are too few to empty the journal', async (t) => {
  const free = async () => ({ total: { bytes: 1e9, inodes: 17 }, aboveReserve: { bytes: 1e9, inodes: 0 } })
  const { store, log, files } = await open(t, { reserve: { ...unlimitedReserve, hold: async () => false, free } })
  for (const n of range(20)) await append(await store.logs.open(partition(n)))
  await append(log, 100_000)
  await store.logs.delete(partition(0))
  store.logs.fail(noSpace)
  await until('the store writes again', () => !store.logs.isHalted)
  await drain(store)
  t.strictSame(await files(), [])
})

t.test('while the drain is behind, only the topic that fills the journal is throttled', async (t) => {
  const limits = { drainBytes: 50_000, copyBytes: 20_000 }
  const { store, log, io } = await open(t, { limits, clock: new SimulatedClock(), checkpointBytes: 10_000 })
  const [quiet, disk] = [await store.logs.open(partition(1)), deferred()]
  io.beforeWrite = () => disk.promise
  const { throttledTopics } = store.logs
  while (throttledTopics.size === 0 && log.logEndOffset < 135) {
    await Promise.all([append(log), append(quiet, 61)])
    await nextTurn()
  }
  t.strictSame([...throttledTopics.keys()], [topicId(0)])
  const wait = throttledTopics.get(topicId(0))
  await append(quiet)
  disk.resolve()
  await wait
})

t.test('a large journal still starts a round after records were deleted during the previous one', async (t) => {
  const clock = new SimulatedClock()
  const limits = { drainBytes: 50_000, drainDelayMs: 1e9 }
  const { store, log, io } = await open(t, { limits, clock, journalFileBytes: 10_000, checkpointBytes: 10_000 })
  const [deleted, disk] = [await store.logs.open(partition(1)), deferred()]
  io.beforeWrite = () => disk.promise
  for (let i = 0; i < 20; i++) await append(deleted)
  while (io.written === 0) await append(log).then(nextTurn)
  await deleted.deleteTo(20)
  await reportDeletions(store)
  disk.resolve()
  await until('the first round has ended', () => store.layout().journalBytes < 30_000)
  for (let i = 0; i < 300; i++) await append(log).then(nextTurn)
  await until('another round has run', () => store.layout().journalBytes < 100_000)
  t.equal((await readAll(log)).length, log.logEndOffset)
})

t.test('a topic pays for its flushes, and waiting topics share the progress of the drain equally', async (t) => {
  const throttle = new DrainThrottle(new SimulatedClock(), 1 << 20)
  const admitted = { wide: 0, narrow: 0 }
  for (const _ of range(1000)) {
    // Each topic causes the same work, but the bytes of the wide topic are spread over many more files.
    throttle.worked('wide', { bytes: 10_000, flushes: 4 })
    throttle.worked('narrow', { bytes: 200_000, flushes: 1 })
    for (const topic of ['wide', 'narrow'] as const)
      for (; !throttle.waiting.has(topic); admitted[topic] += 5000) throttle.charge(topic, 5000)
  }
  const shares = [admitted.wide / 10_000_000, admitted.narrow / 200_000_000]
  t.ok(
    shares.every((share) => share > 0.5 && share < 1),
    `each topic may append a similar share of what was drained for it: ${shares.join(', ')}`,
  )
})

t.test('a wait ends even if the drain makes no progress', async (t) => {
  const clock = new SimulatedClock()
  const throttle = new DrainThrottle(clock, 100)
  throttle.charge('a', 1000)
  const wait = throttle.waiting.get('a')
  clock.fire(clock.delays[0])
  await wait
  throttle.charge('a', 100)
  t.strictSame([wait !== undefined, throttle.waiting.size], [true, 0])
})

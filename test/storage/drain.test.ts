/** Segment files: their content, what it costs to write and read them, and what happens when they are damaged. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { deferred } from '../../storage/deferred.ts'
import { changedFile, type FileFolder, wrapFolder } from '../../storage/disk/folder.ts'
import { lastPosition } from '../../storage/journal/entry.ts'
import { table, tableKey, tableRange } from '../../storage/leveldb/keys.ts'
import { decodeJson, encodeJson } from '../../storage/leveldb/value-codec.ts'
import type { NodeLogStore } from '../../storage/log/log-store.ts'
import { MemoryDisk } from '../../storage/memory-disk.ts'
import type { StoreOptions } from '../../storage/open.ts'
import { folderName, parsePath } from '../../storage/segments/names.ts'
import type { PartitionLog } from '../../storage/types.ts'
import { assertRejects } from '../support/assertions.ts'
import { until } from '../support/waiting.ts'
import { reserveWith } from './failing-disk.ts'
import { appendOne, drain, openTestStore, partition, readAll, temporaryDirectory, tinyLimits } from './stores.ts'

/** Appends batches of exactly `bytes` bytes. */
async function fill(logs: readonly PartitionLog[], count: number, bytes = 100): Promise<void> {
  for (let i = 0; i < count; i++)
    await Promise.all(logs.map((log) => appendOne(log, { payload: Buffer.alloc(bytes - 61, i) })))
}

/** A store with two logs, which counts its disk traffic. The hooks run before each read and write of a segment file. */
async function countingStore(t: Test, options: Partial<StoreOptions> = {}) {
  const io = { reads: 0, read: 0, written: 0 }
  const hooks = { read: async () => {}, write: async () => {} }
  const counting = (open: () => FileFolder) =>
    wrapFolder(open(), (file, name) =>
      changedFile(file, {
        async read(parts, offset) {
          if (name.endsWith('.log')) await hooks.read()
          io.reads++
          io.read += Buffer.concat(parts).length
          return file.read(parts, offset)
        },
        async write(parts, offset) {
          if (name.endsWith('.log')) await hooks.write()
          io.written += Buffer.concat(parts).length
          return file.write(parts, offset, false)
        },
      }),
    )
  const store = await openTestStore(temporaryDirectory(), {
    tailCacheBytes: 0,
    openJournal: counting,
    openSegments: counting,
    ...options,
  })
  t.teardown(() => store.close())
  const [log, other] = [await store.logs.open(partition(1)), await store.logs.open(partition(2))]
  return { store, log, other, io, hooks }
}

t.test('each segment becomes a file of plain batches, in a folder that is named after its partition', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, { defersDrain: true, limits: { smallFileBytes: 500 } })
  t.teardown(() => store.close())
  const log = await store.logs.open(partition(1))
  await store.logs.open(partition(2))
  log.setSegmentLimits({ segmentBytes: 1000, segmentMs: 1e9 })
  await fill([log], 15)
  store.startDrain(() => 'orders')
  await drain(store)
  await fill([log], 2)
  await drain(store)
  const folder = join(directory, 'segments', 'orders-0.1')
  t.strictSame(readdirSync(join(directory, 'segments')), ['orders-0.1'], 'an empty log has no folder')
  t.strictSame(readdirSync(folder), ['00000000000000000000.1.log', '00000000000000000010.2.log'])
  t.strictSame(
    Buffer.concat(readdirSync(folder).map((name) => readFileSync(join(folder, name)))),
    Buffer.concat(await readAll(log)),
  )
  await log.deleteTo(10)
  await drain(store)
  t.strictSame(readdirSync(folder), ['00000000000000000010.2.log'], 'retention deletes a file, and copies nothing')
})

t.test('folder names are valid on all systems', async (t) => {
  const names = ['CON.events', 'a'.repeat(249), '..', 'a/b'].map((topic) => folderName(topic, 3, 7))
  t.strictSame(names, ['_CON.events-3.7', `${'a'.repeat(200)}-3.7`, '..-3.7', 'a_b-3.7'])
  t.strictSame(
    names.map((name) => parsePath(`${name}/`)?.log),
    [7, 7, 7, 7],
  )
})

t.test('a read takes one call and only its own bytes, even while other ranges are compacted', async (t) => {
  const { store, log, other, io, hooks } = await countingStore(t)
  await fill([log, other], 400)
  await drain(store)
  Object.assign(io, { reads: 0, read: 0 })
  hooks.read = async () => void t.ok(await log.replace(350, 360, []))
  t.equal((await log.read(0, { maxBytes: 30_000, endOffset: 400, atLeastOne: true })).sizeBytes, 30_000)
  t.strictSame([io.reads, io.read], [1, 30_000])
})

t.test('a read succeeds if its file is rewritten and deleted in the meantime', async (t) => {
  const { store, log, hooks } = await countingStore(t)
  await fill([log], 20)
  const expected = await readAll(log, 10)
  await drain(store)
  hooks.read = async () => {
    hooks.read = async () => {}
    await log.deleteTo(5)
    await drain(store)
  }
  t.strictSame(await readAll(log, 10), expected)
})

t.test('a busy log writes its large batches only once', async (t) => {
  const { store, log, io } = await countingStore(t)
  await fill([log], 100, 200_000)
  await drain(store)
  // The first ten batches pass through the journal, because the log is not known to be busy yet.
  t.equal(Math.round(io.written / 200_000), 110)
})

t.test('appends slow down to the pace of the drain, so the journal stays bounded', async (t) => {
  const sizes = { journalFileBytes: 5000, checkpointBytes: 20_000, limits: { drainBytes: 20_000 } }
  const { store, log, hooks } = await countingStore(t, sizes)
  const disk = deferred()
  let isWriting = false
  hooks.write = () => ((isWriting = true), disk.promise)
  await fill([log], 25, 1000)
  await until('the drain waits for the disk', () => isWriting)
  const filling = fill([log], 300, 1000)
  await until('the journal reaches its limit', () => store.layout().journalBytes >= 60_000)
  for (let turns = 0; turns < 2000; turns++) await nextTurn()
  t.ok(store.layout().journalBytes < 62_000, `the journal stops at ${store.layout().journalBytes} bytes`)
  disk.resolve()
  await filling
  t.equal((await readAll(log)).length, 325)
})

t.test('a drain without disk space reports that, keeps the journal, and succeeds later', async (t) => {
  let free = 0
  const { store, log } = await countingStore(t, { reserve: reserveWith(() => free) })
  await fill([log], 10)
  await drain(store)
  t.strictSame(
    [store.layout().segmentBytes, store.layout().drainProblem],
    [0, 'copying 1000 bytes: no space left on the device'],
  )
  t.equal((await readAll(log)).length, 10)
  free = 1e9
  await drain(store)
  t.strictSame([store.layout().segmentBytes, store.layout().drainProblem], [1000, undefined])
})

t.test('restarts neither add a file each, nor read the pages of the index', async (t) => {
  const disk = new MemoryDisk()
  for (let start = 0; start < 5; start++) {
    const store = await openTestStore(undefined, { ...disk, limits: { pageEntries: 4, groupPages: 3 } })
    const { pages, directories } = (store.logs as NodeLogStore).pages
    t.strictSame([pages.size, directories.size], [0, 0])
    await fill([await store.logs.open(partition(1))], 30)
    if (start !== 2) await drain(store)
    await store.close()
  }
  t.strictSame(
    (await disk.openSegments().list()).map(({ bytes }) => bytes),
    [15_000],
  )
})

const damages = {
  missing: { from: 20, to: 40, apply: (path: string) => rmSync(path) },
  shortened: { from: 25, to: 40, apply: (path: string) => truncateSync(path, 550) },
  corrupt: { from: 22, to: 23, apply: (path: string) => writeFileSync(path, readFileSync(path).fill(255, 280, 281)) },
}
for (const [name, { from, to, apply }] of Object.entries(damages)) {
  t.test(`a ${name} segment file is reported, and the other batches are served`, async (t) => {
    const directory = temporaryDirectory()
    let store = await openTestStore(directory, { limits: tinyLimits })
    store.startDrain(() => 'orders')
    await fill([await store.logs.open(partition(1))], 60)
    await drain(store)
    await store.close()
    apply(join(directory, 'segments', 'orders-0.1', '00000000000000000020.2.log'))
    const foreign = join(directory, 'segments', 'orders-0.1.backup')
    mkdirSync(foreign)
    store = await openTestStore(directory)
    t.teardown(() => store.close())
    t.equal(store.keptLogs, name === 'corrupt', 'a startup checks the lengths of the files')
    const log = await store.logs.open(partition(1))
    await assertRejects(t, readAll(log), {
      kind: 'corrupt',
      message: new RegExp(`offsets ${from} to ${to - 1} are damaged`),
    })
    t.strictSame([(await readAll(log, 0, 1e6, from)).length, (await readAll(log, to)).length], [from, 60 - to])
    t.ok(existsSync(foreign), 'a folder that Samsa has not created is kept')
  })
}

for (const when of ['at a startup', 'while the store is open']) {
  t.test(`a file that goes missing ${when} is not replaced, and is read again when it returns`, async (t) => {
    const directory = temporaryDirectory()
    const open = async () => {
      const store = await openTestStore(directory, { tailCacheBytes: 0, defersDrain: true })
      store.startDrain(() => 'orders')
      return { store, log: await store.logs.open(partition(1)) }
    }
    const name = 'orders-0.1/00000000000000000000.1.log'
    const [path, away] = [join(directory, 'segments', name), join(directory, 'away')]
    let { store, log } = await open()
    await fill([log], 10)
    await drain(store)
    // The drain would merge these batches with the small file, which is also due for a rewrite.
    await fill([log], 5)
    await log.deleteTo(1)
    const expected = await readAll(log)
    await store.close()
    if (when === 'at a startup') renameSync(path, away)
    ;({ store, log } = await open())
    if (when !== 'at a startup') renameSync(path, away)
    for (let round = 0; round < 2; round++) await drain(store)
    t.strictSame([store.layout().missingFiles, store.layout().drainProblem], [[name], undefined])
    await assertRejects(t, readAll(log), { message: /offsets 1 to 9 .* Put the file back, and restart the node\./ })
    await store.close()
    renameSync(away, path)
    ;({ store, log } = await open())
    t.teardown(() => store.close())
    t.strictSame([await readAll(log), store.layout().missingFiles], [expected, []])
    await appendOne(log)
  })
}

for (const letter of [table.file, table.group, table.directory]) {
  t.test(`a lost record of table ${letter} is reported, and no file is deleted`, async (t) => {
    const disk = new MemoryDisk()
    let store = await openTestStore(undefined, { ...disk, limits: tinyLimits })
    await fill([await store.logs.open(partition(1))], 60)
    await drain(store)
    await store.close()
    const [files, index] = [await disk.openSegments().list(), await disk.openIndex()]
    for await (const pairs of index.scan(tableRange(letter), true))
      await index.write([{ type: 'del', key: pairs[1][0] }], true)
    store = await openTestStore(undefined, { ...disk })
    await assertRejects(t, readAll(await store.logs.open(partition(1))), { kind: 'corrupt' })
    await drain(store)
    await store.close()
    t.strictSame(await disk.openSegments().list(), files)
  })
}

t.test('a journal that has used up its positions rejects appends, and keeps its batches', async (t) => {
  const { openIndex, openJournal } = new MemoryDisk()
  await (await openTestStore(undefined, { openIndex })).close()
  const [index, key] = [await openIndex(), tableKey(table.manifest)]
  const manifest = decodeJson<object>(key, (await index.get(key)) as Buffer, 'the manifest')
  await index.write([{ type: 'put', key, value: encodeJson(key, { ...manifest, applied: lastPosition - 1000 }) }], true)
  let store = await openTestStore(undefined, { openIndex, openJournal })
  const log = await store.logs.open(partition(1))
  await assertRejects(t, fill([log], 10), { kind: 'io', message: /lifetime limit/ })
  await store.close()
  store = await openTestStore(undefined, { openIndex, openJournal })
  t.equal((await readAll(await store.logs.open(partition(1)))).length, 6)
  await store.close()
})

t.test('journal files that have only deleted batches are removed without a drain', async (t) => {
  const { store, log, other } = await countingStore(t, { journalFileBytes: 5000, limits: { drainDelayMs: 1e9 } })
  await fill([log], 50, 1000)
  await fill([other], 1)
  await log.deleteTo(50)
  await until('the journal has shrunk', () => store.layout().journalBytes < 10_000, 30_000)
  t.strictSame([store.layout().segmentBytes, (await readAll(other)).length], [0, 1])
})

t.test(
  'the size of the batches above an offset is exact in the newest index page, and a bound before it',
  async (t) => {
    const { log } = await countingStore(t)
    await fill([log], 200)
    t.strictSame(
      [200, 197, 5].map((offset) => log.maxBytesFrom(offset)),
      [0, 300, 20_000],
    )
  },
)

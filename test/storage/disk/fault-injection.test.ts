/** Injected disk faults, and databases that are reopened after a failed write. */
import assert from 'node:assert/strict'
import t from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { FaultyDatabase, FaultyReserve } from '../../../storage/disk/fault-injection.ts'
import { faultyFolder } from '../../../storage/disk/faulty-folder.ts'
import { MemoryFolder } from '../../../storage/disk/folder.ts'
import { type Database, openMemory } from '../../../storage/leveldb/database.ts'
import { ReopenableDatabase } from '../../../storage/leveldb/reopenable-database.ts'
import type { DiskFault } from '../../../storage/types.ts'
import { assertRejects } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { until, within } from '../../support/waiting.ts'
import { CallTrace, settle } from '../call-trace.ts'
import { tracedFolder } from './traced-folder.ts'
import { Disk, noSpace, sound } from '../failing-disk.ts'
import {
  appendMetadata,
  appendOne,
  immortal,
  openTestStore,
  partition,
  readAll,
  small,
  temporaryDirectory,
} from '../stores.ts'

function faultsOf(now: DiskFault) {
  const faults = { now, write: () => faults.now }
  return faults
}

const [key, value] = [Buffer.from('k'), Buffer.from('v')]
const everything = { gte: Buffer.from('a'), lt: Buffer.from('z') }

t.test('an injected full disk affects the journal and the index until the fault ends', async (t) => {
  const faults = faultsOf('pass')
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, { ...small, faults })
  const log = await store.logs.open(partition(0))
  const changes: boolean[] = []
  store.logs.onFull((full) => changes.push(full))
  await appendOne(log)
  faults.now = 'full'
  await assertRejects(t, appendOne(log), { message: /no space left/ })
  const waiting = appendMetadata(store, [{ epoch: 1, bytes: Buffer.from('waited') }])
  t.equal(store.logs.state, 'full')
  t.equal((await readAll(log)).length, 1, 'reads still work')
  faults.now = 'pass'
  await until('appends are accepted', () => store.logs.state === 'open')
  t.strictSame(changes, [true, false])
  await waiting
  await appendOne(log)
  await appendMetadata(store, [{ epoch: 2, bytes: Buffer.from('kept') }])
  await store.close()
  const again = await openTestStore(directory, small)
  t.equal((await again.logs.open(partition(0))).logEndOffset, 2)
  t.strictSame(
    (await again.metadata.read(0, 1000)).map((entry) => Buffer.from(entry.bytes).toString()),
    ['waited', 'kept'],
  )
  await again.close()
})

t.test('like LevelDB, a faulty database loses the writes that follow a failed write', async (t) => {
  const faults = faultsOf('pass')
  const inside = immortal(await openMemory())
  const write = (database: Database, text: string): Promise<void> =>
    database.write([{ type: 'put', key, value: Buffer.from(text) }], true)
  const database = new FaultyDatabase(inside, 'index', faults, systemClock)
  await write(database, 'before')
  faults.now = 'full'
  await assertRejects(t, database.clear({ gte: key, lt: Buffer.from('l') }), {
    message: /writing index: no space left on the device \(injected fault\)/,
  })
  faults.now = 'pass'
  await write(database, 'after')
  await database.clear({ gte: key, lt: Buffer.from('l') })
  await write(database, 'later')
  t.strictSame(await database.get(key), Buffer.from('later'))
  await database.close()
  t.strictSame(await inside.get(key), Buffer.from('before'))
})

t.test('after a failed write, all writes fail until the database is reopened', async (t) => {
  const disk = await Disk.make()
  const faults = { ...sound }
  const open = (): Promise<Database> => disk.openIndex(faults)
  const database = new ReopenableDatabase(await open(), open)
  const failures: string[] = []
  database.onFailure((error) => failures.push(error.message))
  const put = (name: string): Promise<void> =>
    database.write([{ type: 'put', key: Buffer.from(name), value: Buffer.from('v') }], false)
  await put('a')
  faults.write = noSpace
  const first = put('b')
  const behind = ['c', 'd'].map(put)
  await assertRejects(t, first, { message: 'no space left on the device' })
  faults.write = undefined
  for (const one of [...behind, put('e'), database.clear({ gte: Buffer.from('a'), lt: Buffer.from('b') })])
    await assertRejects(t, one, noSpace)
  t.strictSame(failures, [noSpace.message], 'reported once')
  await database.reopen()
  await put('f')
  await database.reopen()
  t.strictSame(
    (await database.getMany(['a', 'b', 'c', 'd', 'e', 'f'].map((name) => Buffer.from(name)))).map(
      (stored) => stored !== undefined,
    ),
    [true, false, false, false, false, true],
  )
})

t.test('an injected slow disk delays writes and syncs, but not reads', async (t) => {
  const faults = faultsOf('pass')
  const clock = new SimulatedClock()
  const store = await openTestStore(undefined, { tailCacheBytes: 0, faults, clock })
  const log = await store.logs.open(partition(0))
  await appendOne(log)
  await store.logs.flush()
  const took = async (work: Promise<unknown>): Promise<number> => {
    const begun = clock.monotonic()
    let isDone = false
    void work.then(() => (isDone = true))
    await clock.until('the work is done', () => isDone)
    return clock.monotonic() - begun
  }
  faults.now = { delayMs: 100 }
  await t.resolves(within('reads are not delayed', readAll(log)))
  t.equal(await took(appendOne(log)), 100)
  t.equal(await took(store.logs.flush()), 100)
  t.equal(await took(appendMetadata(store, [{ epoch: 1, bytes: Buffer.from('x') }])), 100)
  faults.now = 'pass'
  await took(store.close())
})

t.test('a slow database delays a write', async (t) => {
  const clock = new SimulatedClock()
  const database = new FaultyDatabase(await openMemory(), 'index', faultsOf({ delayMs: 100 }), clock)
  void database.write([{ type: 'put', key, value }], true)
  await clock.pass(99)
  t.equal(database.getSync(key), undefined)
  await clock.pass(1)
  t.strictSame([database.getSync(key), await database.getMany([key])], [value, [value]])
})

t.test('closing a database undoes the deletion of a range only if a write has failed before', async (t) => {
  await checkCombinations(t, { hasFailed: booleans }, async ({ hasFailed }) => {
    const [inner, faults] = [immortal(await openMemory()), faultsOf('full')]
    await inner.write([{ type: 'put', key, value }], true)
    const database = new FaultyDatabase(inner, 'index', faults, new SimulatedClock())
    if (hasFailed) await assertRejects(t, database.write([], true), { kind: 'full' })
    faults.now = 'pass'
    const { scan, write } = inner
    inner.scan = (keys, keysOnly) => (keysOnly ? scan(keys, keysOnly) : assert.fail('only the keys are needed'))
    await database.clear(everything)
    inner.write = (operations, sync) => (sync ? write(operations, sync) : assert.fail('the undo must be flushed'))
    await database.close()
    assert.deepEqual(inner.getSync(key), hasFailed ? value : undefined)
  })
})

t.test('a full disk accepts writes from the release of its reserve until the reserve is held again', async (t) => {
  const faults = faultsOf('full')
  const inner = { hold: async () => true, release: async () => false, free: async () => 7 }
  const reserve = new FaultyReserve(inner, faults)
  t.strictSame([reserve.write(), await reserve.release(), await reserve.hold(0)], ['full', true, false])
  t.equal(reserve.write(), 'pass')
  faults.now = { delayMs: 1 }
  t.strictSame([reserve.write(), await reserve.hold(0), await reserve.free()], [{ delayMs: 1 }, true, 7])
  faults.now = 'full'
  t.equal(reserve.write(), 'full')
  faults.now = 'pass'
  t.equal(await reserve.release(), false, 'without the fault, the real reserve decides')
})

t.test('a slow folder delays writes and syncs, and never blocks', async (t) => {
  const [trace, clock] = [new CallTrace(), new SimulatedClock()]
  const faults = faultsOf({ delayMs: 100 })
  const file = faultyFolder(tracedFolder(new MemoryFolder(), trace), faults, clock).open('a')
  void (async () => {
    await file.write([value], 0, true)
    await file.sync()
    trace.note('done')
  })()
  for (const calls of [['write a 0+1'], ['sync a', 'done']]) {
    await clock.pass(99)
    t.strictSame(trace.take(), [])
    await clock.pass(1)
    await settle()
    t.strictSame(trace.take(), calls)
  }
  const folder = faultyFolder(new MemoryFolder(), faults, clock)
  t.equal(folder.create('a'), folder.open('a'), 'the wrapper of a file is reused')
})

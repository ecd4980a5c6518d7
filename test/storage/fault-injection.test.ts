/** Injected disk faults, and databases that are reopened after a failed write. */
import t from 'tap'
import { systemClock } from '../../lib/common/system-deps.ts'
import { type Database, openMemory } from '../../storage/leveldb/database.ts'
import { FaultyDatabase } from '../../storage/disk/fault-injection.ts'
import { ReopenableDatabase } from '../../storage/leveldb/reopenable-database.ts'
import type { DiskFault } from '../../storage/types.ts'
import { assertRejects } from '../support/assertions.ts'
import { until, within } from '../support/waiting.ts'
import { Disk, noSpace, sound } from './failing-disk.ts'
import {
  appendMetadata,
  appendOne,
  immortal,
  openTestStore,
  partition,
  readAll,
  small,
  temporaryDirectory,
} from './stores.ts'

t.test('an injected full disk affects the journal and the index until the fault ends', async (t) => {
  const faults = { now: 'pass' as DiskFault, write: (): DiskFault => faults.now }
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
  const faults = { now: 'pass' as DiskFault, write: (): DiskFault => faults.now }
  const inside = immortal(await openMemory())
  const key = Buffer.from('k')
  const write = (database: Database, value: string): Promise<void> =>
    database.write([{ type: 'put', key, value: Buffer.from(value) }], true)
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
  const put = (key: string): Promise<void> =>
    database.write([{ type: 'put', key: Buffer.from(key), value: Buffer.from('v') }], false)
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
    (await database.getMany(['a', 'b', 'c', 'd', 'e', 'f'].map((key) => Buffer.from(key)))).map(
      (value) => value !== undefined,
    ),
    [true, false, false, false, false, true],
  )
})

t.test('an injected slow disk delays writes and syncs, but not reads', async (t) => {
  const faults = { now: 'pass' as DiskFault, write: (): DiskFault => faults.now }
  const store = await openTestStore(temporaryDirectory(), { ...small, faults })
  const log = await store.logs.open(partition(0))
  await appendOne(log)
  await store.logs.flush()
  const took = async (work: Promise<unknown>): Promise<number> => {
    const begun = performance.now()
    await work
    return performance.now() - begun
  }
  // The delay timers do not keep the process alive.
  const life = setInterval(() => undefined, 1000)
  t.teardown(() => clearInterval(life))
  faults.now = { delayMs: 3_600_000 }
  await t.resolves(within('reads are not delayed', readAll(log)))
  faults.now = { delayMs: 1000 }
  t.ok((await took(appendOne(log))) >= 999)
  t.ok((await took(store.logs.flush())) >= 999)
  t.ok((await took(appendMetadata(store, [{ epoch: 1, bytes: Buffer.from('x') }]))) >= 999)
  faults.now = 'pass'
  await store.close()
})

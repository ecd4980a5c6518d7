/** Tests pruning while a backup is being restored, and in a location without free space. */
import t from 'tap'
import { createBackup } from '../../../lib/tools/backup/create.ts'
import { listBackupIds, manifestName } from '../../../lib/tools/backup/manifest.ts'
import { pruneBackups } from '../../../lib/tools/backup/prune.ts'
import { whileReading } from '../../../lib/tools/backup/readers.ts'
import { verifyBackups } from '../../../lib/tools/backup/verify.ts'
import { writeFailure } from '../../../lib/tools/common/failure.ts'
import { assertMatch } from '../../support/assertions.ts'
import { MemoryStore } from './memory-store.ts'
import { collectWarnings, start } from './support.ts'

const newest = { count: 1, since: Infinity }
const orphan = `data/${'0'.repeat(32)}`
const original = new MemoryStore()
const { client: cluster, producer } = await start(t, { topics: { a: { partitions: 1 } } })
await producer.send('a', { value: 'x' })
for (let i = 0; i < 3; i++)
  await createBackup({
    cluster,
    store: original,
    timeoutMs: 30_000,
    isFull: true,
    checkpointMs: Infinity,
    ...collectWarnings(),
  })
await original.put(orphan, [Buffer.from('left by an interrupted backup')])

/** Returns a location with three backups that share no object, and with one object that belongs to none. */
function threeBackups() {
  const store = new MemoryStore()
  for (const [name, object] of original.objects) store.objects.set(name, object)
  return { store, reporter: collectWarnings() }
}

const failWrites = (store: MemoryStore, code: string, isAllowed = () => false) =>
  (store.before = (operation, name) =>
    operation === 'put' && !isAllowed() && Promise.reject(writeFailure(name, Object.assign(new Error(code), { code }))))

t.test('a backup stays while it is being restored, but not for a dead restore', async (t) => {
  const { store, reporter } = threeBackups()
  await whileReading(store, 1, reporter, async () => {
    t.strictSame((await pruneBackups(store, newest, reporter)).kept, [1, 3])
    t.strictSame((await verifyBackups(store, [1, 3], reporter)).intact, [1, 3])
    t.strictSame(reporter.warnings, ['backup 1 is kept, because a restore is reading it.'])
    for (const { name } of await store.list('locks')) store.objects.set(name, { bytes: Buffer.alloc(0), modifiedAt: 0 })
    t.strictSame((await pruneBackups(store, newest, reporter)).kept, [3])
    t.strictSame(await store.list('locks'), [])
  })
})

t.test('a restore that starts just before its manifest is deleted keeps its data', async (t) => {
  const { store, reporter } = threeBackups()
  let [restore, finish] = [Promise.resolve(), () => {}]
  store.before = (operation, name) =>
    operation === 'remove' &&
    name === manifestName(1) &&
    new Promise<void>((started) => {
      restore = whileReading(store, 1, reporter, () => new Promise<void>((done) => ((finish = done), started())))
    })
  t.strictSame((await pruneBackups(store, newest, reporter)).objects, [])
  t.equal((await store.list('data')).length, 4)
  assertMatch(t, reporter.warnings, [/no data is deleted, because a restore is reading/])
  finish()
  await restore
  t.equal((await pruneBackups(store, newest, reporter)).objects.length, 3)
})

t.test('a restore with only read access runs, and says that it is not protected', async (t) => {
  const { store, reporter } = threeBackups()
  failWrites(store, 'EROFS')
  t.equal(await whileReading(store, 1, reporter, async () => 'restored'), 'restored')
  assertMatch(t, reporter.warnings, [/^this restore is not protected from "samsa backup prune": .*read-only/])
})

t.test('pruning works if only empty objects can be written', async (t) => {
  const { store, reporter } = threeBackups()
  let bytes = 0
  const put = store.put.bind(store)
  store.put = (name, parts) => ((bytes = Buffer.concat(parts).length), put(name, parts))
  failWrites(store, 'ENOSPC', () => bytes === 0)
  t.equal((await pruneBackups(store, newest, reporter)).objects.length, 3)
  t.strictSame(reporter.warnings, [])
})

t.test('without space for a lock, pruning spares the objects that a running backup may have written', async (t) => {
  const { store, reporter } = threeBackups()
  failWrites(store, 'EDQUOT')
  t.equal((await pruneBackups(store, newest, reporter)).objects.length, 2)
  t.strictSame([await listBackupIds(store), store.objects.has(orphan)], [[3], true])
  t.strictSame((await verifyBackups(store, [3], reporter)).intact, [3])
  assertMatch(t, reporter.warnings, [/no space for a lock/])
})

t.test('verification does not report the objects of a backup that is pruned meanwhile', async (t) => {
  const { store, reporter } = threeBackups()
  let pruning
  store.before = (operation, name) =>
    operation === 'get' && name.startsWith('data/') && (pruning ??= pruneBackups(store, newest, reporter))
  const { intact, faults } = await verifyBackups(store, [1, 3], reporter)
  t.strictSame([intact, faults, reporter.warnings], [[3], [], ['backup 1 was pruned during the verification.']])
})

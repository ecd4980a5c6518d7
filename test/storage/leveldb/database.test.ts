/** The adapter of LevelDB: its keys, its errors, its calls to `level`, and reopening. */
import assert from 'node:assert/strict'
import { Level } from 'level'
import t, { type Test } from 'tap'
import {
  type Database,
  MemoryDatabase,
  openLevel,
  openMemory,
  storageError,
} from '../../../storage/leveldb/database.ts'
import { keyPart, tableKey, tableRange } from '../../../storage/leveldb/keys.ts'
import { ReopenableDatabase } from '../../../storage/leveldb/reopenable-database.ts'
import { splitKeys } from '../../../storage/leveldb/split-keys.ts'
import { decodeValue } from '../../../storage/leveldb/value-codec.ts'
import { assertMatch, assertRejects, assertThrows } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { CallTrace, fullError, ioError, settle } from '../call-trace.ts'
import { immortal } from '../stores.ts'
import { pairsOf } from './databases.ts'

const [key, value] = [tableKey('A', 1), Buffer.from('value')]
const put = { type: 'put', key, value } as const
const sizes = { writeBufferBytes: 1, blockCacheBytes: 2, blockBytes: 3, maxFileBytes: 4, maxOpenFiles: 5 }
const errorOf = (message: string, code?: string, cause?: Error) =>
  Object.assign(new Error(message, { cause }), { code })
const tableLine = (first: string, last: string) => ` 12:345['${first}' @ 67 : 1 .. '${last}' @ 89 : 0]`

t.test('keys are big-endian, and a range covers exactly the keys with its prefix', async (t) => {
  const large = tableKey('A', 2 ** 52 + 3, 1)
  t.strictSame([large.toString('hex'), keyPart(large, 0)], ['4100100000000000030000000000000001', 2 ** 52 + 3])
  t.strictSame(tableRange('A', 1, 2, 3), { gte: tableKey('A', 1, 2, 3), lt: tableKey('A', 1, 2, 4) })
  assertThrows(t, () => decodeValue(key, Buffer.alloc(3), 'a short value'), { kind: 'corrupt' })
})

t.test('a key is split if it ends one table and begins another', async (t) => {
  const ranges = [
    ['aa', 'aa'],
    ['aa', 'bb'],
    ['bb', 'bb'],
    ['bb', 'cc'],
  ] as const
  await checkCombinations(t, { one: ranges, other: ranges }, ({ one, other }) => {
    const expected = new Set([...(one[1] === other[0] ? [one[1]] : []), ...(other[1] === one[0] ? [other[1]] : [])])
    const tables = ['--- level 1 ---', tableLine(...one), tableLine(...other)].join('\n')
    assert.deepEqual(splitKeys(tables).map(String), [...expected])
  })
  const escaped = String.raw`A\x00\x1f\x7f\xff\x41`
  const line = tableLine(escaped, escaped)
  t.strictSame(splitKeys(`${line}\n${line}`), [Buffer.from('A\x00\x1f\x7f\xff\\x41', 'latin1')])
  t.strictSame(splitKeys(`${line}\nx${line}\n${line}x`), [], 'only whole lines describe tables')
})

/** Replaces the methods of `level` that use the disk. The database has one key, which is split across two tables. */
function fakeLevel(t: Test) {
  const trace = new CallTrace()
  const run = (call: string) => trace.call(call)
  const methods = {
    open: () => run('open'),
    close: () => run('close'),
    getProperty: () => [tableLine('a', 'k'), tableLine('k', 'z')].join('\n'),
    iterator: ({ gte, values, fillCache }) => ({
      nextv: async () => (gte === undefined ? [] : [[Buffer.from('k'), value]]),
      close: () => run(`close iterator values=${values} fillCache=${fillCache}`),
    }),
    batch: () => ({
      put: (name) => trace.note(`put ${name}`),
      del: (name) => trace.note(`del ${name}`),
      write: ({ sync }) => run(`write sync=${sync}`),
    }),
  }
  let isOpening = false
  // The constructor schedules another call of `open`, which does nothing while the database is being opened.
  const open = () =>
    isOpening ? Promise.resolve() : ((isOpening = true), methods.open().finally(() => (isOpening = false)))
  for (const [name, method] of Object.entries({ ...methods, open }))
    t.intercept(Level.prototype, name as keyof Level, { value: method })
  return trace
}

t.test('opening rewrites the split keys, and each later call waits for its calls to LevelDB', async (t) => {
  const trace = fakeLevel(t)
  const database = await openLevel('unused', false, sizes)
  const chunk = (values: boolean) => `close iterator values=${values} fillCache=false`
  t.strictSame(trace.take(), ['open', chunk(true), chunk(true), 'put k', 'write sync=false'])
  await database.write([{ type: 'del', key: Buffer.from('x') }], true)
  t.strictSame(trace.take(), ['del x', 'write sync=true'])
  await database.clear(tableRange('A'))
  t.strictSame(trace.take(), [chunk(false), 'del k', 'write sync=false', chunk(false)])
  trace.fail('write', fullError)
  await assertRejects(t, openLevel('unused', false, sizes), { kind: 'full', message: /^writing unused: / })
  t.strictSame(trace.take().slice(-2), ['write sync=false', 'close'])
})

t.test('LevelDB gets the configured sizes, and does not compress', async (t) => {
  let options: unknown
  t.intercept(Level.prototype, '_open' as keyof Level, {
    value: (given: object) => ((options = given), Promise.reject(ioError)),
  })
  await assertRejects(t, openLevel('unused', false, sizes), { kind: 'io' })
  const given = { writeBufferSize: 1, cacheSize: 2, blockSize: 3, maxFileSize: 4, maxOpenFiles: 5 }
  assertMatch(t, options, { ...given, createIfMissing: false, compression: false })
})

t.test('errors are classified by their causes, and unknown errors at startup count as corruption', async (t) => {
  const trace = fakeLevel(t)
  const cases = [
    [errorOf('x', 'LEVEL_LOCKED'), 'locked', 'locked'],
    [errorOf('IO error: No space left on device'), 'full', 'full'],
    [errorOf('x', 'LEVEL_CORRUPTION'), 'corrupt', 'corrupt'],
    [errorOf('Corruption: bad block'), 'corrupt', 'corrupt'],
    [errorOf('IO error: 5.ldb: Invalid argument'), 'corrupt', 'corrupt'],
    [errorOf('x', 'LEVEL_DATABASE_NOT_OPEN'), 'closed', 'corrupt'],
    [errorOf('x', 'LEVEL_ITERATOR_NOT_OPEN'), 'closed', 'corrupt'],
    [errorOf('IO error: Permission denied', 'LEVEL_DATABASE_NOT_OPEN'), 'closed', 'io'],
    [errorOf('EACCES: permission denied'), 'io', 'io'],
    [errorOf('IO error: MANIFEST-1: No such file'), 'io', 'corrupt'],
  ] as const
  for (const [cause, kind, openingKind] of cases) {
    const error = errorOf('failed', undefined, cause)
    t.equal(storageError(error, 'reading').kind, kind, cause.message)
    trace.fail('open', error)
    await assertRejects(t, openLevel('unused', false, sizes), { kind: openingKind }, cause.message)
  }
  t.equal(
    storageError(errorOf('outer', undefined, ioError), 'reading').message,
    'reading: outer: EIO: i/o error. Check or replace the disk.',
  )
  t.equal(storageError('text', 'reading').message, 'reading: text')
  await assertRejects(t, openLevel('', false, sizes), { kind: 'io', message: /location/ })
})

t.test('a scan yields each pair once, and a closed database rejects reads', async (t) => {
  const database = await openMemory()
  const puts = range(5000).map((i) => ({ ...put, key: tableKey('A', i) }))
  await database.write(puts, false)
  const scanned = (await pairsOf(database, tableRange('A'))).map(([key]) => keyPart(key, 0))
  t.strictSame(scanned, range(5000))
  await database.close()
  const closed = { kind: 'closed', message: 'reading memory: the store is closed' }
  assertThrows(t, () => database.getSync(key), closed)
  await assertRejects(t, database.get(key), closed)
})

t.test('a database in memory can be copied and reopened, and stays open or closed', async (t) => {
  await checkCombinations(t, { isOpen: booleans }, async ({ isOpen }) => {
    const memory = new MemoryDatabase()
    const database = await memory.open()
    await database.write([put], false)
    if (!isOpen) await database.close()
    const copying = memory.copy()
    if (isOpen) await database.write([{ type: 'del', key }], false)
    assert.deepEqual((await (await copying).open()).getSync(key), value)
    assert.equal(await database.get(key).catch((error) => error.kind), isOpen ? undefined : 'closed')
    assert.deepEqual((await memory.open()).getSync(key), isOpen ? undefined : value)
  })
})

async function reopenable() {
  const [trace, inner] = [new CallTrace(), immortal(await openMemory())]
  await inner.write([put], false)
  const traced: Database = {
    ...inner,
    clear: (keys) => trace.call('clear', () => inner.clear(keys)),
    close: () => trace.call('close'),
  }
  return { trace, database: new ReopenableDatabase(traced, () => trace.call('open', () => traced)) }
}

t.test('reads wait while the database is reopened, and fail until it could be opened', async (t) => {
  const { trace, database } = await reopenable()
  const reads = () => Promise.all([database.get(key), database.getMany([key]), pairsOf(database, tableRange('A'))])
  trace.fail('open', fullError)
  await assertRejects(t, database.reopen(), fullError)
  await assertRejects(t, reads(), fullError)
  const finish = trace.hold('open')
  void database.reopen()
  await settle()
  assertThrows(t, () => database.getSync(key), { kind: 'full' })
  const reading = reads()
  await settle()
  finish()
  t.strictSame(await reading, [value, [value], [[key, value]]])
  t.strictSame(trace.take(), ['close', 'open', 'open'])
})

t.test('a late listener learns of an earlier failure, and a closed database rejects writes', async (t) => {
  const { trace, database } = await reopenable()
  trace.fail('clear', fullError)
  await assertRejects(t, database.clear(tableRange('A')), { kind: 'full' })
  database.onFailure(({ kind }) => trace.note(kind))
  t.equal(database.failure?.kind, 'full')
  await database.close()
  t.strictSame(trace.take(), ['clear', 'full', 'close'])
  await assertRejects(t, database.write([put], true), { kind: 'closed' })
})

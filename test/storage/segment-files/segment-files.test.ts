/** Tests segment files: their names, their catalogue, and the calls with which they are read, written and deleted. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { release, retain } from '../../../lib/common/buffer-pool.ts'
import { addressOf } from '../../../storage/index/index-page.ts'
import { StoredBatches } from '../../../storage/log/batch-reader.ts'
import { emptyFile, fileRecordOf, restoreFile } from '../../../storage/segment-files/segment-file.ts'
import { DirectFiles } from '../../../storage/segment-files/direct-files.ts'
import { folderName, parsePath } from '../../../storage/segment-files/names.ts'
import { SegmentFolder } from '../../../storage/segment-files/segment-folder.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { CallTrace, systemError } from '../call-trace.ts'
import { compact, Layouts } from '../drain/layouts.ts'

const owner = (number) => ({ number, topicPartition: { topicId: 't', partition: 0 } })

/** Creates a folder with the files 1 and 2 of log 1, in each of which byte `i` of `length` has the value `i`. */
function tracedFolder(length = 10) {
  const trace = new CallTrace()
  const content = Buffer.alloc(length, Buffer.from(range(256)))
  const idOf = (path) => path.replace(/.*\.(\d+)\.log/, '$1')
  const disk = {
    /** The files whose writes are asynchronous even if they may block. */
    slow: new Set(),
    open: (path) => ({
      write(_, at, now) {
        const name = `write ${idOf(path)} at ${at}${now ? ' now' : ''}`
        return now && !disk.slow.has(idOf(path)) ? trace.note(name) : trace.call(name)
      },
      read: ([target], at) =>
        trace.call(`read ${idOf(path)}: ${target.length} at ${at}`, () => content.subarray(at).copy(target)),
      readSync: (target, at) => disk.beforeRead?.() ?? content.subarray(at).copy(target),
      sync: () => trace.call(`sync ${idOf(path)}`),
      shorten: (size) => trace.call(`shorten to ${size}`),
    }),
    createNested: (path) => trace.call(`create ${idOf(path)}`),
    remove: (path) => trace.call(`remove ${idOf(path)}`),
    sync: (name) => trace.call(`sync ${name ?? 'root'}`),
  }
  const folder = new SegmentFolder(disk)
  return { trace, disk, folder, files: [0, 50].map((from) => folder.newFile(owner(1), from, 'direct')) }
}

t.test('a path names the topic, partition, log, base offset and file, and only such paths are parsed', async (t) => {
  const { folder, files } = tracedFolder()
  folder.topicName = () => 'orders'
  const paths = [files[1], folder.newFile(owner(1), 7), folder.newFile(owner(23), 8)].map((file) => folder.pathOf(file))
  const zeros = '0'.repeat(18)
  t.strictSame(paths, [`t-0.1/${zeros}50.2.log`, `t-0.1/${zeros}07.3.log`, `orders-0.23/${zeros}08.4.log`])
  t.strictSame(parsePath(`a.b-10.23/${zeros}08.45.log`), { folder: 'a.b-10.23', log: 23, id: 45 })
  t.strictSame(parsePath('orders-0.23/'), { folder: 'orders-0.23', log: 23, id: undefined })
  for (const path of ['orders-0.23', 'my orders-0.1/', `${paths[0]}.bak`, 't-0.1/5.2.log', 't-0/', 't-x.1/'])
    t.equal(parsePath(path), undefined, path)
  const row = [
    ...['con', 'PRN', 'aux', 'nul', 'com1', 'lpt9'].map((device) => [`${device}.x`, `_${device}.x`]),
    ...['con', 'a.con.x', 'comx.x', 'lptx.x'].map((topic) => [topic, topic]),
    ['a/b c', 'a_b_c'],
    ['x'.repeat(249), 'x'.repeat(200)],
  ]
  await checkCombinations(t, { row }, ({ row: [topic, name] }) =>
    deepStrictEqual(folderName(topic, 1, 2), `${name}-1.2`),
  )
})

t.test('a file is only shortened if it is too long, and is deleted if it is empty or its log is', async (t) => {
  const { trace, folder, files } = tracedFolder()
  const cut = (bytes) => trace.of(folder.removeExcess({ ...files[0], bytes }))
  t.strictSame(await cut(0), ['remove 1', 'done'])
  t.strictSame(await cut(9), ['read 1: 1 at 9', 'shorten to 9', 'done'])
  t.strictSame(await cut(10), ['read 1: 1 at 10', 'done'])
  t.strictSame(await trace.of(folder.removeLog(1)), ['remove t-0.1', 'done'])
  t.strictSame(await trace.of(folder.removeLog(1)), ['done'])
})

t.test('a missing file reads as empty, and other read errors are reported', async (t) => {
  await checkCombinations(t, { code: ['ENOENT', 'EIO'], blocks: booleans }, async ({ code, blocks }) => {
    const { trace, folder, files, disk } = tracedFolder()
    trace.fail('read 1: 1 at 0', systemError(code))
    disk.beforeRead = () => {
      throw systemError(code)
    }
    const read = async () => folder[blocks ? 'readSync' : 'read'](files[0], Buffer.alloc(1), 0)
    deepStrictEqual(await read().catch(({ kind }) => kind), code === 'ENOENT' ? 0 : 'io')
  })
})

t.test('adjacent batches of a file are read with one call, and a batch beyond its end is missing', async (t) => {
  const row = [
    ['1@0 1@2 1@4', ['1: 6 at 0']],
    ['1@0 1@4 1@6', ['1: 2 at 0', '1: 4 at 4']],
    ['1@2 1@0', ['1: 2 at 2', '1: 2 at 0']],
    ['1@0 2@2 2@4', ['1: 2 at 0', '2: 4 at 2']],
    ['1@6 1@8 1@10', ['1: 6 at 6']],
    ['1@9 0@1 0@7 1@0', ['1: 2 at 9', 'journal', '1: 2 at 0']],
    ['', []],
  ]
  await checkCombinations(t, { row }, async ({ row: [wanted, reads] }) => {
    const { trace, folder, files } = tracedFolder()
    const readSync = ({ position }) => Buffer.of(position, position + 1)
    const batches = new StoredBatches(
      { readSync, read: (all) => trace.call('read journal', () => all.map(readSync)) },
      folder,
    )
    const places = [...wanted.matchAll(/(\d)@(\d+)/g)].map(([, id, at]) => [Number(id), Number(at)])
    const locations = places.map(([id, at]) => ({
      file: files[id - 1],
      position: id > 0 ? addressOf(at) : at,
      size: 2,
    }))
    const expected = places.map(([, at]) => (at <= 8 ? Buffer.of(at, at + 1) : undefined))
    deepStrictEqual(await batches.read(locations), expected)
    deepStrictEqual(
      locations.map((location) => batches.readSync(location)),
      expected,
    )
    deepStrictEqual((await trace.settled()).map((call) => call.split(' during')[0].slice(5)).sort(), reads.toSorted())
  })
})

t.test('the memory of a read returns to the pool when all its batches are released', async (t) => {
  const size = 16 << 10
  const { folder, files } = tracedFolder(2 * size)
  const locations = range(3).map((i) => ({ file: files[0], position: addressOf(i * size), size }))
  const [first, second] = await new StoredBatches(undefined, folder).read(locations)
  release(first)
  t.equal(second[1], 1)
  release(second)
  throws(() => retain(second), /released/)
})

t.test('a sync covers each written file once, and the names of the new files that exist', async (t) => {
  const choices = { offsets: [[0], [5], [0, 5]], now: booleans, error: [undefined, 'ENOENT', 'EIO'] }
  await checkCombinations(t, choices, async ({ offsets, now, error }) => {
    const { trace, folder, files } = tracedFolder()
    const direct = new DirectFiles(folder)
    for (const fileOffset of offsets) await direct.write([{ file: files[0], fileOffset, batches: [] }], now)
    const writes = offsets.flatMap((at) =>
      at === 0 ? ['create 1', 'write 1 at 0'] : `write 1 at 5${now ? ' now' : ''}`,
    )
    deepStrictEqual([await trace.settled(), direct.unsyncedFiles], [writes, 1])
    if (error !== undefined) trace.fail('sync 1', systemError(error))
    const names = offsets[0] === 0 && error === undefined ? ['sync t-0.1', 'sync root'] : []
    const calls = (await trace.of(direct.sync())).map((call) => call.replace(/ during .*/, ''))
    deepStrictEqual(calls.pop(), error === 'EIO' ? 'rejected: EIO' : 'done')
    deepStrictEqual(calls.sort(), ['sync 1', ...names].sort())
    deepStrictEqual(await trace.of(direct.sync()), ['done'])
  })
  await checkCombinations(t, { fileOffset: [0, 5] }, async ({ fileOffset }) => {
    const { trace, folder, files } = tracedFolder()
    const direct = new DirectFiles(folder)
    const synced = []
    trace.during[`write 1 at ${fileOffset}`] = () => {
      synced.push(direct.unsyncedFiles)
      return direct.sync()
    }
    await direct.write([{ file: files[0], fileOffset, batches: [] }], false)
    deepStrictEqual([synced, direct.unsyncedFiles], [[Math.sign(fileOffset)], 1], 'a concurrent sync does not count')
  })
})

t.test('a change affects exactly the files in its range, and each of them is saved once', async (t) => {
  const [truncate, raise] = [(state, at) => state.truncateIndex(at), (state, at) => state.raiseStart(at)]
  // The last column lists each changed file as its id, its length in batches, and a plus sign if it has excess bytes.
  const row = [
    ['D[bb]W[bbb]j', truncate, 5, 'D[bb]W[bbb]', ''],
    ['D[bb]W[bbb]j', truncate, 4, 'D[bb][bb]', '2:2+'],
    ['D[bb]W[bbb]j', truncate, 3, 'D[bb][b]', '2:1+'],
    ['D[bb]W[bbb]j', truncate, 2, 'D[bb]', '2:0+'],
    ['D[bb]W[bbb]j', truncate, 1, '[b]', '2:0+ 1:1+'],
    ['D[bb]W[b^bb]', truncate, 3, '___^', '2:0+'],
    ['[bcb]', truncate, 1, 'S[b]', '1:2+'],
    ['[bc][b]', truncate, 1, 'S[b]', '2:0+ 1:2'],
    ['D[bb]W[bbb]j', raise, 1, 'S[_^b]W[bbb]j', '1:2'],
    ['D[bb]W[bbb]j', raise, 2, '__W[^bbb]j', '1:0+'],
    ['D[bb]W[bbb]j', raise, 3, '__S[_^bb]j', '1:0+ 2:3'],
    ['D[bb]W[bb]j[b]', compact, 1, 'S[b_]W[bb]j[b]', '1:2'],
    ['D[bb]W[bb]j[b]', compact, 2, 'D[bb]S[_b]j[b]', '2:2'],
    ['D[bb]W[bb]j[b]', compact, 4, 'D[bb]W[bb]_[b]', ''],
    ['[bx]', compact, 0, 'S[__]', ''],
  ]
  await checkCombinations(t, { row }, ({ row: [before, change, offset, after, saved] }) => {
    const world = new Layouts()
    const log = world.log(before)
    const { files } = log.state
    deepStrictEqual(files.takeUnsaved().length, before.split('[').length - 1)
    const { list } = files
    change(log.state, offset)
    deepStrictEqual(files.list === list, files.list.length === list.length, 'the list is copied only if it changes')
    const unsaved = files.takeUnsaved()
    const entries = unsaved.map(({ id, bytes, hasExcess }) => `${id}:${bytes / 100}${hasExcess ? '+' : ''}`)
    deepStrictEqual([world.describe(log), entries.join(' '), files.takeUnsaved()], [after, saved, []])
    for (const { writer } of unsaved) deepStrictEqual(writer, undefined, 'a changed file gets no more appends')
  })
})

t.test('a restored file has its saved fields, no excess bytes and no writer', async (t) => {
  const file = { ...emptyFile({ log: 1, id: 2, from: 3 }, 'drain'), to: 4, bytes: 5, batches: 6, isStale: true }
  t.strictSame(fileRecordOf(file), [3, 4, 5, 6, true])
  t.strictSame(restoreFile(1, 2, fileRecordOf(file)), { ...file, hasExcess: false, writer: undefined })
})

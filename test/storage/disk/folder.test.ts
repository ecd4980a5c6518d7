/** Folders on disk and in memory behave like a map of byte arrays. A disk folder also manages file descriptors. */
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { DiskFolder } from '../../../storage/disk/disk-folder.ts'
import { changedFile, type FileFolder, MemoryFolder, readParts, wrapFolder } from '../../../storage/disk/folder.ts'
import { OverlayFolder } from '../../../storage/disk/overlay-folder.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import { assertRejects } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { temporaryDirectory } from '../stores.ts'
import { replaceBuiltins } from './builtins.ts'
import { CallTrace, ioError } from '../call-trace.ts'

const home = temporaryDirectory()
const text = Buffer.from('0123456789')

/** Creates a disk folder whose system calls are traced, and transfer at most 4 bytes. */
function diskFolder(t: Test) {
  const directory = fs.mkdtempSync(join(home, 'folder-'))
  const trace = new CallTrace()
  const names = new Map<number, string>()
  const shortened = (parts: Buffer[]) => [parts.find((part) => part.length > 0)?.subarray(0, 4) ?? Buffer.alloc(0)]
  const later = (call: string, action: () => unknown, done) =>
    void trace.call(call, action).then((result) => done(null, result), done)
  replaceBuiltins(t, fs, (real) => {
    const openSync = (path, ...rest) => {
      const descriptor = real.openSync(path, ...rest)
      if (String(path).startsWith(directory)) names.set(descriptor, basename(path))
      return descriptor
    }
    const write = (fd, parts, offset) => real.writevSync(fd, [Buffer.concat(parts).subarray(0, 4)], offset)
    return {
      openSync,
      open: (path, flags, done) => later(`open ${basename(path)}`, () => openSync(path, flags), done),
      close: (fd, done) => (names.delete(fd) ? real.closeSync(fd) : real.close(fd, done)),
      closeSync: (fd) => (names.delete(fd), real.closeSync(fd)),
      writevSync: (fd, parts, offset) => (parts.length > 0 ? write(fd, parts, offset) : assert.fail('empty write')),
      writev: (fd, parts, offset, done) => later('write', () => write(fd, parts, offset), done),
      readv: (fd, parts, offset, done) => later('read', () => real.readvSync(fd, shortened(parts), offset), done),
      readSync(fd, target, start, length, offset) {
        if (!names.has(fd)) return real.readSync(fd, target, start, length, offset)
        assert.ok(length > 0 && start + length <= target.length)
        return real.readSync(fd, target, start, Math.min(4, length), offset)
      },
      fdatasync: (fd, done) => later(`sync ${names.get(fd)}`, () => undefined, done),
      fsync: (_fd, done) => later('sync folder', () => undefined, done),
    }
  })
  const folder = new DiskFolder(directory)
  t.teardown(() => folder.close())
  return { folder, directory, trace, openNames: () => [...names.values()].sort() }
}

async function contentsOf(folder: FileFolder): Promise<Map<string, Buffer>> {
  const contents = new Map<string, Buffer>()
  for (const { name, bytes } of await folder.list()) {
    if (name.endsWith('/')) continue
    const content = Buffer.alloc(bytes)
    assert.equal(folder.open(name).readSync(content, 0), bytes)
    contents.set(name, content)
  }
  return contents
}

for (const [kind, create] of Object.entries({
  'a disk folder': (t: Test) => diskFolder(t).folder,
  'a wrapped memory folder': () => wrapFolder(new MemoryFolder(), (file) => changedFile(file, {})),
})) {
  t.test(`random operations on ${kind} match a model`, async (t) => {
    const [folder, random, model] = [create(t), seeded(chooseSeed()), new Map<string, Buffer>()]
    for (let left = rounds(120); left > 0; left--) {
      const name = random.pick(['a', 'ab', 'sub/a', 'sub/b'])
      const old = model.get(name)
      const dice = random.below(14)
      if (old === undefined || dice === 0) {
        await (name.includes('/') ? folder.createNested(name) : folder.create(name).sync())
        model.set(name, Buffer.alloc(0))
      } else if (dice === 1) {
        const removed = random.pick([name, 'sub'])
        await folder.remove(removed)
        for (const path of model.keys()) if (path === removed || dirname(path) === removed) model.delete(path)
      } else if (dice === 2) {
        assert.equal((await folder.rename(name, 'ab')).readSync(Buffer.alloc(1000), 0), old.length)
        model.delete(name)
        model.set('ab', old)
      } else if (dice <= 4) {
        const size = random.below(old.length + 1)
        await folder.open(name)[dice === 3 ? 'truncate' : 'shorten'](size)
        model.set(name, old.subarray(0, size))
      } else if (dice <= 10) {
        // The write may overwrite the last byte.
        const offset = Math.max(0, old.length - random.below(2))
        const parts = range(0, 1 + random.below(3)).map(() => random.bytes(1 + random.below(6)))
        await folder.open(name).write(parts, offset, dice < 8)
        model.set(name, Buffer.concat([old.subarray(0, offset), ...parts]))
      } else {
        const offset = random.below(old.length + 2)
        const parts = range(0, 3).map(() => Buffer.alloc(1 + random.below(6)))
        const count = await (dice === 11
          ? readParts(folder.open(name), parts, offset)
          : folder.open(name).read(parts, offset))
        const bytes = Buffer.concat(parts)
        assert.deepEqual(bytes.subarray(0, count), old.subarray(offset, offset + bytes.length))
      }
      if (left % 4 === 0) assert.deepEqual(await contentsOf(folder), model)
    }
    t.strictSame(await contentsOf(folder), model)
  })
}

t.test('reading into parts stops at the end of the file', async (t) => {
  const offsets: number[] = []
  const file = { readSync: (target: Buffer, offset: number) => (offsets.push(offset), text.copy(target, 0, offset)) }
  const parts = [4, 4, 4].map((size) => Buffer.alloc(size))
  t.strictSame([readParts(file, parts, 3), offsets], [7, [3, 7]])
})

t.test('a copy of a memory disk has the same files, and is independent of the original', async (t) => {
  const disk = new MemoryDisk()
  for (const folder of [disk.openJournal(), disk.openSegments()]) await folder.create('a').write([text], 0, true)
  await disk.openJournal().rename('a', 'b')
  const copy = await disk.copy()
  await disk.openSegments().open('a').write([text], 10, true)
  t.strictSame(await contentsOf(copy.openJournal()), new Map([['b', text]]))
  t.strictSame(await contentsOf(copy.openSegments()), new Map([['a', text]]))
  copy.openSegments().open('a').truncate(20)
  t.strictSame(await copy.openSegments().list(), [{ name: 'a', bytes: 10 }], 'a truncation does not extend a file')
})

t.test('an overlay shows shortened, replaced and removed files, and leaves its base unchanged', async (t) => {
  const { folder: base } = diskFolder(t)
  for (const name of ['kept', 'shortened', 'replaced', 'removed', 'sub/removed']) {
    await base.createNested(name)
    await base.open(name).write([text], 0, true)
  }
  const [before, overlay] = [await contentsOf(base), new OverlayFolder(base)]
  await overlay.open('shortened').shorten(3)
  await overlay.create('new').write([Buffer.from('x')], 0, true)
  await overlay.rename('new', 'replaced')
  for (const name of ['removed', 'sub']) await overlay.remove(name)
  t.strictSame(Object.fromEntries(await contentsOf(overlay)), {
    kept: text,
    shortened: text.subarray(0, 3),
    replaced: Buffer.from('x'),
  })
  t.strictSame(await contentsOf(base), before)
})

t.test('a listing includes subfolders, except for lost+found', async (t) => {
  const { folder } = diskFolder(t)
  for (const name of ['sub/a', 'lost+found/b']) await folder.createNested(name)
  t.strictSame(await folder.list(), [
    { name: 'sub/', bytes: 0 },
    { name: 'sub/a', bytes: 0 },
  ])
})

t.test('errors of the system are passed on, and a failed open is repeated by the next call', async (t) => {
  const { folder, directory, trace } = diskFolder(t)
  const file = folder.open('a')
  await assertRejects(t, file.sync(), { code: 'ENOENT' })
  fs.writeFileSync(join(directory, 'a'), '')
  trace.fail('sync', ioError)
  await assertRejects(t, file.sync(), ioError)
  t.strictSame(trace.take(), ['open a', 'open a', 'sync a'])
  trace.fail('sync folder', ioError)
  if (process.platform !== 'win32') await assertRejects(t, wrapFolder(folder, (same) => same).sync(), ioError)
  replaceBuiltins(t, fs.promises, () => ({ mkdir: () => Promise.reject(ioError) }))
  await assertRejects(t, folder.createNested('sub/a'), ioError)
})

t.test('a write blocks only on request, and only if the file is open', async (t) => {
  const { folder, trace } = diskFolder(t)
  t.equal(folder.create('a').write([text], 0, true), undefined)
  const writing = folder.open('a').write([text], 10, false)
  t.strictSame(trace.take(), ['write', '...'], 'a call on an open file starts immediately')
  await writing
  t.strictSame(trace.take(), ['write', 'write'])
  folder.close()
  await folder.open('a').write([text.subarray(0, 1)], 20, true)
  t.strictSame(trace.take(), ['open a', 'write'])
})

t.test('the least recently used file is closed first, unless it has unsynced writes or calls in flight', async (t) => {
  const { folder, directory, trace, openNames } = diskFolder(t)
  await folder.createNested('sub/synced')
  t.strictSame(trace.take(), ['open synced'])
  const synced = folder.open('sub/synced')
  await synced.write([text], 0, true)
  await synced.sync()
  await folder.create('blocking').write([text], 0, true)
  await folder.create('pooled').write([text], 0, false)
  const finishRead = trace.hold('read')
  const reading = folder.create('busy').read([Buffer.alloc(1)], 0)
  const used = folder.create('used')
  const numbered = range(0, 59).map((i) => folder.create(String(i)))
  fs.writeFileSync(join(directory, '0'), text)
  await used.sync()
  const named = () => openNames().filter((name) => !/^\d\d|^[2-9]/.test(name))
  t.strictSame(named(), ['0', '1', 'blocking', 'busy', 'pooled', 'synced', 'used'])
  for (const name of ['59', '60']) folder.create(name)
  t.strictSame([named(), openNames().length], [['1', 'blocking', 'busy', 'pooled', 'used'], 64])
  finishRead()
  await reading
  t.equal(await synced.read([Buffer.alloc(20)], 0), 10, 'a new file is not truncated when it is reopened')
  t.equal(numbered[0].readSync(Buffer.alloc(20), 0), 10)
  wrapFolder(folder, (file) => file).close()
  t.strictSame(openNames(), [])
})

t.test('a file can be used even if all other open files have unsynced writes', async (t) => {
  const { folder, openNames } = diskFolder(t)
  for (const i of range(0, 65)) assert.equal(folder.create(String(i)).write([text], 0, true), undefined)
  t.equal(openNames().length, 65)
})

t.test('a replaced or removed file is closed when its last call has completed', async (t) => {
  const { folder, trace, openNames } = diskFolder(t)
  for (const name of ['sub/a', 'sub/b']) await folder.createNested(name)
  const old = folder.create('c')
  const finishSync = trace.hold('sync')
  const syncing = old.sync()
  const current = folder.create('c')
  await old.write([text], 0, false)
  t.strictSame(openNames(), ['a', 'b', 'c', 'c'])
  finishSync()
  await syncing
  t.strictSame(openNames(), ['a', 'b', 'c'])
  t.equal(folder.open('c'), current)
  const removing = folder.remove('sub')
  t.strictSame(openNames(), ['c'])
  await removing
  replaceBuiltins(t, fs.promises, () => ({ unlink: async () => folder.open('c').readSync(Buffer.alloc(1), 0) }))
  await folder.remove('c')
  t.strictSame(openNames(), [], 'the file is also closed if it was opened during the removal')
})

t.test('a rename has completed when it resolves, and a closed folder reopens its files', async (t) => {
  const { folder, trace, openNames } = diskFolder(t)
  const closed = folder.create('a')
  folder.close()
  t.not(folder.open('a'), closed)
  t.equal(folder.open('a').readSync(Buffer.alloc(1), 0), 0)
  replaceBuiltins(t, fs.promises, () => ({ rename: () => trace.call('rename') }))
  await folder.rename('a', 'b')
  t.strictSame([trace.take(), openNames()], [['rename'], []])
})

t.test('concurrent first uses of a file leave one descriptor', async (t) => {
  const { folder, directory, trace, openNames } = diskFolder(t)
  fs.writeFileSync(join(directory, 'a'), text)
  const syncs = [folder.open('a').sync(), folder.open('a').sync()]
  t.equal(folder.open('a').readSync(Buffer.alloc(20), 0), 10)
  await Promise.all(syncs)
  t.strictSame([trace.take(), openNames()], [['open a', 'sync a', 'sync a during sync a'], ['a']])
})

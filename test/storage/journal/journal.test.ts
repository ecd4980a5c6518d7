/** The journal's files, and the order of the disk operations on which durability depends. */
import assert from 'node:assert/strict'
import t from 'tap'
import { fileName } from '../../../storage/journal/journal-file.ts'
import type { Journal } from '../../../storage/journal/journal.ts'
import type { OlderBatches } from '../../../storage/journal/reading.ts'
import { assertRejects, assertThrows } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { fullError, ioError, settle } from '../call-trace.ts'
import { at, entryOf, Machine, rangesOf } from './journals.ts'

const locationOf = (position: number, size = 52) => ({ position, size, log: 1, base: 0, epoch: 0 })
const syncedBy = (trace) =>
  trace
    .take()
    .flatMap((call) => /^sync (\w+)/.exec(call)?.[1] ?? [])
    .sort()

t.test('a new file begins when the last one is full or was rolled, but never after an empty one', async (t) => {
  const machine = new Machine()
  const journal = await machine.start()
  let newFiles = 0
  journal.onNewFile = () => newFiles++
  journal.roll()
  for (const bytes of [100, 99, 48, 200, 50]) t.equal(journal.append([entryOf(bytes)]), undefined)
  t.strictSame(rangesOf(journal), ['0-100', '100-447', '447-497'])
  journal.fileBytes = 50
  void journal.append([entryOf(), entryOf()])
  t.strictSame(rangesOf(await machine.open()), ['0-100', '100-447', '447-497', '497-697'])
  t.strictSame([newFiles, journal.end, journal.writtenBytes, journal.replayCost], [3, at(697), 697, 697])
  t.ok(journal.files.every(({ isOfThisBoot }) => isOfThisBoot))
  t.strictSame(
    [0, 1, 100, 101, 697, 800].map((position) => journal.bytesBelow(at(position))),
    [0, 1, 100, 101, 697, 697],
  )
})

t.test('opening sorts the files, and ignores other files and the bytes after the start of the next file', async (t) => {
  const machine = new Machine()
  const empty = await machine.open()
  t.strictSame([empty.end, empty.isOfThisBoot], [at(0), false])
  for (const [first, bytes] of [
    [300, 10],
    [0, 64 + 150],
    [100, 64 + 50],
  ])
    void machine.folder.create(fileName(at(first))).write([Buffer.alloc(bytes)], 0, true)
  machine.folder.create('notes')
  const journal = await machine.open()
  t.strictSame(rangesOf(journal), ['0-100', '100-150', '300-300'])
  t.equal(journal.end, at(300))
  t.notOk(journal.files.some(({ isSynced }) => isSynced))
})

t.test('a journal is of this boot if its last file with entries has the same known boot id', async (t) => {
  const ids = ['one', 'two', undefined]
  await checkCombinations(t, { older: ids, newer: ids, now: ids }, async ({ older, newer, now }) => {
    const machine = new Machine()
    await machine.start(1, { bootId: older })
    const second = await machine.open({ bootId: newer })
    await second.start(at(100))
    await second.append([entryOf()])
    await (await machine.open()).start(at(200))
    assert.equal((await machine.open({ bootId: now })).isOfThisBoot, now !== undefined && now === newer)
  })
})

for (const [end, calls, ranges] of [
  [500, ['create 500'], ['0-200', '200-400', '400-500', '500-500']],
  [400, ['remove 400', 'sync folder', 'create 400'], ['0-200', '200-400', '400-400']],
  [100, ['remove 200', 'remove 400', 'sync folder', 'create 100'], ['0-100', '100-100']],
] as const) {
  t.test(`a start at position ${end} durably deletes the later files before it creates a file`, async (t) => {
    const machine = new Machine()
    await machine.start(5)
    const journal = await machine.open()
    await journal.start(at(end))
    t.strictSame(machine.trace.take(), calls)
    t.strictSame([rangesOf(journal), journal.end, journal.synced], [ranges, at(end), at(end)])
  })
}

t.test('a failed or undone write is removed from the file', async (t) => {
  const machine = new Machine()
  const { trace } = machine
  const journal = await machine.start(0, { fileBytes: 1 << 20 })
  trace.fail('writeSync', fullError)
  assertThrows(t, () => journal.append([entryOf()]), { kind: 'full' })
  t.strictSame(trace.take(), ['writeSync 0 0+164', 'truncate 0 0'])
  await journal.append([entryOf()])
  trace.fail('write', ioError)
  await assertRejects(t, journal.append([entryOf(300_000)]), { kind: 'io' })
  t.strictSame(trace.take(), ['writeSync 0 0+164', 'write 0 164+300000', 'truncate 0 164'])
  await journal.append([entryOf()])
  journal.undo(at(100))
  t.strictSame(trace.take(), ['writeSync 0 164+100', 'truncate 0 164'])
  t.strictSame([rangesOf(journal), journal.end], [['0-100'], at(100)])
})

t.test('a sync covers the changed files and new names, and concurrent requests share the next sync', async (t) => {
  const machine = new Machine()
  const { trace, direct } = machine
  const journal = await machine.start(3)
  const release = trace.hold('sync folder')
  const first = journal.sync()
  await settle()
  await journal.append([entryOf()])
  const [second, third] = [journal.sync(), journal.sync()]
  t.equal(second, third)
  await settle()
  t.strictSame(syncedBy(trace), ['0', '200', 'folder'])
  t.equal(journal.synced, at(0))
  release()
  await first
  t.equal(journal.synced, at(300))
  await second
  t.strictSame([trace.take(), journal.synced], [['sync 200'], at(400)])
  direct.unsyncedFiles = 1
  await journal.sync()
  t.strictSame(trace.take(), [], 'there is nothing to sync')
  await journal.append([entryOf()])
  await journal.sync()
  t.strictSame(syncedBy(trace), ['400', 'direct', 'folder'])
})

t.test('a sync skips a file that is removed in the meantime', async (t) => {
  const machine = new Machine()
  const journal = await machine.start(7)
  const release = machine.trace.hold('sync 0')
  const syncing = journal.sync()
  await settle()
  await journal.remove(journal.files.slice(1, 3))
  t.strictSame(await machine.names(), ['0', '600'])
  release()
  await syncing
  t.strictSame(syncedBy(machine.trace), ['0', '600', 'folder'])
})

t.test('after a failed fsync, every sync fails without another attempt', async (t) => {
  const machine = new Machine()
  const journal = await machine.start(1)
  machine.trace.fail('sync', ioError)
  for (let i = 0; i < 2; i++) await assertRejects(t, journal.sync(), { kind: 'io' })
  t.strictSame([machine.trace.take(), journal.synced], [['sync 0'], at(0)])
})

const appends = {
  journal: (journal: Journal, bytes = 100) => journal.append([entryOf(bytes)]),
  direct: (journal: Journal, bytes = 100) => journal.appendDirect([entryOf()], [], bytes),
}

t.test('a write blocks only if it is small, little is unsynced, and no fsync is running', async (t) => {
  const choices = { kind: ['journal', 'direct'], bytes: [1000, 4e6], unsynced: [1e6, 1e9], isSyncing: booleans }
  await checkCombinations(t, choices, async ({ kind, bytes, unsynced, isSyncing }) => {
    const machine = new Machine()
    const journal = await machine.start(1, { fileBytes: 1 << 20 })
    await journal.sync()
    await appends.direct(journal, unsynced - 100)
    assert.equal(journal.writtenBytes, 100 + unsynced)
    machine.trace.hold('sync')
    if (isSyncing) await Promise.race([journal.sync(), settle()])
    machine.trace.take()
    await appends[kind](journal, bytes)
    const blocks = bytes === 1000 && unsynced === 1e6 && !isSyncing
    const calls = machine.trace.take().filter((call) => call !== '...')
    assert.equal(calls[0]?.includes('writeSync'), blocks)
    assert.deepEqual(
      calls.map((call) => /^\w+ direct/.test(call)),
      kind === 'direct' ? [true, false] : [false],
    )
    if (!isSyncing) assert.ok(!calls.join().includes(' during '), 'a reference is written after its batch')
    assert.equal(journal.end, at(200 + (kind === 'direct' ? 100 : bytes)))
  })
})

t.test('a stalled write makes the disk count as slow, whether it goes to the journal or a segment file', async (t) => {
  await checkCombinations(t, { kind: ['journal', 'direct'], tookMs: [1, 3000] }, async ({ kind, tookMs }) => {
    const machine = new Machine()
    const journal = await machine.start()
    const note = machine.trace.note.bind(machine.trace)
    machine.trace.note = (call) => {
      if (call.includes('direct') === (kind === 'direct')) machine.nowMs += tookMs
      note(call)
    }
    await appends[kind](journal)
    assert.equal(journal.isDiskSlow, tookMs > 1)
  })
})

t.test('a batch is found only if its file exists and contains all of it', async (t) => {
  const journal = await new Machine().start(7)
  await journal.remove(journal.files.slice(1, 2))
  await checkCombinations(t, { entry: range(0, 8), size: [52, 153] }, async ({ entry, size }) => {
    const location = locationOf(at(entry * 100), size)
    const hasFile = [0, 1, 4, 5, 6].includes(entry)
    const expected = hasFile && size === 52 ? entryOf(100, entry).value : undefined
    assert.equal(journal.fileOf(location.position)?.first, hasFile ? at((entry >> 1) * 200) : undefined)
    assert.equal(journal.contains(location), expected !== undefined)
    assert.deepEqual([journal.readSync(location), ...(await journal.read([location]))], [expected, expected])
  })
})

t.test('batches of format 2 are read from their own store until they are removed', async (t) => {
  const machine = new Machine()
  const { trace } = machine
  const oldBatch = ({ position }: { position: number }) => Buffer.from(`old ${position}`)
  const older: OlderBatches = {
    readSync: oldBatch,
    read: (locations) => trace.call(`read ${locations.length} older`, () => locations.map(oldBatch)),
    remove: () => trace.call('remove older'),
    close: () => trace.call('close older'),
  }
  const journal = await machine.start(2, { older })
  const [first, second] = [0, 1].map((i) => entryOf(100, i).value)
  const locations = [at(0), 5, at(100), 6].map((position) => locationOf(position))
  const old = locationOf(5)
  t.strictSame(await journal.read(locations), [first, oldBatch(old), second, Buffer.from('old 6')])
  t.strictSame(await journal.read(locations.slice(0, 1)), [first])
  t.strictSame([journal.hasOlder, journal.contains(old), journal.readSync(old)], [true, true, oldBatch(old)])
  await (await machine.open({ older })).close()
  t.strictSame(trace.take(), ['read 2 older', 'close folder', 'close older'])
  await journal.removeOlder()
  t.strictSame(trace.take(), ['remove older'])
  t.strictSame(await journal.read(locations), [first, undefined, second, undefined])
  t.strictSame([journal.hasOlder, journal.contains(old), journal.readSync(old)], [false, false, undefined])
})

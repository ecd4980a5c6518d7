/** A startup copies the unsynced part of the journal to new files, and mark files record failed writes. */
import assert from 'node:assert/strict'
import t from 'tap'
import { MemoryFolder } from '../../../storage/disk/folder.ts'
import { FailedWrites } from '../../../storage/journal/failed-writes.ts'
import { fileName } from '../../../storage/journal/journal-file.ts'
import type { Journal } from '../../../storage/journal/journal.ts'
import { assertRejects } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { fullError, ioError } from '../call-trace.ts'
import { at, entryOf, Machine, rangesOf } from './journals.ts'

const copying = (original: number, first: number, bytes: number): string[] => [
  `sync ${original}`,
  'create unsynced.copy',
  'write unsynced.copy 0+64',
  `write unsynced.copy 64+${bytes}`,
  'sync unsynced.copy',
  `rename unsynced.copy ${first}`,
  'sync folder',
]

const valueAt = (journal: Journal, position: number, size = 52) =>
  journal.readSync({ position: at(position), size, log: 1, base: 0, epoch: 0 })

for (const [from, calls, ranges] of [
  [0, [...copying(0, 0, 200), ...copying(200, 200, 200)], ['0-200', '200-400']],
  [100, [...copying(0, 100, 100), ...copying(200, 200, 200), 'truncate 0 164'], ['0-100', '100-200', '200-400']],
  [200, [...copying(200, 200, 200), 'truncate 0 264'], ['0-200', '200-400']],
  [300, [...copying(200, 300, 100), 'truncate 200 164'], ['0-200', '200-300', '300-400']],
  [400, [], ['0-200', '200-400']],
] as const) {
  t.test(`the entries from position ${from} are copied, synced and removed from their old file`, async (t) => {
    const machine = new Machine()
    await machine.start(4)
    const journal = await machine.open()
    await journal.secure(at(from))
    t.strictSame(machine.trace.take(), calls)
    for (const opened of [journal, await machine.open()]) {
      t.strictSame(rangesOf(opened), ranges)
      for (const i of range(0, 4)) assert.deepEqual(valueAt(opened, i * 100), entryOf(100, i).value)
      assert.ok(opened.files.every(({ isOfThisBoot, isSynced }) => isOfThisBoot && isSynced === (opened === journal)))
    }
  })
}

t.test('an empty file is not copied', async (t) => {
  const machine = new Machine()
  await machine.start()
  const journal = await machine.open()
  await journal.secure(0)
  t.strictSame([machine.trace.take(), rangesOf(journal)], [[], ['0-0']])
})

t.test('an empty file is left unchanged even if other files follow it', async (t) => {
  const machine = new Machine()
  for (const first of [0, 100]) machine.folder.create(fileName(at(first)))
  await (await machine.open()).secure(at(0))
  t.strictSame(machine.trace.take(), [])
})

t.test('a large file is copied completely, or as far as it can be read', async (t) => {
  const machine = new Machine()
  await (await machine.start()).append([entryOf(5 << 20, 1), entryOf(100, 2)])
  const journal = await machine.open()
  await journal.secure(at(0))
  t.strictSame(valueAt(await machine.open(), 5 << 20), entryOf(100, 2).value)
  journal.files[0].file.truncate(64 + 10)
  await journal.secure(at(0))
  t.strictSame(rangesOf(await machine.open()), ['0-10'])
})

t.test('a startup continues without a copy only on a full disk on which no write has failed', async (t) => {
  const choices = { isMarked: booleans, syncFails: booleans, copyError: [undefined, fullError, ioError] }
  await checkCombinations(t, choices, async ({ isMarked, syncFails, copyError }) => {
    const machine = new Machine()
    const first = await machine.start(2)
    if (isMarked) first.failedWrites.mark(at(100))
    if (syncFails) machine.trace.fail('sync 0', ioError)
    if (copyError) machine.trace.fail('write unsynced.copy', copyError)
    const journal = await machine.open()
    const outcome = await journal.secure(at(100)).catch((error) => error.kind)
    const failsAsFull = copyError === fullError && (isMarked || syncFails)
    assert.equal(outcome, copyError === ioError ? 'io' : failsAsFull ? 'full' : undefined)
    const end = syncFails || copyError === ioError ? at(200) : isMarked ? at(100) : 0
    assert.deepEqual([journal.failedWrites.journalEnd, (await machine.open()).failedWrites.journalEnd], [end, end])
    if (copyError === undefined || outcome !== undefined) return
    assert.deepEqual(machine.trace.take().slice(3), ['remove unsynced.copy', 'sync folder'])
    assert.deepEqual(rangesOf(journal), ['0-200'])
  })
})

t.test('the highest mark counts until all marks are forgotten', async (t) => {
  const machine = new Machine()
  const { failedWrites } = await machine.open()
  for (const end of [200, 100]) failedWrites.mark(at(end))
  const { failedWrites: restarted } = await machine.open()
  t.strictSame([failedWrites.journalEnd, restarted.journalEnd], [at(200), at(200)])
  machine.trace.fail('create', ioError)
  restarted.mark(at(300))
  t.equal(restarted.journalEnd, at(300), 'a mark counts even if it cannot be stored')
  machine.trace.take()
  await restarted.forget()
  await restarted.forget()
  t.strictSame(machine.trace.take(), ['remove 200.failed', 'remove 100.failed', 'remove 300.failed'])
  t.strictSame([restarted.journalEnd, await machine.names()], [0, []])
})

t.test('files with similar names are not marks', async (t) => {
  const digits = '1'.repeat(16)
  const names = [`1${digits}.failed`, `${digits}.failed.bak`, '1.failed', `${'x'.repeat(16)}.failed`]
  t.equal(new FailedWrites(new MemoryFolder(), names).journalEnd, 0)
})

t.test('the copy of an interrupted startup replaces the entries in the original file', async (t) => {
  const machine = new Machine()
  await machine.start(2)
  machine.trace.fail('truncate', ioError)
  await assertRejects(t, (await machine.open()).secure(at(100)), ioError)
  machine.trace.take()
  await (await machine.open()).secure(at(100))
  t.strictSame(machine.trace.take(), [...copying(100, 100, 100), 'truncate 0 164'])
})

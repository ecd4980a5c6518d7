/** Tests how the catalogue of a log follows truncations, deletions and compaction, and which entries it saves. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { emptyFile, fileRecordOf, restoreFile } from '../../../storage/segments/catalogue.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { compact, Layouts } from './layouts.ts'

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
    change(log.state, offset)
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

/** A checkpoint of a log writes exactly the records that have changed since its last successful checkpoint. */
import assert from 'node:assert/strict'
import t from 'tap'
import { readAborted, saveAborted } from '../../../storage/index/aborted-records.ts'
import { checkpointLog, logKey, markGone } from '../../../storage/checkpoint/log-checkpoint.ts'
import { highWatermarkKey, putHighWatermark, readHighWatermarks } from '../../../storage/index/high-watermarks.ts'
import { openMemory } from '../../../storage/leveldb/database.ts'
import { table, tableKey } from '../../../storage/leveldb/keys.ts'
import { decodeJson, encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { emptyFile } from '../../../storage/segment-files/segment-file.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { corruptRecord } from '../leveldb/databases.ts'
import { savedIndex } from '../index/saved-index.ts'

const sizes = { pageEntries: 1, groupPages: 4, cachedPages: 4 }

t.test('each change is written once, or again after a failure, and format 3 has no groups or chunks', async (t) => {
  await checkCombinations(t, { format: [3, 4], fails: booleans }, ({ format, fails }) => {
    const { state, save } = savedIndex(sizes)
    const file = emptyFile({ log: 1, id: 7, from: 0 }, 'drain')
    for (const base of [0, 1]) state.append(tinyBatch({ base, producerId: base }), 100 + base, undefined, file)
    state.transactions.saveAgain({ added: [], obsolete: [9] })
    state.highWatermarkLowered = true
    state.startOffset = 1
    if (fails) {
      const { files, failed } = checkpointLog(state, format, 2)
      assert.deepEqual(files, [file])
      assert.notEqual(files[0], file)
      failed()
    }
    assert.equal(state.recordedStart, 0)
    const written = ['-A9', 'B0', 'D0', 'F7', 'L', 'P0', 'P1', 'R0', 'S2', 'W']
    assert.deepEqual(save(format), format === 4 ? written : written.filter((name) => !/[DBR]/.test(name)))
    assert.deepEqual([save(format), state.recordedStart], [['L', 'P1'], 1])
    assert.deepEqual(save(4), format === 4 ? ['L', 'P1'] : ['B0', 'D0', 'L', 'P1'], 'an upgrade saves the groups')
  })
})

t.test('format 3 forgets the groups that were deleted', async (t) => {
  const { state, index, fill, save } = savedIndex(sizes)
  fill(2)
  index.restartAt(2, state.source)
  t.strictSame([save(3), save(4)], [['-P0', '-P1', 'L'], ['L']])
})

t.test('a deleted log loses its high watermark, and finally leaves a tombstone', async (t) => {
  const { state, save, apply, records } = savedIndex(sizes)
  state.dropped = true
  t.strictSame([save(), apply([markGone(1)])], [['-W', 'L'], ['L']])
  t.strictSame(decodeJson(logKey(1), records.get('L'), 'the record'), { gone: true })
})

t.test('aborted transactions are read back by log, without the obsolete and corrupt ones', async (t) => {
  const database = await openMemory()
  const added = [10, 20, 30].map((n) => ({
    producerId: n,
    firstOffset: n + 1,
    lastOffset: n + 2,
    lastStableOffset: n + 3,
  }))
  for (const log of [1, 2]) await database.write([...saveAborted(log, { added, obsolete: [] })], false)
  await database.write([...saveAborted(1, { added: [], obsolete: [12] })], false)
  await corruptRecord(database, tableKey(table.aborted, 2, 32), 'corrupt')
  t.strictSame(Object.fromEntries(await readAborted(database)), { 1: added.slice(1), 2: added.slice(0, 2) })
})

t.test('high watermarks that are corrupt or have the wrong length are ignored', async (t) => {
  const database = await openMemory()
  const key = highWatermarkKey(3)
  const tooLong = { type: 'put', key, value: encodeValue(key, Buffer.alloc(9)) } as const
  await database.write([putHighWatermark(1, 10), putHighWatermark(2, 20), tooLong], false)
  await corruptRecord(database, highWatermarkKey(2), 'corrupt')
  t.strictSame([...(await readHighWatermarks(database))], [[1, 10]])
})

/** Merging batches changes nothing that a consumer can see. */
import assert from 'node:assert/strict'
import t from 'tap'
import {
  codecOf,
  computedCrc,
  isLogAppendTime,
  maxTimestamp,
  nextOffset,
  storedCrc,
} from '../../lib/common/record-batch.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { readRecords } from '../../lib/protocol/records/batch-reader.ts'
import { mergeBatches } from '../../lib/protocol/records/merge.ts'
import { booleans, checkCombinations } from '../support/combinations.ts'
import { range } from '../support/range.ts'

const rules = { smallBytes: 1000, mergedBytes: 10_000, keepsAppendTime: true }
const records = [
  { key: Buffer.from('k'), value: null, timestamp: 1_800_000_000_000, headers: [{ key: 'h', value: null }] },
  { value: Buffer.alloc(200, 1), timestamp: -1 },
  { key: Buffer.alloc(0), value: Buffer.alloc(0), timestamp: 5 },
]
const contents = (batches: readonly Buffer[]) =>
  batches.flatMap((batch) =>
    readRecords(batch).map((record) => ({ ...record, codec: codecOf(batch), isAppendTime: isLogAppendTime(batch) })),
  )

t.test('keeps the offsets, timestamps, contents and codecs of all records from the first offset on', (t) =>
  checkCombinations(
    t,
    {
      from: [0, 1, 3, 4],
      gap: [0, 200, 2 ** 32],
      codec: ['none', 'gzip'],
      logAppendTime: booleans,
      smallBytes: [0, 1000],
    },
    ({ from, gap, smallBytes, ...options }) => {
      const batches = range(4).map((index) =>
        buildBatch(records, { baseOffset: index * (3 + gap), ...(index < 2 && options) }),
      )
      const merged = mergeBatches(batches, from, { ...rules, smallBytes })
      assert.deepEqual(
        contents(merged),
        contents(batches).filter(({ offset }) => offset >= from),
      )
      for (const batch of merged) {
        assert.equal(storedCrc(batch), computedCrc(batch))
        assert.equal(nextOffset(batch), readRecords(batch).at(-1).offset + 1)
        assert.equal(maxTimestamp(batch), Math.max(...readRecords(batch).map(({ timestamp }) => timestamp)))
      }
    },
  ),
)

t.test('merges small batches up to the size limit, and leaves large batches alone', async (t) => {
  const batches = range(30).map((baseOffset) =>
    buildBatch([{ value: Buffer.alloc(baseOffset === 25 ? 1000 : 500) }], { baseOffset }),
  )
  t.strictSame(mergeBatches(batches, 0, rules).map(nextOffset), [20, 25, 26, 30])
})

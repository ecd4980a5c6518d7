/** The header of a journal entry is valid only if it is complete and at the position for which it was written. */
import t from 'tap'
import { entryKind, firstPosition, headerBytes, valueBytesAt, writeHeader } from '../../storage/journal/entry.ts'

const header = Buffer.alloc(headerBytes)
const entry = { kind: entryKind.create, log: 1, offset: 0, epoch: 0, value: Buffer.alloc(100) }
writeHeader(header, 0, entry, firstPosition, firstPosition)

t.test(
  'a valid journal entry header is rejected if it is read from a different file position than it was written to',
  async (t) => {
    t.equal(valueBytesAt(header, 0, firstPosition), 100)
    t.equal(valueBytesAt(header, 0, firstPosition + 1), undefined)
  },
)

t.test('a truncated header is rejected', async (t) => {
  const lengths = Array.from({ length: headerBytes }, (_, length) => length)
  t.strictSame(
    lengths.filter((length) => valueBytesAt(header.subarray(0, length), 0, firstPosition) !== undefined),
    [],
  )
})

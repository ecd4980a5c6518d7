/** Headers of journal entries and files are valid only if they are intact and where they were written. */
import assert from 'node:assert/strict'
import t from 'tap'
import { crc32c } from '../../../lib/common/crc32c.ts'
import { MemoryFolder } from '../../../storage/disk/folder.ts'
import {
  entryAt,
  entryKind,
  firstPosition,
  hasIntactValue,
  headerBytes,
  valueBytesAt,
  writeHeader,
} from '../../../storage/journal/entry.ts'
import { fileName, readFileHeader, writeFileHeader } from '../../../storage/journal/journal-file.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'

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
  const lengths = range(headerBytes)
  t.strictSame(
    lengths.filter((length) => valueBytesAt(header.subarray(0, length), 0, firstPosition) !== undefined),
    [],
  )
})

t.test('an entry header has the documented layout, and only a marker has a value checksum', async (t) => {
  await checkCombinations(t, { kind: Object.values(entryKind), start: [0, 40] }, ({ kind, start }) => {
    const written = { kind, log: 2, offset: 3, epoch: 4, value: tinyBatch({ base: 3, epoch: 4 }) }
    const valueCrc = kind === entryKind.batch || kind === entryKind.staged ? 0 : crc32c(written.value)
    const words = [0, 61, 0, 9, 0, 8, 2, kind << 24, 0, 3, 4, valueCrc]
    const expected = Buffer.from(new Uint32Array(words).buffer).swap32()
    expected.writeUInt32BE(crc32c(expected.subarray(4)))
    const bytes = Buffer.concat([Buffer.alloc(start + 48, 0xff), written.value])
    writeHeader(bytes, start, written, 9, 8)
    assert.deepEqual(bytes.subarray(start, start + 48), expected)
    assert.equal(valueBytesAt(bytes, start, 9), 61)
    assert.equal(valueBytesAt(bytes.subarray(0, start + 15), start, 9), undefined)
    const stored = entryAt(bytes, start)
    assert.deepEqual(stored, { ...written, position: 9, synced: 8, valueCrc })
    assert.equal(hasIntactValue(stored), true)
    stored.value.fill(0xee, 30, 31)
    assert.equal(hasIntactValue(stored), false)
  })
})

t.test('a file header gives its boot id only if it is intact and belongs to the file', async (t) => {
  const read = (bytes: Buffer, name = fileName(7)) => {
    const file = new MemoryFolder().create(name)
    void file.write([bytes], 0, true)
    return readFileHeader(file, name)
  }
  const intact = writeFileHeader({ first: 7, bootId: 'a\0b' })
  t.strictSame(await read(intact), { first: 7, bootId: 'a\0b' })
  const long = writeFileHeader({ first: 7, bootId: 'x'.repeat(48) })
  t.strictSame([await read(long), long.subarray(56)], [{ first: 7, bootId: 'x'.repeat(36) }, Buffer.alloc(8)])
  const otherMagic = Buffer.from(intact).fill('2', 7, 8)
  otherMagic.writeUInt32BE(crc32c(otherMagic.subarray(0, 52)), 52)
  const unknown = [
    ...range(0, 56).map((i) => Buffer.from(intact).fill(0xee, i, i + 1)),
    intact.subarray(0, 63),
    otherMagic,
    writeFileHeader({ first: 8, bootId: 'a' }),
    writeFileHeader({ first: 7, bootId: undefined }),
  ]
  for (const bytes of unknown) assert.deepEqual(await read(bytes), { first: 7, bootId: undefined })
  for (const name of [`0${fileName(7)}`, `${fileName(7)}.bak`, '7.journal'])
    t.equal(await read(intact, name), undefined)
})

/** Tests CRC-32C against known values, with incremental input, and across both implementations. */
import { deepStrictEqual } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { range } from '../support/range.ts'
import { crc32c, crc32cOfRange, crc32cPortable } from '../../lib/common/crc32c.ts'
import { loadFolding, smallestFoldedBytes } from '../../lib/common/crc32c-folding.ts'
import { chooseSeed, seeded } from '../support/seed.ts'

const seed = chooseSeed()
const repeat = `SEED=${seed}`

/** A bit-by-bit reference implementation. */
function bitwise(data: Uint8Array): number {
  let crc = 0xffffffff
  for (const byte of data) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1
  }
  return ~crc >>> 0
}

t.test('the checksums match the test vectors of RFC 3720 and the standard check value', async (t) => {
  const ascending = Uint8Array.from(range(32))
  const vectors: readonly [string, Uint8Array, number][] = [
    ['check', Buffer.from('123456789'), 0xe3069283],
    ['empty', Buffer.alloc(0), 0],
    ['32 zeros', Buffer.alloc(32), 0x8a9136aa],
    ['32 ones', Buffer.alloc(32, 0xff), 0x62a8ab43],
    ['ascending', ascending, 0x46dd794e],
    ['descending', ascending.slice().reverse(), 0x113fdb5c],
  ]
  for (const [name, data, value] of vectors) {
    t.equal(crc32c(data), value, name)
    t.equal(crc32cPortable(data), value, `${name}, portable`)
  }
})

t.test('both implementations match the reference for all sizes, including incremental input', async (t) => {
  const property = fc.property(fc.uint8Array({ maxLength: 600 }), fc.nat(600), (data, cut) => {
    const expected = bitwise(data)
    deepStrictEqual(crc32c(data), expected)
    deepStrictEqual(crc32cPortable(data), expected)
    const [head, tail] = [data.subarray(0, cut), data.subarray(cut)]
    deepStrictEqual(crc32c(tail, crc32c(head)), expected)
    deepStrictEqual(crc32cPortable(tail, crc32cPortable(head)), expected)
  })
  const result = fc.check(property, { seed, numRuns: 500 })
  t.notOk(result.failed, fc.defaultReportMessage(result) ?? 'all agree', { repeat })
})

t.test('the checksum of a view does not depend on its position in the buffer', async (t) => {
  const bytes = Buffer.from(Array.from({ length: 400 }, (_, i) => (i * 37) & 0xff))
  for (let from = 0; from < 20; from++)
    t.equal(crc32c(bytes.subarray(from, from + 300)), crc32cPortable(Buffer.from(bytes.subarray(from, from + 300))))
})

t.test('folding keeps the checksum for any size, position and seed', async (t) => {
  const fold = loadFolding()
  if (fold === undefined) return void t.fail('WebAssembly is available')
  const random = seeded(seed)
  const bytes = random.bytes(300_000)
  // The first two ranges have every alignment, and end just before and after a chunk.
  const sizes = [
    ...Array.from({ length: 70 }, (_, i) => smallestFoldedBytes + i),
    ...Array.from({ length: 80 }, (_, i) => 2 * 32_768 + 5275 - 40 + i),
    ...Array.from({ length: 200 }, () => smallestFoldedBytes + random.below(260_000)),
  ]
  const wrong = sizes.filter((size) => {
    const [start, before] = [random.below(100), random.below(2 ** 32)]
    const data = bytes.subarray(start, start + size)
    const expected = crc32cPortable(data, before)
    return crc32cPortable(fold(data, before), 0xffffffff) !== expected || crc32c(data, before) !== expected
  })
  t.strictSame(wrong, [], repeat)
  t.equal(crc32cOfRange(bytes, 21, 250_000), bitwise(bytes.subarray(21, 250_000)), repeat)
})

t.test('folding is not used without WebAssembly', async (t) => {
  const saved = Object.getOwnPropertyDescriptor(globalThis, 'WebAssembly') as PropertyDescriptor
  Reflect.deleteProperty(globalThis, 'WebAssembly')
  t.teardown(() => void Object.defineProperty(globalThis, 'WebAssembly', saved))
  t.equal(loadFolding(), undefined)
})

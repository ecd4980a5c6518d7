/** A pooled buffer is reused only after its last reference has been released. */
import t from 'tap'
import { AssertionError } from '../../lib/common/assert.ts'
import {
  allocate,
  isPooled,
  poisonReleasedBuffers,
  release,
  retain,
  takeBuffer,
  viewOf,
} from '../../lib/common/buffer-pool.ts'
import { assertThrows } from '../support/assertions.ts'

poisonReleasedBuffers()

t.test('a buffer is intact until its last reference is released, through any of its views', async (t) => {
  const first = takeBuffer(100_000).fill(1)
  const part = viewOf(first, 500, 600)
  retain(part)
  release(first)
  t.not(takeBuffer(100_000).buffer, first.buffer)
  t.strictSame(part, Buffer.alloc(100, 1))
  release(part)
  t.strictSame(part, Buffer.alloc(100, 0xdb))
  const again = takeBuffer(110_000)
  t.equal(again.buffer, first.buffer)
  t.equal(again.length, 110_000)
})

t.test('a released buffer cannot be retained or released again', async (t) => {
  const buffer = takeBuffer(20_000)
  release(buffer)
  assertThrows(t, () => retain(buffer), AssertionError)
  assertThrows(t, () => release(buffer), AssertionError)
})

t.test('a pooled buffer wastes at most a quarter of its size, and other sizes are not pooled', async (t) => {
  for (const bytes of [16 << 10, 131_073, 524_289, 8 << 20]) t.ok(takeBuffer(bytes).buffer.byteLength <= 1.25 * bytes)
  t.strictSame([0, 100, (16 << 10) - 1, (8 << 20) + 1].map(takeBuffer).map(isPooled), [false, false, false, false])
})

t.test('small buffers do not overlap, and a view cannot reach beyond its buffer', async (t) => {
  const buffers = Array.from({ length: 250 }, (_, i) => allocate(37 * i).fill(i))
  t.ok(buffers.every((buffer, i) => buffer.equals(Buffer.alloc(37 * i, i))))
  for (const [start, end] of [
    [-1, 5],
    [0, 38],
    [5, 4],
  ])
    assertThrows(t, () => viewOf(buffers[1], start, end), RangeError)
})

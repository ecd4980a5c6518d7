/** Tests that a stream is split into frames regardless of its chunk boundaries. */
import { deepStrictEqual } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { isPooled, poisonReleasedBuffers, release } from '../../lib/common/buffer-pool.ts'
import { BadFrameError, FrameSplitter } from '../../lib/common/frame-splitter.ts'
import { assertThrows } from '../support/assertions.ts'
import { chooseSeed } from '../support/seed.ts'

const seed = chooseSeed()
const repeat = `SEED=${seed}`

const hex = (text: string): Buffer => Buffer.from(text.replace(/ /g, ''), 'hex')

function frameOf(body: Buffer): Buffer {
  const length = Buffer.alloc(4)
  length.writeInt32BE(body.length)
  return Buffer.concat([length, body])
}

t.test('the same frames are returned regardless of how the byte stream is split into chunks', async (t) => {
  const bodies = fc.array(
    fc.uint8Array({ minLength: 1, maxLength: 60 }).map((bytes) => Buffer.from(bytes)),
    { maxLength: 8 },
  )
  const cuts = fc.infiniteStream(fc.integer({ min: 1, max: 40 }))
  const property = fc.property(bodies, cuts, fc.boolean(), (expected, sizes, isReused) => {
    const stream = Buffer.concat(expected.map(frameOf))
    const splitter = new FrameSplitter(1000)
    const frames: Buffer[] = []
    for (let position = 0; position < stream.length;) {
      const size = sizes.next().value as number
      const bytes = stream.subarray(position, position + size)
      const chunk = isReused ? splitter.nextBuffer(true) : Buffer.alloc(bytes.length)
      splitter.split(chunk, (frame) => frames.push(frame), bytes.copy(chunk))
      if (isReused) chunk.fill(0xff)
      position += size
    }
    deepStrictEqual(frames, expected)
    deepStrictEqual(splitter.pendingBytes, 0)
  })
  const result = fc.check(property, { seed, numRuns: 300 })
  t.notOk(result.failed, fc.defaultReportMessage(result) ?? 'every cut', { repeat })
})

t.test('large frames are read in place, into pooled memory if their size allows it', async (t) => {
  const expected = [100_000, 10, 10_000, 9 << 20, 100_000].map((size, i) => Buffer.alloc(size, `frame ${i}`))
  const stream = Buffer.concat(expected.map(frameOf))
  const splitter = new FrameSplitter(16 << 20)
  const frames: Buffer[] = []
  let reads = 0
  for (let position = 0; position < stream.length; reads++) {
    const buffer = splitter.nextBuffer(true)
    const count = stream.copy(buffer, 0, position)
    splitter.split(buffer, (frame) => frames.push(frame), count)
    position += count
  }
  t.strictSame(
    frames.map((frame, i) => frame.equals(expected[i])),
    [true, true, true, true, true],
  )
  t.strictSame(frames.map(isPooled), [true, false, false, false, true])
  t.ok(reads < 20, `${reads} reads`)
})

t.test('after a large frame, one read delivers several requests, which the next read does not overwrite', async (t) => {
  const expected = [0, 1, 2, 3].map((i) => Buffer.alloc(130_000, `frame ${i}`))
  const stream = Buffer.concat(expected.map(frameOf))
  const splitter = new FrameSplitter(1 << 20)
  const [frames, framesPerRead] = [[], []]
  for (let position = 0; position < stream.length;) {
    const [buffer, before] = [splitter.nextBuffer(true), frames.length]
    const count = stream.copy(buffer, 0, position)
    splitter.split(buffer, (frame) => frames.push(frame), count)
    framesPerRead.push(frames.length - before)
    position += count
  }
  splitter.nextBuffer(true).fill(0xff)
  t.strictSame(framesPerRead, [0, 1, 3])
  t.ok(Buffer.concat(frames).equals(Buffer.concat(expected)))
})

/** Reads frames of `sizes` into shared blocks. The receiver compares and releases each frame `delay` frames later. */
function readBlocks(sizes, nextChunkBytes, delay) {
  poisonReleasedBuffers()
  const expected = sizes.map((size, i) => Buffer.alloc(size, `frame ${i}`))
  const stream = Buffer.concat(expected.map(frameOf))
  const splitter = new FrameSplitter(4 << 20)
  splitter.shareBlocks()
  const [held, intact, allocations] = [[], [], new Set()]
  const finish = (frame) => {
    intact.push(frame.equals(expected[intact.length]))
    allocations.add(frame.buffer)
    release(frame)
  }
  let reads = 0
  for (let position = 0; position < stream.length; reads++) {
    const buffer = splitter.nextBuffer(true)
    const count = stream.copy(buffer, 0, position, position + nextChunkBytes())
    splitter.split(buffer, (frame) => held.push(frame) > delay && finish(held.shift()), count)
    position += count
  }
  held.forEach(finish)
  deepStrictEqual(intact, Array(sizes.length).fill(true))
  return { reads, allocations: allocations.size }
}

t.test('a frame in a shared block stays intact until it is released', async (t) => {
  const size = fc.oneof(...[6, 20_000, 300_000, 2_500_000].map((max) => fc.integer({ min: 1, max })))
  const sizes = fc.array(size, { minLength: 8, maxLength: 20 })
  const property = fc.property(sizes, fc.infiniteStream(fc.noBias(size)), fc.nat(6), (frames, chunks, delay) => {
    readBlocks(frames, () => chunks.next().value, delay)
  })
  const result = fc.check(property, { seed, numRuns: 60 })
  t.notOk(result.failed, fc.defaultReportMessage(result) ?? 'every cut', { repeat })
})

t.test('one read into a shared block delivers many large frames, and blocks are reused', async (t) => {
  t.strictSame(
    readBlocks(Array(81).fill(128 << 10), () => 1 << 30, 0),
    { reads: 13, allocations: 3 },
  )
})

t.test('a frame within one chunk is returned without copying, and a frame across chunks is copied', async (t) => {
  const chunk = Buffer.concat([
    frameOf(Buffer.from('one')),
    frameOf(Buffer.from('two')),
    frameOf(Buffer.from('three')).subarray(0, 6),
  ])
  const splitter = new FrameSplitter(100)
  const frames = splitter.push(chunk)
  t.strictSame(frames.map(String), ['one', 'two'])
  t.ok(frames.every((frame) => frame.buffer === chunk.buffer))
  t.equal(splitter.pendingBytes, 2)
  t.equal(splitter.expectedBytes, 5)
  t.strictSame(splitter.push(Buffer.from('ree')).map(String), ['three'])
})

t.test('invalid lengths are rejected before memory is allocated', async (t) => {
  for (const length of ['00000000', 'ffffffff', '80000000', '00000065', '7fffffff']) {
    assertThrows(t, () => new FrameSplitter(100).push(hex(length)), BadFrameError, length)
    const splitter = new FrameSplitter(100)
    splitter.push(hex(length).subarray(0, 3))
    assertThrows(t, () => splitter.push(hex(length).subarray(3)), BadFrameError, `${length} in two pieces`)
  }
  t.strictSame(new FrameSplitter(100).push(frameOf(Buffer.alloc(100))).length, 1)
})

t.test('memory use grows with the received bytes, not with the declared length', async (t) => {
  const before = process.memoryUsage().arrayBuffers
  const splitters = Array.from({ length: 50 }, () => {
    const splitter = new FrameSplitter(200 * 1024 * 1024)
    splitter.push(hex('06400000 00'))
    return splitter
  })
  t.ok(process.memoryUsage().arrayBuffers - before < 100 * 1024 * 1024, 'fifty frames that each declare 100 MiB')
  const body = Buffer.alloc(5 * 1024 * 1024, 7)
  const stream = frameOf(body)
  const splitter = splitters[0] === undefined ? new FrameSplitter(1) : new FrameSplitter(8 * 1024 * 1024)
  const frames: Buffer[] = []
  for (let position = 0; position < stream.length; position += 65536)
    frames.push(...splitter.push(stream.subarray(position, position + 65536)))
  t.equal(frames.length, 1)
  t.ok(frames[0]?.equals(body))
})

t.test('the frame size limit can change between two frames in the same chunk', async (t) => {
  const splitter = new FrameSplitter(3)
  const sizes: number[] = []
  splitter.split(Buffer.concat([frameOf(Buffer.alloc(3)), frameOf(Buffer.alloc(50))]), (frame) => {
    sizes.push(frame.length)
    splitter.limit(50)
  })
  t.strictSame(sizes, [3, 50])
})

t.test('without preallocation, an incomplete frame holds memory in proportion to the received bytes', async (t) => {
  const body = Buffer.alloc(1_100_000, 'some text')
  const stream = frameOf(body)
  const splitter = new FrameSplitter(2 << 20, () => false)
  const frames: Buffer[] = []
  let ratio = 0
  for (let position = 0; position < stream.length;) {
    const buffer = splitter.nextBuffer(true)
    const count = stream.copy(buffer, 0, position, position + 3000)
    splitter.split(buffer, (frame) => frames.push(frame), count)
    position += count
    ratio = Math.max(ratio, splitter.heldBytes / position)
  }
  t.ok(ratio > 1 && ratio <= 2.5, `${ratio} times the received bytes`)
  t.strictSame(
    frames.map((frame) => frame.equals(body)),
    [true],
  )
  t.equal(splitter.heldBytes, 0)
})

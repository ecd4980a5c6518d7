/** Frames between nodes survive a round trip, and inconsistent lengths are detected. */
import t from 'tap'
import { BadFrameError, FrameSplitter } from '../../../lib/common/frame-splitter.ts'
import { decodeFrame, encodeFrame, frameKinds, frameSize, maxAttachments } from '../../../lib/node/rpc/peer-frames.ts'
import type { Payload } from '../../../lib/node/rpc/types.ts'
import { assertThrows } from '../../support/assertions.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'

const bytesOf = (pieces: readonly Uint8Array[]): Buffer => Buffer.concat(pieces)

t.test('frames survive a round trip', (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  for (let round = 0; round < 300; round++) {
    const sent: Payload[] = Array.from({ length: 1 + random.below(5) }, () => ({
      header: random.bytes(random.below(50)),
      attachments: Array.from({ length: random.below(6) }, () =>
        random.bytes(random.pick([0, 1, 10, 1023, 1024, 1025, 5000])),
      ),
    }))
    const stream = bytesOf(sent.flatMap((payload, i) => encodeFrame(frameKinds.request, 'controller', i + 1, payload)))
    const got = new FrameSplitter(1_000_000).push(stream).map(decodeFrame)
    const plain = (payload: Payload): string[] =>
      [payload.header, ...payload.attachments].map((part) => Buffer.from(part).toString('hex'))
    t.strictSame(
      got.map(({ payload }) => plain(payload)),
      sent.map(plain),
      `round ${round}`,
    )
    t.strictSame(
      got.map(({ correlationId, kind, bytes }) => [correlationId, kind, bytes]),
      sent.map((payload, i) => [i + 1, frameKinds.request, frameSize(payload)]),
    )
  }
  t.end()
})

t.test('large attachments are not copied on write or read', (t) => {
  const large = Buffer.alloc(5000, 1)
  const pieces = encodeFrame(frameKinds.message, 'raft', 0, {
    header: Buffer.from('h'),
    attachments: [Buffer.from('a'), large, Buffer.from('b'), large],
  })
  t.equal(pieces.filter((piece) => piece === large).length, 2, 'not copied')
  t.equal(pieces.length, 4, 'small parts are combined')
  const frame = bytesOf(pieces)
  t.equal(frame.length, 4 + frame.readInt32BE(0))
  const read = decodeFrame(frame.subarray(4))
  t.strictSame(
    read.payload.attachments.map((part) => part.length),
    [1, 5000, 1, 5000],
  )
  t.ok(
    read.payload.attachments.every((part) => part.buffer === frame.buffer),
    'views',
  )
  t.end()
})

t.test('inconsistent lengths are rejected', (t) => {
  const whole = (): Buffer =>
    bytesOf(
      encodeFrame(frameKinds.message, 'raft', 0, {
        header: Buffer.from('head'),
        attachments: [Buffer.from('one'), Buffer.from('two')],
      }),
    )
  const changed = (change: (frame: Buffer) => void): Buffer => {
    const frame = whole()
    change(frame)
    return frame
  }
  const cases: Readonly<Record<string, Buffer>> = {
    'a length of zero': changed((frame) => frame.writeInt32BE(0, 0)),
    'a negative length': changed((frame) => frame.writeInt32BE(-5, 0)),
    'a length over the limit': changed((frame) => frame.writeInt32BE(1001, 0)),
    'a frame shorter than its fixed part': changed((frame) => frame.writeInt32BE(15, 0)),
    'a header beyond the frame': changed((frame) => frame.writeUInt32BE(0xffffffff, 12)),
    'the maximum attachment count': changed((frame) => frame.writeUInt32BE(0xffffffff, 16)),
    'an attachment beyond the frame': changed((frame) => frame.writeUInt32BE(4, 24)),
    'bytes after the last attachment': changed((frame) => frame.writeUInt32BE(2, 24)),
    'one attachment too few': changed((frame) => frame.writeUInt32BE(1, 16)),
  }
  for (const [title, bytes] of Object.entries(cases)) {
    assertThrows(t, () => new FrameSplitter(1000).push(bytes).map(decodeFrame), BadFrameError, title)
  }
  const many = Buffer.alloc(20 + 4 * (maxAttachments + 1))
  many.writeInt32BE(many.length - 4, 0)
  many.writeUInt32BE(maxAttachments + 1, 16)
  assertThrows(t, () => decodeFrame(many.subarray(4)), /attachments/, 'more attachments than allowed, each empty')
  t.end()
})

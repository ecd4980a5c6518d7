/** Tests the ownership of pooled buffers while a socket sends them. */
import type { Socket } from 'node:net'
import { Writable } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { poisonReleasedBuffers, takeBuffer } from '../../lib/common/buffer-pool.ts'
import { writePieces } from '../../lib/io/socket-writes.ts'

poisonReleasedBuffers()

t.test('a socket sends the original bytes however late it reads them, and the buffers are then released', async (t) => {
  for (const highWaterMark of [1, 1 << 20])
    for (const sizes of [[10], [5000], [10, 10], [2000, 2000], [2000, 2001], [10, 16_000, 10]]) {
      const sent: Buffer[] = []
      const write = (chunk: Buffer, _: string, done: () => void): void =>
        void turn()
          .then(() => sent.push(Buffer.from(chunk)))
          .then(() => done())
      const socket = new Writable({ highWaterMark, write })
      const held = sizes.map((_, index) => takeBuffer(16 << 10).fill(index))
      const pieces = held.map((buffer, index) => buffer.subarray(0, sizes[index]))
      const expected = Buffer.concat(pieces)
      writePieces(socket as Socket, pieces, held)
      await new Promise((resolve) => socket.end(resolve))
      t.strictSame(
        { isIntact: Buffer.concat(sent).equals(expected), isHeld: held.some((buffer, index) => buffer[0] === index) },
        { isIntact: true, isHeld: false },
        `pieces of ${sizes.join(', ')} bytes, with backpressure from ${highWaterMark} bytes`,
      )
    }
})

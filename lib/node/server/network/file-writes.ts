/**
 * Lets a plaintext socket send unread buffers from their files. It works beneath the socket's stream, so ordering,
 * backpressure and the accounting of unsent bytes are the same as for other buffers.
 */
import type { Socket } from 'node:net'
import { type FileRange, fileRangeOf, viewOf } from '../../../common/buffer-pool.ts'
import { isCached, readRange, sendfile } from '../../../platform/sendfile.ts'

type Done = (error?: Error | null) => void
type Chunks = { readonly chunk: Buffer; readonly encoding: BufferEncoding }[]
type WriteChunks = (chunks: Chunks, done: Done) => void

/** Node.js cannot wait for room in a socket, except with an ordinary write. Such a write has this size. */
const waitingBytes = 16 << 10

/** Returns the descriptor of a socket, or -1 once the socket is closed, because its number may then be reused. */
function descriptorOf(socket: Socket): number {
  return (socket as Socket & { readonly _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1
}

/** Makes a socket send unread buffers. Returns false if the socket cannot do that, as with TLS. */
export function enableFileWrites(socket: Socket): boolean {
  const write = socket._writev?.bind(socket)
  if (write === undefined || 'encrypted' in socket || descriptorOf(socket) < 0) return false
  const writeChunks: WriteChunks = (chunks, done) => {
    const index = chunks.findIndex(({ chunk }) => fileRangeOf(chunk) !== undefined)
    const unread = chunks[index]?.chunk
    if (unread === undefined) return chunks.length === 0 ? done() : write(chunks, done)
    // A response may have many ranges, and a write may complete synchronously, so this avoids a deep recursion.
    const sendRest: Done = (error) =>
      error ? done(error) : process.nextTick(writeChunks, chunks.slice(index + 1), done)
    const sendUnread: Done = (error) => (error ? done(error) : sendRange(socket, write, unread, 0, sendRest))
    if (index === 0) sendUnread()
    else write(chunks.slice(0, index), sendUnread)
  }
  socket._writev = writeChunks
  socket._write = (chunk: Buffer, encoding, done) => writeChunks([{ chunk, encoding }], done)
  return true
}

/** Sends an unread buffer from the byte `from` on. The event loop never waits for a range that has left the cache. */
function sendRange(socket: Socket, write: WriteChunks, unread: Buffer, from: number, done: Done): void {
  if (from === unread.length) return done()
  if (socket.destroyed) return done(new Error('the connection was closed'))
  const { descriptor, position } = fileRangeOf(unread) as FileRange
  const bytes = unread.length - from
  const maySend = isCached(descriptor, position + from, bytes)
  const sent = from + (maySend ? sendfile(descriptorOf(socket), descriptor, position + from, bytes) : 0)
  if (sent === unread.length) return done()
  // If sendfile has failed, this ordinary write either reports the error or makes progress without it.
  const end = maySend ? Math.min(unread.length, sent + waitingBytes) : unread.length
  const chunk = viewOf(unread, sent, end)
  readRange(descriptor, position + sent, chunk, (readError) => {
    if (readError !== null) return done(readError)
    write([{ chunk, encoding: 'binary' }], (error) =>
      error ? done(error) : sendRange(socket, write, unread, end, done),
    )
  })
}

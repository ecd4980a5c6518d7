/**
 * Splits large TLS writes into steps. Node.js otherwise concatenates all pending data and encrypts it in one go, so a
 * 50 MB response would block the event loop for 0.2 s and allocate twice its size.
 */
import type { TLSSocket } from 'node:tls'

/** The size of nine full TLS records, which is what Node.js sends in one system call. */
const stepBytes = 9 * 16_384

/** Yield to the event loop after this many steps. Node.js would not yield as long as the peer keeps reading. */
const stepsInTurn = 8

type Done = (error?: Error | null) => void

/** Patches the socket so that it encrypts only as much data at a time as one system call can send. */
export function writeInSteps(socket: TLSSocket): void {
  const write = socket._write.bind(socket)
  const writeAll = socket._writev?.bind(socket)
  if (writeAll === undefined) return
  socket._writev = (chunks, done) => {
    const steps = stepsOf(chunks.map(({ chunk, encoding }) => bytesOf(chunk as Buffer | string, encoding)))
    let inTurn = 0
    const next: Done = (error) => {
      const step = error === undefined || error === null ? steps.next() : undefined
      if (step === undefined || step.done === true) return done(error)
      const written: Done = (failure) => {
        if (++inTurn % stepsInTurn === 0) setImmediate(next, failure)
        else next(failure)
      }
      const [first, ...others] = step.value
      if (first !== undefined && others.length === 0) write(first, buffer, written)
      else
        writeAll(
          step.value.map((chunk) => ({ chunk, encoding: buffer })),
          written,
        )
    }
    next()
  }
  socket._write = (chunk: Buffer | string, encoding, done) => {
    if (chunk.length <= stepBytes) write(chunk, encoding, done)
    else socket._writev?.([{ chunk, encoding }], done)
  }
}

/** The encoding that Node.js passes along with a Buffer. */
const buffer = 'buffer' as BufferEncoding

const bytesOf = (chunk: Buffer | string, encoding: BufferEncoding): Buffer =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk

/** Groups the pieces into steps, combining small pieces and splitting large ones. */
function* stepsOf(pieces: readonly Buffer[]): Generator<Buffer[], void> {
  let step: Buffer[] = []
  let room = stepBytes
  for (const piece of pieces) {
    for (let from = 0; from < piece.length;) {
      const part = piece.subarray(from, from + room)
      step.push(part)
      from += part.length
      room -= part.length
      if (room > 0) continue
      yield step
      step = []
      room = stepBytes
    }
  }
  if (step.length > 0) yield step
}

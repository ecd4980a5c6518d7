/** Reads and writes dump files and pipes. Compression is chosen by file extension, and detected by magic bytes. */
import { createReadStream, createWriteStream, fstatSync } from 'node:fs'
import { PassThrough, type Transform, type Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import * as zlib from 'node:zlib'
import { readFailure, systemCode, usageFailure, writeFailure } from '../common/failure.ts'
import { inputName } from '../common/input.ts'
import { flushPath, flushDescriptor } from '../../platform/durable-files.ts'

/** The Zstandard functions that node:zlib has had since Node.js 22.15. */
interface NodeZstd {
  createZstdCompress(): Transform
  createZstdDecompress(): Transform
}

/** Writes chunks to a file, or to standard output for `-`. Throws Failure. */
export async function writeChunks(chunks: AsyncIterable<Buffer>, file: string, mode = 0o666): Promise<void> {
  const transform = compressor(file)
  const isStandard = file === '-'
  const output: Writable = isStandard ? process.stdout : createWriteStream(file, { mode })
  let failure: unknown
  output.once('error', (error) => (failure = error))
  try {
    // Leave stdout open, so that an error in the source is not reported as an output error.
    await pipeline(chunks, transform, output, { end: !isStandard })
  } catch (error) {
    throw error === failure && systemCode(error) !== undefined ? writeFailure(file, error) : error
  }
  // The shell may have redirected standard output to a file.
  const flushing = !isStandard ? flushPath(file) : fstatSync(1).isFile() ? flushDescriptor(1) : undefined
  await flushing?.catch((error: unknown) => {
    throw writeFailure(file, error)
  })
}

function compressor(file: string): Transform {
  if (file.endsWith('.gz')) return zlib.createGzip({ level: 1 })
  return file.endsWith('.zst') ? zstd(file).createZstdCompress() : new PassThrough()
}

/** Reads a file, or standard input for `-`, decompressed. Throws Failure. */
export async function* readChunks(file: string): AsyncGenerator<Buffer> {
  const input = file === '-' ? process.stdin : createReadStream(file, { highWaterMark: 1024 * 1024 })
  const name = inputName(file)
  try {
    const chunks = input[Symbol.asyncIterator]() as AsyncIterator<Buffer>
    const first = await chunks.next()
    if (first.done === true) return
    const transform = decompressor(first.value, name)
    const all = (async function* () {
      yield first.value
      yield* { [Symbol.asyncIterator]: () => chunks }
    })()
    if (transform === undefined) return yield* all
    const done = pipeline(all, transform)
    done.catch(() => undefined)
    for await (const chunk of transform) yield chunk as Buffer
    await done
  } catch (error) {
    const code = systemCode(error)
    // The input is truncated, which the dump reader reports.
    if (code === 'Z_BUF_ERROR') return
    if (code?.startsWith('Z') === true) throw usageFailure(`${name} is corrupt: ${String(error)}.`)
    throw error instanceof Error && 'syscall' in error ? readFailure(file, error) : error
  }
}

function decompressor(start: Buffer, name: string): Transform | undefined {
  if (start[0] === 0x1f && start[1] === 0x8b) return zlib.createGunzip()
  return start.toString('hex', 0, 4) === '28b52ffd' ? zstd(name).createZstdDecompress() : undefined
}

function zstd(name: string): NodeZstd {
  const { createZstdCompress, createZstdDecompress }: Partial<NodeZstd> & { readonly gunzipSync: unknown } = zlib
  if (createZstdCompress !== undefined && createZstdDecompress !== undefined)
    return { createZstdCompress, createZstdDecompress }
  throw usageFailure(
    `${name} needs Node.js 22.15 or later, for Zstandard support.`,
    'Use a file name that ends in .gz, or pipe the dump through "zstd".',
  )
}

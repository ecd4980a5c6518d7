/**
 * Compression of record batches. Native packages take about 4 MB each, so they are loaded on first use. WebAssembly
 * only loads asynchronously: processes must await `loadCodecs()` before they read or write records.
 */
import { messageOf } from '../../common/errors.ts'
import { createRequire } from 'node:module'
import { gunzipSync, gzipSync } from 'node:zlib'
import { unreachable } from '../../common/assert.ts'
import { CodecError } from './codec-error.ts'
import { lz4OutputBytes, requireLz4Frame } from './lz4-bytes.ts'
import { snappyBlocks } from './snappy-blocks.ts'
import { loadZstd, type Zstd, zstdCompress, zstdDecompress } from './zstd.ts'

/** The name of a compression codec. */
export type CodecName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

const names: readonly CodecName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

/** Returns the name for a codec id from a batch's attributes. Throws CodecError for the unassigned ids 5–7. */
export function codecName(number: number): CodecName {
  const name = names[number]
  if (name === undefined) throw new CodecError('unknown', `unknown codec ${number}`)
  return name
}

/** Returns the id of a codec, as stored in a batch's attributes. */
export function codecNumber(name: CodecName): number {
  return names.indexOf(name)
}

let zstd: Zstd | undefined
let loading: Promise<void> | undefined

/** Loads zstd. Later calls return the same promise. */
export function loadCodecs(): Promise<void> {
  loading ??= loadZstd().then((loaded) => void (zstd = loaded))
  return loading
}

function requireZstd(): Zstd {
  if (zstd === undefined) throw new CodecError('unknown', 'call loadCodecs() first')
  return zstd
}

const load = createRequire(import.meta.url)

function loadPackage(name: 'snappy' | 'lz4-napi'): unknown {
  try {
    return load(name)
  } catch (cause) {
    throw new CodecError('unknown', `cannot load package ${name}: ${messageOf(cause)}`, { cause })
  }
}

let snappy: typeof import('snappy') | undefined
let lz4: typeof import('lz4-napi') | undefined

function requireSnappy(): typeof import('snappy') {
  return (snappy ??= loadPackage('snappy') as typeof import('snappy'))
}

function requireLz4(): typeof import('lz4-napi') {
  return (lz4 ??= loadPackage('lz4-napi') as typeof import('lz4-napi'))
}

/**
 * Compresses the records of a batch. `level` applies to gzip and zstd. Snappy uses the framing of the Java client,
 * which all clients can read.
 */
export function compress(codec: CodecName, bytes: Buffer, level?: number): Buffer {
  switch (codec) {
    case 'none':
      return bytes
    case 'gzip':
      return gzipSync(bytes, level === undefined ? {} : { level })
    case 'snappy':
      return snappyCompress(bytes)
    case 'lz4':
      return requireLz4().compressFrameSync(bytes)
    case 'zstd':
      return zstdCompress(requireZstd(), bytes, level)
    default:
      return unreachable(codec)
  }
}

/** Decompresses the records of a batch. Throws CodecError if the data is invalid or would exceed `maxOutputBytes`. */
export function decompress(codec: CodecName, bytes: Buffer, maxOutputBytes: number): Buffer {
  try {
    switch (codec) {
      case 'none':
        return bytes
      case 'gzip':
        return gunzipSync(bytes, { maxOutputLength: Math.max(1, maxOutputBytes) })
      case 'snappy':
        return snappyDecompress(bytes, maxOutputBytes)
      case 'lz4':
        // The size scan costs half as much as decompression, so skip it for input that is too small to exceed the
        // limit.
        if (bytes.length * 255 > maxOutputBytes) lz4OutputBytes(bytes, maxOutputBytes)
        else requireLz4Frame(bytes)
        return requireLz4().decompressFrameSync(bytes)
      case 'zstd':
        return zstdDecompress(requireZstd(), bytes, maxOutputBytes)
      default:
        return unreachable(codec)
    }
  } catch (error) {
    if (error instanceof CodecError) throw error
    const tooLarge = error instanceof RangeError && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE'
    if (tooLarge) throw new CodecError('tooLarge', `${codec}: more than ${maxOutputBytes} bytes`, { cause: error })
    throw new CodecError('garbage', `${codec}: ${messageOf(error)}`, {
      cause: error,
    })
  }
}

/** Copy the output, because the package's own buffers would be retained until the next garbage collection. */
const copyOptions = { copyOutputData: true }

/** Uncompressed size of a block, as in the Java client. */
const snappyBlockBytes = 32 * 1024
const snappyHeader = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0, 0, 0, 0, 1, 0, 0, 0, 1])

function snappyCompress(bytes: Buffer): Buffer {
  const snappyPackage = requireSnappy()
  const pieces: Buffer[] = [snappyHeader]
  for (let position = 0; position < bytes.length; position += snappyBlockBytes) {
    const block = snappyPackage.compressSync(bytes.subarray(position, position + snappyBlockBytes), copyOptions)
    const length = Buffer.allocUnsafe(4)
    length.writeInt32BE(block.length, 0)
    pieces.push(length, block)
  }
  return Buffer.concat(pieces)
}

function snappyDecompress(bytes: Buffer, maxOutputBytes: number): Buffer {
  const snappyPackage = requireSnappy()
  const blocks = snappyBlocks(bytes, maxOutputBytes)
  const outputs = blocks.map((block) => snappyPackage.uncompressSync(block, copyOptions) as Buffer)
  return outputs.length === 1 ? (outputs[0] as Buffer) : Buffer.concat(outputs)
}

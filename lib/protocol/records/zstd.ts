/**
 * Zstandard compression, using Node.js (22.15 and later) or WebAssembly. Before decompression, the output size of each
 * frame is taken from its header or estimated from its blocks, and checked against the caller's limit.
 */
import * as zlib from 'node:zlib'
import { CodecError } from './codec-error.ts'

/** An implementation of Zstandard. */
export interface Zstd {
  compress(bytes: Buffer, level: number): Buffer
  /** Decompresses one frame of at most `maxBytes` of output. */
  decompressFrame(frame: Buffer, maxBytes: number): Buffer
}

/** The default compression level, as in Kafka. */
const defaultLevel = 3

/**
 * The zstd functions of node:zlib, which exist from Node.js 22.15 and are missing from the Node.js 20 types.
 * `gunzipSync` is added where this type is used, so that `zlib` is assignable to it.
 */
interface NodeZstd {
  zstdCompressSync(bytes: Buffer, options: { params: Record<number, number> }): Buffer
  zstdDecompressSync(bytes: Buffer, options: { maxOutputLength: number }): Buffer
}

/** ZSTD_c_compressionLevel. */
const compressionLevelParameter = 100

function nodeZstd(): Zstd | undefined {
  const { zstdCompressSync, zstdDecompressSync }: Partial<NodeZstd> & { readonly gunzipSync: unknown } = zlib
  if (zstdCompressSync === undefined || zstdDecompressSync === undefined) return undefined
  return {
    compress: (bytes, level) => zstdCompressSync(bytes, { params: { [compressionLevelParameter]: level } }),
    decompressFrame: (frame, maxBytes) => zstdDecompressSync(frame, { maxOutputLength: Math.max(1, maxBytes) }),
  }
}

/** Loads the Node.js implementation if it is available, and the WebAssembly one otherwise. */
export async function loadZstd(): Promise<Zstd> {
  return nodeZstd() ?? (await loadWasmZstd())
}

let wasmZstd: Promise<Zstd> | undefined

/**
 * The WebAssembly implementation; exported so that tests cover it on every Node version. Must be initialized only once.
 */
export function loadWasmZstd(): Promise<Zstd> {
  wasmZstd ??= startWasmZstd()
  return wasmZstd
}

async function startWasmZstd(): Promise<Zstd> {
  requireWasmMemory()
  const wasm = await import('@bokuweb/zstd-wasm')
  // The client and samsa/testing each bundle this file, but share the package. A second `init` would replace its memory
  // while it is in use, so the promise is kept on the package's own function.
  const init: typeof wasm.init & { samsaResult?: Promise<void> } = wasm.init
  await (init.samsaResult ??= init())
  return {
    compress: (bytes, level) => asBuffer(wasm.compress(bytes, level)),
    decompressFrame: (frame, maxBytes) => asBuffer(wasm.decompress(frame, { defaultHeapSize: Math.max(1, maxBytes) })),
  }
}

/** Checks that WebAssembly can reserve memory. Without that memory, the zstd package would never finish loading. */
function requireWasmMemory(): void {
  const { Memory } = (globalThis as unknown as { WebAssembly: { Memory: new (size: object) => object } }).WebAssembly
  try {
    void new Memory({ initial: 1 })
  } catch (cause) {
    throw new CodecError(
      'unknown',
      'zstd needs WebAssembly, which reserves 10 GB of address space, but the limit of this process is lower. Raise the limit (ulimit -v, or LimitAS in systemd), or set NODE_OPTIONS=--disable-wasm-trap-handler, or use Node.js 22.15 or later.',
      { cause },
    )
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Compresses into one frame. */
export function zstdCompress(zstd: Zstd, bytes: Buffer, level: number = defaultLevel): Buffer {
  return zstd.compress(bytes, level)
}

/** Decompresses all frames. Throws CodecError if a size is invalid or the output exceeds `maxOutputBytes`. */
export function zstdDecompress(zstd: Zstd, bytes: Buffer, maxOutputBytes: number): Buffer {
  const outputs: Buffer[] = []
  let remaining = maxOutputBytes
  for (let position = 0; position < bytes.length;) {
    const frame = scanFrame(bytes, position)
    if (!frame.skippable) {
      const boundBytes = Math.min(frame.contentBytes ?? Infinity, frame.boundBytes)
      if (frame.contentBytes !== undefined && frame.contentBytes > remaining) throw tooLarge(maxOutputBytes)
      if (frame.contentBytes !== undefined && frame.contentBytes > frame.boundBytes)
        throw garbage('content size exceeds the size of the blocks')
      outputs.push(decompressScanned(zstd, bytes.subarray(position, frame.end), boundBytes, remaining, maxOutputBytes))
      remaining -= outputs.at(-1)?.length ?? 0
    }
    position = frame.end
  }
  if (outputs.length === 0) throw garbage('no data frame')
  return outputs.length === 1 ? (outputs[0] as Buffer) : Buffer.concat(outputs)
}

function decompressScanned(
  zstd: Zstd,
  frame: Buffer,
  boundBytes: number,
  left: number,
  maxOutputBytes: number,
): Buffer {
  try {
    const output = zstd.decompressFrame(frame, Math.min(boundBytes, left))
    if (output.length <= left) return output
  } catch (error) {
    // If the upper bound is within the limit, the error means that the data is invalid. Otherwise, the output may be
    // too large, and the libraries report both cases with the same error.
    if (boundBytes <= left) throw error
  }
  throw tooLarge(maxOutputBytes)
}

interface ScannedFrame {
  readonly end: number
  readonly skippable: boolean
  /** The decompressed size, if the frame header declares it. */
  readonly contentBytes: number | undefined
  /** An upper bound on the decompressed size, computed from the blocks. */
  readonly boundBytes: number
}

const largestBlockBytes = 128 * 1024

function scanFrame(bytes: Buffer, start: number): ScannedFrame {
  if (bytes.length - start < 8) throw garbage('truncated frame header')
  const magic = bytes.readUInt32LE(start)
  if ((magic & 0xfffffff0) >>> 0 === 0x184d2a50) {
    const end = start + 8 + bytes.readUInt32LE(start + 4)
    if (end > bytes.length) throw garbage('truncated skippable frame')
    return { end, skippable: true, contentBytes: 0, boundBytes: 0 }
  }
  if (magic !== 0xfd2fb528) throw garbage('invalid magic')
  const descriptor = bytes[start + 4] as number
  const singleSegment = (descriptor & 0x20) !== 0
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3] as number
  const sizeBytes = [singleSegment ? 1 : 0, 2, 4, 8][descriptor >>> 6] as number
  const sizeAt = start + 5 + (singleSegment ? 0 : 1) + dictionaryBytes
  let position = sizeAt + sizeBytes
  if (position > bytes.length) throw garbage('truncated frame header')
  const contentBytes = contentSize(bytes, sizeAt, sizeBytes)
  let bound = 0
  for (let last = false; !last;) {
    if (bytes.length - position < 3) throw garbage('truncated block header')
    const header = bytes.readUIntLE(position, 3)
    const size = header >>> 3
    const kind = (header >>> 1) & 3
    last = (header & 1) !== 0
    position += 3 + (kind === 1 ? 1 : size)
    bound += kind === 2 ? largestBlockBytes : size
  }
  if ((descriptor & 4) !== 0) position += 4
  if (position > bytes.length) throw garbage('truncated frame')
  return { end: position, skippable: false, contentBytes, boundBytes: bound }
}

function contentSize(bytes: Buffer, position: number, sizeBytes: number): number | undefined {
  switch (sizeBytes) {
    case 0:
      return undefined
    case 1:
      return bytes.readUInt8(position)
    case 2:
      return bytes.readUInt16LE(position) + 256
    case 4:
      return bytes.readUInt32LE(position)
    default:
      return bytes.readUInt32LE(position) + bytes.readUInt32LE(position + 4) * 4294967296
  }
}

function garbage(what: string): CodecError {
  return new CodecError('garbage', `zstd: ${what}`)
}

function tooLarge(maxOutputBytes: number): CodecError {
  return new CodecError('tooLarge', `zstd: more than ${maxOutputBytes} bytes`)
}

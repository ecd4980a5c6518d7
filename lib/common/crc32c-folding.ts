/**
 * Shortens a large input to about 5 KB that have the same CRC-32C, three times as fast as @node-rs/crc32 can read it.
 *
 * A CRC is the remainder of a polynomial division, so adding a multiple of the divisor does not change it.
 * x^5275 + x^4508 + x^2751 + 1 is such a multiple, and so is its eighth power, whose terms are whole bytes apart. A
 * byte can therefore be removed by adding it (XOR) to three later bytes. The loop that does so is WebAssembly, because
 * JavaScript has no 16-byte operations.
 */
import { foldingBase64 } from './crc32c-folding-binary.ts'

/** The highest exponent of the polynomial above. Its other exponents are in crc32c-folding.wat. */
const windowBytes = 5275
/** The bytes that one iteration of the loop handles. */
const stepBytes = 64

/** The module's memory holds the last `windowBytes` of folded input, followed by the next chunk. */
const chunkStart = 6 << 10
const chunkBytes = 56 << 10
const windowStart = chunkStart - windowBytes
const restStart = 2 * chunkStart

/** The minimum input size for folding. It must exceed `windowBytes`, and smaller inputs would gain little. */
export const smallestFoldedBytes = 32 << 10

/**
 * Returns bytes whose CRC-32C with the seed 0xffffffff equals the CRC-32C of `data` with `seed`. They are valid until
 * the next call.
 */
export type Fold = (data: Uint8Array, seed: number) => Uint8Array

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer }
  /** XORs each byte in [target, targetEnd) with three bytes of a sliding window that initially starts at `window`. */
  readonly fold: (window: number, target: number, targetEnd: number) => void
}

/**
 * Loads the WebAssembly module. Returns undefined if WebAssembly is disabled, or cannot reserve its 10 GB of address
 * space.
 */
export function loadFolding(): Fold | undefined {
  const exports = instantiate()
  if (exports === undefined) return undefined
  const [memory, view] = [new Uint8Array(exports.memory.buffer), new DataView(exports.memory.buffer)]
  return (data, seed) => {
    const foldedBytes = data.length - windowBytes - ((data.length - windowBytes) % stepBytes)
    memory.fill(0, 0, chunkStart)
    for (let start = 0; start < foldedBytes; start += chunkBytes) {
      const length = Math.min(chunkBytes, foldedBytes - start)
      memory.set(new Uint8Array(data.buffer, data.byteOffset + start, length), chunkStart)
      // Starting with a seed is the same as adding its complement to the first four bytes.
      if (start === 0) view.setInt32(chunkStart, view.getInt32(chunkStart, true) ^ ~seed, true)
      exports.fold(windowStart, chunkStart, chunkStart + length)
      memory.copyWithin(0, length, length + chunkStart)
    }
    // XOR the last folded bytes into the remaining bytes, which form the result. The remaining bytes must not be folded
    // into each other, so they are placed after a run of zeros for the window to slide over.
    const restEnd = restStart + data.length - foldedBytes
    memory.fill(0, chunkStart, restStart)
    memory.set(new Uint8Array(data.buffer, data.byteOffset + foldedBytes, data.length - foldedBytes), restStart)
    exports.fold(windowStart, restStart, restEnd)
    return memory.subarray(restStart, restEnd)
  }
}

/** Node.js's type declarations lack this global. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: Exports }
}

function instantiate(): Exports | undefined {
  try {
    return new WebAssembly.Instance(new WebAssembly.Module(Buffer.from(foldingBase64, 'base64'))).exports
  } catch {
    return undefined
  }
}

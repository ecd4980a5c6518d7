/**
 * Shortens a large input to about 5 KB that have the same CRC-32C, three times as fast as @node-rs/crc32 can read it.
 *
 * A CRC is the remainder of a polynomial division, so adding a multiple of the divisor does not change it.
 * x^5275 + x^4508 + x^2751 + 1 is such a multiple, and so is its eighth power, whose terms are whole bytes apart. A
 * byte can therefore be removed by adding it (XOR) to three later bytes. The loop that does so is WebAssembly, because
 * JavaScript has no 16-byte operations.
 */

/** The exponents of the multiple. Folding adds the bytes at `middleTerms` and 0 to the byte at `windowBytes`. */
const windowBytes = 5275
const middleTerms = [4508, 2751]
const vectorBytes = 16

/** The module's memory holds the last `windowBytes` of folded input, followed by the next chunk. */
const chunkStart = 6 << 10
const chunkBytes = 32 << 10
const windowStart = chunkStart - windowBytes
const restStart = 2 * chunkStart

/** Inputs must be larger than the window, and smaller ones than this would gain little. */
export const smallestFoldedBytes = 32 << 10

/**
 * Returns bytes whose CRC-32C with the seed 0xffffffff equals the CRC-32C of `data` with `seed`. They are valid until
 * the next call.
 */
export type Fold = (data: Uint8Array, seed: number) => Uint8Array

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer }
  /** For each byte from `target` to `targetEnd`, adds three bytes of the window, which starts at `window` and moves. */
  readonly fold: (window: number, target: number, targetEnd: number) => void
}

/** Returns undefined if WebAssembly is disabled, or cannot reserve its 10 GB of address space. */
export function loadFolding(): Fold | undefined {
  const exports = instantiate()
  if (exports === undefined) return undefined
  const memory = Buffer.from(exports.memory.buffer)
  return (data, seed) => {
    const foldedBytes = data.length - windowBytes - ((data.length - windowBytes) % vectorBytes)
    memory.fill(0, 0, chunkStart)
    for (let start = 0; start < foldedBytes; start += chunkBytes) {
      const length = Math.min(chunkBytes, foldedBytes - start)
      memory.set(new Uint8Array(data.buffer, data.byteOffset + start, length), chunkStart)
      // Starting with a seed is the same as adding its complement to the first four bytes.
      if (start === 0) memory.writeInt32LE(memory.readInt32LE(chunkStart) ^ ~seed, chunkStart)
      exports.fold(windowStart, chunkStart, chunkStart + length)
      memory.copyWithin(0, length, length + chunkStart)
    }
    // The remaining bytes receive the last folded bytes, but not each other, so the window moves over zeros.
    const restEnd = restStart + data.length - foldedBytes
    memory.fill(0, chunkStart, restStart)
    memory.set(data.subarray(foldedBytes), restStart)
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
    return new WebAssembly.Instance(new WebAssembly.Module(moduleBytes())).exports
  } catch {
    return undefined
  }
}

/** Assembles the module in WebAssembly's binary format. */
function moduleBytes(): Uint8Array {
  const [window, target, targetEnd] = [0, 1, 2]
  const get = (local: number): number[] => [0x20, local]
  const advance = (local: number): number[] => [...get(local), 0x41, vectorBytes, 0x6a, 0x21, local]
  const load = (local: number, offset: number): number[] => [...get(local), 0xfd, 0x00, 0, ...leb128(offset)]
  const [xor, store] = [
    [0xfd, 0x51],
    [0xfd, 0x0b, 0, 0],
  ]
  const [loop, repeatIfBelow, end] = [[0x03, 0x40], [0x49, 0x0d, 0], [0x0b]]
  const sum = [load(target, 0), ...[...middleTerms, 0].flatMap((term) => [load(window, term), xor])]
  const step = [get(target), ...sum, store, advance(window), advance(target)]
  const code = [loop, ...step, get(target), get(targetEnd), repeatIfBelow, end, end].flat()

  const sized = (bytes: readonly number[]): number[] => [...leb128(bytes.length), ...bytes]
  const section = (id: number, ...items: readonly number[][]): number[] => [
    id,
    ...sized([items.length, ...items.flat()]),
  ]
  const name = (text: string): number[] => sized([...Buffer.from(text)])
  const i32 = 0x7f
  return Uint8Array.from([
    ...Buffer.from('\0asm\x01\0\0\0'),
    ...section(1, [0x60, ...sized([i32, i32, i32]), 0]), // The function type.
    ...section(3, [0]), // One function of that type.
    ...section(5, [0x01, 1, 1]), // A memory of exactly 64 KB.
    ...section(7, [...name('fold'), 0x00, 0], [...name('memory'), 0x02, 0]), // The exports.
    ...section(10, sized([0, ...code])), // The function body, without local variables.
  ])
}

function leb128(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...leb128(value >>> 7)]
}

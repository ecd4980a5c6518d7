/**
 * Computes the decompressed size of an LZ4 frame by scanning its sequences. This is necessary because the lz4 package
 * has no output limit, and one input byte can expand to 255 bytes.
 */
import { CodecError } from './codec-error.ts'

const frameMagic = 0x184d2204

/** Returns the decompressed size. Throws CodecError if it exceeds `maxOutputBytes` or a block size is invalid. */
export function lz4OutputBytes(bytes: Buffer, maxOutputBytes: number): number {
  requireLz4Frame(bytes)
  let position = headerBytes(bytes[4] as number)
  const hasBlockChecksums = ((bytes[4] as number) & 0x10) !== 0
  let total = 0
  while (bytes.length - position >= 4) {
    const word = bytes.readUInt32LE(position)
    position += 4
    if (word === 0) break
    const size = word & 0x7fffffff
    if (size > bytes.length - position)
      throw new CodecError('garbage', `lz4: block of ${size} bytes, but only ${bytes.length - position} remain`)
    total += word >= 0x80000000 ? size : blockBytes(bytes, position, position + size, maxOutputBytes - total)
    if (total > maxOutputBytes) throw new CodecError('tooLarge', `lz4: more than ${maxOutputBytes} bytes`)
    position += size + (hasBlockChecksums ? 4 : 0)
  }
  return total
}

/** Throws CodecError unless a frame starts here. The lz4 package would accept empty input. */
export function requireLz4Frame(bytes: Buffer): void {
  if (bytes.length < 7 || bytes.readUInt32LE(0) !== frameMagic)
    throw new CodecError('garbage', 'lz4: invalid frame header')
}

/** The header consists of the magic, flags, block size, optional content size and dictionary id, and a checksum. */
function headerBytes(flags: number): number {
  return 7 + ((flags & 0x08) !== 0 ? 8 : 0) + ((flags & 0x01) !== 0 ? 4 : 0)
}

/**
 * Each sequence is a token with two lengths, extra literal length bytes, the literals, a two-byte offset, and extra
 * match length bytes.
 */
function blockBytes(bytes: Buffer, from: number, end: number, limit: number): number {
  let total = 0
  let position = from
  while (position < end && total <= limit) {
    const token = bytes[position++] as number
    let literals = token >>> 4
    if (literals === 15) {
      let more: number
      do {
        more = bytes[position++] ?? 0
        literals += more
      } while (more === 255 && position < end)
    }
    total += literals
    position += literals
    if (position >= end) break // The last sequence has only literals.
    position += 2
    let match = (token & 15) + 4
    if ((token & 15) === 15) {
      let more: number
      do {
        more = bytes[position++] ?? 0
        match += more
      } while (more === 255 && position < end)
    }
    total += match
  }
  return total
}

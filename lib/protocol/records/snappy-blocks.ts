/**
 * Finds the blocks of snappy data. The Java client and kafkajs write a 16-byte header and blocks with an int32 length;
 * librdkafka writes one raw block. Each block's declared output size is checked before the block is decompressed.
 */
import { CodecError } from './codec-error.ts'

const magic = 0x82534e41
const magicRest = 0x50505900
const headerBytes = 16

/** An upper bound on snappy's compression ratio: a copy instruction of 3 bytes yields at most 64 bytes. */
const maxExpansion = 22

/** Returns the raw blocks as views. Throws CodecError if a size is invalid or the output exceeds `maxOutputBytes`. */
export function snappyBlocks(bytes: Buffer, maxOutputBytes: number): Buffer[] {
  const blocks = isFramed(bytes, 0) ? framed(bytes) : [bytes]
  let total = 0
  for (const block of blocks) {
    const size = outputBytes(block)
    total += size
    if (total > maxOutputBytes) throw new CodecError('tooLarge', `snappy: more than ${maxOutputBytes} bytes`)
    if (size > maxExpansion * block.length)
      throw new CodecError('garbage', `snappy: block of ${block.length} bytes cannot expand to ${size}`)
  }
  return blocks
}

function isFramed(bytes: Buffer, position: number): boolean {
  return (
    bytes.length - position >= headerBytes &&
    bytes.readUInt32BE(position) === magic &&
    bytes.readUInt32BE(position + 4) === magicRest
  )
}

function framed(bytes: Buffer): Buffer[] {
  const blocks: Buffer[] = []
  let position = headerBytes
  while (position < bytes.length) {
    if (isFramed(bytes, position)) {
      position += headerBytes // Each concatenated stream has its own header.
      continue
    }
    if (bytes.length - position < 4) throw new CodecError('garbage', 'snappy: truncated block length')
    const length = bytes.readInt32BE(position)
    position += 4
    if (length <= 0 || length > bytes.length - position)
      throw new CodecError('garbage', `snappy: block of ${length} bytes, but only ${bytes.length - position} remain`)
    blocks.push(bytes.subarray(position, position + length))
    position += length
  }
  return blocks
}

/** A raw block starts with its output size, an unsigned varint. */
function outputBytes(block: Buffer): number {
  let size = 0
  for (let i = 0; i < 5; i++) {
    const byte = block[i]
    if (byte === undefined) break
    size += (byte & 0x7f) * 2 ** (7 * i)
    if (byte < 0x80) return size
  }
  throw new CodecError('garbage', 'snappy: invalid output size')
}

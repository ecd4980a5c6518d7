/** Mutations of valid frames. */
import type { Seeded } from '../support/seed.ts'

/** A mutated frame. */
export interface Mutated {
  readonly bytes: Buffer
  /** Whether the length prefix is wrong, so that later data on the connection is misinterpreted. */
  readonly hasWrongLength: boolean
}

/** Applies a random mutation to a length-prefixed frame, or occasionally leaves it unchanged. */
export function mutate(frame: Buffer, random: Seeded): Mutated {
  const bytes = Buffer.from(frame)
  switch (random.below(12)) {
    case 0:
    case 1:
    case 2:
      return withValidLength(flipBits(bytes, 1 + random.below(4), random))
    case 3:
      return withValidLength(overwrite(bytes, random))
    case 4:
      return withValidLength(relength(bytes.subarray(0, 4 + random.below(bytes.length - 4) + 1)))
    case 5:
      return withValidLength(relength(Buffer.concat([bytes, random.bytes(random.below(100))])))
    case 6:
      return withValidLength(hugeCount(bytes, random))
    case 7:
      return withValidLength(repeatPart(bytes, random))
    case 8: {
      bytes.writeInt32BE(
        random.pick([0, -1, -2147483648, 0x7fffffff, 1, 3, bytes.length + 100, Math.max(1, bytes.length - 10)]),
        0,
      )
      return { bytes, hasWrongLength: true }
    }
    case 9: {
      const header = random.below(2)
      bytes.writeInt16BE(random.pick([-1, 0, 1, 3, 8, 11, 18, 36, 50, 99, 1000, 32767]), header === 0 ? 4 : 6)
      return withValidLength(bytes)
    }
    case 10:
      return withValidLength(relength(Buffer.concat([Buffer.alloc(4), random.bytes(1 + random.below(300))])))
    default:
      return withValidLength(bytes)
  }
}

const withValidLength = (bytes: Buffer): Mutated => ({ bytes, hasWrongLength: false })

function relength(bytes: Buffer): Buffer {
  const copy = Buffer.from(bytes)
  copy.writeInt32BE(copy.length - 4, 0)
  return copy
}

/** Picks a random position, usually after the header. */
function randomPosition(bytes: Buffer, random: Seeded): number {
  const from = random.below(10) === 0 ? 4 : 12
  return Math.min(bytes.length - 1, from + random.below(Math.max(1, bytes.length - 12)))
}

function flipBits(bytes: Buffer, count: number, random: Seeded): Buffer {
  for (let i = 0; i < count; i++) {
    const position = randomPosition(bytes, random)
    bytes[position] = (bytes[position] as number) ^ (1 << random.below(8))
  }
  return bytes
}

function overwrite(bytes: Buffer, random: Seeded): Buffer {
  const position = randomPosition(bytes, random)
  const end = Math.min(bytes.length, position + 1 + random.below(8))
  bytes.fill(random.pick([0, 0xff, 0x7f, 0x80, 1]), position, end)
  return bytes
}

/** Writes a huge int32 or varint at a random position, which may be the length of an array or string. */
function hugeCount(bytes: Buffer, random: Seeded): Buffer {
  const position = randomPosition(bytes, random)
  const huge = random.pick(['7fffffff', 'ffffffff0f', '80000000', '00100000', 'ffffffffffffffffff7f', 'ff7f'])
  Buffer.from(huge, 'hex').copy(bytes, position, 0, Math.min(huge.length / 2, bytes.length - position))
  return bytes
}

function repeatPart(bytes: Buffer, random: Seeded): Buffer {
  const from = randomPosition(bytes, random)
  const part = bytes.subarray(from, Math.min(bytes.length, from + 1 + random.below(32)))
  const times = 1 + random.below(50)
  return relength(
    Buffer.concat([bytes.subarray(0, from), ...Array.from({ length: times }, () => part), bytes.subarray(from)]),
  )
}

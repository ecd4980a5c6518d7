/** Generates corrupt record batches with a valid length and CRC, so that they pass the first checks. */
import { gzipSync } from 'node:zlib'
import { batchHeaderBytes, batchOverheadBytes, rewriteCrc } from '../../lib/common/record-batch.ts'
import { buildMarker } from '../../lib/common/transaction-marker.ts'
import { compress } from '../../lib/protocol/records/codecs.ts'
import type { Seeded } from '../support/seed.ts'

const extremes = [-(2n ** 63n), -(2n ** 31n), -2n, -1n, 0n, 1n, 2n ** 31n - 1n, 2n ** 53n, 2n ** 63n - 1n]
const notUtf8 = Buffer.from('c328fffe80', 'hex')

function varint(value: bigint): Buffer {
  const bytes: number[] = []
  let left = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n))
  for (; left > 127n; left >>= 7n) bytes.push(Number(left & 127n) | 128)
  return Buffer.from([...bytes, Number(left)])
}

/** Encodes length-prefixed bytes, occasionally with a wrong length. */
function sized(bytes: Buffer | null, random: Seeded): Buffer {
  const honest = bytes === null ? -1n : BigInt(bytes.length)
  const length = random.below(30) === 0 ? random.pick([honest + 1n, honest - 1n, ...extremes]) : honest
  return Buffer.concat([varint(length), bytes ?? Buffer.alloc(0)])
}

function record(index: number, random: Seeded): Buffer {
  const odd = random.below(6) === 0
  const headers = random.below(4) === 0 ? random.below(3) + 1 : 0
  const body = Buffer.concat([
    Buffer.from([odd ? random.below(256) : 0]),
    varint(odd ? random.pick(extremes) : BigInt(index)),
    varint(odd && random.below(3) === 0 ? random.pick(extremes) : BigInt(index)),
    sized(random.below(4) === 0 ? null : random.bytes(random.below(12)), random),
    sized(random.below(6) === 0 ? null : random.bytes(random.below(60)), random),
    varint(odd && random.below(3) === 0 ? random.pick(extremes) : BigInt(headers)),
    ...Array.from({ length: headers }, () =>
      Buffer.concat([
        sized(random.pick([notUtf8, Buffer.from('h'), null]), random),
        sized(random.pick([notUtf8, null]), random),
      ]),
    ),
  ])
  return sized(body, random)
}

/** Compresses a section, or occasionally returns random, truncated or highly compressible data. */
function compressed(section: Buffer, codec: number, random: Seeded): Buffer {
  const name = (['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const)[codec]
  if (name === undefined || random.below(6) === 0) return random.bytes(random.below(80))
  const whole = random.below(50) === 0 ? gzipSync(Buffer.alloc(1_000_000)) : compress(name, section)
  return random.below(6) === 0 ? whole.subarray(0, random.below(whole.length + 1)) : whole
}

/** Corrupts one header field, identified by its byte position. */
function corruptHeader(batch: Buffer, count: number, random: Seeded): void {
  switch (random.below(10)) {
    case 0:
      return void batch.writeInt32BE(random.pick([0, -1, count - 1, count + 1, 0x7fffffff, -0x80000000]), 57)
    case 1:
      return void batch.writeInt32BE(random.pick([-1, count, count + 5, 0x7fffffff, -0x80000000]), 23)
    case 2:
      return void batch.writeInt16BE(batch.readInt16BE(21) ^ (1 << random.below(15)), 21)
    case 3:
      return void batch.writeBigInt64BE(random.pick(extremes), random.pick([0, 27, 35]))
    case 4:
      return void batch.writeInt8(random.pick([0, 1, 3, -1, 127]), 16)
    case 5:
    case 6: {
      batch.writeBigInt64BE(random.pick([...extremes, 1000n, 1001n]), 43)
      batch.writeInt16BE(random.pick([-2, -1, 0, 1, 32767, -32768]), 51)
      return void batch.writeInt32BE(random.pick([-2, -1, 0, 1, 0x7fffffff, 0x7ffffffe, -0x80000000]), 53)
    }
    default:
  }
}

/** Generates one batch that is usually corrupt, sometimes followed by extra bytes. */
export function corruptRecords(random: Seeded): Buffer {
  if (random.below(20) === 0) {
    const outcome = random.pick(['abort', 'commit'] as const)
    return buildMarker({ producerId: random.below(3), producerEpoch: 0, coordinatorEpoch: 0, outcome }, Date.now())
  }
  const count = random.below(5) + 1
  const codec = random.pick([0, 0, 0, 1, 2, 3, 4, 5, 7])
  const section = Buffer.concat(Array.from({ length: count }, (_, index) => record(index, random)))
  const stored = codec === 0 ? section : compressed(section, codec, random)
  const batch = Buffer.concat([Buffer.alloc(batchHeaderBytes), stored])
  batch.writeInt32BE(-1, 12)
  batch.writeInt8(2, 16)
  batch.writeInt16BE(codec, 21)
  batch.writeInt32BE(count - 1, 23)
  const now = BigInt(Date.now())
  batch.writeBigInt64BE(now, 27)
  batch.writeBigInt64BE(now + BigInt(count - 1), 35)
  batch.fill(0xff, 43, 57)
  batch.writeInt32BE(count, 57)
  corruptHeader(batch, count, random)
  batch.writeInt32BE(batch.length - batchOverheadBytes, 8)
  rewriteCrc(batch)
  switch (random.below(8)) {
    case 0:
      return Buffer.concat([batch, random.bytes(random.below(70) + 1)])
    case 1:
      return Buffer.concat([batch, Buffer.alloc(random.below(70) + 1)])
    case 2:
      return Buffer.concat([batch, batch.subarray(0, random.below(batch.length + 1))])
    default:
      return batch
  }
}

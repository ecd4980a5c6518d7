/**
 * Finds and clears timestamps that Kafka stores but Samsa cannot, such as nanoseconds. They exceed 2^53, and the other
 * timestamps of their batch may be relative to them, so this file calculates with BigInt. The codecs must be loaded.
 */
import type { Offset } from '../../common/ids.ts'
import * as recordBatch from '../../common/record-batch.ts'
import { recordsSection } from '../../protocol/records/batch-reader.ts'
import { codecName, compress } from '../../protocol/records/codecs.ts'
import { varintBytes, writeVarint } from '../../protocol/records/varints.ts'

interface RawRecord {
  readonly offset: Offset
  readonly timestamp: bigint
  /** The bytes after the timestamp. */
  readonly rest: Buffer
}

const baseTimestampAt = 27

function isValid(timestamp: number | bigint): boolean {
  return timestamp >= -1 && timestamp <= Number.MAX_SAFE_INTEGER
}

/** Returns the first record for whose timestamp Samsa rejects this batch. */
export function firstInvalidTimestamp(batch: Buffer): Omit<RawRecord, 'rest'> | undefined {
  if (isValid(recordBatch.maxTimestamp(batch))) return undefined
  return rawRecords(batch).find(({ timestamp }) => !isValid(timestamp))
}

/** Returns a batch that Samsa accepts. Invalid timestamps become -1, which means that a record has no timestamp. */
export function clearInvalidTimestamps(batch: Buffer): Buffer {
  if (isValid(recordBatch.maxTimestamp(batch))) return batch
  const records = rawRecords(batch)
  const times = records.map(({ timestamp }) => (isValid(timestamp) ? Number(timestamp) : -1))
  const [base = -1] = times
  const parts = records.flatMap(({ rest }, index) => {
    const delta = (times[index] ?? base) - base
    const length = 1 + varintBytes(delta) + rest.length
    const prefix = Buffer.alloc(varintBytes(length) + 1 + varintBytes(delta))
    writeVarint(prefix, writeVarint(prefix, 0, length) + 1, delta)
    return [prefix, rest]
  })
  const header = Buffer.from(batch.subarray(0, recordBatch.batchHeaderBytes))
  header.writeBigInt64BE(BigInt(base), baseTimestampAt)
  recordBatch.setMaxTimestamp(
    header,
    times.reduce((a, b) => Math.max(a, b), -1),
  )
  const section = compress(codecName(recordBatch.codecOf(batch)), Buffer.concat(parts))
  return recordBatch.withRecords(header, section, records.length)
}

function rawRecords(batch: Buffer): readonly RawRecord[] {
  const section = recordsSection(batch)
  let at = 0
  const readVarlong = (): bigint => {
    let zigzag = 0n
    for (let shift = 0n, byte = 0x80; byte >= 0x80; shift += 7n) {
      byte = section.readUInt8(at++)
      zigzag |= BigInt(byte & 0x7f) << shift
    }
    return (zigzag >> 1n) ^ -(zigzag & 1n)
  }
  return Array.from({ length: recordBatch.recordCount(batch) }, () => {
    const end = Number(readVarlong()) + at
    // Skip the attributes, which are unused.
    at++
    const timestamp = BigInt.asIntN(64, batch.readBigInt64BE(baseTimestampAt) + readVarlong())
    const rest = section.subarray(at, end)
    const offset = recordBatch.baseOffset(batch) + Number(readVarlong())
    at = end
    return { offset, timestamp, rest }
  })
}

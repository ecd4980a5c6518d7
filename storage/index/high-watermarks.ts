/**
 * Stores high watermarks in the index database. They have separate records, because they change without a journal
 * entry.
 */
import type { Offset } from '../../lib/common/ids.ts'
import type { Database, Operation } from '../leveldb/database.ts'
import { keyPart, type LogNumber, table, tableKey, tableRange } from '../leveldb/keys.ts'
import { encodeValue, decodeValue } from '../leveldb/value-codec.ts'

/** Key of a log's high watermark. */
export function highWatermarkKey(log: LogNumber): Buffer {
  return tableKey(table.highWatermark, log)
}

/** Returns the operation that saves a high watermark. */
export function putHighWatermark(log: LogNumber, highWatermark: Offset): Operation {
  const key = highWatermarkKey(log)
  const payload = Buffer.allocUnsafe(8)
  payload.writeBigInt64BE(BigInt(highWatermark))
  return { type: 'put', key, value: encodeValue(key, payload) }
}

/** Reads all saved high watermarks, keyed by log. Corrupt records are ignored. */
export async function readHighWatermarks(index: Database): Promise<ReadonlyMap<LogNumber, Offset>> {
  const saved = new Map<LogNumber, Offset>()
  for await (const pairs of index.scan(tableRange(table.highWatermark), false)) {
    for (const [key, value] of pairs) {
      const highWatermark = offsetIn(key, value)
      if (highWatermark !== undefined) saved.set(keyPart(key, 0), highWatermark)
    }
  }
  return saved
}

function offsetIn(key: Buffer, value: Buffer): Offset | undefined {
  try {
    const payload = decodeValue(key, value, 'a high watermark')
    return payload.length === 8 ? Number(payload.readBigInt64BE()) : undefined
  } catch {
    return undefined
  }
}

/** Stores aborted transactions in the index database. Each has one record, keyed by the offset of its abort marker. */
import type { Offset } from '../../lib/common/ids.ts'
import { addTo } from '../../lib/common/lists.ts'
import type { Database, Operation } from '../leveldb/database.ts'
import { keyPart, type LogNumber, table, tableKey, tableRange } from '../leveldb/keys.ts'
import { readLong, writeLong } from '../leveldb/longs.ts'
import { decodeValue, encodeValue } from '../leveldb/value-codec.ts'
import type { AbortedTransaction, UnsavedTransactions } from '../log/transaction-index.ts'

/** Returns the operations that save the aborted transactions of a log. */
export function* saveAborted(log: LogNumber, { added, obsolete }: UnsavedTransactions): Generator<Operation> {
  for (const offset of obsolete) yield { type: 'del', key: abortedKey(log, offset) }
  for (const transaction of added) yield putAborted(log, transaction)
}

function abortedKey(log: LogNumber, lastOffset: Offset): Buffer {
  return tableKey(table.aborted, log, lastOffset)
}

function putAborted(log: LogNumber, transaction: AbortedTransaction): Operation {
  const key = abortedKey(log, transaction.lastOffset)
  const payload = Buffer.allocUnsafe(24)
  writeLong(payload, transaction.producerId, 0)
  writeLong(payload, transaction.firstOffset, 8)
  writeLong(payload, transaction.lastStableOffset, 16)
  return { type: 'put', key, value: encodeValue(key, payload) }
}

/**
 * Reads all aborted transactions, grouped by log. Corrupt records are skipped. The caller detects this by comparing
 * with the count in the log's record.
 */
export async function readAborted(index: Database): Promise<ReadonlyMap<LogNumber, AbortedTransaction[]>> {
  const saved = new Map<LogNumber, AbortedTransaction[]>()
  for await (const pairs of index.scan(tableRange(table.aborted), false)) {
    for (const [key, value] of pairs) {
      const transaction = decode(key, value)
      if (transaction !== undefined) addTo(saved, keyPart(key, 0), transaction)
    }
  }
  return saved
}

function decode(key: Buffer, value: Buffer): AbortedTransaction | undefined {
  try {
    const payload = decodeValue(key, value, 'an aborted transaction')
    return {
      producerId: readLong(payload, 0),
      firstOffset: readLong(payload, 8),
      lastOffset: keyPart(key, 1),
      lastStableOffset: readLong(payload, 16),
    }
  } catch {
    return undefined
  }
}

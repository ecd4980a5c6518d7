/** Collects the records of several operations into one batch, with the responses that wait for it. */
import type { Timestamp } from '../../../common/ids.ts'
import { batchHeaderBytes } from '../../../common/record-batch.ts'
import type { ShardReply, ShardTypes, Token, TransactionalProducer } from '../../coordinator/shard.ts'
import { buildBatch } from '../../../protocol/records/batch-builder.ts'
import type { LogConfig } from '../log-config.ts'
import type { CoordinatorFormat, RecordBytes } from './record-format.ts'

interface EncodedRecord extends RecordBytes {
  readonly timestamp: Timestamp
}

/** The maximum size of a record, excluding its key and value. */
const recordOverheadBytes = 27

/** A batch that is not appended yet. */
export class PendingBatch<T extends ShardTypes> {
  /** Responses that wait for this batch or an earlier batch to be committed. */
  readonly replies: ShardReply<T>[] = []
  /** The events to emit once this batch is committed. */
  readonly events: T['event'][] = []
  /** The request that started the batch. This request fails if its records alone are too large. */
  readonly cause: Token | undefined
  /** The producer whose transaction all records in the batch belong to, if any. */
  readonly transaction: TransactionalProducer | undefined
  readonly #records: EncodedRecord[] = []
  /** An upper bound for the size before compression. */
  #boundBytes = batchHeaderBytes

  constructor(cause: Token | undefined, transaction: TransactionalProducer | undefined) {
    this.cause = cause
    this.transaction = transaction
  }

  /** Whether another `bytes` bytes fit into the batch without compression. */
  hasRoom(bytes: number, maxBytes: number): boolean {
    return this.#boundBytes + bytes <= maxBytes
  }

  add(encoded: EncodedRecords): void {
    for (const record of encoded.records) this.#records.push(record)
    this.#boundBytes += encoded.boundBytes
  }

  build({ codec, codecLevel, timestamps }: LogConfig): Buffer {
    return buildBatch(this.#records, {
      codec: codec ?? 'none',
      level: codecLevel,
      logAppendTime: timestamps === 'LogAppendTime',
      transactional: this.transaction !== undefined,
      ...this.transaction,
    })
  }
}

/** Whether the records fit into one batch of the topic, with compression if necessary. */
export function fitsIntoBatch<T extends ShardTypes>(
  format: CoordinatorFormat<T>,
  records: readonly T['record'][],
  timestamp: Timestamp,
  config: LogConfig,
): boolean {
  const { maxMessageBytes } = config
  if (batchHeaderBytes + format.maxBytes(records) <= maxMessageBytes) return true
  const batch = new PendingBatch<T>(undefined, undefined)
  for (const part of encodeRecords(format, records, timestamp, Infinity)) batch.add(part)
  return batch.hasRoom(0, maxMessageBytes) || batch.build(config).length <= maxMessageBytes
}

/** All or some of the encoded records of one operation. */
export interface EncodedRecords {
  readonly records: readonly EncodedRecord[]
  readonly boundBytes: number
}

/**
 * Returns the records in parts that fit into batches of `maxBytes` without compression; only a part with a single
 * record may be larger. Throws AssertionError for strings that are too long for the format.
 */
export function encodeRecords<T extends ShardTypes>(
  format: CoordinatorFormat<T>,
  records: readonly T['record'][],
  timestamp: Timestamp,
  maxBytes: number,
): readonly EncodedRecords[] {
  const parts: EncodedRecords[] = []
  let part: EncodedRecord[] = []
  let boundBytes = 0
  for (const record of records) {
    const { key, value } = format.encode(record)
    const bytes = key.length + (value?.length ?? 0) + recordOverheadBytes
    if (part.length > 0 && batchHeaderBytes + boundBytes + bytes > maxBytes) {
      parts.push({ records: part, boundBytes })
      part = []
      boundBytes = 0
    }
    part.push({ key, value, timestamp })
    boundBytes += bytes
  }
  if (part.length > 0) parts.push({ records: part, boundBytes })
  return parts
}

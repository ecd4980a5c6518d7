/**
 * Encodes records of `__transaction_state` as Kafka 4.3 does: value version 1. Decodes version 0 too, which lacks the
 * fields for transaction version 2.
 */
import {
  maxEpoch,
  type Transaction,
  type TransactionRecord,
  type TransactionState,
  transactionStates,
} from '../../coordinator/transactions/transaction.ts'
import type { TransactionShardTypes } from '../../coordinator/transactions/shard-types.ts'
import { codec } from '../../../protocol/codec.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import type { Decoded } from '../../../protocol/schema.ts'
import { transactionKey, transactionValue } from '../../../protocol/transaction-records.ts'
import { encodePrefixed, readVersioned } from '../../../protocol/prefixed-message.ts'
import type { CoordinatorFormat, ReadRecord, RecordBytes } from '../shards/record-format.ts'

const keyType = 0
const valueVersion = 1

/** The record format of `__transaction_state`. */
export const transactionFormat: CoordinatorFormat<TransactionShardTypes> = {
  contents: 'transactions',
  repairsOwnLoss: true,
  encode: encodeTransaction,
  decode: decodeTransaction,
  maxBytes: () => Infinity,
  // A request's records contain at least its transactional id.
  minStoredBytes: ({ transactionalId }) => transactionalId.length,
  isRead: ({ kind }) => kind === 'describeTransaction',
}

/** Encodes a record. Throws AssertionError for an id above 32767 bytes, but such requests are rejected earlier. */
export function encodeTransaction({ transactionalId, value }: TransactionRecord): RecordBytes {
  const key = encodePrefixed(keyType, transactionKey, 0, { transactionalId })
  if (value === null) return { key, value }
  return {
    key,
    value: encodePrefixed(valueVersion, transactionValue, valueVersion, {
      producerId: value.producerId,
      previousProducerId: value.previousProducerId,
      nextProducerId: value.nextProducerId,
      producerEpoch: value.producerEpoch,
      transactionTimeoutMs: value.timeoutMs,
      transactionStatus: transactionStates.indexOf(value.state),
      transactionPartitions:
        value.state === 'Empty'
          ? null
          : value.partitions.map(({ topic, partitions }) => ({ topic, partitionIds: partitions })),
      transactionLastUpdateTimestampMs: value.lastUpdateMs,
      transactionStartTimestampMs: value.startMs,
      clientTransactionVersion: value.version,
    }),
  }
}

/** Decodes a record without sharing memory with the input buffers. */
export function decodeTransaction(key: Buffer | null, value: Buffer | null): ReadRecord<TransactionRecord> {
  if (key === null) return { kind: 'damaged', why: 'no key' }
  try {
    const reader = new Reader(key)
    const type = reader.int16()
    if (type !== keyType) return { kind: 'other', type }
    const { transactionalId } = codec(transactionKey, 0).decode(reader)
    return { kind: 'record', record: { transactionalId, value: readVersioned(transactionValue, value, transactionOf) } }
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'damaged', why: error.message }
    throw error
  }
}

function transactionOf(value: Decoded<typeof transactionValue.fields>): Transaction {
  const state = transactionStates[value.transactionStatus]
  if (state === undefined) throw new DecodeError(`a transaction in state ${value.transactionStatus}`)
  const { producerId, previousProducerId, nextProducerId, producerEpoch, clientTransactionVersion: version } = value
  return {
    state,
    producerId,
    previousProducerId,
    nextProducerId,
    producerEpoch,
    lastProducerEpoch: lastEpochOf(state, producerEpoch, version, producerId !== previousProducerId),
    timeoutMs: value.transactionTimeoutMs,
    partitions: (value.transactionPartitions ?? []).map(({ topic, partitionIds }) => ({
      topic,
      partitions: partitionIds,
    })),
    lastUpdateMs: value.transactionLastUpdateTimestampMs,
    startMs: value.transactionStartTimestampMs,
    version,
  }
}

/**
 * Derives the previous producer epoch. In transaction version 2, ending a transaction always bumps the epoch by one or
 * replaces the producer id.
 */
function lastEpochOf(state: TransactionState, epoch: number, version: number, hasNewId: boolean): number {
  if (version < 2 || state === 'Empty' || state === 'Ongoing') return -1
  return epoch === 0 && hasNewId ? maxEpoch - 1 : epoch - 1
}

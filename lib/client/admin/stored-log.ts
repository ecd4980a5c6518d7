/**
 * Reads and verifies a replica's log as it is stored on a node. Only Samsa supports this; Kafka's brokers close the
 * connection.
 */
import {
  baseOffset,
  baseSequence,
  codecOf,
  computedCrc,
  isControl,
  isLogAppendTime,
  isTransactional,
  lastOffset,
  lastSequence,
  magic,
  maxTimestamp,
  nextOffset,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount,
  storedCrc,
} from '../../common/record-batch.ts'
import type { LeaderEpoch, Millis, NodeId, Offset, ProducerId, Timestamp } from '../../common/ids.ts'
import { codecName } from '../../protocol/records/codecs.ts'
import { splitBatches } from '../../protocol/records/split.ts'
import { dumpLog as dumpLogApi } from '../../protocol/schemas/10003-dump-log.ts'
import { verifyLog as verifyLogApi } from '../../protocol/schemas/10004-verify-log.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, ClientError } from '../errors.ts'
import { type ConsumedRecord, decodedBatch, wholeBatch } from '../consumer/fetched-batches.ts'

/** A segment: the unit of retention and compaction. */
export interface StoredSegment {
  readonly baseOffset: Offset
  readonly endOffset: Offset
  readonly sizeBytes: number
  readonly firstTimestamp: Timestamp
  readonly maxTimestamp: Timestamp
}

/** A page of a replica's batches, with the state of its log. */
export interface LogPage {
  readonly nodeId: NodeId
  readonly logStartOffset: Offset
  /** The high watermark, or -1 if it is unknown. */
  readonly highWatermark: Offset
  readonly storedEndOffset: Offset
  readonly sizeBytes: number
  readonly isDamaged: boolean
  readonly segments: readonly StoredSegment[]
  /** Start of the next page. */
  readonly nextOffset: Offset
  readonly batches: readonly Buffer[]
}

/** Identifies the replica of a partition on one node. */
export interface ReplicaPlace {
  readonly nodeId: NodeId
  readonly topic: string
  readonly partition: number
}

/**
 * Reads a page of batches starting at `from`, or at the log start if it is -1. Throws ResponseError and ClientError.
 */
export async function readStored(
  cluster: Cluster,
  { nodeId, topic, partition }: ReplicaPlace,
  from: Offset,
  timeoutMs: Millis,
): Promise<LogPage> {
  const connection = await cluster.broker(nodeId)
  const page = await connection.request(
    dumpLogApi,
    { topic, partition, fromOffset: from },
    { timeoutMs, unadvertised: true },
  )
  checkCode(page.errorCode, connection.address, page.errorMessage)
  const { batches, corrupt, trailingBytes } = splitBatches(page.batches)
  if (corrupt || trailingBytes > 0)
    throw new ClientError('corrupt', `Broker ${connection.address} sent batches with invalid lengths.`)
  return { ...page, batches }
}

/** Corruption in the offset range [from, to). Both are -1 if the corruption is not tied to specific offsets. */
export interface StoredFault {
  readonly from: Offset
  readonly to: Offset
  readonly fault: string
}

/** Makes a node verify its entire replica, which can take a long time. Throws ResponseError and ClientError. */
export async function verifyStored(cluster: Cluster, { nodeId, topic, partition }: ReplicaPlace, timeoutMs: Millis) {
  const connection = await cluster.broker(nodeId)
  const response = await connection.request(verifyLogApi, { topic, partition }, { timeoutMs, unadvertised: true })
  checkCode(response.errorCode, connection.address, response.errorMessage)
  return { bytes: response.bytes, faults: response.faults as readonly StoredFault[] }
}

/** The header of a batch. */
export interface StoredBatch {
  readonly baseOffset: Offset
  readonly lastOffset: Offset
  readonly nextOffset: Offset
  readonly leaderEpoch: LeaderEpoch
  readonly records: number
  readonly codec: string
  readonly sizeBytes: number
  readonly timestampType: 'create' | 'append'
  readonly maxTimestamp: Timestamp
  /** The producer id, or -1 if there is none. */
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly lastSequence: number
  readonly isTransactional: boolean
  readonly isControl: boolean
  readonly crc: number
  readonly isSound: boolean
}

/** Decodes a batch header. Throws ClientError `corrupt` unless the batch has format v2. */
export function storedBatch(bytes: Buffer): StoredBatch {
  if (bytes.length < 61 || magic(bytes) !== 2)
    throw new ClientError('corrupt', `A batch of ${bytes.length} bytes does not have format v2.`)
  return {
    baseOffset: baseOffset(bytes),
    lastOffset: lastOffset(bytes),
    nextOffset: nextOffset(bytes),
    leaderEpoch: partitionLeaderEpoch(bytes),
    records: recordCount(bytes),
    codec: nameOf(codecOf(bytes)),
    sizeBytes: bytes.length,
    timestampType: isLogAppendTime(bytes) ? 'append' : 'create',
    maxTimestamp: maxTimestamp(bytes),
    producerId: producerId(bytes),
    producerEpoch: producerEpoch(bytes),
    baseSequence: baseSequence(bytes),
    lastSequence: baseSequence(bytes) < 0 ? -1 : lastSequence(bytes),
    isTransactional: isTransactional(bytes),
    isControl: isControl(bytes),
    crc: storedCrc(bytes),
    isSound: computedCrc(bytes) === storedCrc(bytes),
  }
}

function nameOf(codec: number): string {
  try {
    return codecName(codec)
  } catch {
    return String(codec)
  }
}

/** Decodes all records of a batch, including control records. Throws ClientError `corrupt`. */
export async function storedRecords(
  bytes: Buffer,
  topic: string,
  partition: number,
): Promise<readonly ConsumedRecord[]> {
  return (await decodedBatch(wholeBatch({ topic, partition }, bytes))).records
}

/**
 * Encodes and decodes the requests and responses of fetch sessions. Partitions are rows of numbers grouped by topic, so
 * that messages with many partitions stay cheap. Decoding checks that every number is in range and every batch belongs
 * to a partition; callers rely on it.
 */
import { unreachable } from '../../../common/assert.ts'
import { type EpochId, type IdentifiedEpoch, unknownEpochId } from '../../../common/epoch-ids.ts'
import type { Millis, Offset, TopicId, TopicPartition } from '../../../common/ids.ts'
import {
  bool,
  checked,
  list,
  message,
  optional,
  sint32,
  sint64,
  text,
  type Type,
  uint32,
  uint64,
  type ValueOf,
} from '../../../common/message.ts'
import type {
  FetchResponse,
  FetchPosition,
  FetchResult,
  LeaderLog,
  SessionResponse,
  SessionRequest,
} from '../../replication/fetch-messages.ts'
import { MalformedMessageError, messageCodec } from '../../rpc/message-codec.ts'
import type { Payload } from '../../rpc/types.ts'
import type { StreamHandle } from './stream-frames.ts'

/**
 * The follower's limits: `replica.fetch.wait.max.ms`, `replica.fetch.response.max.bytes`, `replica.fetch.max.bytes`.
 */
export interface SessionLimits {
  readonly maxWaitMs: Millis
  readonly maxBytes: number
  readonly maxPartitionBytes: number
}

/** The size of a response with the default configs. It is small, because pushed records wait behind it. */
export const defaultResponseBytes = 2 << 20
const maxResponseBytes = 64 << 20

/**
 * Returns the maximum size of a response, unless a single batch is larger. It grows with `replica.fetch.max.bytes`,
 * which operators raise for links with a long round trip.
 */
export function responseBytesOf({ maxBytes, maxPartitionBytes }: SessionLimits): number {
  return Math.max(1, Math.min(maxBytes, Math.max(defaultResponseBytes, 2 * maxPartitionBytes), maxResponseBytes))
}

/** A session's key for a partition. */
export interface OfPartition {
  readonly topicPartition: TopicPartition
}

/** A decoded request. Only the first request of a session has `limits`. */
export interface ReceivedRequest {
  readonly request: SessionRequest<TopicPartition>
  readonly limits: SessionLimits | undefined
  /** The handle of the stream that each changed position offers. Earlier releases offer none. */
  readonly handles: readonly StreamHandle[]
}

/** A decoded response, with the batches of each of its partitions. */
export interface ReceivedResponse {
  readonly response: SessionResponse<TopicPartition>
  readonly batches: readonly (readonly Buffer[])[]
  readonly endedStreams: readonly StreamHandle[]
}

/**
 * The maximum header size, which is enough for about half a million partitions. A decoded header takes many times its
 * size.
 */
const maxHeaderBytes = 16 << 20
const maxInt32 = 0x7fffffff
const maxTopicIdLength = 64
/** The number of integers in each kind of row: a fetch position, a forgotten partition, and a partition's response. */
const rowLengths = { position: 8, forgotten: 1, response: 9 } as const
const kinds = { records: 0, diverging: 1, outOfRange: 2, refused: 3 } as const
const refusals = ['FENCED_LEADER_EPOCH', 'STALE_BROKER_EPOCH'] as const

/** Rows for partitions of one topic. */
const rows = message({ topicId: [1, text], numbers: [2, list(sint64)] })

const limitsType: Type<SessionLimits> = message({
  maxWaitMs: [1, uint32],
  maxBytes: [2, uint32],
  maxPartitionBytes: [3, uint32],
})

export const requestCodec = messageCodec(
  message({
    /** The follower's broker epoch. */
    brokerEpoch: [1, uint64],
    sessionId: [2, uint32],
    /** The request's sequence number in the session. 0 opens a new session. */
    sequence: [3, uint32],
    seen: [4, checked(sint32, (seen) => (seen >= -1 ? undefined : `seen: ${seen}`))],
    /** The session limits, which only the first request of a session contains. */
    limits: [5, optional(limitsType)],
    changed: [6, list(rows)],
    forgotten: [7, list(rows)],
    /**
     * One value for each row of `changed`. It is a separate field because the row length is fixed. Earlier versions
     * omit it.
     */
    heldStartOffsets: [8, list(sint64)],
    /** One stream handle for each row of `changed`. Earlier releases omit and ignore it, and so never get a stream. */
    handles: [9, list(uint32)],
    /** The id of the last fetched epoch for each row of `changed`, if any is known. Earlier releases ignore it. */
    epochIds: [10, list(uint64)],
  }),
)

const leaderLog: Type<LeaderLog> = message({
  partitionEpoch: [1, sint32],
  logStartOffset: [2, uint64],
  highWatermark: [3, uint64],
  nextEpochStart: [4, uint64],
  unverifiedEnd: [5, sint64],
  isOtherHistory: [6, optional(bool)],
})

const identifiedEpoch: Type<IdentifiedEpoch> = message({ epoch: [1, uint32], id: [2, uint64] })

export const responseCodec = messageCodec(
  message({
    brokerEpoch: [1, uint64],
    sessionId: [2, uint32],
    sequence: [3, uint32],
    unknown: [4, bool],
    partitions: [5, list(rows)],
    /**
     * The leader's log state for each partition in which the follower must remove records. `row` is the index among all
     * rows of `partitions`.
     */
    leaderLogs: [6, list(message({ row: [1, uint32], leader: [2, leaderLog] }))],
    /** The streams that the leader has ended. It sends nothing for their partitions until a request lists them. */
    endedStreams: [7, list(uint32)],
    /** The epoch ids that accompany the records of a row. */
    epochIds: [8, list(message({ row: [1, uint32], ids: [2, list(identifiedEpoch)] }))],
  }),
)

/** Encodes a request. */
export function encodeRequest(
  request: SessionRequest<OfPartition>,
  limits: SessionLimits | undefined,
  handles: readonly StreamHandle[] = [],
): Payload {
  const { brokerEpoch, sessionId, sequence, seen, changed, forgotten } = request
  const positions = new Rows()
  const removed = new Rows()
  const heldStartOffsets: Offset[] = []
  const epochIds: EpochId[] = changed.map(({ position }) => position.lastFetchedEpochId ?? unknownEpochId)
  for (const { key, position } of changed) {
    const { leaderEpoch, partitionEpoch, fetchOffset, lastFetchedEpoch, heldEndOffset, highWatermark, logStartOffset } =
      position
    const numbers = positions.of(key)
    numbers.push(
      key.topicPartition.partition,
      leaderEpoch,
      partitionEpoch,
      fetchOffset,
      lastFetchedEpoch,
      heldEndOffset,
      highWatermark,
      logStartOffset,
    )
    if (position.heldStartOffset !== undefined) heldStartOffsets.push(position.heldStartOffset)
  }
  for (const key of forgotten) removed.of(key).push(key.topicPartition.partition)
  const header = requestCodec.encode({
    brokerEpoch,
    sessionId,
    sequence,
    seen,
    limits,
    changed: positions.all,
    forgotten: removed.all,
    heldStartOffsets,
    handles,
    epochIds: epochIds.some((id) => id !== unknownEpochId) ? epochIds : [],
  })
  return { header, attachments: [] }
}

/** Decodes a request. Throws MalformedMessageError. */
export function decodeRequest({ header, attachments }: Payload): ReceivedRequest {
  if (header.length > maxHeaderBytes || attachments.length > 0)
    fail(`request has a header of ${header.length} bytes and ${attachments.length} attachments`)
  const fields = requestCodec.decode(header)
  const changed: { key: TopicPartition; position: FetchPosition }[] = []
  const starts = fields.heldStartOffsets
  eachRow(fields.changed, rowLengths.position, (key, numbers, start) => {
    const position = positionAt(numbers, start + 1)
    if (starts.length > 0) position.heldStartOffset = integer(starts[changed.length], 0)
    const epochId = fields.epochIds[changed.length] ?? unknownEpochId
    if (epochId !== unknownEpochId) position.lastFetchedEpochId = epochId
    changed.push({ key, position })
  })
  const forgotten: TopicPartition[] = []
  eachRow(fields.forgotten, rowLengths.forgotten, (key) => forgotten.push(key))
  const { brokerEpoch, sessionId, sequence, seen, limits, handles } = fields
  return { request: { brokerEpoch, sessionId, sequence, seen, changed, forgotten }, limits, handles }
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }

function positionAt(numbers: readonly number[], start: number): Mutable<FetchPosition> {
  return {
    leaderEpoch: integer(numbers[start], 0, maxInt32),
    partitionEpoch: integer(numbers[start + 1], -1, maxInt32),
    fetchOffset: integer(numbers[start + 2], 0),
    lastFetchedEpoch: integer(numbers[start + 3], -1, maxInt32),
    heldEndOffset: integer(numbers[start + 4], 0),
    highWatermark: integer(numbers[start + 5], -1),
    logStartOffset: integer(numbers[start + 6], -1),
  }
}

/** Encodes a response with its batches, which are not copied. */
export function encodeResponse<Key extends OfPartition>(
  response: SessionResponse<Key>,
  batchesOf: (key: Key) => readonly Buffer[],
  endedStreams: readonly StreamHandle[] = [],
): Payload {
  const { brokerEpoch, sessionId, sequence, unknown } = response
  const partitionRows = new Rows()
  const attachments: Buffer[] = []
  const leaderLogs: { row: number; leader: LeaderLog }[] = []
  const epochIds: { row: number; ids: readonly IdentifiedEpoch[] }[] = []
  let row = 0
  for (const { key, response: fetchResponse } of response.partitions) {
    const { leaderEpoch, fetchOffset, lastFetchedEpoch, result } = fetchResponse
    if ((result.kind === 'diverging' || result.kind === 'outOfRange') && result.leader !== undefined)
      leaderLogs.push({ row, leader: result.leader })
    if (result.kind === 'records' && result.epochIds !== undefined) epochIds.push({ row, ids: result.epochIds })
    row++
    const hasRecords = result.kind === 'records' && result.endOffset > fetchOffset
    const batches = hasRecords ? batchesOf(key) : []
    for (const batch of batches) attachments.push(batch)
    const numbers = partitionRows.of(key)
    numbers.push(
      key.topicPartition.partition,
      leaderEpoch,
      fetchOffset,
      lastFetchedEpoch,
      kinds[result.kind],
      batches.length,
    )
    pushResult(numbers, result)
  }
  return {
    header: responseCodec.encode({
      brokerEpoch,
      sessionId,
      sequence,
      unknown,
      partitions: partitionRows.all,
      leaderLogs,
      endedStreams,
      epochIds,
    }),
    attachments,
  }
}

function pushResult(numbers: number[], result: FetchResult): void {
  switch (result.kind) {
    case 'records':
      numbers.push(result.endOffset, result.highWatermark, result.logStartOffset)
      break
    case 'diverging':
      numbers.push(result.epoch, result.endOffset, 0)
      break
    case 'outOfRange':
      numbers.push(result.logStartOffset, result.missedTombstones === true ? 1 : 0, 0)
      break
    case 'refused':
      numbers.push(refusals.indexOf(result.error), 0, 0)
      break
    default:
      unreachable(result)
  }
}

/** Decodes a response. Throws MalformedMessageError. */
export function decodeResponse({ header, attachments }: Payload): ReceivedResponse {
  if (header.length > maxHeaderBytes) fail(`response has a header of ${header.length} bytes`)
  const fields = responseCodec.decode(header)
  const partitions: { key: TopicPartition; response: FetchResponse }[] = []
  const batches: (readonly Buffer[])[] = []
  let attached = 0
  eachRow(fields.partitions, rowLengths.response, (key, numbers, start) => {
    const response = responseAt(numbers, start + 1)
    const count = integer(numbers[start + 5], 0, attachments.length - attached)
    const hasRecords = response.result.kind === 'records' && response.result.endOffset > response.fetchOffset
    if (count > 0 !== hasRecords) fail(`${count} batches in a response of kind ${response.result.kind}`)
    partitions.push({ key, response })
    batches.push(attachments.slice(attached, (attached += count)).map(bufferOf))
  })
  if (attached !== attachments.length) fail(`${attachments.length - attached} batches belong to no partition`)
  for (const { row, leader } of fields.leaderLogs) {
    const partition = partitions[row]
    const result = partition?.response.result
    if (partition === undefined || (result?.kind !== 'diverging' && result?.kind !== 'outOfRange'))
      fail(`row ${row} has information about the leader's log, but its result is neither diverging nor out of range`)
    partition.response = { ...partition.response, result: { ...result, leader } }
  }
  for (const { row, ids } of fields.epochIds) {
    const partition = partitions[row]
    const result = partition?.response.result
    if (partition === undefined || result?.kind !== 'records') fail(`row ${row} has epoch ids, but no records`)
    partition.response = { ...partition.response, result: { ...result, epochIds: ids } }
  }
  const { brokerEpoch, sessionId, sequence, unknown, endedStreams } = fields
  return { response: { brokerEpoch, sessionId, sequence, unknown, partitions }, batches, endedStreams }
}

function responseAt(numbers: readonly number[], start: number): FetchResponse {
  return {
    leaderEpoch: integer(numbers[start], 0, maxInt32),
    fetchOffset: integer(numbers[start + 1], 0),
    lastFetchedEpoch: integer(numbers[start + 2], -1, maxInt32),
    result: resultAt(integer(numbers[start + 3], 0), numbers, start + 5),
  }
}

function resultAt(kind: number, numbers: readonly number[], start: number): FetchResult {
  switch (kind) {
    case kinds.records:
      return {
        kind: 'records',
        endOffset: integer(numbers[start], 0),
        highWatermark: integer(numbers[start + 1], 0),
        logStartOffset: integer(numbers[start + 2], 0),
      }
    case kinds.diverging:
      return {
        kind: 'diverging',
        epoch: integer(numbers[start], -1, maxInt32),
        endOffset: integer(numbers[start + 1], 0),
      }
    case kinds.outOfRange:
      return {
        kind: 'outOfRange',
        logStartOffset: integer(numbers[start], 0),
        ...(numbers[start + 1] === 1 ? { missedTombstones: true } : {}),
      }
    case kinds.refused:
      return {
        kind: 'refused',
        error: refusals[integer(numbers[start], 0, refusals.length - 1)] as (typeof refusals)[number],
      }
    default:
      throw new MalformedMessageError(`unknown kind of response: ${kind}`)
  }
}

/** Rows grouped by topic: consecutive rows of one topic share its id. */
class Rows {
  readonly all: { topicId: TopicId; numbers: number[] }[] = []

  of({ topicPartition: { topicId } }: OfPartition): number[] {
    const last = this.all.at(-1)
    if (last?.topicId === topicId) return last.numbers
    const numbers: number[] = []
    this.all.push({ topicId, numbers })
    return numbers
  }
}

type TakeRow = (key: TopicPartition, numbers: readonly number[], at: number) => void

function eachRow(topics: readonly ValueOf<typeof rows>[], length: number, take: TakeRow): void {
  for (const { topicId, numbers } of topics) {
    if (topicId === '' || topicId.length > maxTopicIdLength || numbers.length % length !== 0)
      throw new MalformedMessageError(
        `invalid rows of topic ${topicId.slice(0, maxTopicIdLength)}: ${numbers.length} numbers`,
      )
    for (let start = 0; start < numbers.length; start += length)
      take({ topicId, partition: integer(numbers[start], 0, maxInt32) }, numbers, start)
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function fail(message: string): never {
  throw new MalformedMessageError(message)
}

/** Returns `value` if it is in the range. Throws MalformedMessageError otherwise. */
function integer(value: number | undefined, min: number, max: number = Number.MAX_SAFE_INTEGER): number {
  if (value !== undefined && value >= min && value <= max) return value
  throw new MalformedMessageError(`${value} is not an integer from ${min} to ${max}`)
}

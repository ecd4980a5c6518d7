/**
 * The frames of replication streams. They have fixed binary layouts, because they are sent for every batch. After the
 * length and the kind (rpc/peer-frames.ts), their fields and sizes in bytes are:
 *
 *     push:  handle 4 | fetch offset 8 | high watermark 8 | log start offset 8 | one record batch, or nothing
 *     ack:   any number of rows of: handle 4 | held end offset 8
 */
import { int32At, int64At, putInt32, putInt64 } from '../../../common/big-endian.ts'
import { allocate, viewOf } from '../../../common/buffer-pool.ts'
import { BadFrameError } from '../../../common/frame-splitter.ts'
import type { Offset } from '../../../common/ids.ts'
import { batchHeaderBytes } from '../../../common/record-batch.ts'
import { frameKinds } from '../../rpc/peer-frames.ts'

/** The id that a follower assigns to a stream. No two of its open streams have the same handle. */
export type StreamHandle = number

/** The handle in a fetch of a follower that does not accept a stream. */
export const noHandle: StreamHandle = 0

/** The leader's offsets, and the batch that follows `fetchOffset` in its log. */
export interface Push {
  readonly handle: StreamHandle
  /** The end offset of the records sent before this push. The follower uses this offset to detect a lost frame. */
  readonly fetchOffset: Offset
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
  /** Undefined if the push only updates the offsets. */
  readonly batch: Buffer | undefined
}

/** The end of the records that a follower holds. */
export interface Ack {
  readonly handle: StreamHandle
  readonly heldEndOffset: Offset
}

/** Positions in a frame without its length prefix. */
const prefixBytes = 4
const fieldsAt = 1
const batchAt = fieldsAt + 28
const ackBytes = 12

/** Encodes the part of a push frame that precedes its batch. */
export function encodePushHeader({ handle, fetchOffset, highWatermark, logStartOffset, batch }: Push): Buffer {
  const header = allocate(prefixBytes + batchAt)
  const at = prefixBytes + fieldsAt
  putInt32(header, 0, batchAt + (batch?.length ?? 0))
  header[prefixBytes] = frameKinds.push
  putInt32(header, at, handle)
  putInt64(header, at + 4, fetchOffset)
  putInt64(header, at + 12, highWatermark)
  putInt64(header, at + 20, logStartOffset)
  return header
}

/** Decodes a push frame. The batch is a view of the frame, and is not validated. Throws BadFrameError. */
export function decodePush(frame: Buffer): Push {
  if (frame.length !== batchAt && frame.length < batchAt + batchHeaderBytes)
    throw new BadFrameError(`push frame of ${frame.length} bytes`)
  const fetchOffset = int64At(frame, fieldsAt + 4)
  const highWatermark = int64At(frame, fieldsAt + 12)
  const logStartOffset = int64At(frame, fieldsAt + 20)
  const lowest = Math.min(fetchOffset, highWatermark, logStartOffset)
  if (lowest < 0 || Math.max(fetchOffset, highWatermark, logStartOffset) > Number.MAX_SAFE_INTEGER)
    throw new BadFrameError('push frame with an offset that is out of range')
  const batch = frame.length === batchAt ? undefined : viewOf(frame, batchAt, frame.length)
  return { handle: int32At(frame, fieldsAt) >>> 0, fetchOffset, highWatermark, logStartOffset, batch }
}

/** Encodes an ack frame. */
export function encodeAcks(acks: readonly Ack[]): Buffer {
  const frame = allocate(prefixBytes + fieldsAt + acks.length * ackBytes)
  putInt32(frame, 0, frame.length - prefixBytes)
  frame[prefixBytes] = frameKinds.ack
  let at = prefixBytes + fieldsAt
  for (const { handle, heldEndOffset } of acks) {
    putInt32(frame, at, handle)
    putInt64(frame, at + 4, heldEndOffset)
    at += ackBytes
  }
  return frame
}

/** Decodes an ack frame. The caller must validate the offsets. Throws BadFrameError. */
export function decodeAcks(frame: Buffer): readonly Ack[] {
  if ((frame.length - fieldsAt) % ackBytes !== 0) throw new BadFrameError(`ack frame of ${frame.length} bytes`)
  const acks: Ack[] = []
  for (let at = fieldsAt; at < frame.length; at += ackBytes)
    acks.push({ handle: int32At(frame, at) >>> 0, heldEndOffset: int64At(frame, at + 4) })
  return acks
}

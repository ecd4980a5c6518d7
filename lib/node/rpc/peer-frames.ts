/**
 * Frames between nodes:
 *
 *     int32 length of the rest | uint8 kind | uint8 service | uint16 zero | uint32 correlation id | uint32 header
 * length     | uint32 number of attachments | a uint32 length for each | header | attachments
 *
 * Attachments are sent without a copy, and read as views of the received frame.
 */
import { BadFrameError } from '../../common/frame-splitter.ts'
import type { PeerService, Payload } from './types.ts'

/** Kinds of frames. Numbers must never be reused. The correlation id of `hello` and `introduction` is `helloMagic`. */
export const frameKinds = {
  hello: 1,
  rejection: 2,
  message: 3,
  request: 4,
  response: 5,
  error: 6,
  ping: 7,
  pong: 8,
  introduction: 9,
  /** The frames of replication streams, which have their own layout after the kind. */
  push: 10,
  ack: 11,
} as const

/** The correlation id of a connection's first frame, "SMSA" in ASCII, which distinguishes nodes from other clients. */
export const helloMagic = 0x534d5341

const serviceNumbers: Readonly<Record<PeerService, number>> = {
  raft: 1,
  controller: 2,
  replica: 3,
  transaction: 4,
  share: 5,
  leadership: 6,
  repair: 7,
  diagnostics: 9,
  relay: 10,
  applied: 11,
  batches: 14,
}
const servicesByNumber = new Map(
  (Object.keys(serviceNumbers) as PeerService[]).map((service) => [serviceNumbers[service], service]),
)

/** The numbers of the services that this release has. */
export const ownServiceNumbers: readonly number[] = [...servicesByNumber.keys()]

/** Returns the service with this number, or undefined if it was added by a later release. */
export function serviceOf(number: number): PeerService | undefined {
  return servicesByNumber.get(number)
}

/** The size of the fixed fields, from the frame length through the number of attachments. */
const fixedBytes = 20

/** Attachments below this size are copied, which is cheaper than writing them as separate buffers. */
const copiedBytes = 1024

/**
 * The maximum number of attachments, which limits memory use. A small attachment takes far more memory than its size.
 */
export const maxAttachments = 65_536

/** A received frame. */
export interface PeerFrame {
  readonly kind: number
  readonly service: number
  readonly correlationId: number
  readonly payload: Payload
  /** The size of the frame, including its length prefix. */
  readonly bytes: number
}

/** The payload of a ping. */
export const emptyPayload: Payload = { header: new Uint8Array(0), attachments: [] }

/** Returns the size of a frame, including its length prefix. */
export function frameSize({ header, attachments }: Payload): number {
  let bytes = fixedBytes + 4 * attachments.length + header.length
  for (const attachment of attachments) bytes += attachment.length
  return bytes
}

/**
 * Encodes a frame as a list of buffers. Large attachments are not copied, so they must not change until they are sent.
 */
export function encodeFrame(
  kind: number,
  service: PeerService | undefined,
  correlationId: number,
  payload: Payload,
): readonly Uint8Array[] {
  const { header, attachments } = payload
  let copied = fixedBytes + 4 * attachments.length + header.length
  for (const { length } of attachments) if (length < copiedBytes) copied += length
  const own = Buffer.allocUnsafe(copied)
  own.writeInt32BE(frameSize(payload) - 4, 0)
  own.writeUInt8(kind, 4)
  own.writeUInt8(service === undefined ? 0 : serviceNumbers[service], 5)
  own.writeUInt16BE(0, 6)
  own.writeUInt32BE(correlationId, 8)
  own.writeUInt32BE(header.length, 12)
  own.writeUInt32BE(attachments.length, 16)
  let cursor = fixedBytes
  for (const { length } of attachments) cursor = own.writeUInt32BE(length, cursor)
  own.set(header, cursor)
  cursor += header.length
  // Consecutive small attachments are merged into one buffer, together with the header if they follow it.
  const pieces: Uint8Array[] = []
  let begin = 0
  for (const attachment of attachments) {
    if (attachment.length < copiedBytes) {
      own.set(attachment, cursor)
      cursor += attachment.length
    } else {
      if (cursor > begin) pieces.push(own.subarray(begin, cursor))
      pieces.push(attachment)
      begin = cursor
    }
  }
  if (cursor > begin) pieces.push(own.subarray(begin, cursor))
  return pieces
}

/** Decodes a frame without its length prefix. Throws BadFrameError if its lengths are inconsistent. */
export function decodeFrame(frame: Buffer): PeerFrame {
  if (frame.length < fixedBytes - 4) throw new BadFrameError(`truncated frame of ${frame.length} bytes`)
  const count = frame.readUInt32BE(12)
  const headerLength = frame.readUInt32BE(8)
  if (count > maxAttachments)
    throw new BadFrameError(`frame with ${count} attachments exceeds the limit of ${maxAttachments}`)
  const headerAt = fixedBytes - 4 + 4 * count
  if (headerAt + headerLength > frame.length)
    throw new BadFrameError(
      `frame of ${frame.length} bytes has ${count} attachments and a header of ${headerLength} bytes`,
    )
  const attachments: Buffer[] = []
  let cursor = headerAt + headerLength
  for (let i = 0; i < count; i++) {
    const end = cursor + frame.readUInt32BE(fixedBytes - 4 + 4 * i)
    if (end > frame.length) throw new BadFrameError(`attachment ends ${end - frame.length} bytes after its frame`)
    attachments.push(frame.subarray(cursor, end))
    cursor = end
  }
  if (cursor !== frame.length) throw new BadFrameError(`${frame.length - cursor} bytes after the last attachment`)
  return {
    kind: frame.readUInt8(0),
    service: frame.readUInt8(1),
    correlationId: frame.readUInt32BE(4),
    payload: { header: frame.subarray(headerAt, headerAt + headerLength), attachments },
    bytes: frame.length + 4,
  }
}

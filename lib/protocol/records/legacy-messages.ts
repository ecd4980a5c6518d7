/** Converts messages in the formats v0 and v1, which Kafka wrote before version 0.11 and still serves, to batches. */
import zlib from 'node:zlib'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { baseOffset, batchFlags, magic } from '../../common/record-batch.ts'
import { buildBatch } from './batch-builder.ts'
import { type CodecName, codecName, decompress } from './codecs.ts'
import { splitBatches } from './split.ts'

interface Message {
  readonly offset: Offset
  readonly version: number
  readonly codec: CodecName
  readonly logAppendTime: boolean
  /** -1 in v0, which has no timestamps. */
  readonly timestamp: Timestamp
  readonly key: Buffer | null
  readonly value: Buffer | null
}

const [crcAt, magicAt, attributesAt, timestampAt] = [12, 16, 17, 18]
/** The LZ4 frame header that Kafka writes. In v0, its last byte, the checksum, is wrong (KIP-57). */
const lz4Header = Buffer.from('04224d18604082', 'hex')

/** Returns batches with the same offsets, timestamps and codec as a message. Throws if the message is invalid. */
export function convertLegacyMessage(bytes: Buffer, maxDecompressedBytes: number): readonly Buffer[] {
  const outer = readMessage(bytes)
  const { codec, logAppendTime } = outer
  // Compaction leaves gaps within a compressed message, and each gap starts a new batch.
  const runs: [Message, ...Message[]][] = []
  for (const message of codec === 'none' ? [outer] : innerMessages(outer, maxDecompressedBytes)) {
    const run = runs.at(-1)
    if (run?.at(-1)?.offset === message.offset - 1) run.push(message)
    else runs.push([message])
  }
  return runs.map((run) => buildBatch(run, { baseOffset: run[0].offset, codec, logAppendTime }))
}

function innerMessages(outer: Message, maxBytes: number): readonly Message[] {
  const { batches, trailingBytes } = splitBatches(decompress(outer.codec, compressedValue(outer), maxBytes))
  const messages = batches.map(readMessage)
  const last = messages.at(-1)
  if (last === undefined || trailingBytes > 0 || messages.some(({ codec }) => codec !== 'none'))
    throw new Error('invalid compressed messages')
  // The outer message has the offset of the last inner one. The inner offsets are relative in v1 (KIP-31).
  const shift = outer.version === 0 ? 0 : outer.offset - last.offset
  return messages.map((message) => ({
    ...message,
    offset: message.offset + shift,
    timestamp: outer.logAppendTime ? outer.timestamp : message.timestamp,
  }))
}

function compressedValue({ version, codec, value }: Message): Buffer {
  if (value === null) throw new Error('no compressed messages')
  const needsChecksum = version === 0 && codec === 'lz4' && value.subarray(0, 6).equals(lz4Header.subarray(0, 6))
  return needsChecksum ? Buffer.concat([lz4Header, value.subarray(lz4Header.length)]) : value
}

function readMessage(bytes: Buffer): Message {
  const version = magic(bytes)
  if (version !== 0 && version !== 1) throw new Error('unknown format')
  if (zlib.crc32(bytes.subarray(magicAt)) !== bytes.readUInt32BE(crcAt)) throw new Error('wrong checksum')
  let position = version === 0 ? timestampAt : timestampAt + 8
  const readField = (): Buffer | null => {
    const length = bytes.readInt32BE(position)
    position += 4 + Math.max(0, length)
    return length < 0 ? null : bytes.subarray(position - length, position)
  }
  const [key, value] = [readField(), readField()]
  if (position !== bytes.length) throw new Error('wrong length')
  const attributes = bytes.readUInt8(attributesAt)
  return {
    offset: baseOffset(bytes),
    version,
    codec: codecName(attributes & 7),
    logAppendTime: version === 1 && (attributes & batchFlags.logAppendTime) !== 0,
    timestamp: version === 0 ? -1 : Number(bytes.readBigInt64BE(timestampAt)),
    key,
    value,
  }
}

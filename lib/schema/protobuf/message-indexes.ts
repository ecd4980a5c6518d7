/** Message indexes, which say which message of a file a record contains: a count and a path, as zigzag varints. */
import type { DescFile, DescMessage } from '@bufbuild/protobuf'
import { ValueError } from '../errors.ts'

/** Reads the indexes at `start`. Returns the message and the position of its bytes. Throws ValueError. */
export function readMessageIndexes(
  file: DescFile,
  bytes: Buffer,
  start: number,
): { message: DescMessage; end: number } {
  let end = start
  const next = (): number => {
    let value = 0
    for (let shift = 0; shift <= 21 && end < bytes.length; shift += 7) {
      const byte = bytes[end++] as number
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return (value >>> 1) ^ -(value & 1)
    }
    return -1
  }
  const count = next()
  let message = count < 0 ? undefined : file.messages[count === 0 ? 0 : next()]
  for (let depth = 1; depth < count && message !== undefined; depth++) message = nestedMessage(message, next())
  // The schema registry client for kafkajs writes no indexes. Its payload is empty or starts with a field tag, which is
  // at least 8.
  const first = (bytes[start] ?? 8) >= 8 ? file.messages[0] : undefined
  if (message === undefined && first !== undefined) return { message: first, end: start }
  if (message === undefined) throw new ValueError('The message indexes do not identify a message of the schema.')
  return { message, end }
}

/**
 * Returns the nested message at an index. Descriptors count the synthetic entry messages of map fields, but some
 * serializers do not. A record never contains a map entry as its top-level message.
 */
function nestedMessage({ proto, nestedMessages }: DescMessage, index: number): DescMessage | undefined {
  return nestedMessages.find((nested) => nested.proto === proto.nestedType[index]) ?? nestedMessages[index]
}

/** Encodes the indexes of a message. */
export function messageIndexes(message: DescMessage): Buffer {
  const path: number[] = []
  for (let current: DescMessage | undefined = message; current !== undefined; current = current.parent)
    path.unshift((current.parent?.proto.nestedType ?? current.file.proto.messageType).indexOf(current.proto))
  if (path.length === 1 && path[0] === 0) return Buffer.of(0)
  const bytes: number[] = []
  for (const value of [path.length, ...path]) {
    let rest = value * 2
    for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80)
    bytes.push(rest)
  }
  return Buffer.from(bytes)
}

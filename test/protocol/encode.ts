/** Encodes messages for the tests of the codecs. */
import type { Reader } from '../../lib/protocol/reader.ts'
import { Writer } from '../../lib/protocol/writer.ts'

export interface AnyCodec {
  decode(reader: Reader): unknown
  encode(writer: Writer, value: never): void
}

export function encode(side: AnyCodec, value: unknown): Buffer {
  const writer = new Writer()
  side.encode(writer, value as never)
  return Buffer.concat(writer.finish())
}

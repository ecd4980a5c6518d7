/**
 * Frames of the client protocol, which consist of an int32 length, a header and a body. Requests use header version 2
 * (with tagged fields) if they are flexible, and 1 otherwise. Responses use version 1 and 0 respectively. ApiVersions
 * responses always use version 0, so that clients can read the response to an unsupported version.
 */
import type { Steps } from '../common/steps.ts'
import { codec, stepwiseEncoder } from './codec.ts'
import { Reader } from './reader.ts'
import {
  type ApiSchema,
  inRange,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
} from './schema.ts'
import { apiVersions } from './schemas/18-api-versions.ts'
import { Writer } from './writer.ts'
import type { AdminCall } from '../common/admin-call.ts'

/** Samsa's tagged field in a request header, with the id and the attempt of an `AdminCall`. */
export const callTag = 10_000
export const callBytes = 20

function writeHeaderTags(writer: Writer, call: AdminCall | undefined): void {
  writer.uvarint(call === undefined ? 0 : 1)
  if (call === undefined) return
  writer.uvarint(callTag)
  writer.uvarint(callBytes)
  writer.uuid(call.id)
  writer.uint32(call.attempt)
}

/** Decodes the body of a request. Ignores trailing bytes, as Kafka does. Throws DecodeError. */
export function decodeRequest<A extends ApiSchema>(api: A, version: number, body: Reader): RequestOf<A> {
  return codec(api.request, version).decode(body) as RequestOf<A>
}

/** Encodes a request frame as a list of buffers. */
export function encodeRequest<A extends ApiSchema>(
  api: A,
  version: number,
  correlationId: number,
  clientId: string | null,
  value: RequestInput<A>,
  call?: AdminCall,
): Buffer[] {
  const writer = new Writer()
  writer.int32(0)
  writer.int16(api.key)
  writer.int16(version)
  writer.int32(correlationId)
  if (clientId === null) writer.length(-1, false, true)
  else writer.string(clientId, false)
  if (inRange(api.request.flexible, version)) writeHeaderTags(writer, call)
  codec(api.request, version).encode(writer, value)
  return writer.finishFrame()
}

/** Encodes a response frame as a list of buffers. Large buffers are not copied. */
export function encodeResponse<A extends ApiSchema>(
  api: A,
  version: number,
  correlationId: number,
  value: ResponseInput<A>,
): Buffer[] {
  const { isFlexible, encode } = codec(api.response, version)
  const writer = responseWriter(api, isFlexible, correlationId)
  encode(writer, value)
  return writer.finishFrame()
}

/** Like `encodeResponse`, in steps. The value must not change until the last step. */
export function* encodeResponseInSteps<A extends ApiSchema>(
  api: A,
  version: number,
  correlationId: number,
  value: ResponseInput<A>,
): Steps<Buffer[]> {
  const writer = responseWriter(api, inRange(api.response.flexible, version), correlationId)
  yield* stepwiseEncoder(api.response, version)(writer, value)
  return writer.finishFrame()
}

function responseWriter(api: ApiSchema, isFlexible: boolean, correlationId: number): Writer {
  const writer = new Writer()
  writer.int32(0)
  writer.int32(correlationId)
  if (isFlexible && api.key !== apiVersions.key) writer.uvarint(0)
  return writer
}

/** The correlation id of a response frame (without its length). Throws DecodeError. */
export function correlationIdOf(frame: Buffer): number {
  return new Reader(frame).int32()
}

/** Decodes a response frame (without its length). Throws DecodeError. */
export function decodeResponse<A extends ApiSchema>(api: A, version: number, frame: Buffer): ResponseOf<A> {
  const reader = new Reader(frame)
  reader.int32()
  const { isFlexible, decode } = codec(api.response, version)
  if (isFlexible && api.key !== apiVersions.key) reader.skipTags()
  return decode(reader) as ResponseOf<A>
}

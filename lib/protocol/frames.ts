/**
 * Frames of the client protocol, which consist of an int32 length, a header and a body. Requests use header version 2
 * (with tagged fields) if they are flexible, and 1 otherwise. Responses use version 1 and 0 respectively. ApiVersions
 * responses always use version 0, so that clients can read the response to an unsupported version.
 */
import { apiByKey } from './apis.ts'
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

/**
 * Maximum number of array elements in one request. The largest frame could contain tens of millions of empty elements,
 * each of which takes a hundred times its encoded size in memory. No real client needs that many.
 */
const maxRequestElements = 500_000

/** Samsa's tagged field in a request header, with the id and the attempt of an `AdminCall`. */
const callTag = 10_000
const callBytes = 20

/** A decoded request header, and a reader for the body. */
export interface RequestHeader {
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
  readonly clientId: string | null
  /** The API's schema. For an unknown key it is undefined, `clientId` is null, and `body` cannot be decoded. */
  readonly api: ApiSchema | undefined
  /** Positioned at the first byte of the body. */
  readonly body: Reader
  readonly call?: AdminCall | undefined
}

/**
 * Decodes the header of a request frame (without its length prefix). The caller must check the version. As in Kafka,
 * versions newer than the schema are assumed to have flexible headers. Throws DecodeError.
 */
export function readRequestHeader(frame: Buffer): RequestHeader {
  const body = new Reader(frame, maxRequestElements)
  const apiKey = body.int16()
  const apiVersion = body.int16()
  const correlationId = body.int32()
  const api = apiByKey(apiKey)
  if (api === undefined) return { apiKey, apiVersion, correlationId, clientId: null, api, body }
  const clientId = body.string(false, true)
  const call = inRange(api.request.flexible, apiVersion) ? readHeaderTags(body) : undefined
  return { apiKey, apiVersion, correlationId, clientId, api, body, call }
}

function readHeaderTags(reader: Reader): AdminCall | undefined {
  let call: AdminCall | undefined
  for (let left = reader.uvarint(); left > 0; left--) {
    const [tag, size] = [reader.uvarint(), reader.uvarint()]
    if (tag === callTag && size === callBytes) call = { id: reader.uuid(), attempt: reader.uint32() }
    else reader.skip(size)
  }
  return call
}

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

/** Decodes the header of a request. It is separate from frames.ts, so that clients do not load every API's schema. */
import type { AdminCall } from '../common/admin-call.ts'
import { apiByKey } from './apis.ts'
import { callBytes, callTag } from './frames.ts'
import { Reader } from './reader.ts'
import { type ApiSchema, inRange } from './schema.ts'

/**
 * Maximum number of array elements in one request. The largest frame could contain tens of millions of empty elements,
 * each of which takes a hundred times its encoded size in memory. No real client needs that many.
 */
const maxRequestElements = 500_000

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

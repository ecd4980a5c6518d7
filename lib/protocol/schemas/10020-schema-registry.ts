/**
 * SchemaRegistry (10020), version 0, a Samsa extension. It carries one request of the schema registry's REST API to the
 * leader of the topic `_schemas`, over a connection that is already authenticated.
 */
import { api, int16, int32, bytes, string } from '../schema.ts'

export const schemaRegistry = api(10020, 'SchemaRegistry', '0', '0+', {
  request: {
    method: string('0+'),
    /** The percent-encoded path, with the query. */
    path: string('0+'),
    body: bytes('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** The broker to retry on after NOT_LEADER_OR_FOLLOWER, or -1. Clients may not be allowed to see `_schemas`. */
    leaderId: int32('0+', { default: -1 }),
    /** The HTTP status, or 0 if the request was not handled. */
    status: int16('0+', { default: 0 }),
    body: bytes('0+'),
  },
})

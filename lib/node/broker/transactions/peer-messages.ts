/**
 * The transaction requests between nodes. Each consists of a byte for its kind and a message in Kafka's protocol
 * encoding, which lets later releases add tagged fields. Nodes without transaction support reject all of them.
 */
import { errorCode, errorName, type ErrorName } from '../../../common/errors.ts'
import type { ProducerId, TopicPartition } from '../../../common/ids.ts'
import { codec } from '../../../protocol/codec.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import {
  array,
  bool,
  type Encodable,
  type Fields,
  int16,
  int32,
  int64,
  int8,
  listOf,
  message,
  type MessageSchema,
  string,
  uuid,
} from '../../../protocol/schema.ts'
import { Writer } from '../../../protocol/writer.ts'
import type { Payload } from '../../rpc/types.ts'
import type { MessageNumber } from './message-order.ts'
import type { Markers } from './types.ts'

/** Partitions that take part in a transaction; see `Participation`. */
export interface Join {
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly partitions: readonly TopicPartition[]
  readonly how: 'verify' | 'add'
}

/** A request from another node. */
export type PeerRequest =
  /** Checks whether the node supports transactions. */
  | { readonly kind: 'ping' }
  | { readonly kind: 'join'; readonly joins: readonly Join[] }
  | ({ readonly kind: 'markers'; readonly markers: readonly Markers[] } & MessageNumber)

/** The request kinds on the wire. A number must never be reused. */
const kinds = { ping: 0, join: 1, markers: 2 } as const
const version = 0

const partitions = { topicId: uuid('0+'), partition: int32('0+') } as const

const joinRequest = message('JoinTransactions', '0', '0+', {
  joins: array('0+', {
    transactionalId: string('0+'),
    producerId: int64('0+'),
    producerEpoch: int16('0+'),
    adds: bool('0+'),
    partitions: array('0+', partitions),
  }),
})

const markersRequest = message('WriteMarkers', '0', '0+', {
  sender: int32('0+'),
  startedMs: int64('0+'),
  number: int64('0+'),
  markers: array('0+', {
    producerId: int64('0+'),
    producerEpoch: int16('0+'),
    coordinatorEpoch: int32('0+'),
    commits: bool('0+'),
    transactionVersion: int8('0+'),
    // The leader epoch is a tagged field, which nodes running earlier releases skip.
    partitions: array('0+', { ...partitions, leaderEpoch: int32('0+', { default: -1, tag: 0 }) }),
  }),
})

const errorsResponse = message('PartitionErrors', '0', '0+', { errors: listOf('0+', int16) })

/** Encodes a request. */
export function encodePeerRequest(request: PeerRequest): Payload {
  switch (request.kind) {
    case 'ping':
      return { header: Buffer.from([kinds.ping]), attachments: [] }
    case 'join':
      return payload(kinds.join, joinRequest, {
        joins: request.joins.map(({ how, ...join }) => ({ ...join, adds: how === 'add' })),
      })
    case 'markers':
      return payload(kinds.markers, markersRequest, {
        ...request,
        markers: request.markers.map(({ outcome, ...markers }) => ({ ...markers, commits: outcome === 'commit' })),
      })
  }
}

/** Decodes a request. Throws DecodeError if it is invalid or its kind is from a later release. */
export function decodePeerRequest({ header }: Payload): PeerRequest {
  const reader = readerOf(header)
  const kind = reader.int8()
  switch (kind) {
    case kinds.ping:
      return { kind: 'ping' }
    case kinds.join: {
      const { joins } = codec(joinRequest, version).decode(reader)
      return { kind: 'join', joins: joins.map(({ adds, ...join }) => ({ ...join, how: adds ? 'add' : 'verify' })) }
    }
    case kinds.markers: {
      const { markers, ...number } = codec(markersRequest, version).decode(reader)
      return {
        kind: 'markers',
        ...number,
        markers: markers.map(({ commits, ...rest }) => ({ ...rest, outcome: commits ? 'commit' : 'abort' })),
      }
    }
    default:
      throw new DecodeError(`unknown request ${kind} about transactions`)
  }
}

/** Encodes one error code for each partition, in request order. */
export function encodeErrors(errors: readonly ErrorName[]): Payload {
  return payload(0, errorsResponse, { errors: errors.map((error) => errorCode(error)) })
}

/** Decodes the errors of `count` partitions. Throws DecodeError. */
export function decodeErrors({ header }: Payload, count: number): readonly ErrorName[] {
  const reader = readerOf(header)
  reader.int8()
  const { errors } = codec(errorsResponse, version).decode(reader)
  if (errors.length !== count) throw new DecodeError(`${errors.length} errors for ${count} partitions`)
  return errors.map((code) => errorName(code))
}

function payload<F extends Fields>(kind: number, schema: MessageSchema<F>, value: Encodable<F>): Payload {
  const writer = new Writer(256)
  writer.int8(kind)
  codec(schema, version).encode(writer, value)
  return { header: Buffer.concat(writer.finish()), attachments: [] }
}

function readerOf(bytes: Uint8Array): Reader {
  return new Reader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
}

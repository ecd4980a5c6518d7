/**
 * Encodes and decodes ConsumerProtocolSubscription and ConsumerProtocolAssignment, which classic consumers embed in
 * JoinGroup and SyncGroup. Versions 0 to 3 are supported. As in Kafka's clients, newer versions are read as version 3,
 * which they extend.
 */
import type { ConsumerProtocol, Subscription } from '../../coordinator/groups/shard-types.ts'
import { codec } from '../../../protocol/codec.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import type { Decoded, Encodable, Fields, MessageSchema } from '../../../protocol/schema.ts'
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../protocol/schemas/consumer-protocol.ts'
import { Writer } from '../../../protocol/writer.ts'

/**
 * The maximum total length of all lists in one subscription or assignment. It bounds the memory that a client can make
 * the broker use.
 */
const maxElements = 1_000_000

const newestVersion = 3

/** The codec of the consumer protocol. Decoded values do not share memory with the input buffer. */
export const consumerProtocol: ConsumerProtocol = {
  readSubscription(metadata) {
    const decoded = read(consumerProtocolSubscription, metadata)
    if (!decoded) return undefined
    const { topics, userData, ownedPartitions, generationId, rackId } = decoded.value
    return {
      version: decoded.version,
      topics,
      userData: userData && Buffer.from(userData),
      ownedPartitions,
      generationId,
      rackId,
    }
  },

  readAssignment(assignment) {
    if (assignment.length === 0) return [] // the leader assigned nothing to the member
    return read(consumerProtocolAssignment, assignment)?.value.assignedPartitions
  },

  writeAssignment(assignment, version) {
    return write(consumerProtocolAssignment, Math.min(version, newestVersion), {
      assignedPartitions: assignment,
      userData: null,
    })
  },

  writeSubscription(subscription: Subscription) {
    return write(consumerProtocolSubscription, Math.min(subscription.version, newestVersion), subscription)
  },
}

function read<F extends Fields>(
  schema: MessageSchema<F>,
  bytes: Buffer,
): { readonly version: number; readonly value: Decoded<F> } | undefined {
  try {
    const reader = new Reader(bytes, maxElements)
    const version = reader.int16()
    if (version < 0) return undefined
    return {
      version: Math.min(version, newestVersion),
      value: codec(schema, Math.min(version, newestVersion)).decode(reader),
    }
  } catch (error) {
    if (error instanceof DecodeError) return undefined
    throw error
  }
}

function write<F extends Fields>(schema: MessageSchema<F>, version: number, value: Encodable<F>): Buffer {
  const writer = new Writer(128)
  writer.int16(version)
  codec(schema, version).encode(writer, value)
  return Buffer.concat(writer.finish())
}

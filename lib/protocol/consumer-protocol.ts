/**
 * Encodes and decodes the subscriptions and assignments that classic consumers embed in JoinGroup and SyncGroup.
 *
 * Other clients write these bytes, and some of them send fewer fields than their version has. Each version only appends
 * fields, so a message is read in the newest layout that it fills. Only its first field is required.
 */
import type { NamedPartitions } from '../common/ids.ts'
import { codec } from './codec.ts'
import { encodePrefixed } from './prefixed-message.ts'
import { DecodeError, Reader } from './reader.ts'
import { type Decoded, type Fields, message, type MessageSchema } from './schema.ts'
import { consumerProtocolAssignment, consumerProtocolSubscription } from './schemas/consumer-protocol.ts'

/** A ConsumerProtocolSubscription. */
export interface Subscription {
  /** The version that the client has declared, or the newest known one. */
  readonly version: number
  readonly topics: readonly string[]
  readonly userData: Buffer | null
  readonly ownedPartitions: readonly NamedPartitions[]
  /** The member's generation, or -1 if the client did not send it. */
  readonly generationId: number
  readonly rackId: string | null
}

/** The maximum total length of all lists in one message. It bounds the memory that its author can make a reader use. */
const maxElements = 1_000_000

const newestVersion = 3
const onlyTopics = message('SubscribedTopics', '0', 'none', { topics: consumerProtocolSubscription.fields.topics })
const onlyPartitions = message('AssignedPartitions', '0', 'none', {
  assignedPartitions: consumerProtocolAssignment.fields.assignedPartitions,
})
const omitted = { userData: null, ownedPartitions: [], generationId: -1, rackId: null }

/** Decodes a subscription without sharing memory with the input. Returns undefined if its topics cannot be read. */
export function readSubscription(metadata: Buffer): Subscription | undefined {
  const version = metadata.length < 2 ? -1 : Math.min(metadata.readInt16BE(), newestVersion)
  for (let layout = version; layout >= 0; layout--) {
    const fields = read(consumerProtocolSubscription, layout, metadata)
    if (fields) return { version, ...fields, userData: fields.userData && Buffer.from(fields.userData) }
  }
  const start = read(onlyTopics, 0, metadata)
  return start && { version, ...start, ...omitted }
}

/** Decodes an assignment, or returns undefined if its partitions cannot be read. An empty buffer assigns nothing. */
export function readAssignment(assignment: Buffer): readonly NamedPartitions[] | undefined {
  return assignment.length === 0 ? [] : read(onlyPartitions, 0, assignment)?.assignedPartitions
}

/** Returns whether an assignment has data of its assignor, in addition to the partitions. */
function hasUserData(assignment: Buffer): boolean {
  return assignment.length > 0 && (read(consumerProtocolAssignment, 0, assignment)?.userData?.length ?? 0) > 0
}

/** Encodes a subscription in its version. */
export function writeSubscription(
  subscription: Pick<Subscription, 'version' | 'topics'> & Partial<Subscription>,
): Buffer {
  const version = Math.min(subscription.version, newestVersion)
  return encodePrefixed(version, consumerProtocolSubscription, version, { ...omitted, ...subscription })
}

/** Encodes an assignment for a member that understands `memberVersion`. */
export function writeAssignment(assignedPartitions: readonly NamedPartitions[], memberVersion: number): Buffer {
  const version = Math.min(memberVersion, newestVersion)
  return encodePrefixed(version, consumerProtocolAssignment, version, { assignedPartitions, userData: null })
}

/** The codec as a dependency of the group coordinator. */
export const consumerProtocol = { readSubscription, readAssignment, hasUserData, writeSubscription, writeAssignment }

function read<F extends Fields>(schema: MessageSchema<F>, layout: number, bytes: Buffer): Decoded<F> | undefined {
  try {
    const reader = new Reader(bytes, maxElements)
    return reader.int16() < 0 ? undefined : codec(schema, layout).decode(reader)
  } catch (error) {
    if (error instanceof DecodeError) return undefined
    throw error
  }
}

/**
 * ConsumerProtocol, versions 0-3: subscriptions and assignments of classic consumer groups, which JoinGroup and
 * SyncGroup carry as opaque bytes.
 */
import { codec } from '../../protocol/codec.ts'
import { Reader } from '../../protocol/reader.ts'
import type { Decoded, Encodable, Fields, MessageSchema } from '../../protocol/schema.ts'
import { consumerProtocolAssignment, consumerProtocolSubscription } from '../../protocol/schemas/consumer-protocol.ts'
import { Writer } from '../../protocol/writer.ts'

/** A topic and a list of its partitions. */
export interface NamedPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

/** Decodes a subscription, or returns undefined if it is invalid. */
export function readSubscription(
  bytes: Buffer,
): { readonly topics: readonly string[]; readonly owned: readonly NamedPartitions[] } | undefined {
  const read = readVersioned(consumerProtocolSubscription, bytes)
  return read === undefined ? undefined : { topics: read.topics, owned: read.ownedPartitions }
}

/** Decodes an assignment, or returns undefined if it is invalid. An empty buffer is an empty assignment. */
export function readAssignment(bytes: Buffer): readonly NamedPartitions[] | undefined {
  return bytes.length === 0 ? [] : readVersioned(consumerProtocolAssignment, bytes)?.assignedPartitions
}

/** Encodes a subscription in version 1. */
export function writeSubscription(topics: readonly string[]): Buffer {
  return writeVersioned(consumerProtocolSubscription, 1, { topics: [...topics], ownedPartitions: [] })
}

/** Encodes an assignment in version 1. */
export function writeAssignment(partitions: readonly NamedPartitions[]): Buffer {
  const assignedPartitions = partitions.map(({ topic, partitions: numbers }) => ({ topic, partitions: [...numbers] }))
  return writeVersioned(consumerProtocolAssignment, 1, { assignedPartitions })
}

/**
 * Decodes a message that another client wrote. A newer version is read as the newest known one, because new versions
 * only append fields.
 */
function readVersioned<F extends Fields>(schema: MessageSchema<F>, bytes: Buffer): Decoded<F> | undefined {
  try {
    const reader = new Reader(bytes, bytes.length)
    const version = reader.int16()
    return version < 0 ? undefined : codec(schema, Math.min(version, schema.versions.max)).decode(reader)
  } catch {
    return undefined
  }
}

function writeVersioned<F extends Fields>(schema: MessageSchema<F>, version: number, value: Encodable<F>): Buffer {
  const writer = new Writer()
  writer.int16(version)
  codec(schema, version).encode(writer, value)
  return Buffer.concat(writer.finish())
}

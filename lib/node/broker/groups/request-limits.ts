/**
 * Rejects requests that are too large to be stored before the shard sees them. A shard whose records do not fit into
 * the log has to be reloaded, which would affect all its groups. The limits also bound the memory of pending requests.
 */
import { unreachable } from '../../../common/assert.ts'
import type { GroupRequest } from '../../coordinator/groups/requests.ts'
import { maxTextBytes } from './record-codec.ts'

/** The size of an offset record, excluding its strings. */
const offsetBytes = 30
const maxUtf8BytesPerCharacter = 3

/** A lower bound for the size of the request's records before compression. */
export function minStoredBytes(request: GroupRequest): number {
  switch (request.kind) {
    case 'offsetCommit':
    case 'txnOffsetCommit':
      // Offset metadata is not counted, because it has a separate limit that rejects individual partitions.
      return sum(request.offsets, ({ topic }) => request.groupId.length + topic.length + offsetBytes)
    case 'joinGroup':
      return sum(request.protocols, ({ name, metadata }) => name.length + metadata.length)
    case 'syncGroup':
      return sum(request.assignments, ({ assignment }) => assignment.length)
    case 'consumerGroupHeartbeat':
      return (
        (request.instanceId?.length ?? 0) +
        (request.rackId?.length ?? 0) +
        sum(request.subscribedTopicNames ?? [], (name) => name.length)
      )
    case 'shareHeartbeat':
      return (request.rackId?.length ?? 0) + sum(request.subscribedTopicNames ?? [], (name) => name.length)
    // The coordinator checks the exact size of a topology.
    case 'streamsHeartbeat':
    case 'describeStreamsGroup':
    case 'shareStateCreated':
    case 'describeShareGroup':
    case 'addSharePartitions':
    case 'removeSharePartitions':
    case 'heartbeat':
    case 'leaveGroup':
    case 'offsetFetch':
    case 'offsetDelete':
    case 'deleteGroup':
    case 'describeGroup':
    case 'describeConsumerGroup':
      return 0
    default:
      return unreachable(request)
  }
}

function sum<T>(items: readonly T[], bytesOf: (item: T) => number): number {
  let total = 0
  for (const item of items) total += bytesOf(item)
  return total
}

/**
 * Whether all strings of a request fit into records. Newer request versions allow longer strings than the record
 * format.
 */
export function hasStorableTexts(request: GroupRequest): boolean {
  const isCommit = request.kind === 'offsetCommit' || request.kind === 'txnOffsetCommit'
  return isStorable(isCommit ? request.groupId : request)
}

function isStorable(value: unknown): boolean {
  if (typeof value === 'string')
    return value.length * maxUtf8BytesPerCharacter <= maxTextBytes || Buffer.byteLength(value) <= maxTextBytes
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return true
  return Object.values(value).every(isStorable)
}

/** Group record serialization and request classification for the shared coordinator runtime. */
import type { CoordinatorRecord } from '../../coordinator/groups/records.ts'
import type { RequestKind } from '../../coordinator/groups/requests.ts'
import type { GroupShardTypes } from '../../coordinator/groups/shard-types.ts'
import type { CoordinatorFormat } from '../shards/record-format.ts'
import { decodeRecord, encodeRecord } from './record-codec.ts'
import { minStoredBytes } from './request-limits.ts'

const readRequests: ReadonlySet<RequestKind> = new Set<RequestKind>([
  'offsetFetch',
  'describeGroup',
  'describeConsumerGroup',
  'describeShareGroup',
  'describeStreamsGroup',
  'shareStateCreated',
])

/** Records of the offsets topic. */
export const groupFormat: CoordinatorFormat<GroupShardTypes> = {
  contents: 'groups',
  encode: encodeRecord,
  decode: decodeRecord,
  maxBytes,
  minStoredBytes,
  isRead: ({ kind }) => readRequests.has(kind),
}

/**
 * Returns a cheap upper bound for the size of classic group records, which are the usual case, and Infinity for others.
 */
function maxBytes(records: readonly CoordinatorRecord[]): number {
  let bytes = 0
  for (const { kind, groupId, value } of records) {
    if (kind !== 'groupMetadata') return Infinity
    // Allow three bytes per character, plus a fixed overhead for length prefixes and numeric fields.
    bytes += 3 * groupId.length + 3 * (value?.protocol?.length ?? 0) + 3 * (value?.protocolType.length ?? 0) + 200
    for (const { memberId, groupInstanceId, clientId, clientHost, subscription, assignment } of value?.members ?? []) {
      const characters = memberId.length + (groupInstanceId?.length ?? 0) + clientId.length + clientHost.length
      bytes += 3 * characters + subscription.length + assignment.length + 40
    }
  }
  return bytes
}

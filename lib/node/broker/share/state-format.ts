/** Encodes the records of `__share_group_state` as Kafka's ShareSnapshot records. */
import type { StateRecord, StateShardTypes } from '../../coordinator/share/state/shard.ts'
import { finishedCount, type ShareState } from '../../coordinator/share/state/share-state.ts'
import { codec } from '../../../protocol/codec.ts'
import { encodePrefixed, readVersioned } from '../../../protocol/prefixed-message.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import { shareSnapshotKey, shareSnapshotValue } from '../../../protocol/share-records.ts'
import type { CoordinatorFormat, ReadRecord, RecordBytes } from '../shards/record-format.ts'

const snapshotKeyType = 0

/** The record format of the share coordinator. */
export const stateFormat: CoordinatorFormat<StateShardTypes> = {
  contents: 'share partitions',
  encode,
  decode,
  maxBytes: () => Infinity,
  minStoredBytes: ({ key }) => key.groupId.length,
  isRead: ({ kind }) => kind === 'summary',
}

function encode({ key, value, resetEpoch = -1 }: StateRecord): RecordBytes {
  return {
    key: encodePrefixed(snapshotKeyType, shareSnapshotKey, 0, key),
    value:
      value &&
      encodePrefixed(0, shareSnapshotValue, 0, { ...value, resetEpoch, deliveryCompleteCount: storedCount(value) }),
  }
}

/** Returns the number of finished offsets as an int32. Gaps left by compaction may exceed that range. */
export function storedCount(state: ShareState): number {
  return Math.min(finishedCount(state), 0x7fffffff)
}

function decode(key: Buffer | null, value: Buffer | null): ReadRecord<StateRecord> {
  if (key === null) return { kind: 'damaged', why: 'no key' }
  try {
    const reader = new Reader(key)
    const type = reader.int16()
    if (type !== snapshotKeyType) return { kind: 'other', type }
    const fields = readVersioned(shareSnapshotValue, value, (decoded) => decoded)
    const record = {
      key: codec(shareSnapshotKey, 0).decode(reader),
      value: fields && stateOf(fields),
      ...(fields === null || fields.resetEpoch === -1 ? {} : { resetEpoch: fields.resetEpoch }),
    }
    return { kind: 'record', record }
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'damaged', why: error.message }
    throw error
  }
}

/** Picks the fields of a state from a decoded message. */
export function stateOf(fields: ShareState): ShareState {
  const { stateEpoch, leaderEpoch, startOffset, stateBatches, deadLettered, discarded, expired } = fields
  return { stateEpoch, leaderEpoch, startOffset, stateBatches, deadLettered, discarded, expired }
}

/** Encodes and decodes the records of streams groups in Kafka's formats. */
import { unreachable } from '../../../common/assert.ts'
import { codec } from '../../../protocol/codec.ts'
import { consumerGroupKey, consumerMemberKey, targetAssignmentValue } from '../../../protocol/coordinator-records.ts'
import { encodePrefixed, readVersioned } from '../../../protocol/prefixed-message.ts'
import { DecodeError, type Reader } from '../../../protocol/reader.ts'
import type { Decoded, Fields, MessageSchema } from '../../../protocol/schema.ts'
import {
  streamsAssignmentValue,
  streamsGroupValue,
  streamsMemberValue,
  streamsRecordTypes as types,
  streamsTargetValue,
  streamsTopologyValue,
} from '../../../protocol/streams-records.ts'
import type { CoordinatorRecord, CurrentAssignment, StreamsGroupRecord } from '../../coordinator/groups/records.ts'
import { taskLists, taskSet } from '../../coordinator/groups/streams/tasks.ts'
import type { RecordBytes } from '../shards/record-format.ts'

/** The codes of the states start at 1, unlike in consumer groups. */
const states = [undefined, 'stable', 'unrevokedPartitions', 'unreleasedPartitions'] as const

export function isStreamsRecord(record: CoordinatorRecord): record is StreamsGroupRecord {
  return record.kind in types
}

export function encodeStreamsRecord(record: StreamsGroupRecord): RecordBytes {
  const key =
    'memberId' in record
      ? encodePrefixed(types[record.kind], consumerMemberKey, 0, record)
      : encodePrefixed(types[record.kind], consumerGroupKey, 0, record)
  return { key, value: encodeValue(record) }
}

function encodeValue(record: StreamsGroupRecord): Buffer | null {
  if (record.value === null) return null
  switch (record.kind) {
    case 'streamsGroup':
      return encodePrefixed(0, streamsGroupValue, 0, record.value)
    case 'streamsTopology':
      return encodePrefixed(0, streamsTopologyValue, 0, record.value)
    case 'streamsTargetEpoch':
      return encodePrefixed(0, targetAssignmentValue, 0, record.value)
    case 'streamsMember':
      return encodePrefixed(0, streamsMemberValue, 0, record.value)
    case 'streamsTarget':
      return encodePrefixed(0, streamsTargetValue, 0, taskLists(record.value.partitions))
    case 'streamsAssignment': {
      const revoked = taskLists(record.value.pendingRevocation)
      return encodePrefixed(0, streamsAssignmentValue, 0, {
        ...record.value,
        state: states.indexOf(record.value.state),
        ...taskLists(record.value.assigned),
        activeTasksPendingRevocation: revoked.activeTasks,
        standbyTasksPendingRevocation: revoked.standbyTasks,
        warmupTasksPendingRevocation: revoked.warmupTasks,
      })
    }
    default:
      return unreachable(record)
  }
}

/** Returns undefined for other types of records. Throws DecodeError. */
export function decodeStreamsRecord(type: number, key: Reader, value: Buffer | null): StreamsGroupRecord | undefined {
  const ofGroup = (): { groupId: string } => codec(consumerGroupKey, 0).decode(key)
  const ofMember = (): { groupId: string; memberId: string } => codec(consumerMemberKey, 0).decode(key)
  const read = <F extends Fields>(schema: MessageSchema<F>): Decoded<F> | null =>
    readVersioned(schema, value, (fields) => fields)
  switch (type) {
    case types.streamsGroup:
      return { kind: 'streamsGroup', ...ofGroup(), value: read(streamsGroupValue) }
    case types.streamsTopology:
      return { kind: 'streamsTopology', ...ofGroup(), value: read(streamsTopologyValue) }
    case types.streamsTargetEpoch:
      return { kind: 'streamsTargetEpoch', ...ofGroup(), value: read(targetAssignmentValue) }
    case types.streamsMember:
      return { kind: 'streamsMember', ...ofMember(), value: read(streamsMemberValue) }
    case types.streamsTarget: {
      const tasks = read(streamsTargetValue)
      return { kind: 'streamsTarget', ...ofMember(), value: tasks && { partitions: taskSet(tasks) } }
    }
    case types.streamsAssignment:
      return {
        kind: 'streamsAssignment',
        ...ofMember(),
        value: readVersioned(streamsAssignmentValue, value, assignmentOf),
      }
    default:
      return undefined
  }
}

function assignmentOf(value: Decoded<typeof streamsAssignmentValue.fields>): CurrentAssignment {
  const { memberEpoch, previousMemberEpoch } = value
  const state = states[value.state]
  if (state === undefined) throw new DecodeError(`a member in state ${value.state}`)
  const pendingRevocation = taskSet({
    activeTasks: value.activeTasksPendingRevocation,
    standbyTasks: value.standbyTasksPendingRevocation,
    warmupTasks: value.warmupTasksPendingRevocation,
  })
  return { memberEpoch, previousMemberEpoch, state, assigned: taskSet(value), pendingRevocation }
}

/**
 * Encodes records of the offsets topic as Kafka 4.3 does: offsets in version 4 (1 with an expiry), classic groups in
 * version 3, all others in version 0. Decodes all older versions too.
 */
import { unreachable } from '../../../common/assert.ts'
import type {
  ConsumerMember,
  CoordinatorRecord,
  CurrentAssignment,
  GroupMetadata,
  ShareGroupRecord,
  StoredClassicMember,
  StreamsGroupRecord,
  TopicPartitions,
  CommittedOffset,
} from '../../coordinator/groups/records.ts'
import { codec } from '../../../protocol/codec.ts'
import {
  consumerGroupKey,
  consumerGroupValue,
  consumerMemberKey,
  consumerMemberValue,
  consumerRegexKey,
  consumerRegexValue,
  currentAssignmentValue,
  groupMetadataKey,
  groupMetadataValue,
  offsetCommitKey,
  offsetCommitValue,
  targetAssignmentMemberValue,
  targetAssignmentValue,
} from '../../../protocol/coordinator-records.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import type { Decoded } from '../../../protocol/schema.ts'
import {
  shareAssignmentValue,
  shareGroupValue,
  shareMemberValue,
  sharePartitionsValue,
} from '../../../protocol/share-records.ts'
import { encodePrefixed, readVersioned } from '../../../protocol/prefixed-message.ts'
import type { ReadRecord, RecordBytes } from '../shards/record-format.ts'
import { decodeStreamsRecord, encodeStreamsRecord, isStreamsRecord } from './streams-record-codec.ts'

/** Longest string, in UTF-8 bytes, that keys and non-flexible values can hold. */
export const maxTextBytes = 0x7fff

const types = {
  legacyOffsetCommit: 0,
  offsetCommit: 1,
  groupMetadata: 2,
  consumerGroup: 3,
  consumerMember: 5,
  targetAssignment: 6,
  targetAssignmentMember: 7,
  currentAssignment: 8,
  shareMember: 10,
  shareGroup: 11,
  shareAssignment: 14,
  sharePartitions: 15,
  consumerRegex: 16,
} as const

const states = ['stable', 'unrevokedPartitions', 'unreleasedPartitions'] as const

/**
 * Encodes a record. Throws AssertionError for a string above `maxTextBytes`, but such requests are rejected earlier.
 */
export function encodeRecord(record: CoordinatorRecord): RecordBytes {
  if (isStreamsRecord(record)) return encodeStreamsRecord(record)
  return { key: encodeKey(record), value: encodeValue(record) }
}

function encodeKey(record: Exclude<CoordinatorRecord, StreamsGroupRecord>): Buffer {
  const type = types[record.kind]
  switch (record.kind) {
    case 'offsetCommit':
      return encodePrefixed(type, offsetCommitKey, 0, {
        group: record.groupId,
        topic: record.topic,
        partition: record.partition,
      })
    case 'groupMetadata':
      return encodePrefixed(type, groupMetadataKey, 0, { group: record.groupId })
    case 'consumerGroup':
    case 'targetAssignment':
    case 'shareGroup':
    case 'sharePartitions':
      return encodePrefixed(type, consumerGroupKey, 0, { groupId: record.groupId })
    case 'consumerMember':
    case 'targetAssignmentMember':
    case 'currentAssignment':
    case 'shareMember':
    case 'shareAssignment':
      return encodePrefixed(type, consumerMemberKey, 0, { groupId: record.groupId, memberId: record.memberId })
    case 'consumerRegex':
      return encodePrefixed(type, consumerRegexKey, 0, { groupId: record.groupId, regularExpression: record.regex })
    default:
      return unreachable(record)
  }
}

function encodeValue(record: Exclude<CoordinatorRecord, StreamsGroupRecord>): Buffer | null {
  if (record.value === null) return null
  switch (record.kind) {
    case 'offsetCommit': {
      const version = record.value.expireTimestamp === -1 ? 4 : 1
      return encodePrefixed(version, offsetCommitValue, version, record.value)
    }
    case 'groupMetadata':
      return encodePrefixed(3, groupMetadataValue, 3, {
        ...record.value,
        members: record.value.members.map(memberValue),
      })
    case 'consumerGroup':
      return encodePrefixed(0, consumerGroupValue, 0, record.value)
    case 'consumerMember':
      return encodePrefixed(0, consumerMemberValue, 0, { ...record.value, classicMemberMetadata: record.value.classic })
    case 'targetAssignment':
      return encodePrefixed(0, targetAssignmentValue, 0, record.value)
    case 'targetAssignmentMember':
      return encodePrefixed(0, targetAssignmentMemberValue, 0, { topicPartitions: record.value.partitions })
    case 'currentAssignment':
      return encodePrefixed(0, currentAssignmentValue, 0, {
        memberEpoch: record.value.memberEpoch,
        previousMemberEpoch: record.value.previousMemberEpoch,
        state: states.indexOf(record.value.state),
        assignedPartitions: record.value.assigned,
        partitionsPendingRevocation: record.value.pendingRevocation,
      })
    case 'consumerRegex':
      return encodePrefixed(0, consumerRegexValue, 0, record.value)
    case 'shareGroup':
      return encodePrefixed(0, shareGroupValue, 0, record.value)
    case 'shareMember':
      return encodePrefixed(0, shareMemberValue, 0, record.value)
    case 'shareAssignment':
      return encodePrefixed(0, shareAssignmentValue, 0, { ...record.value, assignedPartitions: record.value.assigned })
    case 'sharePartitions':
      return encodePrefixed(0, sharePartitionsValue, 0, {
        initializingTopics: [],
        initializedTopics: record.value.topics,
        deletingTopics: [],
      })
    default:
      return unreachable(record)
  }
}

function memberValue(member: StoredClassicMember) {
  return { ...member, rebalanceTimeout: member.rebalanceTimeoutMs, sessionTimeout: member.sessionTimeoutMs }
}

/** Decodes a record without sharing memory with the input buffers. As in Kafka, trailing bytes are ignored. */
export function decodeRecord(key: Buffer | null, value: Buffer | null): ReadRecord<CoordinatorRecord> {
  if (key === null) return { kind: 'damaged', why: 'no key' }
  try {
    const reader = new Reader(key)
    const type = reader.int16()
    const record = decode(type, reader, value)
    return record ? { kind: 'record', record } : { kind: 'other', type }
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'damaged', why: error.message }
    throw error
  }
}

function decode(type: number, key: Reader, value: Buffer | null): CoordinatorRecord | undefined {
  switch (type) {
    case types.legacyOffsetCommit:
    case types.offsetCommit: {
      const { group, topic, partition } = codec(offsetCommitKey, 0).decode(key)
      return {
        kind: 'offsetCommit',
        groupId: group,
        topic,
        partition,
        value: readVersioned(offsetCommitValue, value, committedOffset),
      }
    }
    case types.groupMetadata:
      return {
        kind: 'groupMetadata',
        groupId: codec(groupMetadataKey, 0).decode(key).group,
        value: readVersioned(groupMetadataValue, value, groupMetadata),
      }
    case types.consumerGroup:
      return {
        kind: 'consumerGroup',
        ...codec(consumerGroupKey, 0).decode(key),
        value: readVersioned(consumerGroupValue, value, same),
      }
    case types.consumerMember:
      return {
        kind: 'consumerMember',
        ...codec(consumerMemberKey, 0).decode(key),
        value: readVersioned(consumerMemberValue, value, consumerMember),
      }
    case types.targetAssignment:
      return {
        kind: 'targetAssignment',
        ...codec(consumerGroupKey, 0).decode(key),
        value: readVersioned(targetAssignmentValue, value, same),
      }
    case types.targetAssignmentMember:
      return {
        kind: 'targetAssignmentMember',
        ...codec(consumerMemberKey, 0).decode(key),
        value: readVersioned(targetAssignmentMemberValue, value, ({ topicPartitions }) => ({
          partitions: topicPartitions,
        })),
      }
    case types.currentAssignment:
      return {
        kind: 'currentAssignment',
        ...codec(consumerMemberKey, 0).decode(key),
        value: readVersioned(currentAssignmentValue, value, currentAssignment),
      }
    case types.consumerRegex: {
      const { groupId, regularExpression } = codec(consumerRegexKey, 0).decode(key)
      return {
        kind: 'consumerRegex',
        groupId,
        regex: regularExpression,
        value: readVersioned(consumerRegexValue, value, same),
      }
    }
    default:
      return decodeShareRecord(type, key, value) ?? decodeStreamsRecord(type, key, value)
  }
}

function decodeShareRecord(type: number, key: Reader, value: Buffer | null): ShareGroupRecord | undefined {
  switch (type) {
    case types.shareGroup:
      return {
        kind: 'shareGroup',
        ...codec(consumerGroupKey, 0).decode(key),
        value: readVersioned(shareGroupValue, value, same),
      }
    case types.shareMember:
      return {
        kind: 'shareMember',
        ...codec(consumerMemberKey, 0).decode(key),
        value: readVersioned(shareMemberValue, value, same),
      }
    case types.shareAssignment:
      return {
        kind: 'shareAssignment',
        ...codec(consumerMemberKey, 0).decode(key),
        value: readVersioned(
          shareAssignmentValue,
          value,
          ({ memberEpoch, previousMemberEpoch, assignedPartitions }) => ({
            memberEpoch,
            previousMemberEpoch,
            assigned: assignedPartitions,
          }),
        ),
      }
    case types.sharePartitions:
      return {
        kind: 'sharePartitions',
        ...codec(consumerGroupKey, 0).decode(key),
        value: readVersioned(sharePartitionsValue, value, ({ initializedTopics }) => ({ topics: initializedTopics })),
      }
    default:
      return undefined
  }
}

function same<T>(value: T): T {
  return value
}

function groupMetadata({ members, ...rest }: Decoded<typeof groupMetadataValue.fields>): GroupMetadata {
  return {
    ...rest,
    members: members.map(({ rebalanceTimeout, sessionTimeout, ...member }) => ({
      ...member,
      // Version 0 has no rebalance timeout.
      rebalanceTimeoutMs: rebalanceTimeout === -1 ? sessionTimeout : rebalanceTimeout,
      sessionTimeoutMs: sessionTimeout,
      subscription: Buffer.from(member.subscription),
      assignment: Buffer.from(member.assignment),
    })),
  }
}

function consumerMember({
  classicMemberMetadata: classic,
  ...rest
}: Decoded<typeof consumerMemberValue.fields>): ConsumerMember {
  if (classic === null) return { ...rest, classic: null }
  const supportedProtocols = classic.supportedProtocols.map(({ name, metadata }) => ({
    name,
    metadata: Buffer.from(metadata),
  }))
  return { ...rest, classic: { sessionTimeoutMs: classic.sessionTimeoutMs, supportedProtocols } }
}

function currentAssignment(value: Decoded<typeof currentAssignmentValue.fields>): CurrentAssignment {
  const state = states[value.state]
  if (state === undefined) throw new DecodeError(`a member in state ${value.state}`)
  return {
    memberEpoch: value.memberEpoch,
    previousMemberEpoch: value.previousMemberEpoch,
    state,
    assigned: value.assignedPartitions.map(withoutEpochs),
    pendingRevocation: value.partitionsPendingRevocation.map(withoutEpochs),
  }
}

/** Drops the epoch at which each partition was assigned, which Kafka stores but Samsa does not need. */
function withoutEpochs({ topicId, partitions }: TopicPartitions): TopicPartitions {
  return { topicId, partitions }
}

function committedOffset({ commitEpoch, ...value }: Required<Omit<CommittedOffset, 'inheritedFrom'>>): CommittedOffset {
  return commitEpoch === -1 ? value : { ...value, commitEpoch }
}

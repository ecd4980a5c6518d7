/** Online migration: a consumer group with only classic members left becomes a classic group. */
import { noBytes } from '../classic/protocols.ts'
import type { NamedPartitions } from '../../../../common/ids.ts'
import { assert } from '../../../../common/assert.ts'
import { consumerProtocolType } from '../classic/group.ts'
import { classicGroupLoaded } from '../classic/rebalance.ts'
import type { ConsumerMember, GroupMetadataRecord, StoredClassicMember } from '../records.ts'
import type { Operation } from '../operation.ts'
import type { PartitionSet } from '../reconciliation/partition-set.ts'
import type { ConsumerGroup } from './group.ts'
import { cancelTimers } from '../reconciliation/member-timers.ts'

/**
 * Whether only classic members are left (apart from `leaving`), group.consumer.migration.policy allows the downgrade,
 * and the GroupMetadata record fits into the log. If it does not fit, the group stays a consumer group.
 */
export function mayDowngrade(op: Operation, group: ConsumerGroup, leaving?: string): boolean {
  const { consumerMigrationPolicy: policy, maxSize } = op.settingsOf(group.groupId)
  if (policy !== 'downgrade' && policy !== 'bidirectional') return false
  const staying = [...group.members].filter(([memberId]) => memberId !== leaving)
  if (staying.length === 0 || staying.length > maxSize || !staying.every(([, member]) => member.classic)) return false
  const protocol = commonProtocol(staying)
  return protocol !== undefined && op.hasRoomFor([classicRecord(op, group, staying, protocol)])
}

/**
 * Converts the group. Members keep their ids, and the group epoch becomes the generation. They have to rejoin, so that
 * one of them becomes leader and assigns partitions.
 */
export function downgrade(op: Operation, group: ConsumerGroup): void {
  const { groupId } = group
  const before = [...group.members]
  const protocol = commonProtocol(before)
  assert(protocol !== undefined, `all members of group ${groupId} must support a common protocol`)
  const record = classicRecord(op, group, before, protocol)
  for (const memberId of [...group.timers.keys()]) cancelTimers(op, group, memberId)
  for (const record of group.tombstones()) op.apply(record)
  op.apply(record)
  const classic = op.groups.get(groupId)
  assert(classic?.kind === 'classic', `group ${groupId} must be a classic group after the downgrade`)
  for (const [memberId, { classic: classicMetadata }] of before) {
    // The record stores the metadata of only one protocol, but the next protocol selection needs all of them.
    const member = classic.members.get(memberId)
    if (member && classicMetadata) classic.update(member, classicMetadata.supportedProtocols)
  }
  classicGroupLoaded(op, classic)
}

type Members = readonly (readonly [memberId: string, member: ConsumerMember])[]

function classicRecord(op: Operation, group: ConsumerGroup, members: Members, protocol: string): GroupMetadataRecord {
  return {
    kind: 'groupMetadata',
    groupId: group.groupId,
    value: {
      protocolType: consumerProtocolType,
      generation: group.epoch,
      protocol,
      currentStateTimestamp: op.now.wallMs,
      members: members.map(([memberId, member]) => toStoredMember(op, group, memberId, member, protocol)),
      // Store no leader, so that a coordinator that loads this record also starts a rebalance.
      leader: null,
    },
  }
}

function toStoredMember(
  op: Operation,
  group: ConsumerGroup,
  memberId: string,
  member: ConsumerMember,
  protocol: string,
): StoredClassicMember {
  const { sessionTimeoutMs = 0, supportedProtocols = [] } = member.classic ?? {}
  const subscription = supportedProtocols.find((supported) => supported.name === protocol)?.metadata ?? noBytes
  return {
    memberId,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs,
    subscription,
    assignment: writeAssignment(op, group.currentOf(memberId).assigned, subscription),
  }
}

/** Encodes a classic member's assignment in the version of its subscription, omitting deleted topics. */
export function writeAssignment(op: Operation, assigned: PartitionSet, subscription: Buffer): Buffer {
  const named: NamedPartitions[] = []
  for (const { topicId, partitions } of assigned) {
    const topic = op.topics.topicName(topicId)
    if (topic !== undefined) named.push({ topic, partitions })
  }
  return op.deps.protocol.writeAssignment(named, op.deps.protocol.readSubscription(subscription)?.version ?? 0)
}

/** The first protocol of the first member that all members support. */
function commonProtocol(members: Members): string | undefined {
  const [names = [], ...others] = members.map(
    ([, member]) => member.classic?.supportedProtocols.map((supported) => supported.name) ?? [],
  )
  return names.find((name) => others.every((otherNames) => otherNames.includes(name)))
}

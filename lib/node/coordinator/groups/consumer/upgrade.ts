/** Online migration (KIP-848): a classic group becomes a consumer group when a member with the new protocol joins. */
import type { NamedPartitions, TopicId } from '../../../../common/ids.ts'
import { type ClassicGroup, type ClassicMember, consumerProtocolType } from '../classic/group.ts'
import { joinError, syncError } from '../classic/rebalance.ts'
import { metadataOf } from '../classic/group-record.ts'
import type { Operation } from '../operation.ts'
import { type PartitionSet, partitionSet, noPartitions } from '../reconciliation/partition-set.ts'
import type { ConsumerGroupRecord } from '../records.ts'

/**
 * Whether group.consumer.migration.policy allows the upgrade, all members are consumers, and their records fit into the
 * log.
 */
export function mayUpgrade(op: Operation, group: ClassicGroup): boolean {
  const { consumerMigrationPolicy: policy, consumerMaxSize } = op.settingsOf(group.groupId)
  if (policy !== 'upgrade' && policy !== 'bidirectional') return false
  if (group.protocolType !== consumerProtocolType || group.members.size > consumerMaxSize) return false
  const records: ConsumerGroupRecord[] = []
  for (const member of group.members.values()) {
    const ofMember = recordsOfMember(op, group, member)
    if (!ofMember) return false
    records.push(...ofMember)
  }
  // The same operation also stores a new target assignment.
  return op.hasRoomFor([...records, ...records.filter(({ kind }) => kind === 'targetAssignmentMember')])
}

/** The user data of these assignors only remembers earlier assignments, which the coordinator's assignors do too. */
const standardAssignors = ['range', 'roundrobin', 'sticky', 'cooperative-sticky']

/**
 * Whether members depend on user data, which the consumer protocol cannot carry. Kafka Streams keeps its tasks there.
 * For a member that is waiting for its assignment, the subscription is the only evidence.
 */
export function needsUserData({ deps: { protocol } }: Operation, group: ClassicGroup): boolean {
  return [...group.members.values()].some((member) => {
    const assignor = group.protocolName ?? member.protocols[0]?.name ?? ''
    if (standardAssignors.includes(assignor)) return false
    if (member.assignment.length > 0) return protocol.hasUserData(member.assignment)
    return (protocol.readSubscription(metadataOf(member, assignor))?.userData?.length ?? 0) > 0
  })
}

/**
 * Converts a group for which `mayUpgrade` is true. The generation becomes the epoch, and members keep their last
 * assignments. They notice the change only when they next have to rejoin.
 */
export function upgrade(op: Operation, group: ClassicGroup): void {
  const { groupId, generation } = group
  const records = Array.from(group.members.values(), (member) => recordsOfMember(op, group, member) ?? []).flat()
  endClassicGroup(op, group)
  for (const record of group.tombstones()) op.apply(record)
  op.apply({ kind: 'consumerGroup', groupId, value: { epoch: generation, metadataHash: 0n } })
  for (const record of records) op.apply(record)
  op.apply({ kind: 'targetAssignment', groupId, value: { assignmentEpoch: generation, assignmentTimestamp: 0 } })
}

/** Cancels the timers of a classic group that is replaced, and instructs members with pending requests to rejoin. */
export function endClassicGroup(op: Operation, group: ClassicGroup): void {
  op.timers.cancel(group.joinTimer)
  op.timers.cancel(group.syncTimer)
  for (const timer of group.pendingMembers.values()) op.timers.cancel(timer)
  for (const member of group.members.values()) {
    op.timers.cancel(member.session)
    if (member.awaitingJoin !== undefined)
      op.reply(member.awaitingJoin, joinError('REBALANCE_IN_PROGRESS', member.memberId), 'now')
    if (member.awaitingSync !== undefined) op.reply(member.awaitingSync, syncError('REBALANCE_IN_PROGRESS'), 'now')
  }
}

/** Converts a classic member to consumer group records. Returns undefined if its metadata is invalid. */
function recordsOfMember(
  op: Operation,
  group: ClassicGroup,
  member: ClassicMember,
): readonly ConsumerGroupRecord[] | undefined {
  const { groupId, generation } = group
  const { memberId } = member
  // No protocol is selected before the first rebalance, but all protocols carry the same subscription.
  const metadata = metadataOf(member, group.protocolName ?? member.protocols[0]?.name)
  const subscription = op.deps.protocol.readSubscription(metadata)
  const assigned =
    member.assignment.length === 0
      ? noPartitions
      : readPartitions(op, op.deps.protocol.readAssignment(member.assignment))
  if (!subscription || !assigned) return undefined
  return [
    {
      kind: 'consumerMember',
      groupId,
      memberId,
      value: {
        instanceId: member.groupInstanceId,
        rackId: subscription.rackId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        subscribedTopicNames: [...new Set(subscription.topics)].sort(),
        subscribedTopicRegex: null,
        rebalanceTimeoutMs: member.rebalanceTimeoutMs,
        serverAssignor: null,
        classic: { sessionTimeoutMs: member.sessionTimeoutMs, supportedProtocols: member.protocols },
      },
    },
    { kind: 'targetAssignmentMember', groupId, memberId, value: { partitions: assigned } },
    {
      kind: 'currentAssignment',
      groupId,
      memberId,
      value: {
        memberEpoch: generation,
        previousMemberEpoch: generation,
        state: 'stable',
        assigned,
        pendingRevocation: noPartitions,
      },
    },
  ]
}

/** Converts partitions from topic names to topic ids, omitting unknown topics. */
export function readPartitions(op: Operation, named: readonly NamedPartitions[]): PartitionSet
export function readPartitions(op: Operation, named: readonly NamedPartitions[] | undefined): PartitionSet | undefined
export function readPartitions(op: Operation, named: readonly NamedPartitions[] | undefined): PartitionSet | undefined {
  if (!named) return undefined
  const byTopicId: { topicId: TopicId; partitions: readonly number[] }[] = []
  for (const { topic, partitions } of named) {
    const topicId = op.topics.topicId(topic)
    if (topicId !== undefined) byTopicId.push({ topicId, partitions })
  }
  return partitionSet(byTopicId)
}

/** Wire format of the records of streams groups in `__consumer_offsets`. Consumer groups use the same keys. */
import type { NamedPartitions } from '../common/ids.ts'
import { partitionsOfTasks } from '../common/streams-groups.ts'
import { readVersioned } from './prefixed-message.ts'
import { array, bits64, int32, int8, message, string, struct } from './schema.ts'
import { endpoint, keyValue, orNull, taskIds, tasksByRole, topology } from './schemas/streams-fields.ts'

/** The record types, with which the keys start. */
export const streamsRecordTypes = {
  streamsGroup: 17,
  streamsMember: 19,
  streamsTargetEpoch: 20,
  streamsTarget: 21,
  streamsAssignment: 22,
  streamsTopology: 23,
} as const

export const streamsGroupValue = message('StreamsGroupMetadataValue', '0', '0+', {
  epoch: int32('0+'),
  metadataHash: bits64('0+'),
})

export const streamsMemberValue = message('StreamsGroupMemberMetadataValue', '0', '0+', {
  instanceId: string('0+', orNull),
  rackId: string('0+', orNull),
  clientId: string('0+'),
  clientHost: string('0+'),
  rebalanceTimeoutMs: int32('0+'),
  topologyEpoch: int32('0+'),
  processId: string('0+'),
  userEndpoint: struct('0+', endpoint, orNull),
  clientTags: array('0+', keyValue),
})

export const streamsTargetValue = message('StreamsGroupTargetAssignmentMemberValue', '0', '0+', tasksByRole)

export const streamsAssignmentValue = message('StreamsGroupCurrentMemberAssignmentValue', '0', '0+', {
  memberEpoch: int32('0+'),
  previousMemberEpoch: int32('0+'),
  state: int8('0+'),
  ...tasksByRole,
  activeTasksPendingRevocation: array('0+', taskIds),
  standbyTasksPendingRevocation: array('0+', taskIds),
  warmupTasksPendingRevocation: array('0+', taskIds),
})

export const streamsTopologyValue = message('StreamsGroupTopologyValue', '0', '0+', topology)

/** Returns the partitions that a member reads, given the values of its assignment and of the group's topology. */
export function activePartitions(assignment: Buffer, topologyValue: Buffer | null): readonly NamedPartitions[] {
  const tasks = readVersioned(streamsAssignmentValue, assignment, ({ activeTasks }) => activeTasks) ?? []
  const parts = readVersioned(streamsTopologyValue, topologyValue, ({ subtopologies }) => subtopologies) ?? []
  return partitionsOfTasks(tasks, parts, () => Infinity)
}

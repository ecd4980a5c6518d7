/** Builds the parts of a heartbeat response that describe the group: its status and the endpoints of its processes. */
import type { Millis } from '../../../../common/ids.ts'
import { addTo, byCodeUnits } from '../../../../common/lists.ts'
import { partitionsOfTasks, streamsStatus } from '../../../../common/streams-groups.ts'
import type { Operation } from '../operation.ts'
import { hashText } from '../reconciliation/epochs.ts'
import { partitionSet } from '../reconciliation/partition-set.ts'
import type { StreamsHeartbeatRequest, StreamsHeartbeatResponse } from '../requests.ts'
import type { Endpoints, StreamsGroup } from './group.ts'
import { resolve } from './membership.ts'
import { taskLists } from './tasks.ts'
import type { Status } from './topology.ts'

/** The heartbeat interval during a rebalance, each step of which waits for a heartbeat. */
const rebalanceIntervalMs: Millis = 500

/** Returns the response for a member of the group, without its tasks. */
export function heartbeatResponse(
  op: Operation,
  group: StreamsGroup,
  request: StreamsHeartbeatRequest,
): StreamsHeartbeatResponse {
  const { heartbeatIntervalMs } = op.settingsOf(group.groupId).streams
  const { problem, missingTopics } = resolve(op, group)
  // Only an operator can solve the other problems, and Kafka Streams derives its timeout from the interval.
  const isProgressing = problem === undefined ? group.stateName !== 'Stable' : missingTopics.length > 0
  const { endpointInformationEpoch, partitionsByUserEndpoint } = (group.endpoints ??= endpointsOf(op, group))
  const knowsEndpoints = request.endpointInformationEpoch === endpointInformationEpoch
  return {
    error: 'NONE',
    memberEpoch: group.currentOf(request.memberId).memberEpoch,
    heartbeatIntervalMs: isProgressing ? Math.min(heartbeatIntervalMs, rebalanceIntervalMs) : heartbeatIntervalMs,
    status: statusOf(op, group, request.memberId),
    endpointInformationEpoch,
    partitionsByUserEndpoint: knowsEndpoints ? null : partitionsByUserEndpoint,
    missingTopics,
  }
}

function statusOf(op: Operation, group: StreamsGroup, memberId: string): readonly Status[] {
  const status: Status[] = []
  const add = (name: keyof typeof streamsStatus, statusDetail: string): void =>
    void status.push({ statusCode: streamsStatus[name], statusDetail })
  const { topologyEpoch = -1, clientTags = [] } = group.members.get(memberId) ?? {}
  if (topologyEpoch < group.topology.epoch)
    add('staleTopology', `The member has topology epoch ${topologyEpoch}, but the group has ${group.topology.epoch}.`)
  if (group.epoch > group.targetEpoch)
    add('assignmentDelayed', 'The assignment is waiting for the initial rebalance delay or the assignment interval.')
  const { problem } = resolve(op, group)
  if (problem !== undefined) status.push(problem)
  if (group.shutdownRequestedBy !== undefined)
    add('shutdownApplication', `Member ${group.shutdownRequestedBy} has requested a shutdown of the application.`)
  const { rackAwareTags } = op.settingsOf(group.groupId).streams
  const absent = rackAwareTags.filter((tag) => !clientTags.some(({ key }) => key === tag))
  if (absent.length > 0) add('missingClientTags', `Rack-aware assignment needs the client tags ${absent.join(', ')}.`)
  return status
}

/** The epoch is a hash, because a counter would restart with each coordinator. Members only send it back. */
function endpointsOf({ topics }: Operation, group: StreamsGroup): Endpoints {
  const threads = new Map<string, string[]>()
  for (const [memberId, { userEndpoint }] of group.members)
    if (userEndpoint !== null) addTo(threads, `${userEndpoint.host}:${userEndpoint.port}`, memberId)
  const countOf = (topic: string): number => topics.partitionCount(topic) ?? 0
  const entries = [...threads]
    .sort(([a], [b]) => byCodeUnits(a, b))
    .flatMap(([, memberIds]) => {
      const userEndpoint = group.members.get(memberIds[0] ?? '')?.userEndpoint
      const tasks = taskLists(partitionSet(memberIds.flatMap((memberId) => group.currentOf(memberId).assigned)))
      const activePartitions = partitionsOfTasks(tasks.activeTasks, group.topology.subtopologies, countOf)
      const standbyPartitions = partitionsOfTasks(tasks.standbyTasks, group.topology.subtopologies, countOf)
      return userEndpoint ? [{ userEndpoint, activePartitions, standbyPartitions }] : []
    })
  const endpointInformationEpoch =
    entries.length === 0 ? 0 : 1 + Number(BigInt.asUintN(30, hashText(JSON.stringify(entries))))
  return { endpointInformationEpoch, partitionsByUserEndpoint: entries }
}

/** Routes the requests for streams groups, and describes these groups. */
import { ApiError } from '../../../../common/errors.ts'
import { byCodeUnits } from '../../../../common/lists.ts'
import type { Operation } from '../operation.ts'
import type { Topology } from '../records.ts'
import type { Caller, GroupRequest, GroupResponse, StreamsDescription } from '../requests.ts'
import { assignorName } from './assignor.ts'
import type { StreamsGroup } from './group.ts'
import { heartbeatStreamsGroup } from './heartbeat.ts'
import { requireStreamsGroup, resolve } from './membership.ts'
import { taskLists } from './tasks.ts'
import { topicsOf } from './topology.ts'

type Kind = 'streamsHeartbeat' | 'describeStreamsGroup'

/** Returns the response to a request. An error is part of the response. */
export function handleStreamsRequest(op: Operation, request: GroupRequest<Kind>, caller: Caller): GroupResponse<Kind> {
  try {
    const existing = op.groups.get(request.groupId)
    // A member that joins with an older topology learns the names of the current one from its responses.
    if (existing?.kind === 'streams' && (request.kind === 'describeStreamsGroup' || request.topology !== null))
      authorizeTopics(existing.topology, caller)
    if (request.kind === 'describeStreamsGroup') return describe(op, requireStreamsGroup(op, request.groupId))
    if (request.topology !== null) authorizeTopics(request.topology, caller)
    return heartbeatStreamsGroup(op, request, caller)
  } catch (error) {
    if (!(error instanceof ApiError) || error.error === 'NONE') throw error
    return { error: error.error, errorMessage: error.message }
  }
}

function authorizeTopics(topology: Topology, { mayDescribe }: Caller): void {
  if (mayDescribe !== undefined && ![...topicsOf(topology)].every((name) => mayDescribe(name)))
    throw new ApiError('TOPIC_AUTHORIZATION_FAILED', 'The topology has topics that the client may not describe.')
}

function describe(op: Operation, group: StreamsGroup): StreamsDescription {
  const { subtopologies = group.topology.subtopologies } = resolve(op, group)
  return {
    error: 'NONE',
    groupState: group.stateName,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName,
    topology: { epoch: group.topology.epoch, subtopologies },
    members: Array.from(group.members, ([memberId, member]) => ({
      ...member,
      memberId,
      memberEpoch: group.currentOf(memberId).memberEpoch,
      ...(group.reportedOffsets.get(memberId) ?? { taskOffsets: [], taskEndOffsets: [] }),
      assignment: taskLists(group.currentOf(memberId).assigned),
      targetAssignment: taskLists(group.targetOf(memberId)),
      isClassic: false,
    })).sort((a, b) => byCodeUnits(a.memberId, b.memberId)),
  }
}

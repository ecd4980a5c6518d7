/** Routes the requests for share groups. */
import { unreachable } from '../../../../common/assert.ts'
import { ApiError } from '../../../../common/errors.ts'
import { partitionSet } from '../reconciliation/partition-set.ts'
import type { Operation } from '../operation.ts'
import type { Caller, GroupResponse } from '../requests.ts'
import type { ShareGroup } from './group.ts'
import { emptyHeartbeat, heartbeatShareGroup } from './heartbeat.ts'
import { addedPartitions, currentTopics, forgetTopics, rememberTopics } from './known-topics.ts'
import { getOrCreateShareGroup, requireShareGroup } from './membership.ts'
import type {
  DescribeShareGroupResponse,
  ShareGroupRequest,
  ShareResponse,
  StatePartitionsRequest,
} from './requests.ts'

const success: ShareResponse = { error: 'NONE', errorMessage: null }
const noGroup = {
  groupState: '',
  groupEpoch: 0,
  assignmentEpoch: 0,
  members: [],
  statePartitions: [],
  addedPartitions: [],
} as const

/** Returns the response to a request. An error is part of the response. */
export function handleShareRequest(op: Operation, request: ShareGroupRequest, caller: Caller): GroupResponse {
  try {
    return handle(op, request, caller)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    const failure = { error: error.error, errorMessage: error.message }
    if (request.kind === 'shareHeartbeat') return { ...emptyHeartbeat, ...failure }
    return request.kind === 'describeShareGroup' ? { ...noGroup, ...failure } : failure
  }
}

function handle(op: Operation, request: ShareGroupRequest, caller: Caller): GroupResponse {
  switch (request.kind) {
    case 'shareHeartbeat':
      return heartbeatShareGroup(op, request, caller)
    case 'shareStateCreated': {
      const group = requireShareGroup(op, request.groupId)
      if (group.stateCreation === request.creation) group.stateCreation = 'complete'
      return success
    }
    case 'describeShareGroup':
      return describe(op, requireShareGroup(op, request.groupId))
    case 'addSharePartitions':
    case 'removeSharePartitions':
      return changeStatePartitions(op, request)
    default:
      return unreachable(request)
  }
}

function describe(op: Operation, group: ShareGroup): DescribeShareGroupResponse {
  const members = Array.from(group.members, ([memberId, member]) => {
    const { memberEpoch, assigned } = group.assignmentOf(memberId)
    return { ...member, memberId, memberEpoch, assignment: assigned }
  })
  const { stateName: groupState, epoch: groupEpoch } = group
  const assignmentEpoch = group.target?.epoch ?? groupEpoch
  const topics = currentTopics(op, group)
  const partitions = { statePartitions: partitionSet(topics), addedPartitions: addedPartitions(topics) }
  return { ...success, groupState, groupEpoch, assignmentEpoch, members, ...partitions }
}

function changeStatePartitions(op: Operation, { kind, groupId, partitions }: StatePartitionsRequest): ShareResponse {
  const isAdded = kind === 'addSharePartitions'
  const group = isAdded ? getOrCreateShareGroup(op, groupId) : requireShareGroup(op, groupId)
  // A member may have joined while the state was being deleted. Its next heartbeat then creates the state again.
  if (!isAdded) group.stateCreation = 'unknown'
  if (!group.isEmpty) throw new ApiError('NON_EMPTY_GROUP', 'The group is not empty.')
  const named = partitionSet(partitions).flatMap((topic) => {
    const name = op.topics.topicName(topic.topicId)
    return name === undefined ? [] : [[name, topic.partitions] as const]
  })
  if (isAdded) rememberTopics(op, group, new Map(named))
  else forgetTopics(op, group, new Set(partitions.map(({ topicId }) => topicId)))
  return success
}

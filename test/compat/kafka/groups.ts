/** Scenarios for classic groups, consumer groups (KIP-848) and share groups (KIP-932). */
import * as api from '../../../lib/protocol/schemas/index.ts'
import { until } from '../../support/waiting.ts'
import { batch, committedOffsets, keepForever, offsetsOf, write } from './requests.ts'
import type { Scenario } from './session.ts'

export const classicGroups: Scenario = async (session) => {
  const topic = await session.topic('classic')
  const groupId = 'classic'
  const join = {
    groupId,
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    memberId: '',
    protocolType: 'test',
    protocols: [{ name: 'first', metadata: Buffer.from('subscription') }],
  }
  await session.step('join with a short session', api.joinGroup, { ...join, sessionTimeoutMs: 1 })
  await session.step('join without a group id', api.joinGroup, { ...join, groupId: '' })
  await session.step('join with an unknown id', api.joinGroup, { ...join, memberId: 'unknown' })
  const { memberId } = await session.step('ask for an id', api.joinGroup, join)
  session.alias(memberId, 'first member')
  const { generationId } = await session.step('join', api.joinGroup, { ...join, memberId })
  const member = { groupId, memberId, generationId }
  const commit = { groupId, memberId, generationIdOrMemberEpoch: generationId, topics: offsetsOf(topic, 5, 'note') }
  await session.step('commit before sync', api.offsetCommit, commit)
  const assignments = [{ memberId, assignment: Buffer.from('assignment') }]
  await session.step('sync', api.syncGroup, { ...member, protocolType: 'test', protocolName: 'first', assignments })
  await session.step('heartbeat', api.heartbeat, member)
  await session.step('heartbeat of another generation', api.heartbeat, { ...member, generationId: 9 })
  await session.step('join with another protocol', api.joinGroup, { ...join, protocolType: 'other' })
  await session.step('commit', api.offsetCommit, commit)
  await session.step('commit of another generation', api.offsetCommit, { ...commit, generationIdOrMemberEpoch: 9 })
  await session.step('commit from outside', api.offsetCommit, { groupId, memberId: '', topics: commit.topics })
  await session.step('commit long metadata', api.offsetCommit, {
    ...commit,
    topics: offsetsOf(topic, 6, 'x'.repeat(5000)),
  })
  await session.step('offsets', api.offsetFetch, committedOffsets(groupId, topic))
  await session.step('describe', api.describeGroups, { groups: [groupId] })
  await session.step('delete while active', api.deleteGroups, { groupsNames: [groupId] })
  await session.step('leave', api.leaveGroup, { groupId, memberId, members: [{ memberId }] })
  await session.step('describe when empty', api.describeGroups, { groups: [groupId] })
  await session.step('delete', api.deleteGroups, { groupsNames: [groupId] })
  await session.step('offsets after deletion', api.offsetFetch, committedOffsets(groupId, topic))
}

export const consumerGroups: Scenario = async (session) => {
  const topic = await session.topic('consumer')
  const member = { groupId: 'consumer', memberId: 'first' }
  const { groupId } = member
  const join = {
    ...member,
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: [topic.name],
    topicPartitions: [],
  }
  const heartbeat = api.consumerGroupHeartbeat
  await session.step('join with an unknown assignor', heartbeat, { ...join, serverAssignor: 'nothing' })
  await session.step('join without a subscription', heartbeat, { ...join, subscribedTopicNames: null })
  await session.step('join with an invalid pattern', heartbeat, { ...join, subscribedTopicRegex: '(' })
  const { memberEpoch } = await session.step('join', heartbeat, join)
  const topicPartitions = [{ topicId: topic.topicId, partitions: [0] }]
  await session.step('acknowledge', heartbeat, { ...member, memberEpoch, topicPartitions })
  await session.step('heartbeat with a future epoch', heartbeat, { ...member, memberEpoch: 99 })
  await session.step('heartbeat of an unknown member', heartbeat, { ...member, memberId: 'unknown', memberEpoch })
  const commit = { ...member, generationIdOrMemberEpoch: memberEpoch, topics: offsetsOf(topic, 5) }
  await session.step('commit', api.offsetCommit, commit)
  await session.step('commit with a future epoch', api.offsetCommit, { ...commit, generationIdOrMemberEpoch: 99 })
  await session.step('describe', api.consumerGroupDescribe, { groupIds: [groupId], includeAuthorizedOperations: true })
  await session.step('describe as a classic group', api.describeGroups, { groups: [groupId] })
  await session.step('delete subscribed offsets', api.offsetDelete, {
    groupId,
    topics: [{ name: topic.name, partitions: [{ partitionIndex: 0 }] }],
  })
  await session.step('leave', heartbeat, { ...member, memberEpoch: -1 })
  await session.step('offsets', api.offsetFetch, committedOffsets(groupId, topic))
}

export const shareGroups: Scenario = async (session) => {
  const topic = await session.topic('share', keepForever)
  const member = { groupId: 'share', memberId: 'AAAAAAAAAAAAAAAAAAAAAg' }
  const { groupId } = member
  await session.step('start at offset 0', api.alterShareGroupOffsets, {
    groupId,
    topics: [{ topicName: topic.name, partitions: [{ partitionIndex: 0, startOffset: 0 }] }],
  })
  await session.step('write', api.produce, write(topic, batch(['accept', 'release', 'reject'])))
  await session.request(api.shareGroupHeartbeat, 1, { ...member, memberEpoch: 0, subscribedTopicNames: [topic.name] })
  let epoch = 0
  const inSession = (...acknowledged: (readonly [offset: number, type: number])[]) => {
    const acknowledgementBatches = acknowledged.map(([offset, type]) => ({
      firstOffset: offset,
      lastOffset: offset,
      acknowledgeTypes: [type],
    }))
    const topics = [{ topicId: topic.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
    return { ...member, shareSessionEpoch: epoch++, topics }
  }
  const limits = { maxWaitMs: 500, minBytes: 1, maxRecords: 100, batchSize: 100, forgottenTopicsData: [] }
  const acquire = () =>
    until('records are acquired', async () => {
      const response = await session.request(api.shareFetch, 2, { ...inSession(), ...limits })
      return response.responses[0]?.partitions[0]?.acquiredRecords[0] !== undefined && response
    })
  const [accept, release, reject] = [1, 2, 3]
  session.record('first delivery', await acquire())
  await session.step('acknowledge', api.shareAcknowledge, inSession([0, accept], [1, release], [2, reject]))
  session.record('second delivery', await acquire())
  await session.step('accept', api.shareAcknowledge, inSession([1, accept]))
  await session.step('accept again', api.shareAcknowledge, inSession([1, accept]))
  await session.step('wrong session epoch', api.shareAcknowledge, { ...inSession(), shareSessionEpoch: 99 })
  await session.step('delete while active', api.deleteGroups, { groupsNames: [groupId] })
}

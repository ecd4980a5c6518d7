/** Versions, validation and errors of the group APIs, tested against a coordinator with scripted responses. */
import t from 'tap'
import { ApiError, errorCode, errorName } from '../../../../lib/common/errors.ts'
import { offsetsTopic } from '../../../../lib/node/broker/groups/group-coordinator.ts'
import type { GroupResponse } from '../../../../lib/node/coordinator/groups/requests.ts'
import type { ApiSchema, RequestInput } from '../../../../lib/protocol/schema.ts'
import { offsetCommit } from '../../../../lib/protocol/schemas/08-offset-commit.ts'
import { offsetFetch } from '../../../../lib/protocol/schemas/09-offset-fetch.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { joinGroup } from '../../../../lib/protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../../../lib/protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../../../lib/protocol/schemas/13-leave-group.ts'
import { syncGroup } from '../../../../lib/protocol/schemas/14-sync-group.ts'
import { describeGroups } from '../../../../lib/protocol/schemas/15-describe-groups.ts'
import { listGroups } from '../../../../lib/protocol/schemas/16-list-groups.ts'
import { deleteGroups } from '../../../../lib/protocol/schemas/42-delete-groups.ts'
import { offsetDelete } from '../../../../lib/protocol/schemas/47-offset-delete.ts'
import { consumerGroupHeartbeat } from '../../../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { consumerGroupDescribe } from '../../../../lib/protocol/schemas/69-consumer-group-describe.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { errorsIn } from '../../../support/response-errors.ts'
import { NodeOfSeveral } from '../several-nodes.ts'

const topicId = 'topicAAAAAAAAAAAAAAAAA'
const goneId = 'goneAAAAAAAAAAAAAAAAAA'

function several(): NodeOfSeveral {
  const node = new NodeOfSeveral()
  node.register([1, 2, 3], [3])
  node.topic('t', topicId, '2 2,1/3,2,1')
  node.replay({ type: 'featureLevel', name: 'group.version', level: 1 })
  return node
}

const fetchOf = (version: number, groups: readonly string[] = ['g']): RequestInput<typeof offsetFetch> => {
  const topics = [{ name: 't', topicId, partitionIndexes: [0] }]
  return version < 8 ? { groupId: 'g', topics } : { groups: groups.map((groupId) => ({ groupId, topics })) }
}

const commitOf = (
  offset: number,
  names: readonly (readonly [string, string])[] = [['t', topicId]],
): RequestInput<typeof offsetCommit> => ({
  groupId: 'g',
  topics: names.map(([name, id]) => ({
    name,
    topicId: id,
    partitions: [0, 7].map((partitionIndex) => ({ partitionIndex, committedOffset: offset, committedMetadata: null })),
  })),
})

t.test('NOT_COORDINATOR is reported in the right field in every version', async (t) => {
  const node = several()
  const moved = ['NOT_COORDINATOR']
  const send = async <A extends ApiSchema>(
    api: A,
    request: (version: number) => RequestInput<A>,
    expected: (version: number) => readonly string[] = () => moved,
  ) => {
    for (let version = api.versions.min; version <= api.versions.max; version++) {
      t.strictSame(
        errorsIn(await node.request(api, version, request(version))),
        expected(version),
        `${api.name} ${version}`,
      )
    }
  }
  await send(
    offsetCommit,
    () => commitOf(1),
    () => [...moved, 'UNKNOWN_TOPIC_OR_PARTITION'],
  )
  // Version 1 has no top-level error, which then reads as NONE.
  await send(offsetFetch, fetchOf, (version) =>
    version === 1 ? [...moved, 'NONE'] : version < 8 ? moved : ['NONE', ...moved],
  )
  await send(joinGroup, () => ({ groupId: 'g', sessionTimeoutMs: 1, memberId: 'm', protocolType: 'p', protocols: [] }))
  await send(heartbeat, () => ({ groupId: 'g', generationId: 1, memberId: 'm' }))
  await send(leaveGroup, () => ({ groupId: 'g', memberId: 'm' }))
  await send(syncGroup, () => ({
    groupId: 'g',
    generationId: 1,
    memberId: 'm',
    protocolType: 'p',
    protocolName: 'n',
    assignments: [],
  }))
  await send(
    describeGroups,
    () => ({ groups: ['g', 'h'] }),
    () => [...moved, ...moved],
  )
  await send(
    deleteGroups,
    () => ({ groupsNames: ['g', 'h', 'g'] }),
    () => [...moved, ...moved],
  )
  await send(offsetDelete, () => ({ groupId: 'g', topics: [{ name: 't', partitions: [{ partitionIndex: 0 }] }] }))
  await send(consumerGroupHeartbeat, () => ({ groupId: 'g', memberId: 'm', memberEpoch: 0 }))
  await send(consumerGroupDescribe, () => ({ groupIds: ['g'], includeAuthorizedOperations: true }))
  t.strictSame(node.bugs, [])
})

t.test('OffsetFetch and Heartbeat map coordinator errors to the codes that Kafka returns', async (t) => {
  const node = several()
  node.groups.answers.set('offsetFetch', new ApiError('COORDINATOR_NOT_AVAILABLE'))
  for (let version = offsetFetch.versions.min; version <= offsetFetch.versions.max; version++) {
    const errors = errorsIn(await node.request(offsetFetch, version, fetchOf(version)))
    t.strictSame(
      errors.filter((error) => error !== 'NONE'),
      ['NOT_COORDINATOR'],
      `version ${version}`,
    )
  }
  const beat = () => node.request(heartbeat, 4, { groupId: 'g', generationId: 1, memberId: 'm' })
  node.groups.answers.set('heartbeat', new ApiError('COORDINATOR_LOAD_IN_PROGRESS'))
  t.strictSame(errorsIn(await beat()), ['NONE'])
  node.groups.answers.set('heartbeat', new ApiError('COORDINATOR_NOT_AVAILABLE'))
  t.strictSame(errorsIn(await beat()), ['COORDINATOR_NOT_AVAILABLE'])
})

t.test('unexpected errors are reported as UNKNOWN_SERVER_ERROR in every version', async (t) => {
  const node = several()
  for (const kind of ['offsetFetch', 'joinGroup', 'describeGroup', 'deleteGroup'] as const)
    node.groups.answers.set(kind, new Error('unforeseen'))
  for (const version of [1, 2, 8, 10])
    t.ok(
      errorsIn(await node.request(offsetFetch, version, fetchOf(version))).includes('UNKNOWN_SERVER_ERROR'),
      `version ${version}`,
    )
  assertMatch(t, errorsIn(await node.request(describeGroups, 6, { groups: ['g'] })), ['UNKNOWN_SERVER_ERROR'])
  assertMatch(
    t,
    await node.request(joinGroup, 6, {
      groupId: 'g',
      sessionTimeoutMs: 1,
      memberId: 'm',
      protocolType: 'p',
      protocols: [],
    }),
    { protocolName: '', memberId: 'm', generationId: -1 },
  )
})

t.test('requests are validated before they reach the coordinator', async (t) => {
  const node = several()
  const empty = { groupId: '', memberId: 'm', generationId: 1 }
  t.strictSame(
    errorsIn(await node.request(joinGroup, 9, { ...empty, sessionTimeoutMs: 1, protocolType: 'p', protocols: [] })),
    ['INVALID_GROUP_ID'],
  )
  t.strictSame(errorsIn(await node.request(heartbeat, 4, empty)), ['INVALID_GROUP_ID'])
  t.strictSame(errorsIn(await node.request(syncGroup, 4, { ...empty, assignments: [] })), ['INVALID_GROUP_ID'])
  t.strictSame(
    errorsIn(await node.request(syncGroup, 5, { ...empty, groupId: 'g', protocolName: 'n', assignments: [] })),
    ['INCONSISTENT_GROUP_PROTOCOL'],
  )
  t.strictSame(errorsIn(await node.request(leaveGroup, 0, empty)), ['INVALID_GROUP_ID'])
  t.strictSame(
    errorsIn(await node.request(consumerGroupDescribe, 1, { groupIds: [''], includeAuthorizedOperations: false })),
    ['INVALID_GROUP_ID'],
  )
  assertMatch(t, await node.request(consumerGroupHeartbeat, 1, { groupId: '', memberId: 'm', memberEpoch: 0 }), {
    errorCode: 42,
    errorMessage: "GroupId can't be empty.",
    memberId: null,
  })
  t.strictSame(errorsIn(await node.request(offsetCommit, 10, commitOf(1, [['', goneId]]))), [
    'UNKNOWN_TOPIC_ID',
    'UNKNOWN_TOPIC_ID',
  ])
  t.strictSame(node.groups.asked, [])
  node.replay({ type: 'featureLevel', name: 'group.version', level: 0 })
  assertMatch(t, await node.request(consumerGroupHeartbeat, 1, { groupId: 'g', memberId: 'm', memberEpoch: 0 }), {
    errorCode: errorCode('UNSUPPORTED_VERSION'),
  })
})

t.test('per-partition errors and results are returned in request order', async (t) => {
  const node = several()
  node.topic('u', 'topicBAAAAAAAAAAAAAAAA', '1 1/1')
  node.groups.answers.set('offsetCommit', { errors: ['NONE', 'OFFSET_METADATA_TOO_LARGE'] })
  const response = await node.request(
    offsetCommit,
    8,
    commitOf(5, [
      ['gone', goneId],
      ['t', topicId],
      ['u', ''],
    ]),
  )
  t.strictSame(
    response.topics.map(({ name, partitions }) => [
      name,
      ...partitions.map((partition) => errorName(partition.errorCode)),
    ]),
    [
      ['gone', 'UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_OR_PARTITION'],
      ['t', 'NONE', 'UNKNOWN_TOPIC_OR_PARTITION'],
      ['u', 'OFFSET_METADATA_TOO_LARGE', 'UNKNOWN_TOPIC_OR_PARTITION'],
    ],
  )
  assertMatch(t, node.groups.asked, [
    {
      kind: 'offsetCommit',
      retentionTimeMs: -1,
      apiVersion: 8,
      offsets: [{ topic: 't', topicId, partition: 0, offset: 5 }, { topic: 'u' }],
    },
  ])
  const offsets = (topic: string): GroupResponse<'offsetFetch'> => ({
    error: 'NONE',
    topics: [{ topic, partitions: [{ partition: 0, offset: 5, leaderEpoch: 3, metadata: 'm', error: 'NONE' }] }],
  })
  node.groups.answers.set('offsetFetch', offsets('t'))
  const byId = await node.request(offsetFetch, 10, {
    groups: [
      {
        groupId: 'g',
        topics: [
          { topicId: goneId, partitionIndexes: [4] },
          { topicId, partitionIndexes: [0] },
        ],
      },
    ],
  })
  assertMatch(t, byId.groups[0]?.topics, [
    {
      topicId,
      partitions: [{ partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: 3, metadata: 'm', errorCode: 0 }],
    },
    {
      topicId: goneId,
      partitions: [{ partitionIndex: 4, committedOffset: -1, errorCode: errorCode('UNKNOWN_TOPIC_ID') }],
    },
  ])
  node.groups.answers.set('offsetFetch', offsets('long gone'))
  const all = { groups: [{ groupId: 'g', topics: null }] }
  assertMatch(t, (await node.request(offsetFetch, 9, all)).groups, [
    { topics: [{ name: 'long gone', partitions: [{ committedOffset: 5 }] }] },
  ])
  t.strictSame(
    (await node.request(offsetFetch, 10, all)).groups[0]?.topics,
    [],
    'the deleted topic no longer has an id',
  )
})

t.test('FindCoordinator creates the offsets topic and returns coordinators that are alive', async (t) => {
  const node = several()
  node.groups.coordinators.set('g', 2)
  node.groups.coordinators.set('h', 3)
  const made: unknown[] = []
  node.quorum.answers.set('createTopics', (request: { topics: readonly { name: string }[] }) => {
    made.push(...request.topics)
    node.topic(offsetsTopic, 'offsetsAAAAAAAAAAAAAAA', '2 2/2')
    return { topics: request.topics.map(({ name }) => ({ name, topicId, partitions: 50, replicationFactor: 3 })) }
  })
  for (let version = 0; version <= 3; version++) {
    assertMatch(t, await node.request(findCoordinator, version, { key: 'g' }), {
      errorCode: 0,
      nodeId: 2,
      host: '127.0.0.1',
      port: 9093,
      errorMessage: version === 0 ? '' : 'NONE',
    })
  }
  assertMatch(
    t,
    made,
    [
      {
        name: offsetsTopic,
        partitions: 50,
        replicationFactor: 3,
        configs: [{ name: 'cleanup.policy', value: 'compact' }, Object, Object],
      },
    ],
    'created once',
  )
  const { coordinators } = await node.request(findCoordinator, 6, { keyType: 0, coordinatorKeys: ['g', 'h', 'i', 'g'] })
  t.strictSame(
    coordinators.map(({ key, nodeId, errorCode: code }) => [key, nodeId, errorName(code)]),
    [
      ['g', 2, 'NONE'],
      ['h', -1, 'COORDINATOR_NOT_AVAILABLE'],
      ['i', -1, 'COORDINATOR_NOT_AVAILABLE'],
      ['g', 2, 'NONE'],
    ],
    'a fenced coordinator is not returned',
  )
  for (const keyType of [2, 9]) {
    assertMatch(t, await node.request(findCoordinator, 3, { key: 'g', keyType }), {
      errorCode: errorCode('INVALID_REQUEST'),
      nodeId: -1,
      port: -1,
    })
    assertMatch(t, (await node.request(findCoordinator, 4, { keyType, coordinatorKeys: ['g'] })).coordinators, [
      { key: 'g', errorCode: errorCode('INVALID_REQUEST'), nodeId: -1 },
    ])
  }
})

t.test('FindCoordinator returns COORDINATOR_NOT_AVAILABLE if it cannot create the topic', async (t) => {
  const node = several()
  node.quorum.answers.set('createTopics', new ApiError('NOT_CONTROLLER'))
  assertMatch(t, await node.request(findCoordinator, 2, { key: 'g' }), {
    errorCode: errorCode('COORDINATOR_NOT_AVAILABLE'),
  })
})

t.test('DescribeGroups and ListGroups respond according to the request version', async (t) => {
  const node = several()
  node.groups.answers.set('describeGroup', {
    error: 'GROUP_ID_NOT_FOUND',
    errorMessage: 'Group g not found.',
    groupState: 'Dead',
    protocolType: '',
    protocolData: '',
    members: [],
  })
  assertMatch(t, (await node.request(describeGroups, 5, { groups: ['g'] })).groups, [
    { errorCode: 0, groupState: 'Dead' },
  ])
  assertMatch(t, (await node.request(describeGroups, 6, { groups: ['g'] })).groups, [
    { errorCode: 69, errorMessage: 'Group g not found.', groupState: 'Dead' },
  ])
  node.groups.answers.set('describeGroup', {
    error: 'NONE',
    errorMessage: null,
    groupState: 'Stable',
    protocolType: 'consumer',
    protocolData: 'range',
    members: [],
  })
  assertMatch(t, (await node.request(describeGroups, 3, { groups: ['g'], includeAuthorizedOperations: true })).groups, [
    { authorizedOperations: 3400 },
  ])
  node.groups.listed = [
    { groupId: 'a', protocolType: 'consumer', state: 'Stable', type: 'classic' },
    { groupId: 'b', protocolType: 'consumer', state: 'Reconciling', type: 'consumer' },
    { groupId: 'c', protocolType: '', state: 'Empty', type: 'classic' },
  ]
  const listed = async (version: number, filters: RequestInput<typeof listGroups> = {}) =>
    (await node.request(listGroups, version, filters)).groups.map(({ groupId }) => groupId).join('')
  t.equal(await listed(0), 'abc')
  t.equal(await listed(4, { statesFilter: ['sTABLE', 'Empty'] }), 'ac')
  t.equal(await listed(5, { typesFilter: ['Consumer'] }), 'b')
  t.equal(await listed(5, { typesFilter: ['classic'], statesFilter: ['empty'] }), 'c')
  t.equal(await listed(5, { typesFilter: ['share'] }), '')
})

t.test('OffsetDelete checks the group even if none of its partitions exists', async (t) => {
  const node = several()
  const request = { groupId: 'g', topics: [{ name: 'gone', partitions: [{ partitionIndex: 0 }] }] }
  for (const expected of [['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'], ['GROUP_ID_NOT_FOUND']]) {
    node.groups.answers.set('offsetDelete', { error: expected[0], errors: [] })
    t.strictSame(errorsIn(await node.request(offsetDelete, 0, request)), expected)
  }
})

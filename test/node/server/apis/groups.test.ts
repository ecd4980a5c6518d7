/** Tests the group APIs on a node with a real coordinator. */
import t, { type Test } from 'tap'
import { errorCode, errorName } from '../../../../lib/common/errors.ts'
import type { RequestInput } from '../../../../lib/protocol/schema.ts'
import { offsetCommit } from '../../../../lib/protocol/schemas/08-offset-commit.ts'
import { offsetFetch } from '../../../../lib/protocol/schemas/09-offset-fetch.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { joinGroup } from '../../../../lib/protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../../../lib/protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../../../lib/protocol/schemas/13-leave-group.ts'
import { syncGroup } from '../../../../lib/protocol/schemas/14-sync-group.ts'
import { describeGroups } from '../../../../lib/protocol/schemas/15-describe-groups.ts'
import { listGroups } from '../../../../lib/protocol/schemas/16-list-groups.ts'
import { createTopics } from '../../../../lib/protocol/schemas/19-create-topics.ts'
import { describeConfigs } from '../../../../lib/protocol/schemas/32-describe-configs.ts'
import { incrementalAlterConfigs } from '../../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { offsetDelete } from '../../../../lib/protocol/schemas/47-offset-delete.ts'
import { consumerGroupHeartbeat } from '../../../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { listConfigResources } from '../../../../lib/protocol/schemas/74-list-config-resources.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { until } from '../../../support/waiting.ts'
import type { Wire } from '../../../support/wire.ts'
import { testNode } from '../node.ts'

const none = Buffer.alloc(0)

async function nodeWithGroups(t: Test): Promise<{ wire: Wire; another(): Promise<Wire>; failures: readonly Error[] }> {
  const node = await testNode(t, {
    'offsets.topic.num.partitions': '3',
    'group.initial.rebalance.delay.ms': '0',
    'group.consumer.min.heartbeat.interval.ms': '100',
  })
  const wire = await node.wire()
  const { topics } = await wire.request(createTopics, 7, {
    topics: [{ name: 't', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
  })
  t.equal(topics[0]?.errorCode, 0)
  await until('the coordinator is available', async () => {
    const { errorCode: code } = await wire.request(findCoordinator, 3, { key: 'g' })
    const described = await wire.request(describeGroups, 0, { groups: ['g'] })
    return code === 0 && described.groups[0]?.errorCode === 0
  })
  return { wire, another: () => node.wire(), failures: node.failures }
}

const joinOf = (memberId: string, metadata = none): RequestInput<typeof joinGroup> => ({
  groupId: 'g',
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId,
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata }],
})

t.test('two members on separate connections form a classic group', async (t) => {
  const { wire, another, failures } = await nodeWithGroups(t)
  const second = await another()
  const join = async (on: Wire): Promise<string> => (await on.request(joinGroup, 9, joinOf(''))).memberId
  const a = await join(wire)
  const alone = await wire.request(joinGroup, 9, joinOf(a, Buffer.from('of a')))
  assertMatch(t, alone, {
    errorCode: 0,
    generationId: 1,
    leader: a,
    protocolName: 'range',
    members: [{ memberId: a, metadata: Buffer.from('of a') }],
  })
  const sync = (
    memberId: string,
    generationId: number,
    ...assignments: [string, string][]
  ): RequestInput<typeof syncGroup> => ({
    groupId: 'g',
    generationId,
    memberId,
    protocolType: 'consumer',
    protocolName: 'range',
    assignments: assignments.map(([member, text]) => ({ memberId: member, assignment: Buffer.from(text) })),
  })
  assertMatch(t, await wire.request(syncGroup, 5, sync(a, 1, [a, 'all'])), {
    errorCode: 0,
    assignment: Buffer.from('all'),
  })
  const b = await join(second)
  const joining = second.request(joinGroup, 9, joinOf(b, Buffer.from('of b')))
  const behind = second.request(heartbeat, 4, { groupId: 'g', generationId: 2, memberId: b })
  await until(
    'the first member has to rejoin',
    async () =>
      errorName((await wire.request(heartbeat, 4, { groupId: 'g', generationId: 1, memberId: a })).errorCode) ===
      'REBALANCE_IN_PROGRESS',
  )
  t.equal(second.inFlight, 2, 'requests on one connection are answered in order')
  assertMatch(t, await wire.request(joinGroup, 9, joinOf(a)), {
    errorCode: 0,
    generationId: 2,
    members: [Object, Object],
  })
  assertMatch(t, await joining, { errorCode: 0, generationId: 2, leader: a, members: [] })
  assertMatch(t, await behind, { errorCode: 0 })
  const waiting = second.request(syncGroup, 5, sync(b, 2))
  await wire.request(syncGroup, 5, sync(a, 2, [a, 'one'], [b, 'other']))
  assertMatch(t, await waiting, { errorCode: 0, assignment: Buffer.from('other') })
  assertMatch(t, (await wire.request(describeGroups, 6, { groups: ['g'] })).groups, [
    { groupState: 'Stable', members: [{ clientHost: '/127.0.0.1', clientId: 'samsa-test' }, Object] },
  ])
  assertMatch(t, await wire.request(leaveGroup, 2, { groupId: 'g', memberId: b }), { errorCode: 0 })
  assertMatch(t, await wire.request(leaveGroup, 2, { groupId: 'g', memberId: b }), {
    errorCode: errorCode('UNKNOWN_MEMBER_ID'),
  })
  assertMatch(t, await wire.request(leaveGroup, 5, { groupId: 'g', members: [{ memberId: a }, { memberId: 'x' }] }), {
    errorCode: 0,
    members: [{ errorCode: 0 }, { errorCode: 25 }],
  })
  assertMatch(t, (await wire.request(listGroups, 5, { statesFilter: ['Empty'] })).groups, [
    { groupId: 'g', groupType: 'classic' },
  ])
  t.strictSame(failures, [])
})

t.test('a pending JoinGroup is abandoned when its connection closes', async (t) => {
  const { wire, another, failures } = await nodeWithGroups(t)
  const a = (await wire.request(joinGroup, 3, joinOf(''))).memberId
  const second = await another()
  const lost = second.request(joinGroup, 3, joinOf('')).catch((error: unknown) => error)
  await until(
    'the first member has to rejoin',
    async () => (await wire.request(heartbeat, 4, { groupId: 'g', generationId: 1, memberId: a })).errorCode !== 0,
  )
  second.close()
  t.ok((await lost) instanceof Error)
  assertMatch(t, await wire.request(joinGroup, 3, joinOf(a)), { errorCode: 0, generationId: 2 })
  t.strictSame(failures, [])
})

t.test('offsets can be committed and fetched by topic name and by topic id, in every version', async (t) => {
  const { wire, failures } = await nodeWithGroups(t)
  const id =
    (
      await wire.request(consumerGroupHeartbeat, 0, {
        groupId: 'm',
        memberId: '',
        memberEpoch: 0,
        rebalanceTimeoutMs: 5000,
        subscribedTopicNames: ['t'],
        topicPartitions: [],
      })
    ).assignment?.topicPartitions[0]?.topicId ?? ''
  for (let version = 2; version <= 10; version++) {
    const topics = [
      {
        name: 't',
        topicId: id,
        partitions: [
          { partitionIndex: 1, committedOffset: version, committedLeaderEpoch: 0, committedMetadata: `m${version}` },
        ],
      },
    ]
    assertMatch(
      t,
      await wire.request(offsetCommit, version, { groupId: 'g', topics }),
      { topics: [{ partitions: [{ partitionIndex: 1, errorCode: 0 }] }] },
      `commit ${version}`,
    )
    const partitions = [
      { partitionIndex: 0, committedOffset: -1, metadata: '' },
      { partitionIndex: 1, committedOffset: version, metadata: `m${version}` },
    ]
    const named = [{ name: 't', topicId: id, partitionIndexes: [0, 1] }]
    const old = version < 8 ? await wire.request(offsetFetch, version, { groupId: 'g', topics: named }) : undefined
    const groups = (
      await wire.request(offsetFetch, Math.max(8, version), {
        groups: [
          { groupId: 'g', topics: named },
          { groupId: 'other', topics: null },
        ],
      })
    ).groups
    if (old !== undefined)
      assertMatch(t, old, { errorCode: 0, topics: [{ name: 't', partitions }] }, `fetch ${version}`)
    assertMatch(t, groups, [
      { errorCode: 0, topics: [{ partitions }] },
      { errorCode: 0, topics: [] },
    ])
  }
  assertMatch(
    t,
    await wire.request(offsetDelete, 0, {
      groupId: 'g',
      topics: [{ name: 't', partitions: [{ partitionIndex: 1 }, { partitionIndex: 2 }] }],
    }),
    {
      errorCode: 0,
      topics: [{ partitions: [{ errorCode: 0 }, { errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION') }] }],
    },
  )
  t.strictSame((await wire.request(offsetFetch, 9, { groups: [{ groupId: 'g', topics: null }] })).groups[0]?.topics, [])
  t.strictSame(failures, [])
})

t.test('group configs can be altered and described', async (t) => {
  const { wire, failures } = await nodeWithGroups(t)
  const name = 'consumer.heartbeat.interval.ms'
  const set = (key: string, value: string | null, resourceName = 'g') =>
    wire.request(incrementalAlterConfigs, 1, {
      resources: [
        { resourceType: 32, resourceName, configs: [{ name: key, configOperation: value === null ? 1 : 0, value }] },
      ],
      validateOnly: false,
    })
  const shown = async () => {
    const { results } = await wire.request(describeConfigs, 4, {
      resources: [{ resourceType: 32, resourceName: 'g', configurationKeys: [name] }],
      includeSynonyms: true,
    })
    return results[0]?.configs.map(({ value, configSource, synonyms }) => [
      value,
      configSource,
      synonyms.map((synonym) => synonym.name),
    ])
  }
  t.strictSame(await shown(), [['5000', 5, [`group.${name}`]]])
  assertMatch(t, await set(name, '100'), { responses: [{ errorCode: 0 }] })
  t.strictSame(await shown(), [['100', 8, [name, `group.${name}`]]])
  assertMatch(t, (await wire.request(listConfigResources, 1, { resourceTypes: [32] })).configResources, [
    { resourceName: 'g', resourceType: 32 },
  ])
  const beat = () =>
    wire.request(consumerGroupHeartbeat, 1, {
      groupId: 'g',
      memberId: 'm',
      memberEpoch: 0,
      rebalanceTimeoutMs: 5000,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
    })
  t.equal((await beat()).heartbeatIntervalMs, 100)
  for (const [key, value, group, error] of [
    [name, '99', 'g', 'INVALID_CONFIG'],
    [name, 'x', 'g', 'INVALID_CONFIG'],
    ['consumer.session.timeout.ms', '60001', 'g', 'INVALID_CONFIG'],
    ['retention.ms', '1', 'g', 'INVALID_CONFIG'],
    [name, '100', '', 'INVALID_REQUEST'],
  ] as const)
    assertMatch(
      t,
      (await set(key, value, group)).responses,
      [{ errorCode: errorCode(error) }],
      `${key}=${value} of "${group}"`,
    )
  assertMatch(t, await set(name, null), { responses: [{ errorCode: 0 }] })
  t.strictSame(await shown(), [['5000', 5, [`group.${name}`]]])
  t.strictSame(failures, [])
})

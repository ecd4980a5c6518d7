/** ConsumerGroupHeartbeat and ConsumerGroupDescribe. The expected responses were recorded from Kafka 4.3.1. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator, heartbeatError, heartbeatResponse, leaveResponse, parts } from './consumer-members.ts'

t.test('a member joins, sends heartbeats, changes its subscription and leaves', (t) => {
  const c = new Coordinator({ a: 2, b: 1 })
  t.strictSame(
    c.join('', ['a'], { bringsMemberId: false }),
    heartbeatResponse('fresh-1', 2, { a: [0, 1] }),
    'the first epoch is 2',
  )
  const id = 'fresh-1'
  t.strictSame(c.beat(id, 2), heartbeatResponse(id, 2))
  t.strictSame(c.beat(id, 2, { topicPartitions: parts({ a: [0, 1] }) }), heartbeatResponse(id, 2))
  t.strictSame(
    c.beat(id, 2, { subscribedTopicNames: ['a'], rebalanceTimeoutMs: 5000, topicPartitions: parts({ a: [0, 1] }) }),
    heartbeatResponse(id, 2, { a: [0, 1] }),
    'a full heartbeat gets the assignment',
  )
  t.strictSame(c.describe(), {
    error: 'NONE',
    errorMessage: null,
    groupState: 'Stable',
    groupEpoch: 2,
    assignmentEpoch: 2,
    assignorName: 'uniform',
    members: [
      {
        memberId: id,
        instanceId: null,
        rackId: null,
        memberEpoch: 2,
        clientId: 'probe',
        clientHost: '/127.0.0.1',
        subscribedTopicNames: ['a'],
        subscribedTopicRegex: '',
        assignment: parts({ a: [0, 1] }),
        targetAssignment: parts({ a: [0, 1] }),
        memberType: 1,
      },
    ],
  })
  t.strictSame(
    c.beat(id, 99),
    heartbeatError(
      'FENCED_MEMBER_EPOCH',
      'The consumer group member has a greater member epoch (99) than the one known by the group \
coordinator (2). The member must abandon all its partitions and rejoin.',
    ),
  )
  t.strictSame(c.join(id, ['a']), heartbeatResponse(id, 2, { a: [0, 1] }), 'a member may rejoin')
  t.strictSame(
    c.beat('own-nobody', 3),
    heartbeatError('UNKNOWN_MEMBER_ID', 'Member own-nobody is not a member of group g.'),
  )
  c.pass(1400)
  t.strictSame(
    c.beat(id, 2, { subscribedTopicNames: ['a', 'b'], rebalanceTimeoutMs: 5000 }),
    heartbeatResponse(id, 3, { a: [0, 1], b: [0] }),
  )
  t.strictSame(c.shard.list(), [{ groupId: 'g', protocolType: 'consumer', state: 'Stable', type: 'consumer' }])
  t.strictSame(c.request({ kind: 'deleteGroup', groupId: 'g' }), { error: 'NON_EMPTY_GROUP' })
  t.strictSame(c.beat(id, -1), leaveResponse(id, -1))
  t.strictSame(c.beat(id, -1), heartbeatError('UNKNOWN_MEMBER_ID', `Member ${id} is not a member of group g.`))
  assertMatch(t, c.describe(), {
    error: 'NONE',
    groupState: 'Empty',
    groupEpoch: 4,
    assignmentEpoch: 3,
    assignorName: 'uniform',
    members: [],
  })
  t.strictSame(c.request({ kind: 'deleteGroup', groupId: 'g' }), { error: 'NONE' })
  assertMatch(t, c.describe(), { error: 'GROUP_ID_NOT_FOUND', errorMessage: 'Group g not found.' })
  c.reload(true)
  t.strictSame(c.shard.list(), [], 'the log has only tombstones')
  t.end()
})

t.test('invalid heartbeats are rejected without writing any record', (t) => {
  const c = new Coordinator({ a: 1 })
  const join = (beat: object, memberId = '') => c.join(memberId, ['a'], { bringsMemberId: false, ...beat })
  const invalid = (message: string) => heartbeatError('INVALID_REQUEST', message)
  t.strictSame(join({ groupId: '' }), invalid("GroupId can't be empty."))
  t.strictSame(
    join({ subscribedTopicNames: null }),
    invalid('Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.'),
  )
  t.strictSame(join({ rebalanceTimeoutMs: -1 }), invalid('RebalanceTimeoutMs must be provided in first request.'))
  t.strictSame(join({ topicPartitions: null }), invalid('TopicPartitions must be empty when (re-)joining.'))
  t.strictSame(
    join({ topicPartitions: parts({ a: [0] }) }),
    invalid('TopicPartitions must be empty when (re-)joining.'),
  )
  t.strictSame(c.beat('', 1, { bringsMemberId: false }), invalid("MemberId can't be empty."))
  t.strictSame(join({ bringsMemberId: true }), invalid("MemberId can't be empty."))
  t.strictSame(
    join({ serverAssignor: 'nope' }),
    heartbeatError(
      'UNSUPPORTED_ASSIGNOR',
      'ServerAssignor nope is not supported. Supported assignors: uniform, range.',
    ),
  )
  t.strictSame(c.beat('own-x', -2), invalid("InstanceId can't be null."))
  t.strictSame(c.beat('own-x', -3), invalid('MemberEpoch is invalid.'))
  t.strictSame(join({ instanceId: '' }), invalid("InstanceId can't be empty."))
  t.strictSame(join({ rackId: '' }), invalid("RackId can't be empty."))
  assertMatch(t, join({}, 'x'.repeat(10_001)), { error: 'INVALID_REQUEST' }, 'too long to be stored')
  assertMatch(
    t,
    join({ subscribedTopicNames: Array.from({ length: 2000 }, (_, index) => `${'n'.repeat(200)}${index}`) }),
    {
      error: 'INVALID_REQUEST',
    },
  )
  t.strictSame(c.beat('own-x', 4), heartbeatError('GROUP_ID_NOT_FOUND', 'Consumer group g not found.'))
  t.strictSame(c.beat('own-x', -1), heartbeatError('GROUP_ID_NOT_FOUND', 'Group g not found.'))
  assertMatch(t, join({ subscribedTopicNames: null, subscribedTopicRegex: 'a[' }, 'own-x'), {
    error: 'INVALID_REGULAR_EXPRESSION',
    errorMessage: 'SubscribedTopicRegex `a[` is not a valid regular expression: missing closing ].',
  })
  t.strictSame(c.log, [], 'nothing was written')
  t.strictSame(c.shard.list(), [])
  t.strictSame(c.join('u', ['nope']), heartbeatResponse('u', 2, {}), 'the topic need not exist')
  assertMatch(t, c.join('w', ['a'], { groupId: 'w', serverAssignor: 'range' }), heartbeatResponse('w', 2, { a: [0] }))
  t.equal(c.describe('w').assignorName, 'range')
  t.end()
})

t.test('a second member gets a partition once the first has revoked it', (t) => {
  const c = new Coordinator({ a: 2 })
  t.strictSame(c.join('own-1', ['a']), heartbeatResponse('own-1', 2, { a: [0, 1] }))
  c.pass(1400)
  t.strictSame(c.join('own-2', ['a']), heartbeatResponse('own-2', 3, {}))
  t.strictSame(c.beat('own-1', 2, { topicPartitions: parts({ a: [0, 1] }) }), heartbeatResponse('own-1', 2, { a: [0] }))
  const reconciling = c.describe()
  assertMatch(t, reconciling, { groupState: 'Reconciling', groupEpoch: 3, assignmentEpoch: 3 })
  t.strictSame(
    reconciling.members.map((m) => [m.memberId, m.memberEpoch, m.assignment, m.targetAssignment]),
    [
      ['own-1', 2, parts({ a: [0, 1] }), parts({ a: [0] })],
      ['own-2', 3, [], parts({ a: [1] })],
    ],
  )
  t.strictSame(c.beat('own-2', 3), heartbeatResponse('own-2', 3), 'the partition has not been revoked yet')
  t.strictSame(
    c.beat('own-1', 2),
    heartbeatResponse('own-1', 2),
    'a heartbeat without owned partitions confirms no revocation',
  )
  t.strictSame(c.beat('own-1', 2, { topicPartitions: parts({ a: [0] }) }), heartbeatResponse('own-1', 3))
  t.strictSame(c.beat('own-2', 3), heartbeatResponse('own-2', 3, { a: [1] }))
  t.equal(c.state(), 'Stable')
  c.pass(1400)
  t.strictSame(c.beat('own-2', -1), leaveResponse('own-2', -1))
  t.strictSame(c.beat('own-1', 3), heartbeatResponse('own-1', 4, { a: [0, 1] }))
  t.end()
})

t.test('a static member keeps its partitions when it leaves temporarily', (t) => {
  const c = new Coordinator({ a: 1 })
  const i1 = { instanceId: 'i1' }
  t.strictSame(c.join('own-1', ['a'], i1), heartbeatResponse('own-1', 2, { a: [0] }))
  t.strictSame(
    c.join('own-2', ['a'], i1),
    heartbeatError(
      'UNRELEASED_INSTANCE_ID',
      'Static member own-2 with instance id i1 cannot join the group because the instance id is owned by own-1 member.',
    ),
  )
  t.strictSame(c.beat('own-1', -2, i1), leaveResponse('own-1', -2))
  assertMatch(t, c.describe(), {
    groupState: 'Reconciling',
    groupEpoch: 2,
    members: [{ memberId: 'own-1', memberEpoch: -2, assignment: parts({ a: [0] }) }],
  })
  c.pass(1400)
  t.strictSame(c.join('own-2', ['a'], i1), heartbeatResponse('own-2', 2, { a: [0] }))
  t.strictSame(
    c.beat('own-1', 1, i1),
    heartbeatError('FENCED_INSTANCE_ID', 'Static member own-1 with instance id i1 was fenced by member own-2.'),
  )
  t.strictSame(
    c.beat('own-2', 1, { instanceId: 'i7' }),
    heartbeatError('UNKNOWN_MEMBER_ID', 'Instance id i7 is unknown.'),
  )
  t.strictSame(c.beat('own-2', -1, i1), leaveResponse('own-2', -1))
  t.equal(c.state(), 'Empty')

  c.join('own-3', ['a'], i1)
  c.beat('own-3', -2, i1)
  c.reload(true)
  c.pass(44_999)
  t.equal(c.describe().members.length, 1, 'the session has not expired yet')
  c.pass(1)
  t.equal(c.describe().members.length, 0, 'the session has expired')
  t.end()
})

t.test('an administrator can remove members with LeaveGroup', (t) => {
  const c = new Coordinator({ a: 2 })
  c.join('own-1', ['a'])
  c.join('own-2', ['a'], { instanceId: 'i2' })
  assertMatch(t, c.classicLeave('own-3'), { members: [{ error: 'UNKNOWN_MEMBER_ID' }] })
  assertMatch(t, c.classicLeave('own-1', 'i2'), { members: [{ error: 'FENCED_INSTANCE_ID' }] })
  assertMatch(t, c.classicLeave('own-1'), { error: 'NONE', members: [{ memberId: 'own-1', error: 'NONE' }] })
  t.strictSame(
    c.describe().members.map(({ memberId }) => memberId),
    ['own-2'],
  )
  assertMatch(t, c.classicLeave('', 'i2'), { members: [{ memberId: '', groupInstanceId: 'i2', error: 'NONE' }] })
  t.equal(c.state(), 'Empty')
  t.end()
})

t.test('a heartbeat with the previous epoch is accepted if the response was lost', (t) => {
  const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0 })
  c.join('x', ['a'])
  c.beat('x', 2, { subscribedTopicNames: ['a', 'b'] })
  t.strictSame(c.beat('x', 2, { topicPartitions: parts({ a: [0] }) }), heartbeatResponse('x', 3))
  assertMatch(t, c.beat('x', 2), { error: 'FENCED_MEMBER_EPOCH' })
  assertMatch(t, c.beat('x', 2, { topicPartitions: parts({ a: [0, 5] }) }), { error: 'FENCED_MEMBER_EPOCH' })
  assertMatch(t, c.beat('x', 1, { topicPartitions: [] }), {
    error: 'FENCED_MEMBER_EPOCH',
    errorMessage: /smaller member epoch \(1\)/,
  })
  t.strictSame(
    c.join('s', ['a'], { instanceId: 'i' }).memberEpoch,
    c.join('s', ['a'], { instanceId: 'i' }).memberEpoch,
    'a static member may retry its join',
  )
  t.end()
})

t.test('the end of a rebalance is reported once, when all members have reached the group epoch', (t) => {
  const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0 })
  c.join('x', ['a'])
  t.strictSame(c.rebalances.splice(0), [{ groupId: 'g', epoch: 2, members: 1, ms: 0 }])
  c.join('y', ['a'])
  c.beat('x', 2, { topicPartitions: parts({ a: [0, 1] }) })
  c.pass(700)
  c.beat('x', 2, { topicPartitions: parts({ a: [0] }) })
  t.strictSame(c.rebalances, [], 'y still waits for a partition')
  c.beat('y', 3)
  c.beat('y', 3)
  t.strictSame(c.rebalances.splice(0), [{ groupId: 'g', epoch: 3, members: 2, ms: 700 }])
  c.beat('x', -1)
  t.strictSame(c.rebalances, [])
  c.beat('y', -1)
  t.strictSame(c.rebalances, [{ groupId: 'g', epoch: 5, members: 0, ms: 0 }])
  t.end()
})

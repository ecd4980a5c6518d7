/** Tests when a consumer group computes a new target assignment. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator, heartbeatError, heartbeatResponse, parts } from './consumer-members.ts'
import { plainHeartbeat } from './plain-requests.ts'
import { ShardWorld } from './shard-world.ts'

t.test('target assignments are computed at most once per interval, and the group is Assigning in between', (t) => {
  const c = new Coordinator({ a: 4 })
  c.join('x', ['a'])
  t.strictSame(c.join('y', ['a']), heartbeatResponse('y', 2, {}), 'the new epoch has no target assignment yet')
  assertMatch(t, c.describe(), { groupState: 'Assigning', groupEpoch: 3, assignmentEpoch: 2 })
  c.pass(999)
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 2))
  c.pass(1)
  t.strictSame(
    c.beat('x', 2, { topicPartitions: parts({ a: [0, 1, 2, 3] }) }),
    heartbeatResponse('x', 2, { a: [0, 1] }),
  )
  assertMatch(t, c.describe(), { groupState: 'Reconciling', groupEpoch: 3, assignmentEpoch: 3 })
  const [target] = c.log.filter((record) => record.kind === 'targetAssignment').slice(-1)
  t.strictSame(target?.value?.assignmentTimestamp, c.nowMs)
  t.end()
})

t.test('unsubscribed topics are revoked immediately, before there is a new target assignment', (t) => {
  const c = new Coordinator({ a: 1, b: 1, c: 1 })
  c.join('x', ['a', 'b', 'c'])
  const all = parts({ a: [0], b: [0], c: [0] })
  t.strictSame(
    c.beat('x', 2, { subscribedTopicNames: ['a', 'b'], topicPartitions: all }),
    heartbeatResponse('x', 2, { a: [0], b: [0] }),
  )
  t.strictSame(
    c.beat('x', 2, { subscribedTopicNames: ['a'], topicPartitions: all }),
    heartbeatResponse('x', 2, { a: [0] }),
    'a second topic is revoked while the first revocation is pending',
  )
  t.strictSame(c.beat('x', 2, { topicPartitions: parts({ a: [0] }) }), heartbeatResponse('x', 2))
  c.pass(1000)
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 4), 'the new target assignment changes nothing')
  t.end()
})

t.test('only target assignments that have changed are written to the log', (t) => {
  const c = new Coordinator({ a: 6 }, { consumerAssignmentIntervalMs: 0 })
  for (const id of ['x', 'y', 'z']) c.join(id, ['a'])
  let from = c.log.length
  c.beat('z', 4)
  t.equal(c.log.length, from)
  c.join('i', ['other'])
  const targets = c.log.slice(from).filter(({ kind }) => kind === 'targetAssignmentMember')
  assertMatch(t, targets, [{ memberId: 'i' }])
  from = c.log.length
  c.setTopic('unrelated', 3)
  for (const m of c.describe().members) c.beat(m.memberId, m.memberEpoch)
  t.notOk(
    c.log.slice(from).some((record) => record.kind === 'consumerGroup'),
    'other topics do not bump the epoch',
  )
  t.end()
})

t.test('topic changes bump the group epoch, and a full group rejects new members', (t) => {
  const c = new Coordinator({ a: 1 }, { consumerAssignmentIntervalMs: 0, consumerMaxSize: 2 })
  c.join('x', ['a', 'b'])
  c.setTopic('a', 3)
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 3, { a: [0, 1, 2] }))
  c.setTopic('b', 1)
  t.strictSame(c.beat('x', 3), heartbeatResponse('x', 4, { a: [0, 1, 2], b: [0] }))
  c.join('y', ['a'])
  t.strictSame(
    c.join('z', ['a']),
    heartbeatError('GROUP_MAX_SIZE_REACHED', 'The consumer group has reached its maximum capacity of 2 members.'),
  )
  t.equal(c.join('y', ['a']).error, 'NONE', 'a member may rejoin a full group')
  t.end()
})

t.test('a recreated topic is treated as a new topic', (t) => {
  const world = new ShardWorld({ consumerAssignmentIntervalMs: 0 })
  const beat = (memberEpoch: number, more = {}) =>
    world.request('consumerGroupHeartbeat', { ...plainHeartbeat, memberId: 'x', memberEpoch, ...more })
  const before = world.topic('a', 2)
  const joined = beat(0, { rebalanceTimeoutMs: 5000, subscribedTopicNames: ['a'], topicPartitions: [] })
  t.strictSame([joined.memberEpoch, joined.assignment], [2, [{ topicId: before, partitions: [0, 1] }]])
  const after = world.recreateTopic('a', 2)
  const told = beat(2)
  t.strictSame([told.memberEpoch, told.assignment], [2, []], 'the deleted topic is revoked first')
  const given = beat(2, { topicPartitions: [] })
  t.strictSame([given.memberEpoch, given.assignment], [3, [{ topicId: after, partitions: [0, 1] }]])
  t.end()
})

t.test('the assignor that most members prefer is used, or else the first configured one', (t) => {
  const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0, consumerAssignors: ['range', 'uniform'] })
  c.join('x', ['a'])
  t.equal(c.describe().assignorName, 'range')
  c.join('y', ['a'], { serverAssignor: 'uniform' })
  t.equal(c.describe().assignorName, 'uniform')
  t.end()
})

t.test('a group is reassigned when its members elect another assignor', async (t) => {
  const c = new Coordinator({ a: 3, b: 3 }, { consumerAssignmentIntervalMs: 0 })
  for (const id of ['x', 'y']) c.join(id, ['a', 'b'], { instanceId: id, serverAssignor: 'uniform' })
  for (const id of ['x', 'y']) {
    c.beat(id, -2, { instanceId: id })
    c.join(`${id}2`, ['a', 'b'], { instanceId: id, serverAssignor: 'range' })
  }
  t.strictSame(
    c.describe().members.map(({ targetAssignment }) => targetAssignment),
    [parts({ a: [0, 1], b: [0, 1] }), parts({ a: [2], b: [2] })],
  )
})

/** Session and rebalance timeouts of consumer groups. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator, heartbeatResponse, parts } from './consumer-members.ts'

t.test('a member that does not revoke partitions within its rebalance timeout is removed', (t) => {
  const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0 })
  c.join('x', ['a'], { rebalanceTimeoutMs: 3000 })
  c.join('y', ['a'])
  c.beat('x', 2)
  c.pass(2999)
  c.beat('x', 2, { topicPartitions: parts({ a: [0, 1] }) })
  t.equal(c.describe().members.length, 2)
  c.reload()
  c.pass(2999)
  t.equal(c.describe().members.length, 2, 'a new coordinator restarts the timeout')
  c.pass(1)
  t.strictSame(
    c.describe().members.map((m) => m.memberId),
    ['y'],
  )
  assertMatch(t, c.beat('x', 2), { error: 'UNKNOWN_MEMBER_ID' })
  t.strictSame(c.beat('y', 3), heartbeatResponse('y', 4, { a: [0, 1] }))

  c.join('x', ['a'], { rebalanceTimeoutMs: 3000 })
  c.beat('y', 4)
  c.beat('y', 4, { topicPartitions: parts({ a: [0] }) })
  c.pass(10_000)
  t.equal(c.describe().members.length, 2, 'a member that revokes in time stays')
  t.end()
})

t.test('a member that stops sending heartbeats is removed after its session timeout', (t) => {
  const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0 })
  c.join('x', ['a'])
  c.join('y', ['a'])
  c.pass(40_000)
  c.beat('y', 3)
  c.pass(5000)
  t.strictSame(
    c.describe().members.map((m) => m.memberId),
    ['y'],
  )
  t.strictSame(c.beat('y', 3), heartbeatResponse('y', 4, { a: [0, 1] }))
  c.reload(true)
  c.pass(44_999)
  t.equal(c.state(), 'Stable', 'a new coordinator restarts all sessions')
  c.pass(1)
  t.equal(c.state(), 'Empty')
  t.end()
})

t.test('the rebalance timeout expires despite heartbeats, and is still enforced after a coordinator failover', (t) => {
  for (const isReloaded of [false, true]) {
    const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0 })
    c.join('x', ['a'])
    c.join('y', ['a'])
    const hold = () => c.beat('x', 2, { topicPartitions: parts({ a: [0, 1] }) })
    t.strictSame(hold(), heartbeatResponse('x', 2, { a: [0] }))
    c.pass(3000)
    t.strictSame(hold(), heartbeatResponse('x', 2))
    if (isReloaded) c.reload()
    c.pass(isReloaded ? 4999 : 1999)
    t.strictSame(hold(), heartbeatResponse('x', 2))
    t.strictSame(c.beat('y', 3), heartbeatResponse('y', 3), 'its partitions are not free yet')
    c.pass(1)
    t.equal(hold().error, 'UNKNOWN_MEMBER_ID')
    t.strictSame(c.beat('y', 3), heartbeatResponse('y', 4, { a: [0, 1] }))
  }
  t.end()
})

t.test('offset retention starts when the last member leaves, also for a new coordinator', async (t) => {
  const c = new Coordinator({ a: 1 }, { offsetsRetentionMs: 10_000, offsetsRetentionCheckIntervalMs: 1000 })
  const hasOffset = () => c.log.findLast(({ kind }) => kind === 'offsetCommit').value !== null
  c.commit('x', c.join('x', ['a']).memberEpoch)
  c.pass(20_000)
  c.beat('x', -1)
  c.reload(true)
  c.pass(8000)
  t.equal(hasOffset(), true)
  c.pass(3000)
  t.equal(hasOffset(), false)
})

t.test(
  'retained offsets survive while the group has a member that does not subscribe to their topic yet',
  async (t) => {
    const c = new Coordinator({ a: 1, b: 1 }, { offsetsRetentionMs: 10_000, offsetsRetentionCheckIntervalMs: 1000 })
    c.commit('x', c.join('x', ['a']).memberEpoch, 9, [0], 'samsaRetain')
    c.beat('x', -1)
    c.pass(20_000)
    c.join('y', ['b'])
    c.pass(2000)
    t.equal(c.log.findLast(({ kind }) => kind === 'offsetCommit').value?.offset, 7)
  },
)

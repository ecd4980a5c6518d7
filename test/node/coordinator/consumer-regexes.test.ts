/** Regular expression subscriptions in consumer groups. */
import t from 'tap'
import { createMatchTopics } from '../../../lib/node/broker/groups/match-topics.ts'
import type { MatchTopics } from '../../../lib/node/coordinator/groups/shard-types.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator, heartbeatResponse, parts } from './consumer-members.ts'

t.test('a subscription regex is resolved when it is first used and whenever the topics change', (t) => {
  const c = new Coordinator({ 'orders-1': 1, 'orders-22': 1, other: 1 }, { consumerAssignmentIntervalMs: 0 })
  const regex = { subscribedTopicNames: null, subscribedTopicRegex: 'orders-\\d+' }
  t.strictSame(c.join('x', [], regex), heartbeatResponse('x', 2, { 'orders-1': [0], 'orders-22': [0] }))
  t.strictSame(c.join('n', ['other']), heartbeatResponse('n', 3, { other: [0] }), 'other members can subscribe by name')
  c.pass(1000)
  c.setTopic('orders-3', 2)
  c.setTopic('my-orders-3', 2)
  t.strictSame(
    c.beat('x', 2),
    heartbeatResponse('x', 4, { 'orders-1': [0], 'orders-22': [0], 'orders-3': [0, 1] }),
    'the expression must match the whole name',
  )
  c.reload()
  c.setTopic('orders-1', 0)
  t.strictSame(c.beat('x', 4).memberEpoch, 4, 'it has to revoke the deleted topic first')
  t.strictSame(c.beat('x', 4, { topicPartitions: parts({ 'orders-22': [0], 'orders-3': [0, 1] }) }).memberEpoch, 5)
  assertMatch(
    t,
    c.describe().members.find((m) => m.memberId === 'x'),
    { subscribedTopicRegex: 'orders-\\d+', assignment: parts({ 'orders-22': [0], 'orders-3': [0, 1] }) },
  )
  assertMatch(t, c.beat('x', 5, { subscribedTopicRegex: '(' }), {
    error: 'INVALID_REGULAR_EXPRESSION',
    errorMessage: 'SubscribedTopicRegex `(` is not a valid regular expression: missing closing ).',
  })
  c.beat('x', 5, { subscribedTopicRegex: '', subscribedTopicNames: ['orders-22'] })
  const [last] = c.log.filter((record) => record.kind === 'consumerRegex').slice(-1)
  t.strictSame(last, { kind: 'consumerRegex', groupId: 'g', regex: 'orders-\\d+', value: null })
  t.end()
})

t.test('a subscription regex follows changes of ACLs after the refresh interval', async (t) => {
  const c = new Coordinator({ a: 1, b: 1 }, { consumerAssignmentIntervalMs: 0, consumerRegexRefreshIntervalMs: 3000 })
  c.mayDescribe = (topic) => topic === 'a'
  t.strictSame(c.join('x', [], { subscribedTopicRegex: '.' }), heartbeatResponse('x', 2, { a: [0] }))
  c.mayDescribe = () => true
  c.pass(2999)
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 2))
  c.pass(1)
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 3, { a: [0], b: [0] }))
  c.pass(3000)
  t.strictSame(c.beat('x', 3), heartbeatResponse('x', 3), 'an unchanged result causes no rebalance')
  c.mayDescribe = (topic) => topic === 'b'
  c.pass(3000)
  t.strictSame(c.beat('x', 3), heartbeatResponse('x', 3, { b: [0] }))
})

t.test('a slow subscription regex that matches no topic causes no second rebalance', async (t) => {
  const slow: MatchTopics = (_pattern, _names, from) => (from === 0 ? { topics: [], next: 1 } : { topics: [] })
  const c = new Coordinator({ a: 1 }, { consumerAssignmentIntervalMs: 0 }, slow)
  t.strictSame(c.join('x', [], { subscribedTopicRegex: 'b' }), heartbeatResponse('x', 2, {}))
  c.pass(0)
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 2))
})

t.test('a slow subscription regex is resolved incrementally, over several coordinator operations', (t) => {
  let calls = 0
  const all = createMatchTopics()
  const few: MatchTopics = (pattern, names, from = 0) => {
    calls++
    const part = [...names].slice(from, from + 3)
    const matched = all(pattern, part)
    return 'topics' in matched && part.length === 3 ? { ...matched, next: from + 3 } : matched
  }
  const names = Array.from({ length: 10 }, (_, index) => `a${index}`)
  const c = new Coordinator(
    Object.fromEntries(names.map((name) => [name, 1])),
    { consumerAssignmentIntervalMs: 0 },
    few,
  )
  const join = { rebalanceTimeoutMs: 5000, topicPartitions: [], subscribedTopicRegex: 'a.*' }
  t.strictSame(c.beat('x', 0, join), heartbeatResponse('x', 2, {}), 'no topic has matched yet')
  c.pass(0)
  t.equal(calls, 5, 'one call for validation, and four for matches')
  assertMatch(t, c.describe(), { groupEpoch: 3 })
  t.strictSame(c.beat('x', 2), heartbeatResponse('x', 3, Object.fromEntries(names.map((name) => [name, [0]]))))

  c.setTopic('a9x', 1)
  c.pass(1000)
  const before = c.log.length
  t.strictSame(c.beat('x', 3), heartbeatResponse('x', 3))
  t.equal(c.log.length, before, 'the old result stays until all names are checked')
  c.pass(0)
  assertMatch(t, c.describe(), { groupEpoch: 4 })
  assertMatch(t, c.beat('x', 3), { memberEpoch: 4, assignment: { length: 11 } })
  calls = 0
  c.pass(5000)
  c.beat('x', 4)
  c.pass(0)
  t.equal(calls, 0, 'all names are checked only once')

  c.setTopic('a9y', 1)
  c.pass(1000)
  c.beat('x', 4)
  c.beat('x', -1)
  c.pass(0)
  assertMatch(t, c.describe(), { members: { length: 0 } }, 'the member may have left meanwhile')
  t.end()
})
